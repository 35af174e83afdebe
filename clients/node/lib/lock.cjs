// Locks by name. index.d.ts describes them.
'use strict';

const { checkArguments, checkKey } = require('./arguments.cjs');
const { NotHeld } = require('./claim.cjs');
const { controlPath, notGranted, retryPolicy } = require('./control.cjs');
const { Grant, targetOf } = require('./grant.cjs');
const { keyInspection } = require('./log.cjs');
const { Term } = require('./term.cjs');

/** @typedef {import('./reader.cjs').Options & {holdAtLeastMs?: number, controlSocket?: string}} Options */

const LONGEST_HOLD_MS = 366 * 86_400_000;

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
    super({ grant, key, callerUnlocks: true, subject: `the lock '${key}'` }, answer, signal);
    this.#key = key;
  }

  get key() {
    return this.#key;
  }
}

/** @type {(refusal: import('./claim.cjs').Answer) => Busy} */
const busy = ({ why, document }) => new Busy(`${why}; wait longer, or see \`tenure locks\``, document.holder);

/**
 * @template T
 * @param {string} key
 * @param {(lock: Lock) => T | Promise<T>} work
 * @param {Options} options
 */
async function lock(key, work, options = {}) {
  checkArguments('lock()', work, options, ['timeoutMs', 'holdAtLeastMs', 'signal', 'controlSocket']);
  const { timeoutMs = Infinity, holdAtLeastMs = 0, controlSocket, signal } = options;
  checkKey(key);
  if (!(holdAtLeastMs >= 0 && holdAtLeastMs <= LONGEST_HOLD_MS)) {
    throw new RangeError(`holdAtLeastMs must be 0 to 366 days, not ${holdAtLeastMs}`);
  }
  const path = controlPath(controlSocket);
  const holdAtLeast = Number(holdAtLeastMs) === 0 ? '' : `${Math.ceil(holdAtLeastMs)}ms`;
  const { answer, grant } = await Grant.acquire({
    address: path,
    kind: 'lock',
    target: targetOf('/v1/lock', { key, holdAtLeast }),
    subject: `the lock '${key}'`,
    retry: retryPolicy(path, ['busy', 'limit']),
    inspection: keyInspection(key),
    timeoutMs: Number(timeoutMs),
    signal,
  });
  if (answer.reason === 'busy') throw busy(answer);
  if (!grant) throw notGranted('the lock was not granted', answer);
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

module.exports = { Busy, Lock, busy, lock };
