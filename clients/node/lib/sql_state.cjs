// Finds an SQLSTATE in a driver's error, also inside the errors that ORMs wrap around it.
'use strict';

/**
 * It looks for the wanted states, because an ORM's own code, such as P2010, looks like one too.
 * @param {unknown} error
 * @param {string[]} wanted
 * @returns {{state: string, message: string} | undefined} the innermost, whose message is the server's
 */
function findState(error, ...wanted) {
  let found;
  const chain = new Set([Object(error)]);
  for (const { cause, driverError, meta, originalCode, originalMessage, code, message } of chain) {
    const state = [originalCode, meta?.code, code].find((each) => wanted.includes(each));
    if (state) found = { state, message: originalMessage ?? message };
    for (const inner of [cause, driverError, meta?.driverAdapterError]) if (inner) chain.add(inner);
  }
  return found;
}

module.exports = { findState };
