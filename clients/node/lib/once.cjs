// Runs work once across pods and processes. index.d.ts describes it.
'use strict';

const { checkArguments, checkKey, refuseGenerator } = require('./arguments.cjs');
const { NotHeld } = require('./claim.cjs');
const { controlPath, notGranted, retryPolicy } = require('./control.cjs');
const { Grant, targetOf } = require('./grant.cjs');
const { busy } = require('./lock.cjs');
const { debug, keyInspection, leaseInspection } = require('./log.cjs');
const { Term } = require('./term.cjs');
const { nowMs } = require('./time.cjs');

/**
 * @typedef {import('./reader.cjs').Options &
 *   {key?: string, lease?: string, lapse?: boolean, controlSocket?: string}} Options
 */

const USE_KEY = "a run needs its pod's lease; pass the option key to run it in any pod";

/** @type {WeakSet<Run>} */
const completed = new WeakSet();

class Run extends Term {
  #id;
  #key;

  /**
   * @param {string} id
   * @param {Grant} grant
   * @param {import('./claim.cjs').Answer} answer
   * @param {Options} options
   */
  constructor(id, grant, answer, { key, signal }) {
    super({ grant, key, callerUnlocks: true, isRun: true, subject: `the run ${id}` }, answer, signal);
    this.#id = id;
    this.#key = key;
  }

  get id() {
    return this.#id;
  }

  get key() {
    return this.#key;
  }

  complete() {
    completed.add(this);
  }
}

/** @param {Run} run */
const isComplete = (run) => completed.has(run);

/**
 * Waits until the run may begin. There is no grant if it is done already.
 * @param {string} run
 * @param {Options} options
 * @param {boolean} constantKey the key has no variable part
 */
async function acquireRun(run, { key, lease, lapse = false, controlSocket, timeoutMs = Infinity, signal }, constantKey) {
  if (typeof run !== 'string' || !run) throw new RangeError('the run id must be a non-empty string');
  if (key !== undefined) checkKey(key);
  if (key && lease) throw new RangeError('once() takes a key or a lease, not both: a run by key needs no lease');
  const address = controlPath(controlSocket);
  const common = { address, subject: `the run ${run}`, run: { lapse }, timeoutMs: Number(timeoutMs), signal };
  const result = await Grant.acquire(key ? {
    ...common,
    kind: 'lock',
    target: targetOf('/v1/once', { key, run }),
    moreHeaders: constantKey ? { 'Tenure-Key': 'constant' } : {},
    retry: retryPolicy(address, ['done', 'limit']),
    inspection: keyInspection(key),
  } : {
    ...common,
    kind: 'term',
    target: targetOf('/v1/term', { lease: lease ?? '', run }),
    retry: retryPolicy(address, ['done']),
    inspection: leaseInspection(lease ?? '', USE_KEY),
  });
  const { reason } = result.answer;
  if (result.grant || reason === 'done') return result;
  if (key && reason === 'busy') throw busy(result.answer);
  throw notGranted('the run did not begin', result.answer, reason === 'standby' ? USE_KEY : 'wait longer');
}

/**
 * @param {string} runId
 * @param {(run: Run) => unknown} work
 * @param {Options} options
 */
async function once(runId, work, options = {}) {
  checkArguments('once()', work, options, ['key', 'lease', 'timeoutMs', 'signal', 'lapse', 'controlSocket']);
  return runOnce(runId, work, options);
}

/**
 * @param {string} runId
 * @param {(run: Run) => unknown} work
 * @param {Options} options
 * @param {{constantKey: boolean, skipped: (endedBeforeMs: number) => void}} [job] `skipped` is told how long
 *   before this call the run ended
 */
async function runOnce(runId, work, options, job) {
  const beganMs = nowMs();
  const { answer, grant } = await acquireRun(runId, options, Boolean(job?.constantKey));
  if (!grant) {
    const ofKey = options.key ? ` of the key '${options.key}'` : '';
    debug(`skipped the run ${runId}${ofKey}: it is recorded as done`);
    job?.skipped((answer.document.endedAgoMs ?? 0) - (nowMs() - beganMs));
    return false;
  }
  const run = new Run(runId, grant, answer, options);
  try {
    refuseGenerator(await work(run));
    if (run.signal.aborted && !completed.has(run)) {
      throw new NotHeld(`${run.signal.reason.message}; the run is not recorded, because its work did not call complete()`);
    }
  } catch (error) {
    run.leave();
    await grant.unlock(false);
    throw error;
  }
  run.leave();
  const refusal = await grant.unlock(true);
  if (refusal?.reason === 'repeated') throw new NotHeld(`the run was ${refusal.why}`);
  if (refusal) throw new NotHeld(`the run was not recorded: ${refusal.why}`);
  return true;
}

exports.Run = Run;
exports.isComplete = isComplete;
exports.once = once;
exports.runOnce = runOnce;
