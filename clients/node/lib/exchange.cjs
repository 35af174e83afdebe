// One HTTP exchange on a connection that can outlast it. node:http would close the connection.
'use strict';

const net = process.getBuiltinModule('node:net');
const { fakeExchange, isFake } = require('./fake_sidecar.cjs');
const { ANSWER_WITHIN_MS, afterSilence, endpoint, requestHeaders } = require('./sidecar.cjs');
const { nowMs, onAbort, pause } = require('./time.cjs');

const LARGEST_RESPONSE = 1024 * 1024; // a list of 1,024 shards fits
const BACKLOG_RETRY_MS = 20;

/**
 * @typedef {object} Reply
 * @property {number} status 0 without a complete response
 * @property {string} body without a response, the reason
 * @property {import('node:net').Socket} socket the caller destroys it
 * @property {() => string} received all that has come on the socket so far
 * @property {boolean} connected
 * @property {boolean} [timedOut]
 * @property {boolean} [backlogFull]
 */

/**
 * @param {Buffer} received
 * @returns {{status: number, body: string} | undefined} undefined while it is incomplete
 */
function parse(received) {
  const start = received.indexOf('\r\n\r\n') + 4;
  const head = received.toString('latin1', 0, start);
  const status = /^HTTP\/1\.. (\d{3}) /.exec(head);
  const length = /\r\nContent-Length: (\d{1,9})\r\n/i.exec(head);
  if (!status || !length || received.length < start + Number(length[1])) return undefined;
  const body = received.toString('utf8', start, start + Number(length[1]));
  return { status: Number(status[1]), body };
}

/**
 * It never rejects.
 * @param {string} address
 * @param {string} request the method and the target
 * @param {number} waitMs how long the sidecar may wait before its second to respond begins
 * @param {AbortSignal} [signal]
 * @param {Record<string, string>} more headers
 * @returns {Promise<Reply>}
 */
async function exchange(address, request, waitMs, signal, more = {}) {
  if (isFake(address)) return fakeExchange(address, request, signal);
  // Many locks or shards can fill the socket's backlog for a moment.
  for (let retryUntilMs; ;) {
    const reply = await attempt(address, request, waitMs, signal, more);
    if (!reply.backlogFull || nowMs() >= (retryUntilMs ??= nowMs() + ANSWER_WITHIN_MS)) return reply;
    await pause(BACKLOG_RETRY_MS, signal);
  }
}

/** @type {typeof exchange} */
function attempt(address, request, waitMs, signal, more) {
  const socket = new net.Socket();
  return new Promise((resolve) => {
    let received = Buffer.alloc(0);
    let forget = () => {};
    let connected = false;
    /** @param {Omit<Reply, 'socket' | 'received' | 'connected'>} reply */
    const finish = (reply) => {
      stopTimer();
      forget();
      resolve({ ...reply, socket, connected, received: () => received.toString() });
    };
    /** @param {string} why */
    const fail = (why, backlogFull = false) =>
      finish({ status: 0, body: `no sidecar answers at ${address}: ${why}`, backlogFull });
    const stopTimer = afterSilence(waitMs, () =>
      finish({ status: 0, body: 'no answer within a second', timedOut: true }));
    socket.on('error', (error) =>
      fail(error.message.replace(` ${address}`, ''), 'code' in error && error.code === 'EAGAIN'));
    socket.on('connect', () => (connected = true));
    socket.on('close', () => fail('the connection was closed'));
    socket.on('data', (part) => {
      received = Buffer.concat([received, Buffer.from(part)]);
      const response = parse(received);
      if (response) finish(response);
      if (received.length > LARGEST_RESPONSE) socket.destroy();
    });
    forget = onAbort(signal, () => fail('aborted'));
    if (signal?.aborted) return;
    const own = { 'Content-Length': '0', Connection: 'close', ...more };
    const headers = Object.entries(requestHeaders(own));
    const lines = headers.map(([name, value]) => `${name}: ${value}\r\n`).join('');
    const { socketPath, host, port } = endpoint(address);
    try {
      socket.connect(socketPath ? { path: socketPath } : { host, port: Number(port) });
      socket.write(`${request} HTTP/1.1\r\n${lines}\r\n`);
    } catch (error) {
      fail(/** @type {Error} */ (error).message);
    }
  });
}

/**
 * Withdraws a request, and waits up to a second for a response that is on its way.
 * @param {Reply} reply
 * @returns {Promise<string>} the id of the grant in the response, or ''
 */
async function hangUp({ status, socket, received }) {
  if (!status && !socket.destroyed && !socket.pending) {
    await new Promise((resolve) => {
      const stopTimer = afterSilence(0, () => resolve(undefined));
      socket.end().on('close', () => resolve(stopTimer()));
    });
  }
  return /"grant":"([a-z0-9-]{1,64})"/.exec(received())?.[1] ?? '';
}

module.exports = { exchange, hangUp };
