// A term follows its grant until the lease may be lost.
'use strict';

const { Claim, NotHeld, TOO_LATE, msLeft } = require('./claim.cjs');
const { Fence } = require('./fence.cjs');
const { log } = require('./log.cjs');
const { ANSWER_WITHIN_MS, NO_ANSWER, TICKS } = require('./sidecar.cjs');
const { nowMs, onAbort, unlessAborted } = require('./time.cjs');

/** @typedef {import('./claim.cjs').Answer} Answer */
/**
 * With `callerUnlocks`, the grant outlasts the term. `observe` gets the answer to each poll of the grant.
 * `subject` names it in the log, unless `expectsEnd` says that the caller has asked for its end. `key` is
 * that of a lock or of a run by key. `releases` tells whether its end frees the lease at once.
 * @typedef {{grant: import('./grant.cjs').Grant, callerUnlocks?: boolean, subject?: string,
 *   key?: string, isRun?: boolean, expectsEnd?: () => boolean, observe?: (answer: Answer) => void,
 *   releases?: () => boolean}} Source
 */

const STALLED_MS = 100; // a timer that is this late means that the loop was blocked
const EARLY_CHECK_MS = 2 * STALLED_MS; // before a response expires
const UNCONFIRMED = `${TOO_LATE}: the sidecar did not confirm the run`;

class Term {
  #grant;
  #callerUnlocks;
  #releases;
  #subject;
  #expectsEnd;
  #isPatient; // a run or a lock outlasts a blocked loop
  #tooLate;
  #answer;
  #fence;
  /** @type {Answer | undefined} the last response whose expiry was put off */
  #extended;
  #lost = ''; // why; an abort or leaving is no loss
  #ending = new AbortController();
  #forgetSignal = () => {};
  /** @type {NodeJS.Timeout | undefined} */
  #expiry;

