// Calls the work of a scheduled job, and judges how its attempt has ended.
'use strict';

const { refuseGenerator } = require('./arguments.cjs');
const builtins = require('./builtins.cjs');

/** @typedef {{status: 'succeeded' | 'failed' | 'interrupted', error?: unknown, text: string}} Outcome */

const CODES = { failed: 1, interrupted: 143 }; // 143: as for a command that SIGTERM has ended

/** @param {unknown} error anything can be thrown */
function textOf(error) {
  if (error instanceof Error) return `${error.name}: ${error.message}`;
  return typeof error === 'string' ? error : builtins.util.inspect(error);
}

/**
 * @template {{signal: AbortSignal}} R
 * @param {R} run
 * @param {(run: R) => unknown} work
 * @param {() => boolean} isComplete
 * @returns {Promise<Outcome>}
 */
async function perform(run, work, isComplete) {
  try {
    refuseGenerator(await work(run));
  } catch (error) {
    return { status: run.signal.aborted ? 'interrupted' : 'failed', error, text: textOf(error) };
  }
  if (!run.signal.aborted || isComplete()) return { status: 'succeeded', text: '' };
  return { status: 'interrupted', text: `${run.signal.reason.message}; the work did not call complete()` };
}

module.exports = { CODES, perform };
