// A grant is something that one caller holds through the sidecar, such as a term or a lock.
// It is bound to a connection, so the sidecar frees it when this process dies.
'use strict';

const { msLeft, notHeld, readGrant } = require('./claim.cjs');
const { exchange, hangUp } = require('./exchange.cjs');
const { postOnExit } = require('./exit.cjs');
const { isFake } = require('./fake_sidecar.cjs');
const { FIRST_LOG_MS, NEXT_LOG_MS, inspect, logWait } = require('./log.cjs');
const { ANSWER_WITHIN_MS, patiently, shared } = require('./sidecar.cjs');
const { nowMs, pause } = require('./time.cjs');

/** @typedef {import('./claim.cjs').Answer} Answer */
/** @typedef {'term' | 'lock' | 'worker'} Kind a run is like a term or a lock, and a shard like a lock */
/**
 * @typedef {object} Request
 * @property {string} address
 * @property {Kind} kind
 * @property {string} target from targetOf()
 * @property {Record<string, string>} [moreHeaders]
 * @property {string} subject in the log
 * @property {number} timeoutMs
 * @property {(refusal: Answer) => boolean} retry
 * @property {AbortSignal | undefined} signal
 * @property {import('./log.cjs').Inspection} [inspection] without one, the log has the last refusal
 * @property {{lapse: boolean}} [run] a run lapses only until its first query, unless `lapse` is set
 */

const MOST_LOCKS = 1024; // waiting or open on one socket; the sidecar refuses more
const MOST_WAITING_POLLS = 64; // each takes a second connection
const VERDICT_WITHIN_MS = 5000; // a group's wait for the API server
const UNLOCK_WITHIN_MS = 1000; // a group's wait for the deletion of a record
const POLL_MS_PER_GRANT = 10; // so that many grants send about 100 queries a second
const RETRY_AFTER_MS = 500;
const LONGEST_WAIT_MS = 86_400_000; // for one request
const POLL_MS = 1000;
const BETWEEN_POLLS_MS = 50;
const RECORDED_WITHIN_MS = 30_000;

/** @type {Map<string, number>} waiting and open grants, by kind and address */
const grants = new Map();

/**
 * @param {string} key
 * @param {number} change
 */
function countGrants(key, change) {
  const count = (grants.get(key) ?? 0) + change;
  if (count) grants.set(key, count);
  else grants.delete(key);
}

/**
 * @param {import('./exchange.cjs').Reply} reply
 * @param {number} askedMs
 * @param {Kind} kind
 */
const answerOf = ({ status, body }, askedMs, kind) =>
  status ? readGrant(status, body, askedMs, kind !== 'term') : notHeld(body);

/**
 * A request target. Empty parameters are left out.
 * @param {string} path
 * @param {Record<string, string>} parameters
 */
function targetOf(path, parameters) {
  const given = Object.entries({ bind: 'true', ...parameters }).filter(([, value]) => value);
  return `${path}?${given.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join('&')}`;
}

class Grant {
  #address;
  #kind;
  #id;
  #bound;
  #unlocking = new AbortController();
  #closed = false;
  #slowestGapMs = RETRY_AFTER_MS; // an ended grant must not add load
  /** @type {Promise<unknown> | undefined} */
  #leaving;
  #cancelExit = () => {};

  /**
   * @param {string} address
   * @param {Kind} kind
   * @param {string} id
   * @param {import('node:net').Socket} [bound] a shard has none
   */
  constructor(address, kind, id, bound) {
    this.#address = address;
    this.#kind = kind;
    this.#id = id;
    this.#bound = bound;
  }

  get isFake() {
    return isFake(this.#address);
  }

  /** The number of waiting and open grants of its kind. */
  get #siblings() {
    return grants.get(this.#kind + this.#address) ?? 0;
  }

  /** Whether its polls wait in the sidecar, and so report a change at once. */
  get #pollsWait() {
    return this.#kind !== 'lock' && this.#siblings <= MOST_WAITING_POLLS;
  }

