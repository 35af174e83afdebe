// The clock, and waits that an AbortSignal ends.
'use strict';

const fs = process.getBuiltinModule('node:fs');

/** @type {number | undefined} It stays open, so that the clock works without a free descriptor. */
let uptime;
const uptimeText = Buffer.alloc(64);

// Runs on while the machine is suspended; performance.now() does not, and
// os.uptime() is rounded to seconds. Hundredths of a second, rounded down.
function bootMs() {
  uptime ??= fs.openSync('/proc/uptime', 'r');
  const length = fs.readSync(uptime, uptimeText, 0, uptimeText.length, 0);
  return Number(uptimeText.toString('latin1', 0, length).split(' ')[0]) * 1000;
}
const monotonicMs = () => Number(process.hrtime.bigint() / 1_000_000n);
const nowMs = process.platform === 'linux' ? bootMs : monotonicMs;

/**
 * Calls `listener` when the signal is aborted, or at once if it already is.
 * @param {AbortSignal | undefined} signal
 * @param {() => void} listener
 * @returns {() => void} removes the listener
 */
function onAbort(signal, listener) {
  if (signal?.aborted) listener();
  if (!signal || signal.aborted) return () => {};
  signal.addEventListener('abort', listener);
  return () => signal.removeEventListener('abort', listener);
}

/**
 * The result of `start`, or a rejection with the signal's reason. It does not stop the
 * operation, which others may share.
 * @template T
 * @param {AbortSignal | undefined} signal
 * @param {() => Promise<T>} start
 * @returns {Promise<T>}
 */
function unlessAborted(signal, start) {
  return new Promise((resolve, reject) => {
    const forget = onAbort(signal, () => reject(signal?.reason));
    if (!signal?.aborted) start().finally(forget).then(resolve, reject);
  });
}

/**
 * Resolves after `ms`, or when the signal is aborted.
 * @param {number} ms
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
function pause(ms, signal) {
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve(forget()), Math.max(0, ms));
    const forget = onAbort(signal, () => resolve(clearTimeout(timer)));
  });
}

module.exports = { nowMs, onAbort, pause, unlessAborted };
