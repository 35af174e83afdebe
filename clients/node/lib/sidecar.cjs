// Requests to the sidecar from an event loop, which may be busy or blocked.
'use strict';

const http = process.getBuiltinModule('node:http');
const { msLeft, notHeld, read } = require('./claim.cjs');
const { fakeAddress, fakeExchange, isFake } = require('./fake_sidecar.cjs');
const { nowMs } = require('./time.cjs');

/** @typedef {import('./claim.cjs').Answer} Answer */
/** @typedef {Record<string, string>} Headers */

const ANSWER_WITHIN_MS = 1000;
// The timeout is counted in ticks, so that a blocked loop uses up only one of them.
const TICKS = 10;
const MOST_ATTEMPTS = 3;
const NO_ANSWER = 'no answer within a second';
const LARGEST_ANSWER = 64 * 1024;
// A handover waits for the validity of the last response, so a caller that
// asks again anyway requests a short one.
const SHORT_VALIDITY = { 'Tenure-Validity-Ms': '10000' };

/**
 * For each kind of query in this process: its open request, and the one that follows.
 * @type {Map<string, {open: Promise<Answer>, next?: Promise<Answer>}>}
 */
const queries = new Map();

// Where `tenure run` puts it. No second path is tried: another sidecar may be there.
function usualSocket() {
  const { env } = process;
  const inPod = env.KUBERNETES_SERVICE_HOST;
  const named = inPod ? '' : env.TENURE_STATUS_SOCKET;
  if (named === 'none') return '/dev/null';
  if (named) return named.includes('/') ? named : `./${named}`;
  let folder = env.XDG_RUNTIME_DIR;
  if (!folder && !inPod && process.geteuid?.() !== 0) {
    folder = env.XDG_STATE_HOME || (env.HOME && `${env.HOME}/.local/state`);
  }
  const name = env.TENURE_INSTANCE ? `tenure-${env.TENURE_INSTANCE}` : 'tenure';
  return `${folder || '/run'}/tenure/${name}.sock`;
}

/** @param {string} address */
function endpoint(address) {
  const [host, port] = address.split(':');
  return address.includes('/') ? { socketPath: address } : { host, port };
}

/** @param {Headers} more */
function requestHeaders(more) {
  /** @type {Headers} */
  const headers = { Host: 'localhost', Accept: 'application/json', ...more };
  // Under `tenure exec`, the response binds the sidecar only while the command runs.
  const work = process.env.TENURE_GENERATION ?? '';
  if (/^[0-9]+$/.test(work)) headers['Tenure-Work'] = work;
  return headers;
}

/**
 * Calls `timedOut` once the sidecar has had `waitMs` and then its second.
 * @param {number} waitMs
 * @param {() => void} timedOut
 * @returns {() => void} stops the timer
 */
function afterSilence(waitMs, timedOut) {
  if (waitMs === Infinity) return () => {};
  const tickMs = ANSWER_WITHIN_MS / TICKS;
  let ticks = 0;
  const tick = () => {
    if (++ticks === TICKS) timedOut();
    else timer = setTimeout(tick, tickMs);
  };
  let timer = setTimeout(tick, waitMs + tickMs);
  return () => clearTimeout(timer);
}

/**
 * The answer to a request that starts after this call.
 *
 * One request is open at a time, because a sidecar drops connections beyond 256. A call
 * never takes the answer to a request that was already open, which may predate a loss
 * that the caller knows of. It shares the next request with all who wait.
 * @param {string} key
 * @param {() => Promise<Answer>} request
 * @returns {Promise<Answer>}
 */
function shared(key, request) {
  const send = () => {
    const open = request().finally(() => {
      if (!queries.get(key)?.next) queries.delete(key);
    });
    queries.set(key, { open });
    return open;
  };
  const query = queries.get(key);
  return query ? (query.next ??= query.open.then(send, send)) : send();
}

/**
 * An answer that was delayed by this loop is old, so it asks again. If the loop is always
 * that slow, a delayed answer counts for as long as it is valid.
 * @param {(askedMs: number) => Promise<Answer | undefined>} ask undefined for silence
 */
async function patiently(ask) {
  for (let attempt = 1; ; attempt++) {
    const askedMs = nowMs(); // before asking: the answer may be slow (S1)
    const answer = await ask(askedMs);
    if (!answer) return notHeld(NO_ANSWER);
    const timely = nowMs() - askedMs <= ANSWER_WITHIN_MS;
    if (timely || (attempt > 1 && msLeft(answer) > 0) || attempt === MOST_ATTEMPTS) return answer;
  }
}

/** One sidecar and one of its leases. */
class Sidecar {
  #realAddress;
  #parameters;

  /**
   * @param {string} lease
   * @param {string} address
   */
  constructor(lease, address) {
    this.#realAddress = address || process.env.TENURE_SOCKET || usualSocket();
    this.lease = lease;
    this.#parameters = lease ? `?lease=${encodeURIComponent(lease)}` : '';
  }

  get address() {
    return fakeAddress() || this.#realAddress;
  }

  get isFake() {
    return isFake(this.address);
  }

  /** Equal for all objects that query the same lease of the same sidecar. */
  get key() {
    return JSON.stringify([this.address, this.lease]);
  }

  /**
   * The answer to a request that starts after this call. It never rejects.
   * @param {Headers} headers
   * @returns {Promise<Answer>}
   */
  query(headers = SHORT_VALIDITY) {
    const key = this.key + JSON.stringify(headers);
    return shared(key, () => patiently((askedMs) => this.#attempt(headers, askedMs)));
  }

  /**
   * Sends a request on a connection of its own.
   * @param {string} path
   * @param {AbortSignal} signal
   * @param {Headers} more
   * @returns {Promise<import('node:http').IncomingMessage>}
   */
  get(path, signal, more = {}) {
    if (this.isFake) return Promise.reject(new Error('a fake sidecar has no streams'));
    const headers = requestHeaders(more);
    const where = endpoint(this.address);
    return new Promise((resolve, reject) => {
      http
        .get({ ...where, path: path + this.#parameters, agent: false, headers, signal })
        .on('response', resolve)
        .on('error', reject);
    });
  }

  /**
   * One timeout covers the whole response.
   * @param {Headers} headers
   * @param {number} askedMs
   * @returns {Promise<Answer | undefined>} undefined if the sidecar stays silent
   */
  async #attempt(headers, askedMs) {
    if (this.isFake) {
      const { status, body } = await fakeExchange(this.address, `GET /v1/generation${this.#parameters}`);
      return read(status, body, askedMs);
    }
    const timeout = new AbortController();
    const stopTimer = afterSilence(0, () => timeout.abort());
    try {
      const response = await this.get('/v1/generation', timeout.signal, headers);
      let body = '';
      for await (const part of response) {
        body += part;
        if (body.length > LARGEST_ANSWER) throw new Error('an answer without end');
      }
      return read(response.statusCode ?? 0, body, askedMs);
    } catch (error) {
      if (timeout.signal.aborted) return undefined;
      const { message } = /** @type {Error} */ (error);
      return notHeld(`no sidecar answers at ${this.address}: ${message}`);
    } finally {
      stopTimer();
    }
  }
}

exports.ANSWER_WITHIN_MS = ANSWER_WITHIN_MS;
exports.NO_ANSWER = NO_ANSWER;
exports.Sidecar = Sidecar;
exports.TICKS = TICKS;
exports.afterSilence = afterSilence;
exports.endpoint = endpoint;
exports.patiently = patiently;
exports.requestHeaders = requestHeaders;
exports.shared = shared;
