// Calls the work of a scheduled job, and judges how its attempt has ended.
'use strict';

const util = process.getBuiltinModule('node:util');
const { refuseGenerator } = require('./arguments.cjs');
const { NotHeld } = require('./claim.cjs');
const { isRefusal } = require('./fence.cjs');
const { Busy } = require('./lock.cjs');

/** @typedef {{status: 'succeeded' | 'failed' | 'interrupted', error?: unknown, text: string}} Outcome */

const CODES = { failed: 1, interrupted: 143 }; // 143: as for a command that SIGTERM has ended

/** @param {unknown} error anything can be thrown */
function textOf(error) {
  if (error instanceof Error) return `${error.name}: ${error.message}`;
  return typeof error === 'string' ? error : util.inspect(error);
}

/**
 * All that the sidecar learns of an error, because its text may have secrets.
 * @param {unknown} error
 */
const typeOf = (error) => (error instanceof Error ? error.constructor.name || 'Error' : typeof error);

/**
 * Whether a NotHeld has caused it. A busy key and the fence's refusal need not pass.
 * @param {unknown} error
 */
function isFromLoss(error) {
  const causes = new Set([error]);
  for (const each of causes) {
    if (each instanceof NotHeld) {
      if (!(each instanceof Busy || isRefusal(each))) return true;
    } else if (each instanceof SuppressedError) {
      causes.add(each.error).add(each.suppressed);
    } else if (each instanceof Error) {
      for (const cause of [each.cause, ...(each instanceof AggregateError ? each.errors : [])]) causes.add(cause);
    }
  }
  return false;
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
    return { status: run.signal.aborted || isFromLoss(error) ? 'interrupted' : 'failed', error, text: textOf(error) };
  }
  if (!run.signal.aborted || isComplete()) return { status: 'succeeded', text: '' };
  return { status: 'interrupted', text: `${run.signal.reason.message}; the work did not call complete()` };
}

module.exports = { CODES, perform, typeOf };
