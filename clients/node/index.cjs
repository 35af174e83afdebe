// The entry point for `require`.
'use strict';

Object.assign(require('./lib/builtins.cjs'), {
  fs: require('node:fs'),
  http: require('node:http'),
  net: require('node:net'),
  timers: require('node:timers/promises'),
  util: require('node:util'),
  workers: require('node:worker_threads'),
});

module.exports = require('./lib/api.cjs');
