// Runs work once across pods and processes. index.d.ts describes it.
'use strict';

const { checkArguments } = require('./arguments.cjs');
const { NotHeld } = require('./claim.cjs');
const { controlPath, notGranted, retryPolicy } = require('./control.cjs');
const { Grant, targetOf } = require('./grant.cjs');
const { Term } = require('./term.cjs');
const { nowMs } = require('./time.cjs');

/** @typedef {import('./reader.cjs').Options & {lease?: string, controlSocket?: string}} Options */

/**
 * Waits until the run may begin. There is no grant if it is done already.
 * @param {string} run
 * @param {Options} options
 */
async function acquireRun(run, { lease = '', controlSocket, timeoutMs = Infinity, signal }) {
  if (typeof run !== 'string' || !run) throw new RangeError('the run id must be a non-empty string');
  const path = controlPath(controlSocket);
  const retry = retryPolicy(path, 'once()', ['done']);
  const target = targetOf('/v1/term', { lease, run });
  const result = await Grant.acquire(path, target, nowMs() + timeoutMs, retry, signal);
  if (result.grant || result.answer.reason === 'done') return result;
  throw notGranted('the run did not begin', path, result.answer);
}

/**
 * @param {string} runId
 * @param {(term: Term) => unknown} work
 * @param {Options} options
 */
async function once(runId, work, options = {}) {
  checkArguments('once()', work, options, ['lease', 'timeoutMs', 'signal', 'controlSocket']);
  const { answer, grant } = await acquireRun(runId, options);
  if (!grant) return false;
  const term = new Term({ grant, callerUnlocks: true }, answer, options.signal);
  try {
    const result = await work(term);
    if (/^(Async)?Generator$/.test(Object(result)[Symbol.toStringTag] ?? '')) {
      throw new TypeError('the work is a generator function, so nothing ran');
    }
    term.signal.throwIfAborted();
  } catch (error) {
    term.leave();
    await grant.unlock(false);
    throw error;
  }
  term.leave();
  const why = await grant.unlock(true);
  if (why) throw new NotHeld(`the run was not recorded: ${why}`);
  return true;
}

module.exports = { once };
