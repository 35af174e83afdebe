// Scheduled jobs that run once for each tick. index.d.ts describes them.
'use strict';

const { checkArguments, checkKeyBytes } = require('./arguments.cjs');
const { log } = require('./log.cjs');
const { runOnce } = require('./once.cjs');
const { HOUR, parsePeriod, tickId, wallClock } = require('./tick.cjs');
const { warnIfUncalled } = require('./uncalled.cjs');

/** @typedef {(run: import('./once.cjs').Run) => unknown} Work */
/**
 * @typedef {import('./reader.cjs').Options &
 *   {key?: string, timeZone?: string | null, lapse?: boolean, controlSocket?: string}} Options
 */

const SHORTEST_TIMEOUT_MS = 60_000;
// The replicas' calls for one firing may differ by half the period, within these limits.
const LEAST_SPREAD_MS = 5000;
const MOST_SPREAD_MS = 60_000;

/**
 * @param {string} period
 * @param {Work} work
 * @param {Options} options
 * @returns {() => Promise<boolean>}
 */
function oncePer(period, work, options = {}) {
  const seconds = parsePeriod(period);
  checkArguments('oncePer()', work, options, ['key', 'timeZone', 'timeoutMs', 'signal', 'lapse', 'controlSocket']);
  if (work.length > 1) {
    throw new TypeError('the work of oncePer() gets only the run, and arguments are not part of the key: ' +
      'declare one job with its own key for each set of arguments');
  }
  const { timeZone, timeoutMs = Math.max(seconds * 1000, SHORTEST_TIMEOUT_MS), signal, lapse, controlSocket } = options;
  if (!timeZone && seconds > HOUR) {
    throw new TypeError("oncePer() needs the scheduler's timeZone for a period above one hour; " +
      "for a job that has run without one, 'UTC' keeps its ticks, and another zone needs a new key");
  }
  const toWall = wallClock(timeZone ?? 'UTC');
  const { key } = options;
  if (key === undefined) {
    throw new TypeError('oncePer() needs the option key, which names the job in the whole group; ' +
      'for a job that has run without one, pass the name of its function');
  }
  checkKeyBytes(key);
  const spreadMs = Math.min(Math.max(seconds * 500, LEAST_SPREAD_MS), MOST_SPREAD_MS);
  let warnedId = '';
  return warnIfUncalled(key, () => {
    const id = tickId(seconds, toWall, Date.now());
    const ran = runOnce(id, work, { key, timeoutMs, signal, lapse, controlSocket }, {
      constantKey: key === work.name, // a function's name has no variable part
      skipped(endedBeforeMs) {
        if (endedBeforeMs <= spreadMs || warnedId === id) return;
        warnedId = id;
        log(`skipped the job '${key}' for ${id}, whose run ended ${Math.round(endedBeforeMs / 1000)} s before ` +
          'this call: a late, manual or second call in the period used up this tick');
      },
    });
    // node-cron 3 discards a rejection, and under setInterval an unhandled one ends the process.
    ran.catch((error) => {
      const stopped = signal?.aborted && error === signal.reason;
      if (!stopped) console.error('tenure: the job %s failed for %s:', key, id, error);
    });
    return ran;
  });
}

module.exports = { oncePer };
