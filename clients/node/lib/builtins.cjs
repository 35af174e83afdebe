// Node's own modules. The entry points fill them in, because require() cannot load them
// in a program that is bundled as an ES module.
'use strict';

/**
 * @typedef {object} Builtins
 * @property {typeof import('node:fs')} fs
 * @property {typeof import('node:http')} http
 * @property {typeof import('node:net')} net
 * @property {typeof import('node:timers/promises')} timers
 * @property {typeof import('node:util')} util
 * @property {typeof import('node:worker_threads')} workers
 */

module.exports = /** @type {Builtins} */ ({});
