// Work only while this pod holds a Tenure lease, and know under which generation.
// README.md has a complete program, and index.d.ts describes the API.
// lib/ loads Node's own modules with process.getBuiltinModule(), because require() cannot load
// them in a program that is bundled as an ES module.
'use strict';

const { Claim, NotHeld, SetupError } = require('./lib/claim.cjs');
const { FakeRun } = require('./lib/fake_run.cjs');
const { FakeSidecar } = require('./lib/fake_sidecar.cjs');
const { oncePer } = require('./lib/job.cjs');
const { Busy, Lock, lock } = require('./lib/lock.cjs');
const { Run, once } = require('./lib/once.cjs');
const { Reader } = require('./lib/reader.cjs');
const { ScheduledRun, schedule } = require('./lib/schedule.cjs');
const { Shard, shards } = require('./lib/shards.cjs');
const { Term } = require('./lib/term.cjs');

/** @typedef {import('./lib/reader.cjs').Options} Options */

/** @type {(lease: string, ...given: unknown[]) => Promise<unknown>} */
const held = async (lease, ...given) => new Reader(lease).held(...given);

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
