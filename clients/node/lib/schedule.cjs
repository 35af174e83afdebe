// Runs the attempts of a scheduled job. The sidecar makes every decision. index.d.ts describes it.
'use strict';

const { checkArguments, checkKeyBytes, checkType } = require('./arguments.cjs');
const { SetupError } = require('./claim.cjs');
const { controlPath, retryPolicy } = require('./control.cjs');
const { Grant, targetOf } = require('./grant.cjs');
const { FIRST_LOG_MS, NEXT_LOG_MS, log } = require('./log.cjs');
const { Run, isComplete } = require('./once.cjs');
const { CODES, perform, typeOf } = require('./outcome.cjs');
const { nowMs, pause } = require('./time.cjs');

/**
 * @typedef {{timeZone?: string | null, startDeadlineMs?: number, retries?: number, resumes?: number,
 *   retryPauseMs?: number, maxRuntimeMs?: number, overdueAfterMs?: number, lapse?: boolean,
 *   signal?: AbortSignal, controlSocket?: string}} Options
 * @typedef {{scheduledTime: string, lastSuccess?: string, attempt: number}} Firing
 */

const ASK_AGAIN_MS = 1000;
const SIDECAR_OPTIONS = /** @type {const} */ ([
  'timeZone', 'startDeadlineMs', 'retries', 'resumes', 'retryPauseMs', 'maxRuntimeMs', 'overdueAfterMs',
]);

/** @type {string[]} the socket and key of each running loop */
const scheduled = [];

class ScheduledRun extends Run {
  #firing;

  /**
   * @param {Firing} firing
   * @param {Grant} grant
   * @param {import('./claim.cjs').Answer} answer
   * @param {{key: string, signal?: AbortSignal}} options
   */
  constructor(firing, grant, answer, options) {
    super(firing.scheduledTime, grant, answer, options);
    this.#firing = firing;
  }

  get scheduledTime() {
    return new Date(this.#firing.scheduledTime);
  }

  get lastSuccess() {
    return this.#firing.lastSuccess ? new Date(this.#firing.lastSuccess) : undefined;
  }

  get attempt() {
    return this.#firing.attempt;
  }
}

/** Accepts the same values as the sidecar. */
function isDisabled() {
  const value = process.env.TENURE_DISABLED ?? '';
  if (['true', 'True', 'TRUE', '1'].includes(value)) return true;
  if (['false', 'False', 'FALSE', '0', ''].includes(value)) return false;
  throw new SetupError(`TENURE_DISABLED is '${value}': set it to true or false`);
}

/**
 * Only the options that were given, because the sidecar has the defaults.
 * @param {Options} options
 */
function optionsQuery(options) {
  return SIDECAR_OPTIONS.map((name) => {
    const value = options[name];
    if (value === undefined || value === null) return '';
    if (!name.endsWith('Ms')) return `&${name}=${encodeURIComponent(value)}`;
    return `&${name.slice(0, -2)}=${value === Infinity ? 'none' : `${Math.round(Number(value))}ms`}`;
  }).join('');
}

/**
 * @param {string} name
 * @param {AbortSignal} signal
 * @param {boolean} lapse
 * @returns {() => void} to be called when the work has returned
 */
function warnIfHung(name, signal, lapse) {
  const advice = lapse
    ? 'this process cannot run the job until it returns'
    : 'it keeps the key; to free the key of a hung job, set maxRuntimeMs and lapse: true';
  const line = `${name} has not returned ${FIRST_LOG_MS / 1000} s after it was told to stop: ${advice}`;
  /** @type {NodeJS.Timeout | undefined} */
  let timer;
  const start = () => {
    timer = setTimeout(log, FIRST_LOG_MS, line).unref();
  };
  signal.addEventListener('abort', start);
  return () => {
    signal.removeEventListener('abort', start);
    clearTimeout(timer);
  };
}

/**
 * @param {string} key
 * @param {ScheduledRun} run
 * @param {Grant} grant
 * @param {(run: ScheduledRun) => unknown} work
 * @param {boolean} lapse
 */
async function runAttempt(key, run, grant, work, lapse) {
  const name = `attempt ${run.attempt} of the job '${key}' for ${run.id}`;
  const returned = warnIfHung(name, run.signal, lapse);
  const { status, error, text } = await perform(run, work, () => isComplete(run));
  returned();
  run.leave();
  if (status === 'succeeded') {
    const refusal = await grant.unlock(true);
    if (refusal) log(`${name} succeeded, but its record was not confirmed: ${refusal.why}`);
    return;
  }
  if (status === 'failed') console.error('tenure: %s failed:', name, error);
  else log(`${name} did not complete: ${text}`);
  await grant.fail(CODES[status], error === undefined ? '' : typeOf(error));
}

/**
 * @param {string} key
 * @param {string} expression
 * @param {(run: ScheduledRun) => unknown} work
 * @param {Options} options
 */
async function loop(key, expression, work, options) {
  const { signal, lapse = false } = options;
  const address = controlPath(options.controlSocket);
  const checkSetup = retryPolicy(address, []); // only its errors end the loop
  const target = targetOf('/v1/schedule', { key, schedule: expression }) + optionsQuery(options);
  let connected = false;
  let loggedMs = -Infinity;
  while (!signal?.aborted) {
    const { answer, grant, firing, reached } = await Grant.nextFiring(address, target, lapse, signal);
    connected ||= reached;
    if (grant) {
      await runAttempt(key, new ScheduledRun(firing, grant, answer, { key, signal }), grant, work, lapse);
    } else if (!signal?.aborted) {
      // A sidecar that was there will be restarted.
      if (!firing && (answer.status || !connected)) checkSetup(answer);
      if (nowMs() >= loggedMs + NEXT_LOG_MS) {
        loggedMs = nowMs();
        log(`cannot schedule the job '${key}' now, and keeps trying: ${answer.why}`);
      }
      await pause(ASK_AGAIN_MS, signal);
    }
  }
}

/**
 * Warns of a second loop for the key, which the sidecar would take for a replica.
 * @param {string} address
 * @param {string} key
 * @returns {() => void} to be called when the loop has ended
 */
function register(address, key) {
  const entry = `${address}\0${key}`;
  if (scheduled.includes(entry)) {
    log(`this process already schedules the job '${key}', and each firing calls only one of the ` +
      'functions: give each job its own key');
  }
  scheduled.push(entry);
  return () => scheduled.splice(scheduled.indexOf(entry), 1);
}

/**
 * @param {string} key
 * @param {string} expression
 * @param {(run: ScheduledRun) => unknown} work
 * @param {Options} options
 */
async function schedule(key, expression, work, options = {}) {
  checkKeyBytes(key);
  checkType('schedule', expression ?? null);
  checkArguments('schedule()', work, options, [...SIDECAR_OPTIONS, 'signal', 'lapse', 'controlSocket']);
  if (!isDisabled()) {
    const unregister = register(controlPath(options.controlSocket), key);
    return loop(key, expression, work, options).finally(unregister);
  }
  log(`TENURE_DISABLED is set, so the job '${key}' will never run in this process: ` +
    'to run it, unset the variable and start a sidecar');
  while (!options.signal?.aborted) await pause(NEXT_LOG_MS, options.signal);
}

module.exports = { ScheduledRun, schedule };
