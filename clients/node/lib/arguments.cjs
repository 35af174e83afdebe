// Refuses arguments that would otherwise be ignored, or fail only after a grant.
'use strict';

/**
 * @param {string} caller
 * @param {unknown} work
 * @param {unknown} options
 * @param {string[]} known
 */
function checkArguments(caller, work, options, known) {
  if (typeof work !== 'function') throw new TypeError(`the work of ${caller} must be a function`);
  const list = known.join(', ');
  if (typeof options !== 'object' || !options) {
    throw new TypeError(`the options of ${caller} must be an object with any of: ${list}`);
  }
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown) throw new TypeError(`${caller} has no option '${unknown}'; it has: ${list}`);
}

module.exports = { checkArguments };