  get #question() {
    return `GET /v1/${this.#kind === 'worker' ? 'shards' : 'grant'}?grant=${this.#id}`;
  }

  /**
   * Requests a grant until it gets one, the time is up or `retry` returns false.
   * @param {Request} request
   * @returns {Promise<{answer: Answer, grant?: Grant}>}
   */
  static async acquire(request) {
    const { address, timeoutMs, retry, signal, inspection } = request;
    const deadlineMs = nowMs() + timeoutMs;
    let why = 'no answer yet';
    const stopLog = logWait(request.subject, () => (inspection ? inspect(address, inspection) : why));
    // Without an inspection, an attempt ends in time to tell its cause.
    let roundMs = inspection ? Infinity : FIRST_LOG_MS - 2 * ANSWER_WITHIN_MS;
    try {
      for (; ; roundMs = Math.max(roundMs, NEXT_LOG_MS - ANSWER_WITHIN_MS)) {
        signal?.throwIfAborted();
        const untilMs = Math.min(deadlineMs, nowMs() + roundMs);
        const result = await Grant.#attempt(request, untilMs);
        if (result.grant) return result;
        signal?.throwIfAborted();
        const { answer } = result;
        // A try lasts until the sidecar has proved a silent owner dead.
        const proving = timeoutMs <= 0 && answer.status === 503 && answer.document?.proofMs !== undefined;
        // A fake has waited for all the time, perhaps by a test's timers.
        const timedOut = nowMs() >= deadlineMs || (isFake(address) && untilMs === deadlineMs);
        if (!retry(answer) || (timedOut && !proving)) return result;
        why = answer.why;
        await pause(proving ? RETRY_AFTER_MS : Math.min(RETRY_AFTER_MS, deadlineMs - nowMs()), signal);
      }
    } finally {
      stopLog();
    }
  }

  /**
   * @param {Request} request
   * @param {number} deadlineMs
   * @returns {Promise<{answer: Answer, grant?: Grant}>}
   */
  static async #attempt({ address, kind, target, signal, run, moreHeaders }, deadlineMs) {
    if (kind === 'lock' && grants.get(kind + address) === MOST_LOCKS) {
      return { answer: notHeld(`limit: this process has ${MOST_LOCKS} grants`, 503, 'limit') };
    }
    countGrants(kind + address, 1);
    const askedMs = nowMs();
    const waitMs = Math.min(LONGEST_WAIT_MS, Math.max(0, Math.round(deadlineMs - askedMs)));
    const wait = waitMs === LONGEST_WAIT_MS ? 'forever' : waitMs && `${waitMs}ms`;
    const verdictMs = kind === 'term' ? waitMs : Math.max(waitMs + RETRY_AFTER_MS, VERDICT_WITHIN_MS);
    const headers = { 'Tenure-Lapse': !run || run.lapse ? 'yes' : 'unconfirmed', ...moreHeaders };
    const reply = await exchange(address, `POST ${target}&wait=${wait}`, verdictMs, signal, headers);
    let answer = answerOf(reply, askedMs, kind);
    const grant = new Grant(address, kind, answer.grant ?? '', reply.socket);
    // Confirms a run, and a grant that a stall has left too little time for its first poll.
    const expiresSoon = msLeft(answer) < ANSWER_WITHIN_MS;
    if (answer.generation && (run || expiresSoon)) answer = await grant.query();
    if (msLeft(answer) > 0 && !signal?.aborted) return { answer, grant };
    // The caller never got this lock, so its hold must not make a later try skip.
    const id = target.includes('&holdAtLeast=') && (await hangUp(reply));
    if (id) await grant.#send(`POST /v1/unlock?grant=${id}&code=1`, UNLOCK_WITHIN_MS);
    grant.close();
    return { answer: answer.generation ? notHeld('the grant expired on its way') : answer };
  }

  /**
   * Waits without a time limit for an attempt of a scheduled job. `firing` is the response that
   * offered one, and `reached` tells whether a sidecar had the request.
   * @param {string} address
   * @param {string} target
   * @param {boolean} lapse
   * @param {AbortSignal} [signal]
   * @returns {Promise<{answer: Answer, grant?: Grant, firing?: any, reached: boolean}>}
   */
  static async nextFiring(address, target, lapse, signal) {
    const askedMs = nowMs();
    const headers = { 'Tenure-Lapse': lapse ? 'yes' : 'unconfirmed' };
    const reply = await exchange(address, `POST ${target}`, Infinity, signal, headers);
    const reached = reply.connected;
    const offer = answerOf(reply, askedMs, 'lock');
    if (!offer.grant) {
      reply.socket.destroy();
      return { answer: reply.status === 200 ? notHeld(offer.why) : offer, reached };
    }
    countGrants(`lock${address}`, 1);
    const grant = new Grant(address, 'lock', offer.grant, reply.socket);
    const firing = offer.document;
    const understood = !Number.isNaN(Date.parse(firing.scheduledTime));
    const answer = understood ? await grant.query() : notHeld('the answer was not understood');
    if (msLeft(answer) > 0 && !signal?.aborted) return { answer, grant, firing, reached };
    await grant.#send(`POST /v1/unlock?grant=${offer.grant}&withdraw=1`, UNLOCK_WITHIN_MS);
    grant.close();
    return { answer: answer.generation ? notHeld('the grant expired on its way') : answer, firing, reached };
  }

  /** The answer to a request that starts after this call. Concurrent calls share it. */
  query() {
    return shared(`${this.#address} ${this.#id}`, () => patiently(async (askedMs) => {
      const reply = await this.#send(this.#question, 0);
      return reply.timedOut ? undefined : answerOf(reply, askedMs, this.#kind);
    }));
  }

  /**
   * Keeps the grant alive and reports every answer, until it is unlocked. This goes on after
   * a loss, because the sidecar keeps other callers out while the work shows that it lives.
   * @param {(answer: Answer) => void} hear
   * @param {() => number} validMs how long the term is still valid; 0 once it has ended
   */
  async follow(hear, validMs) {
    const { signal } = this.#unlocking;
    if (!this.#pollsWait) await pause(this.#gapMs(validMs()), signal);
    while (!signal.aborted) {
      const askedMs = nowMs();
      const answer = await this.#poll(this.#pollsWait ? Math.floor(Math.min(POLL_MS, validMs() / 2)) : 0, validMs());
      if (signal.aborted) return;
      hear(answer);
      await pause(askedMs + this.#gapMs(validMs()) - nowMs(), signal);
    }
  }

  /**
   * From the start of one poll to the next.
   * @param {number} validMs
   */
  #gapMs(validMs) {
    if (validMs === 0) return this.#slowestGapMs;
    if (this.#pollsWait) return BETWEEN_POLLS_MS;
    const longestMs = Math.max(POLL_MS, this.#siblings * POLL_MS_PER_GRANT);
    const gapMs = Math.max(BETWEEN_POLLS_MS, Math.min(longestMs, validMs / 3));
    this.#slowestGapMs = Math.max(this.#slowestGapMs, gapMs);
    return gapMs;
  }

  /**
   * @param {number} waitMs
   * @param {number} validMs
   */
  async #poll(waitMs, validMs) {
    const { signal } = this.#unlocking;
    const askedMs = nowMs();
    const request = `${this.#question}&wait=${waitMs && `${waitMs}ms`}`;
    // Asking again would add to the load of a slow sidecar.
    const patienceMs = this.#kind === 'term' && this.#pollsWait ? waitMs : validMs;
    const answer = answerOf(await this.#send(request, patienceMs, signal), askedMs, this.#kind);
    if (answer.status || msLeft(answer) > BETWEEN_POLLS_MS || signal.aborted) return answer;
    if (this.#bound?.destroyed) return notHeld('the sidecar has ended', 409, 'lost');
    return this.query(); // a blocked loop may have delayed the answer
  }

  /**
   * Unlocks with the outcome of a run.
   * @param {boolean} succeeded
   * @returns {Promise<Answer | undefined>} the refusal, if a success is not recorded
   */
  async unlock(succeeded) {
    this.#unlocking.abort();
    const request = `POST /v1/unlock?grant=${this.#id}&code=${succeeded ? 0 : 1}`;
    let reply = await this.#send(request, succeeded ? RECORDED_WITHIN_MS : 0);
    // Counted from the failure, which a blocked loop may have caused.
    const retryUntilMs = reply.timedOut ? 0 : nowMs() + ANSWER_WITHIN_MS;
    while (succeeded && !reply.status && nowMs() < retryUntilMs) {
      await pause(BETWEEN_POLLS_MS);
      reply = await this.#send(request, RECORDED_WITHIN_MS);
    }
    while (reply.status === 503 && reply.body.includes('"recording":true')) {
      reply = await this.#send(request, RECORDED_WITHIN_MS);
    }
    this.close();
    if (reply.status === 200 && reply.body.includes('"recorded":true')) return undefined;
    return answerOf(reply, 0, this.#kind);
  }

  /**
   * Unlocks an attempt of a scheduled job that has not succeeded.
   * @param {number} code
   * @param {string} errorType
   */
  async fail(code, errorType) {
    this.#unlocking.abort();
    const error = encodeURIComponent(errorType);
    await this.#send(`POST /v1/unlock?grant=${this.#id}&code=${code}&error=${error}`, UNLOCK_WITHIN_MS);
    this.close();
  }

  /**
   * Reports that a shard's work ended unasked or could not start.
   * @param {boolean} failed
   */
  async report(failed) {
    await this.#send(`POST /v1/result?grant=${this.#id}&code=${+failed}`, 0);
  }

  /** Unlocks a lock or shard, or drains a worker, and waits for the deletion of its record. */
  async release() {
    await this.#send(`POST /v1/unlock?grant=${this.#id}`, UNLOCK_WITHIN_MS);
  }

  /**
   * Unlocks a term, so that the pod keeps the lease unless its work fails repeatedly.
   * @param {boolean} failed
   */
  async leave(failed) {
    if (this.#closed) return;
    this.#unlocking.abort();
    await (this.#leaving ??= this.#send(`POST /v1/unlock?grant=${this.#id}&code=${+failed}`, 0));
    this.close();
  }

  /** Makes `process.exit(0)` leave this term as a return does. Otherwise it looks like a death. */
  leaveOnExit() {
    if (!this.#closed && !this.isFake) this.#cancelExit = postOnExit(this.#address, `/v1/unlock?grant=${this.#id}`);
  }

  /** Unlocks at once, by closing the bound connection. That also frees a term's lease. */
  close() {
    if (this.#closed) return;
    this.#closed = true;
    this.#cancelExit();
    this.#unlocking.abort();
    this.#bound?.destroy();
    countGrants(this.#kind + this.#address, -1);
  }

  /**
   * @param {string} request
   * @param {number} waitMs
   * @param {AbortSignal} [signal]
   */
  async #send(request, waitMs, signal) {
    const reply = await exchange(this.#address, request, waitMs, signal);
    reply.socket.destroy();
    return reply;
  }
}

exports.Grant = Grant;
exports.targetOf = targetOf;