  /**
   * @param {Source} source
   * @param {Answer} answer
   * @param {AbortSignal} [signal] ends the term
   */
  constructor({ grant, callerUnlocks, subject, key, isRun, expectsEnd, observe, releases }, answer, signal) {
    this.#grant = grant;
    this.#callerUnlocks = callerUnlocks;
    this.#releases = releases;
    this.#subject = subject ?? `the lease ${answer.lease}`;
    this.#expectsEnd = expectsEnd;
    this.#answer = answer;
    const confirm = async () => {
      const why = await Term.whyLost(this);
      if (why) throw new NotHeld(why);
    };
    this.#fence = key
      ? new Fence(this, 'lock', [answer.document.group, key], grant.isFake, confirm)
      : new Fence(this, 'lease', [answer.lease], grant.isFake, confirm);
    this.#isPatient = Boolean(isRun || key);
    this.#tooLate = isRun ? UNCONFIRMED : TOO_LATE;
    if (this.#isPatient) this.#checkExpiryPatiently();
    else this.#checkExpiry();
    this.#forgetSignal = onAbort(signal, () => this.#end('this term was aborted'));
    this.#follow(observe);
  }

  get signal() {
    return this.#ending.signal;
  }

  get holder() {
    return this.#answer.holder;
  }

  get lease() {
    return this.#answer.lease;
  }

  /** @param {{signal?: AbortSignal}} options */
  async generation({ signal } = {}) {
    this.signal.throwIfAborted();
    const answer = await unlessAborted(signal, () => this.#grant.query());
    this.#hear(answer);
    this.signal.throwIfAborted();
    return new Claim(answer).generation();
  }

  /**
   * @param {unknown} database
   * @param {import('./fence.cjs').Block} block
   */
  fenced(database, block) {
    return this.#fence.transact(database, block);
  }

  /**
   * @param {unknown} orm
   * @param {import('./fence.cjs').Block} block
   * @param {unknown} [options]
   */
  fencedWith(orm, block, options) {
    return this.#fence.transactWith(orm, block, options);
  }

  /**
   * Queries once more.
   * @param {Term} term
   * @returns {Promise<string>} '' if it has lasted until now
   */
  static async whyLost(term) {
    if (!term.#lost) term.#hear(await term.#grant.query());
    return term.#lost;
  }

  leave() {
    Term.close(this, { release: false });
  }

  [Symbol.dispose]() {
    Term.close(this, {});
  }

  [Symbol.asyncDispose]() {
    return Term.close(this, {});
  }

  /**
   * @param {Term} term
   * @returns {string} '' unless a loss is known already
   */
  static knownLoss(term) {
    return term.#lost;
  }

  /**
   * Leaves the term, and resolves when the sidecar has been told.
   * @param {Term} term
   * @param {{release?: boolean | undefined, failed?: boolean}} how `release` frees the lease at once
   */
  static async close(term, { release = term.#releases?.(), failed = false }) {
    term.#end('this term was left');
    if (!term.#callerUnlocks) await (release ? term.#grant.close() : term.#grant.leave(failed));
  }

  /** @param {Term} term */
  static leaveOnExit(term) {
    term.#grant.leaveOnExit();
  }

  /**
   * Without a new answer, the last one counts until it expires.
   * @param {Answer} answer
   * @param {boolean} expires if false, an expiry is left to the timer
   */
  #hear(answer, expires = true) {
    const { generation, holder, lease, untilMs } = this.#answer;
    const same =
      answer.generation === generation && answer.holder === holder && answer.lease === lease;
    if (answer.generation && !same) {
      this.#lose(`generation ${answer.generation} began`);
    } else if (answer.untilMs > untilMs) {
      this.#answer = answer;
    } else if (answer.status) {
      this.#lose(answer.why, answer.reason === 'draining');
    }
    if (expires && msLeft(this.#answer) === 0) this.#lose(this.#tooLate);
  }

  /**
   * @param {string} why
   * @param {boolean} requested by a handover or a pause
   */
  #lose(why, requested = false) {
    const expected = requested || this.#expectsEnd?.();
    if (!expected && !this.signal.aborted) log(`lost ${this.#subject}: ${why}`);
    this.#lost ||= why;
    this.#end(why);
  }

  /**
   * A signal is aborted once, so the first reason stays.
   * @param {string} why
   */
  #end(why) {
    clearTimeout(this.#expiry);
    this.#forgetSignal();
    this.#ending.abort(new NotHeld(why));
  }

  // A frozen sidecar must not delay the end. But if the loop was blocked when the response
  // expired, or just before, the term has had no chance to ask, and gets one.
  #checkExpiry(dueMs = nowMs()) {
    const now = nowMs();
    const left = this.#answer.untilMs - now;
    let delayMs = left > EARLY_CHECK_MS ? left - EARLY_CHECK_MS : left;
    if (left <= EARLY_CHECK_MS && now - dueMs > STALLED_MS && this.#extended !== this.#answer) {
      this.#extended = this.#answer;
      delayMs = ANSWER_WITHIN_MS;
    }
    if (delayMs > 0) this.#expiry = setTimeout(() => this.#checkExpiry(now + delayMs), delayMs);
    else this.#lose(TOO_LATE);
  }

  // After each block of the loop, however often, the sidecar gets a second of ticks to confirm it.
  #checkExpiryPatiently(dueMs = nowMs(), ticks = 0) {
    const now = nowMs();
    const left = this.#answer.untilMs - now;
    const tickMs = ANSWER_WITHIN_MS / TICKS;
    const owed = now - dueMs > STALLED_MS ? TICKS : ticks - 1;
    let delayMs = owed > 0 ? tickMs : Math.min(tickMs, left);
    if (left > ANSWER_WITHIN_MS + tickMs) delayMs = left - ANSWER_WITHIN_MS;
    const next = () => this.#checkExpiryPatiently(now + delayMs, delayMs > tickMs ? 0 : owed);
    if (delayMs > 0) this.#expiry = setTimeout(next, delayMs);
    else this.#lose(this.#tooLate);
  }

  /** @param {Source['observe']} observe */
  #follow(observe) {
    this.#grant.follow(
      (answer) => {
        // A blocked loop can make a response old or break a request, but causes no timeout.
        this.#hear(answer, !this.#isPatient || answer.why === NO_ANSWER);
        observe?.(answer);
      },
      // Never 0 before the end: after a blocked loop, the next poll must not be put off.
      () => (this.signal.aborted ? 0 : Math.max(1, msLeft(this.#answer))),
    );
  }
}

exports.Term = Term;
