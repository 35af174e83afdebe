// Locks by name. index.d.ts describes them.
'use strict';

const { checkKey, optionalWork } = require('./arguments.cjs');
const { NotHeld } = require('./claim.cjs');
const { controlPath, notGranted, retryPolicy } = require('./control.cjs');
const { Grant, targetOf } = require('./grant.cjs');
const { keyInspection } = require('./log.cjs');
const { Term } = require('./term.cjs');

const LONGEST_HOLD_MS = 366 * 86_400_000;

class Busy extends NotHeld {
  name = 'Busy';

  constructor(message = '', holder = '') {
    super(message);
    this.holder = holder;
  }
}

/** @param {string} why '' without a loss */
function refuseLoss(why) {
  if (why) throw new NotHeld(`the lock ended during the work: ${why}`);
}

class Lock extends Term {
  #key;
  #grant;
  /** @type {Promise<void> | undefined} */
  #unlocked;
  #rejected = false; // a call of this handle, with NotHeld

  /**
   * @param {string} key
   * @param {Grant} grant
   * @param {import('./claim.cjs').Answer} answer
   * @param {AbortSignal} [signal]
   */
  constructor(key, grant, answer, signal) {
    super({ grant, key, callerUnlocks: true, subject: `the lock '${key}'` }, answer, signal);
    this.#key = key;
    this.#grant = grant;
  }

  get key() {
    return this.#key;
  }

  /** @type {Term['generation']} */
  generation(options) {
    return this.#noted(super.generation(options));
  }

  /** @type {Term['fenced']} */
  fenced(database, block) {
    return this.#noted(super.fenced(database, block));
  }

  /** @type {Term['fencedWith']} */
  fencedWith(orm, block, options) {
    return this.#noted(super.fencedWith(orm, block, options));
  }

  /**
   * A disposal does not repeat a NotHeld, because the two would become a SuppressedError.
   * @template T
   * @param {Promise<T>} call
   */
  #noted(call) {
    return call.catch((error) => {
      this.#rejected ||= error instanceof NotHeld;
      throw error;
    });
  }

  [Symbol.dispose]() {
    const why = this.#rejected || this.#unlocked ? '' : Term.knownLoss(this);
    this.#unlock();
    refuseLoss(why);
  }

  async [Symbol.asyncDispose]() {
    await (this.#rejected ? this.#unlock() : Lock.hold(this, () => {}));
  }

  /**
   * Calls `work`, checks that the lock has lasted, and unlocks it.
   * @param {Lock} held
   * @param {(lock: Lock) => unknown} work
   */
  static async hold(held, work) {
    try {
      const result = await work(held);
      if (!held.#unlocked) refuseLoss(await Term.whyLost(held));
      return result;
    } finally {
      await held.#unlock();
    }
  }

  #unlock() {
    this.leave();
    return (this.#unlocked ??= this.#grant.release().then(() => this.#grant.close()));
  }
}

/** @type {(refusal: import('./claim.cjs').Answer) => Busy} */
const busy = ({ why, document }) => new Busy(`${why}; wait longer, or see \`tenure locks\``, document.holder);

/**
 * @param {string} key
 * @param {unknown[]} given
 */
async function lock(key, ...given) {
  const { work, options } = optionalWork('lock()', given, ['timeoutMs', 'holdAtLeastMs', 'signal', 'controlSocket']);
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
  return work ? Lock.hold(held, work) : held;
}

module.exports = { Busy, Lock, busy, lock };
