// Locks by name. index.d.ts describes them.
'use strict';

const { checkArguments } = require('./arguments.cjs');
const { NotHeld } = require('./claim.cjs');
const { controlPath, notGranted, retryPolicy } = require('./control.cjs');
const { Grant, targetOf } = require('./grant.cjs');
const { Term } = require('./term.cjs');
const { nowMs } = require('./time.cjs');

/** @typedef {import('./reader.cjs').Options & {holdAtLeastMs?: number, controlSocket?: string}} Options */

const LONGEST_KEY = 512; // bytes
const LONE_SURROGATE = /\p{Surrogate}/u;

class Busy extends NotHeld {
  name = 'Busy';

  constructor(message = '', holder = '') {
    super(message);
    this.holder = holder;
  }
}

class Lock extends Term {
  #key;

  /**
   * @param {string} key
   * @param {Grant} grant
   * @param {import('./claim.cjs').Answer} answer
   * @param {AbortSignal} [signal]
   */
  constructor(key, grant, answer, signal) {
    super({ grant, callerUnlocks: true }, answer, signal);
    this.#key = key;
  }

  get key() {
    return this.#key;
  }
}

/**
 * @template T
 * @param {string} key
 * @param {(lock: Lock) => T | Promise<T>} work
 * @param {Options} options
 */
async function lock(key, work, options = {}) {
  checkArguments('lock()', work, options, ['timeoutMs', 'holdAtLeastMs', 'signal', 'controlSocket']);
  const { timeoutMs = Infinity, holdAtLeastMs = 0, controlSocket, signal } = options;
  if (typeof key !== 'string' || !key || key.length > LONGEST_KEY || LONE_SURROGATE.test(key)) {
    throw new RangeError(`the key must be 1 to ${LONGEST_KEY} bytes of UTF-8`);
  }
  const path = controlPath(controlSocket);
  const holdAtLeast = holdAtLeastMs === 0 ? '' : `${Math.ceil(holdAtLeastMs)}ms`;
  const target = targetOf('/v1/lock', { key, holdAtLeast });
  const retry = retryPolicy(path, 'lock()', ['busy', 'limit']);
  const { answer, grant } = await Grant.acquire(path, target, nowMs() + timeoutMs, retry, signal, 'lock');
  if (answer.reason === 'busy') throw new Busy(answer.why, answer.document.holder);
  if (!grant) throw notGranted('the lock was not granted', path, answer);
  const held = new Lock(key, grant, answer, signal);
  try {
    const result = await work(held);
    const why = await Term.whyLost(held);
    if (why) throw new NotHeld(`the lock ended during the work: ${why}`);
    return result;
  } finally {
    held.leave();
    await grant.release();
    grant.close();
  }
}

module.exports = { Busy, Lock, lock };
