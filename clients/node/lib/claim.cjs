// What a response of the sidecar means.
'use strict';

const { nowMs } = require('./time.cjs');

const LARGEST_REASON = 300;
const LONGEST_CLAIM = 1_000_000_000; // milliseconds: more is a mistake
const TOO_LATE = 'past the time it was told';

class NotHeld extends Error {
  name = 'NotHeld';
}

// Its name stays 'RangeError', for handlers that compare names.
class SetupError extends RangeError {}

/**
 * @typedef {object} Answer
 * @property {number} generation 0 if the lease is not held
 * @property {string} holder
 * @property {string} lease
 * @property {number} untilMs when the answer expires, by nowMs()
 * @property {string} why the reason, if the lease is not held
 * @property {number} status the HTTP status of a refusal; else 0
 * @property {string} [reason] of a refused grant, as one word
 * @property {string} [grant] the id of a grant
 * @property {any} [document] the response about a lock, worker or shard
 */

/** @type {(why: string, status?: number, reason?: string) => Answer} */
const notHeld = (why, status = 0, reason = '') =>
  ({ generation: 0, holder: '', lease: '', untilMs: 0, why, status, reason });

/** @param {Answer} answer */
const msLeft = (answer) => Math.max(0, answer.untilMs - nowMs());

class Claim {
  #answer;

  constructor(answer = notHeld('not asked yet')) {
    this.#answer = answer;
  }

  generation() {
    if (!this.#answer.generation) throw new NotHeld(this.#answer.why);
    if (this.msLeft() === 0) throw new NotHeld(TOO_LATE);
    return this.#answer.generation;
  }

  get holder() {
    return this.#answer.holder;
  }

  get lease() {
    return this.#answer.lease;
  }

  msLeft() {
    return msLeft(this.#answer);
  }
}

/**
 * A response that is not understood gives no authority.
 * @param {number} status
 * @param {string} body
 * @param {number} askedMs when the request started
 * @param {string} holderField
 * @returns {Answer}
 */
function read(status, body, askedMs, holderField = 'identity') {
  if (status === 409) return notHeld('standby', status);
  if (status === 503) return notHeld('uncertain', status);
  if (status !== 200) return notHeld(`the sidecar answered ${status}${reason(body)}`, status);
  try {
    const { generation, [holderField]: holder, lease = '', remainingMs } = JSON.parse(body);
    const left = remainingMs.toRenewBy;
    // A generation that came as a number may have lost digits on its way.
    if (Number.isSafeInteger(left) && left < LONGEST_CLAIM &&
        typeof generation === 'string' && /^[1-9][0-9]{0,15}$/.test(generation) &&
        Number.isSafeInteger(Number(generation)) &&
        typeof holder === 'string' && holder && typeof lease === 'string') {
      // Rounded down once more: the clock shows hundredths of a second.
      const untilMs = askedMs + left - 10;
      return { generation: Number(generation), holder, lease, untilMs, why: '', status: 0 };
    }
  } catch {
    // As below.
  }
  return notHeld('the answer was not understood');
}

/**
 * Reads a response about a grant. A draining term, or a grant that is not understood, is a refusal.
 * @param {number} status
 * @param {string} body
 * @param {number} askedMs
 * @param {boolean} ofGroup it is about a lock, worker or shard
 * @returns {Answer}
 */
function readGrant(status, body, askedMs, ofGroup) {
  let told;
  try {
    told = Object(JSON.parse(body));
  } catch {
    told = {};
  }
  const waitedMs = Math.min(Number(told.waitedMs) || 0, nowMs() - askedMs);
  const answer = read(status, body, askedMs + waitedMs, 'holder');
  if (status !== 200) {
    const word = typeof told.reason === 'string' ? told.reason.slice(0, LARGEST_REASON) : '';
    const temporary = status === 409 || status === 503;
    const explained =
      temporary && typeof told.error === 'string' && told.error !== word && (ofGroup || word !== 'lost');
    const why = explained ? `${word}: ${told.error.replace(`${word}: `, '')}` : temporary && word;
    return { ...notHeld(why || answer.why, status, word), document: told };
  }
  if (!answer.generation || !/^[a-z0-9-]{1,64}$/.test(told.grant ?? '')) {
    return notHeld('the answer was not understood', status);
  }
  if (ofGroup) return { ...answer, grant: told.grant, document: told };
  if (told.draining) return notHeld('the lease is being handed over or paused', 409, 'draining');
  return { ...answer, grant: told.grant };
}

/**
 * The message of a refusal, in one line.
 * @param {string} body
 */
function reason(body) {
  try {
    return `: ${JSON.parse(body).error.replace(/\s+/g, ' ')}`.slice(0, LARGEST_REASON);
  } catch {
    return '';
  }
}

exports.Claim = Claim;
exports.NotHeld = NotHeld;
exports.SetupError = SetupError;
exports.TOO_LATE = TOO_LATE;
exports.msLeft = msLeft;
exports.notHeld = notHeld;
exports.read = read;
exports.readGrant = readGrant;
