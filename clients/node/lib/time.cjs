// The clock, and waits that an AbortSignal ends.
'use strict';

const fs = process.getBuiltinModule('node:fs');

const LONGEST_TIMER_MS = 2 ** 31 - 1;
const originalTimers = { setTimeout, clearTimeout };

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
 * Calls `elapsed` after `ms`. If a test has replaced the timers, the first of the two clocks counts,
 * so a wait ends whether or not the test advances them.
 * @param {number} ms may be Infinity
 * @param {() => void} elapsed
 * @param {{ref?: boolean}} options without `ref`, the process may exit meanwhile
 * @returns {() => void} cancels it
 */
function after(ms, elapsed, { ref = true } = {}) {
  const clocks = setTimeout === originalTimers.setTimeout ? [originalTimers] : [originalTimers, { setTimeout, clearTimeout }];
  const fire = () => {
    cancel();
    if (ms > LONGEST_TIMER_MS) cancel = after(ms - LONGEST_TIMER_MS, elapsed, { ref });
    else elapsed();
  };
  const stops = clocks.map(({ setTimeout: start, clearTimeout: stop }) => {
    const timer = start(fire, Math.max(0, Math.min(ms, LONGEST_TIMER_MS)));
    if (!ref) timer.unref?.();
    return () => stop(timer);
  });
  let cancel = () => stops.forEach((stop) => stop());
  return () => cancel();
}

/**
 * Resolves after `ms`, or when the signal is aborted.
 * @param {number} ms
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
function pause(ms, signal) {
  return new Promise((resolve) => {
    const cancel = after(ms, () => resolve(forget()));
    const forget = onAbort(signal, () => resolve(cancel()));
  });
}

module.exports = { after, nowMs, onAbort, pause, unlessAborted };
