// Work only while this pod holds a Tenure lease, and know under which generation.
// README.md has a complete program, and index.d.ts describes the API.
'use strict';

const { Claim, NotHeld, SetupError } = require('./claim.cjs');
const { FakeRun } = require('./fake_run.cjs');
const { FakeSidecar } = require('./fake_sidecar.cjs');
const { oncePer } = require('./job.cjs');
const { Busy, Lock, lock } = require('./lock.cjs');
const { Run, once } = require('./once.cjs');
const { Reader } = require('./reader.cjs');
const { ScheduledRun, schedule } = require('./schedule.cjs');
const { Shard, shards } = require('./shards.cjs');
const { Term } = require('./term.cjs');

/** @typedef {import('./reader.cjs').Options} Options */

/**
 * @template T
 * @param {string} lease
 * @param {(term: Term) => T | Promise<T>} work
 * @param {Options & {release?: boolean}} [options]
 */
const held = async (lease, work, options) => new Reader(lease).held(work, options);

/** @type {(lease: string, work: (term: Term) => unknown, options?: Options) => Promise<void>} */
const eachTerm = async (lease, work, options) => new Reader(lease).eachTerm(work, options);

/** @type {(lease?: string, options?: Options) => Promise<Claim>} */
const ask = async (lease, options) => new Reader(lease).ask(options);

/** @type {(lease?: string, options?: Options) => AsyncGenerator<Claim>} */
const watch = (lease, options) => new Reader(lease).watch(options);

module.exports = {
  NotHeld, Busy, SetupError, Claim, Term, Run, ScheduledRun, FakeRun, FakeSidecar, Lock, Shard, Reader,
  held, eachTerm, once, oncePer, schedule, lock, shards, ask, watch,
};
