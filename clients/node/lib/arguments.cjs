// Refuses arguments that would otherwise be ignored, or fail only after a grant.
'use strict';

const LONGEST_KEY = 512; // bytes
const LONE_SURROGATE = /\p{Surrogate}/u;

/** @type {(value: unknown) => boolean} */
const isNumber = (value) => typeof value === 'number' && !Number.isNaN(value);
/** Digits, as from an environment variable, count too. @type {(value: unknown) => boolean} */
const isNumeric = (value) => isNumber(value) || (typeof value === 'string' && /^\d+$/.test(value));

/** @typedef {[string, (value: any) => boolean]} Type its name, and its test */

/** @type {Type} */
const STRING = ['a string', (value) => value === null || typeof value === 'string'];
/** @type {Type} */
const BOOLEAN = ['true or false', (value) => value === null || typeof value === 'boolean'];
/** Read it with Number(), so null is 0. @type {Type} */
const MILLISECONDS = ['a number', (value) => value === null || isNumeric(value)];
/** The sidecar checks its range. @type {Type} */
const NUMBER = ['a number', isNumeric];
/** @satisfies {Record<string, Type>} */
const TYPES = {
  address: STRING,
  controlSocket: STRING,
  count: ['a number', isNumeric],
  holdAtLeastMs: MILLISECONDS,
  key: ['a string', (value) => typeof value === 'string'],
  lapse: BOOLEAN,
  lease: STRING,
  maxRuntimeMs: NUMBER,
  overdueAfterMs: NUMBER,
  release: BOOLEAN,
  resumes: NUMBER,
  retries: NUMBER,
  retryPauseMs: NUMBER,
  schedule: ['a string', (value) => typeof value === 'string'],
  signal: ['an AbortSignal', (value) => value === null || typeof value.aborted === 'boolean'],
  startDeadlineMs: NUMBER,
  timeZone: STRING,
  timeoutMs: MILLISECONDS,
};

/**
 * @param {keyof typeof TYPES} name
 * @param {unknown} value undefined selects the default
 */
function checkType(name, value) {
  const [wanted, accepts] = TYPES[name];
  if (value === undefined || accepts(value)) return;
  const found = value === null || Number.isNaN(value) ? value : typeof value;
  throw new TypeError(`${name} must be ${wanted}, not ${found}`);
}

/**
 * @param {string} caller
 * @param {any} options
 * @param {(keyof typeof TYPES)[]} known
 */
function checkOptions(caller, options, known) {
  const list = known.join(', ');
  if (typeof options !== 'object' || !options) {
    throw new TypeError(`the options of ${caller} must be an object with any of: ${list}`);
  }
  const unknown = Object.keys(options).find((name) => !known.some((each) => each === name));
  if (unknown) throw new TypeError(`${caller} has no option '${unknown}'; it has: ${list}`);
  for (const name of known) checkType(name, options[name]);
}

/**
 * Calling a generator function runs none of its body.
 * @param {unknown} value the work, or its result
 */
function refuseGenerator(value) {
  if (/^(Async)?Generator(Function)?$/.test(Object(value)[Symbol.toStringTag] ?? '')) {
    throw new TypeError('the work is a generator function, so nothing would run: remove its yield');
  }
}

/**
 * @param {string} caller
 * @param {unknown} work
 * @param {unknown} options
 * @param {(keyof typeof TYPES)[]} known
 */
function checkArguments(caller, work, options, known) {
  if (typeof work !== 'function') throw new TypeError(`the work of ${caller} must be a function`);
  refuseGenerator(work);
  checkOptions(caller, options, known);
}

/**
 * The arguments of a call whose work is optional, because `using` can end its handle.
 * @param {string} caller
 * @param {any[]} given the work and its options, or at most the options
 * @param {(keyof typeof TYPES)[]} known
 * @returns {{work?: (handle: any) => unknown, options: any}}
 */
function optionalWork(caller, given, known) {
  // Anything else, such as the result of calling the work, would leave a handle that nobody ends.
  if (!given.length || (given.length === 1 && Object.prototype.toString.call(given[0]) === '[object Object]')) {
    const [options = {}] = given;
    checkOptions(caller, options, known);
    return { options };
  }
  const [work, options = {}] = given;
  checkArguments(caller, work, options, known);
  return { work, options };
}

/** @param {unknown} key */
function checkKey(key) {
  if (typeof key !== 'string' || !key || key.length > LONGEST_KEY || LONE_SURROGATE.test(key)) {
    throw new RangeError(`the key must be 1 to ${LONGEST_KEY} bytes of UTF-8`);
  }
}

/**
 * Also makes the check that checkKey() leaves to the sidecar.
 * @param {string} key
 */
function checkKeyBytes(key) {
  checkKey(key);
  const bytes = Buffer.byteLength(key);
  if (bytes > LONGEST_KEY) throw new RangeError(`the key must be 1 to ${LONGEST_KEY} bytes of UTF-8, not ${bytes}`);
}

module.exports = { LONGEST_KEY, checkArguments, checkKey, checkKeyBytes, checkOptions, checkType, optionalWork, refuseGenerator };
