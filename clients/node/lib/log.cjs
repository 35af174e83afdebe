// Logs what would otherwise go unnoticed: long waits, losses and work that does not return.
'use strict';

const util = process.getBuiltinModule('node:util');
const { exchange } = require('./exchange.cjs');
const { nowMs } = require('./time.cjs');

const FIRST_LOG_MS = 10_000;
const NEXT_LOG_MS = 60_000;

/** @param {string} line */
const log = (line) => console.error(`tenure: ${line}`);
/** @param {string} line shown only with NODE_DEBUG=tenure */
const debug = (line) => util.debuglog('tenure')('%s', line);

/**
 * Calls `remind` after `firstMs`, and then every minute.
 * @param {number} firstMs
 * @param {(seconds: number) => void} remind gets the time since this call
 * @returns {() => void} stops it
 */
function reminder(firstMs, remind) {
  const beganMs = nowMs();
  const tick = () => {
    timer = setTimeout(tick, NEXT_LOG_MS).unref();
    remind(Math.round((nowMs() - beganMs) / 1000));
  };
  let timer = setTimeout(tick, firstMs).unref();
  return () => clearTimeout(timer);
}

/**
 * How to find out why a request is still open. Ending the request to read the cause in its
 * refusal would lose its place in the queue.
 * @typedef {{target: string, obstacle: (document: any) => string}} Inspection
 */

/** @type {(lease: string, standbyRemedy?: string) => Inspection} */
const leaseInspection = (lease, standbyRemedy) => ({
  target: `/v1/status${lease && `?lease=${encodeURIComponent(lease)}`}`,
  obstacle({ certainty, runsUnderWay, holder, refusal, serverError }) {
    if (certainty === 'held') {
      return runsUnderWay ? `this pod is running ${runsUnderWay}` : 'the lease is being handed over or paused';
    }
    const remedy = certainty === 'standby' && standbyRemedy;
    const causes = [certainty, holder && `held by ${holder}`, refusal, serverError, remedy];
    return causes.filter(Boolean).join('; ') || 'no slot is free';
  },
});

/** @type {(key: string) => Inspection} */
const keyInspection = (key) => ({
  target: '/v1/locks',
  /** @param {{fresh: boolean, locks: {kind: string, key: string, holder: string}[]}} group */
  obstacle({ fresh, locks }) {
    const record = locks.find((each) => each.kind === 'lock' && each.key === key);
    if (record) return `'${key}' is held by ${record.holder}`;
    return fresh
      ? "no holder is listed; see `tenure locks` and the sidecar's log"
      : 'the sidecar cannot read the group from the API server';
  },
});

/** @type {Map<string, Promise<import('./exchange.cjs').Reply>>} shared by callers that ask at once */
const inspecting = new Map();

/**
 * It never rejects.
 * @param {string} address
 * @param {Inspection} inspection
 */
async function inspect(address, { target, obstacle }) {
  const key = `${address} ${target}`;
  const open = inspecting.get(key) ?? exchange(address, `GET ${target}`, 0);
  inspecting.set(key, open);
  const { status, body, socket } = await open;
  inspecting.delete(key);
  socket.destroy();
  if (status !== 200) return status ? `the sidecar answered ${status}` : body;
  try {
    return obstacle(JSON.parse(body));
  } catch {
    return 'the answer was not understood';
  }
}

/** @type {Set<string>} the waits that were logged in the last minute */
const logged = new Set();

/**
 * Logs a wait while it lasts. Of many callers that wait for one subject, one logs.
 * @param {string} subject
 * @param {() => string | Promise<string>} cause
 * @returns {() => void} to be called when the wait ends
 */
function logWait(subject, cause) {
  return reminder(FIRST_LOG_MS, async (seconds) => {
    if (logged.has(subject)) return;
    logged.add(subject);
    setTimeout(() => logged.delete(subject), NEXT_LOG_MS - 1000).unref();
    log(`still waiting for ${subject} after ${seconds} s: ${await cause()}`);
  });
}

module.exports = {
  FIRST_LOG_MS, NEXT_LOG_MS, debug, inspect, keyInspection, leaseInspection, log, logWait, reminder,
};
