// Finds the control socket, and tells a refusal that may pass from a wrong setup.
'use strict';

const fs = process.getBuiltinModule('node:fs');
const { NotHeld, SetupError } = require('./claim.cjs');
const { fakeAddress } = require('./fake_sidecar.cjs');
const { nowMs } = require('./time.cjs');

/** @typedef {import('./claim.cjs').Answer} Answer */

const NO_SIDECAR_MS = 30_000; // as in `tenure exec`
const CONNECTED_MS = 2000; // an attempt that took this long had a connection

/** Where `tenure exec` looks for it. */
function usualControlSocket() {
  const { env } = process;
  const name = env.TENURE_INSTANCE ? `control-${env.TENURE_INSTANCE}.sock` : 'control.sock';
  const state = env.XDG_STATE_HOME || (env.HOME && `${env.HOME}/.local/state`);
  const folder = env.XDG_RUNTIME_DIR || (process.geteuid?.() !== 0 && state);
  return folder && !env.KUBERNETES_SERVICE_HOST
    ? `${folder}/tenure/${name}`
    : `/run/tenure-control/${name}`;
}

const REMEDY =
  'in a pod, add the annotation tenure.dev/control; ' +
  'elsewhere start `tenure run` or set TENURE_CONTROL_SOCKET';

/** @param {string} path */
const noSocket = (path) => `no control socket at ${path}: ${REMEDY}`;

/**
 * Throws if waiting for a sidecar to start would not help.
 * @param {string} path
 */
function checkReachable(path) {
  try {
    fs.accessSync(path, fs.constants.W_OK);
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code === 'EACCES') {
      throw new SetupError(`permission denied for the control socket ${path}: set the pod's fsGroup`);
    }
    if (!fs.existsSync(path.replace(/[^/]*$/, ''))) throw new SetupError(noSocket(path));
  }
}

/** @param {string} [given] */
function controlPath(given) {
  const named = fakeAddress() || given || process.env.TENURE_CONTROL_SOCKET || usualControlSocket();
  if (named === 'none') throw new SetupError(noSocket(named));
  return named.includes('/') ? named : `./${named}`;
}

/**
 * The `retry` of Grant.acquire. It throws if waiting cannot help.
 * @param {string} path
 * @param {string[]} final the reasons that end the wait
 * @param {boolean} restarting the sidecar has answered before, so it and its permissions are awaited without end
 * @returns {(refusal: Answer) => boolean}
 */
function retryPolicy(path, final, restarting = false) {
  let triedMs = nowMs();
  let connectedMs = triedMs;
  return ({ status, reason = '', why }) => {
    if (status || nowMs() - triedMs > CONNECTED_MS) connectedMs = nowMs();
    triedMs = nowMs();
    if (restarting && reason === 'forbidden') return true;
    if ((status === 409 || status === 503) && reason !== 'forbidden') return !final.includes(reason);
    if (status) throw new SetupError(why);
    if (restarting) return true;
    checkReachable(path);
    return triedMs - connectedMs < NO_SIDECAR_MS;
  };
}

/**
 * @param {string} what
 * @param {Answer} refusal the last one
 * @param {string} [remedy] for a refusal because somebody else has it
 */
function notGranted(what, { status, why }, remedy) {
  const absent = why.startsWith('no sidecar answers') &&
    'it has stopped or has not started; check its log, or outside a pod start `tenure run`';
  return new NotHeld([`${what}: ${why}`, status === 409 ? remedy : absent].filter(Boolean).join('; '));
}

module.exports = { controlPath, notGranted, retryPolicy };
