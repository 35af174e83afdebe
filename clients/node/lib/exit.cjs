// Requests that are sent when the process exits with 0. The event loop has stopped by then, so a
// worker thread sends them while the main thread waits.
'use strict';

const workers = process.getBuiltinModule('node:worker_threads');
const { ANSWER_WITHIN_MS, endpoint, requestHeaders } = require('./sidecar.cjs');

const START_WITHIN_MS = 1000;
const SENDER = `
const { requests, done } = require('node:worker_threads').workerData;
const send = (options) => new Promise((resolve) =>
  require('node:http').request(options, resolve).on('error', resolve).end());
Promise.all(requests.map(send)).finally(() => {
  Atomics.store(done, 0, 1);
  Atomics.notify(done, 0);
});
`;

/** @type {Set<import('node:http').RequestOptions>} */
const requests = new Set();

/** @param {number} code */
function onExit(code) {
  if (code) return;
  const done = new Int32Array(new SharedArrayBuffer(4));
  try {
    const workerData = { requests: [...requests], done };
    new workers.Worker(SENDER, { eval: true, execArgv: [], env: {}, workerData }).unref();
  } catch {
    return; // the exit code must stay 0
  }
  Atomics.wait(done, 0, 0, START_WITHIN_MS + ANSWER_WITHIN_MS);
}

/**
 * @param {string} address
 * @param {string} path
 * @returns {() => void} cancels the request
 */
function postOnExit(address, path) {
  const headers = requestHeaders({ 'Content-Length': '0' });
  const request = { ...endpoint(address), method: 'POST', path, headers };
  if (requests.add(request).size === 1) process.on('exit', onExit);
  return () => {
    if (requests.delete(request) && !requests.size) process.off('exit', onExit);
  };
}

module.exports = { postOnExit };
