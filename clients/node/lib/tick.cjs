// Periods, and the run id of each tick. All clients must agree on it: see tests/examples/ticks.json.
'use strict';

const HOUR = 3600; // seconds, as are all periods
const DAY = 24 * HOUR;
const LONGEST_PERIOD = 366 * DAY;
/** @type {Record<string, number>} from the longest */
const UNITS = { d: DAY, h: HOUR, m: 60, s: 1 };
const LONGEST_LEAD_MS = 30_000;
const FIRST_MONDAY_MS = Date.UTC(1970, 0, 5);

/** @param {string} text such as '1h30m' */
function secondsOf(text) {
  const parts = [...text.matchAll(/([0-9]+)([smhd])/g)];
  return parts.reduce((sum, [, count, unit]) => sum + Number(count) * UNITS[unit], 0);
}

/**
 * @param {unknown} text
 * @returns {number} seconds
 */
function parsePeriod(text) {
  const form = "a whole number and one of the units s, m, h and d, such as '1h'";
  if (typeof text !== 'string') throw new TypeError(`the period must be a string with ${form}, not ${typeof text}`);
  const seconds = /^([0-9]+[smhd])+$/.test(text) ? secondsOf(text) : NaN;
  if (Number.isNaN(seconds)) throw new RangeError(`the period must be ${form}, not '${text}'`);
  if (seconds < 1 || seconds > LONGEST_PERIOD) {
    throw new RangeError(`the period must be from '1s' to '366d', not '${text}'`);
  }
  if (/^[1-9][0-9]*[smhd]$/.test(text)) return seconds;
  const [[unit, length]] = Object.entries(UNITS).filter(([, each]) => seconds % each === 0);
  throw new RangeError(`the period '${text}' must be one number and one unit: write '${seconds / length}${unit}'`);
}

/**
 * @param {string} timeZone
 * @returns {(ms: number) => number} the zone's date and time at `ms`, in whole seconds, as if it were UTC
 */
function wallClock(timeZone) {
  let format;
  try {
    format = new Intl.DateTimeFormat('en-US', {
      timeZone, hourCycle: 'h23',
      year: 'numeric', month: 'numeric', day: 'numeric', hour: 'numeric', minute: 'numeric', second: 'numeric',
    });
  } catch (cause) {
    throw new RangeError(`unknown time zone '${timeZone}': use an IANA name such as 'Europe/Berlin'`, { cause });
  }
  return (ms) => {
    const wall = Object.fromEntries(format.formatToParts(ms).map(({ type, value }) => [type, Number(value)]));
    return Date.UTC(wall.year, wall.month - 1, wall.day, wall.hour, wall.minute, wall.second);
  };
}

/**
 * @param {number} period in seconds
 * @param {(ms: number) => number} toWall from wallClock()
 * @param {number} nowMs Unix time
 */
function tickId(period, toWall, nowMs) {
  const periodMs = period * 1000;
  // A timer or clock that is slightly ahead already gets the coming tick.
  const ledMs = nowMs + Math.min(LONGEST_LEAD_MS, periodMs * 3 / 8);
  // Short periods use UTC, so that a repeated hour has ticks of its own.
  const inUtc = period <= HOUR;
  const ticks = Math.floor(((inUtc ? ledMs : toWall(ledMs)) - FIRST_MONDAY_MS) / periodMs);
  const [date, time] = new Date(FIRST_MONDAY_MS + ticks * periodMs).toISOString().split(/[T.]/);
  return period % DAY === 0 ? date : `${date}T${time}${inUtc ? 'Z' : ''}`;
}

module.exports = { HOUR, parsePeriod, tickId, wallClock };
