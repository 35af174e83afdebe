// Runs work for each shard of this pod. index.d.ts describes it.
'use strict';

const { checkArguments } = require('./arguments.cjs');
const { Claim, NotHeld, msLeft } = require('./claim.cjs');
const { controlPath, notGranted, retryPolicy } = require('./control.cjs');
const { Grant, targetOf } = require('./grant.cjs');
const { Term } = require('./term.cjs');
const { nowMs, onAbort, pause, unlessAborted } = require('./time.cjs');

/** @typedef {import('./claim.cjs').Answer} Answer */
/** @typedef {{shard: number, grant: string, generation: string, holder: string, draining: boolean}} Listed */
/** @typedef {(shard: Shard) => unknown} Work */

const FIRST_BACKOFF_MS = 1000;
const LONGEST_BACKOFF_MS = 30_000;
const BETWEEN_JOINS_MS = 1000;
const QUERY_FOR_MS = 10_000;
const BETWEEN_QUERIES_MS = 100;

/** One grant of a shard, and its work. */
class ShardRun {
  stopping = new AbortController();
  lost = '';
  finished = false;
  done = Promise.resolve();

  /**
   * @param {string} path
   * @param {Listed} listed
   */
  constructor(path, listed) {
    this.listed = listed;
    this.grant = new Grant(path, 'lock', listed.grant);
  }

  stop(why = 'the shard is draining') {
    this.stopping.abort(new NotHeld(why));
  }

  /** @param {string} why */
  lose(why) {
    this.lost ||= why;
    this.stop(why);
  }

  /**
   * Repeats the work until it is stopped, and then unlocks the shard.
   * @param {Work} work
   * @param {Shard} shard
   */
  async run(work, shard) {
    const { signal } = this.stopping;
    for (let backoffMs = FIRST_BACKOFF_MS; !signal.aborted; backoffMs = Math.min(2 * backoffMs, LONGEST_BACKOFF_MS)) {
      const beganMs = nowMs();
      try {
        await work(shard);
      } catch (error) {
        const cancelled = error instanceof NotHeld || Object(error).name === 'AbortError';
        if (!signal.aborted || !cancelled) console.error(`tenure: shard ${shard.number} failed:`, error);
      }
      if (nowMs() - beganMs >= LONGEST_BACKOFF_MS) backoffMs = FIRST_BACKOFF_MS;
      await pause(backoffMs, signal);
    }
    this.lose('the shard was unlocked');
    await this.grant.release();
    this.finished = true;
  }
}

class Shard {
  #run;

  /**
   * @param {ShardRun} run
   * @param {number} count
   */
  constructor(run, count) {
    this.#run = run;
    this.number = run.listed.shard;
    this.count = count;
    this.holder = run.listed.holder;
    this.signal = run.stopping.signal;
  }

  /** @param {{signal?: AbortSignal}} options */
  async generation({ signal } = {}) {
    const run = this.#run;
    // All shards may ask at once, and a slow response must not cost a checkpoint.
    for (const untilMs = nowMs() + QUERY_FOR_MS; !run.lost;) {
      const answer = await unlessAborted(signal, () => run.grant.query());
      if (answer.status) run.lose(answer.why);
      if (run.lost) break;
      if (msLeft(answer) > 0 || nowMs() >= untilMs) return new Claim(answer).generation();
      await pause(BETWEEN_QUERIES_MS, signal);
    }
    throw new NotHeld(run.lost);
  }
}

/**
 * Runs the shards of one worker grant, until it is lost or `signal` is aborted, and all work
 * has returned.
 * @param {{path: string, count: number, work: Work, signal?: AbortSignal}} options
 * @param {Grant} grant
 * @param {Answer} joined
 */
async function serve({ path, count, work, signal }, grant, joined) {
  /** @type {Map<number, ShardRun>} the latest run of each shard */
  const runs = new Map();
  let leaving = false;
  /** @param {Answer} answer */
  const observe = (answer) => {
    if (msLeft(answer) === 0 || !Array.isArray(answer.document.shards)) return;
    /** @type {Listed[]} */
    const all = answer.document.shards;
    const granted = new Set(all.map((listed) => listed.grant));
    for (const run of runs.values()) if (!granted.has(run.listed.grant)) run.lose('the shard was lost');
    for (const listed of all) {
      const last = runs.get(listed.shard);
      if (last && listed.draining) last.stop();
      if (leaving || (last && !last.finished)) continue;
      const run = new ShardRun(path, listed);
      runs.set(listed.shard, run);
      // A grant that is listed after its unlock is only unlocked again.
      if (listed.draining || last?.listed.grant === listed.grant) run.stop();
      run.done = run.run(work, new Shard(run, count));
    }
  };
  const worker = new Term({ grant, callerUnlocks: true, observe }, joined);
  let forget = () => {};
  await new Promise((resolve) => {
    const leave = () => resolve((leaving = true));
    forget = onAbort(signal, leave);
    onAbort(worker.signal, () => {
      leave();
      for (const run of runs.values()) run.lose(worker.signal.reason.message);
    });
  });
  forget();
  const released = grant.release(); // the sidecar takes no more shards
  for (const run of runs.values()) run.stop();
  await Promise.all([released, ...Array.from(runs.values(), (run) => run.done)]);
  worker.leave();
  grant.close();
}

/**
 * @param {number} count
 * @param {Work} work
 * @param {{signal?: AbortSignal, controlSocket?: string}} options
 */
async function shards(count, work, options = {}) {
  checkArguments('shards()', work, options, ['signal', 'controlSocket']);
  const { signal, controlSocket } = options;
  const path = controlPath(controlSocket);
  const target = targetOf('/v1/join', { shards: String(count) });
  for (let rejoining = false; !signal?.aborted; rejoining = true) {
    const retry = retryPolicy(path, 'shards()', [], rejoining);
    let result;
    try {
      result = await Grant.acquire(path, target, Infinity, retry, signal, 'worker');
    } catch (error) {
      if (signal?.aborted) return;
      throw error;
    }
    if (!result.grant) throw notGranted('the group was not joined', path, result.answer);
    const nextMs = nowMs() + BETWEEN_JOINS_MS;
    await serve({ path, count, work, signal }, result.grant, result.answer);
    await pause(nextMs - nowMs(), signal);
  }
}

module.exports = { Shard, shards };
