// Runs work for each shard of this pod. index.d.ts describes it.
'use strict';

const { checkArguments, checkType } = require('./arguments.cjs');
const { Claim, NotHeld, msLeft } = require('./claim.cjs');
const { controlPath, notGranted, retryPolicy } = require('./control.cjs');
const { Fence } = require('./fence.cjs');
const { Grant, targetOf } = require('./grant.cjs');
const { log, reminder } = require('./log.cjs');
const { Term } = require('./term.cjs');
const { nowMs, onAbort, pause, unlessAborted } = require('./time.cjs');

/** @typedef {import('./claim.cjs').Answer} Answer */
/** @typedef {{shard: number, grant: string, generation: string, holder: string, draining: boolean}} Listed */
/** @typedef {(shard: Shard) => unknown} Work */
/** @typedef {Set<number>} Running the shards whose work has not returned */

const FIRST_BACKOFF_MS = 1000;
const LONGEST_BACKOFF_MS = 30_000;
const BETWEEN_JOINS_MS = 1000;
const RETURNS_WITHIN_MS = 2000; // after a loss; work that takes longer is logged
const QUERY_FOR_MS = 10_000;
const BETWEEN_QUERIES_MS = 100;

/** One grant of a shard, and its work. */
class ShardRun {
  stopping = new AbortController();
  lost = '';
  finished = false;
  #losing = new AbortController();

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
    this.#losing.abort();
    this.stop(why);
  }

  /**
   * Repeats the work until it is stopped, and then unlocks the shard. Each back-off in which
   * the work of an earlier grant does not return is a failure, so the shard moves.
   * @param {Work} work
   * @param {Shard} shard
   * @param {Running} running
   */
  async run(work, shard, running) {
    const { signal } = this.stopping;
    for (let backoffMs = FIRST_BACKOFF_MS; !signal.aborted; backoffMs = Math.min(2 * backoffMs, LONGEST_BACKOFF_MS)) {
      const beganMs = nowMs();
      if (running.has(shard.number)) {
        const isBlocked = () => running.has(shard.number) && !signal.aborted;
        while (isBlocked() && nowMs() < beganMs + backoffMs) await pause(BETWEEN_QUERIES_MS, signal);
        if (isBlocked()) await this.grant.report(true);
        continue;
      }
      running.add(shard.number);
      const failed = await this.#perform(work, shard);
      running.delete(shard.number);
      if (!signal.aborted) await this.grant.report(failed);
      if (nowMs() - beganMs >= LONGEST_BACKOFF_MS) backoffMs = FIRST_BACKOFF_MS;
      await pause(backoffMs, signal);
    }
    this.lose('the shard was unlocked');
    await this.grant.release();
    this.finished = true;
  }

  /**
   * @param {Work} work
   * @param {Shard} shard
   * @returns {Promise<boolean>} whether it failed
   */
  async #perform(work, shard) {
    let stopLog = () => {};
    const forget = onAbort(this.#losing.signal, () => {
      stopLog = reminder(RETURNS_WITHIN_MS, (seconds) => log(
        `the work of shard ${shard.number} has not returned ${seconds} s after its loss; ` +
        'this process cannot run that shard until it does'));
    });
    try {
      await work(shard);
      return false;
    } catch (error) {
      const cancelled = error instanceof NotHeld || Object(error).name === 'AbortError';
      if (!shard.signal.aborted || !cancelled) console.error(`tenure: shard ${shard.number} failed:`, error);
      return true;
    } finally {
      forget();
      stopLog();
    }
  }
}

class Shard {
  #run;
  #fence;

  /**
   * @param {ShardRun} run
   * @param {number} count
   * @param {string} group
   */
  constructor(run, count, group) {
    this.#run = run;
    this.#fence = new Fence(this, 'shard', [group, run.listed.shard, count], run.grant.isFake);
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
      if (answer.status && !run.lost) log(`lost shard ${this.number}: ${answer.why}`);
      if (answer.status) run.lose(answer.why);
      if (run.lost) break;
      if (msLeft(answer) > 0 || nowMs() >= untilMs) return new Claim(answer).generation();
      await pause(BETWEEN_QUERIES_MS, signal);
    }
    throw new NotHeld(run.lost);
  }

  /**
   * @param {unknown} database
   * @param {import('./fence.cjs').Block} block
   */
  fenced(database, block) {
    return this.#fence.transact(database, block);
  }

  /**
   * @param {unknown} orm
   * @param {import('./fence.cjs').Block} block
   * @param {unknown} [options]
   */
  fencedWith(orm, block, options) {
    return this.#fence.transactWith(orm, block, options);
  }
}

/**
 * Runs the shards of one worker grant, until it is lost or `signal` is aborted.
 * @param {{path: string, count: number, work: Work, running: Running, signal?: AbortSignal}} options
 * @param {Grant} grant
 * @param {Answer} joined
 * @returns {Promise<{closed: Promise<void>}>} `closed` resolves when all its work has returned
 */
async function serve({ path, count, work, running, signal }, grant, joined) {
  /** @type {Set<Promise<void>>} */
  const unfinished = new Set();
  /** @type {Map<number, ShardRun>} the latest run of each shard */
  const runs = new Map();
  let leaving = false;
  /** @param {Answer} answer */
  const observe = (answer) => {
    if (msLeft(answer) === 0 || !Array.isArray(answer.document.shards)) return;
    /** @type {Listed[]} */
    const all = answer.document.shards;
    const granted = new Set(all.map((listed) => listed.grant));
    const lost = [...runs.values()].filter((run) => !run.lost && !granted.has(run.listed.grant));
    if (lost.length) log(`lost shard ${lost.map((run) => run.listed.shard).join(', ')}: the sidecar has withdrawn it`);
    for (const run of lost) run.lose('the shard was lost');
    for (const listed of all) {
      const last = runs.get(listed.shard);
      if (last && listed.draining) last.stop();
      if (leaving || (last?.listed.grant === listed.grant && !last.finished)) continue;
      const run = new ShardRun(path, listed);
      runs.set(listed.shard, run);
      // A grant that is listed after its unlock is only unlocked again.
      if (listed.draining || last?.listed.grant === listed.grant) run.stop();
      const done = run.run(work, new Shard(run, count, answer.document.group), running);
      unfinished.add(done);
      done.then(() => unfinished.delete(done));
    }
  };
  // The sidecar ends a worker that is leaving once its last shard is unlocked.
  const expectsEnd = () => leaving && [...runs.values()].every((run) => run.lost);
  const subject = 'its share of the shards';
  const worker = new Term({ grant, callerUnlocks: true, subject, expectsEnd, observe }, joined);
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
  const released = grant.release(); // the sidecar takes no more shards, and admits the next join
  for (const run of runs.values()) run.stop();
  // A disconnect tells the sidecar that all work has stopped.
  const closed = Promise.all([released, ...unfinished]).then(() => {
    worker.leave();
    grant.close();
  });
  await released;
  return { closed };
}

/**
 * @param {number} count
 * @param {Work} work
 * @param {{signal?: AbortSignal, controlSocket?: string}} options
 */
async function shards(count, work, options = {}) {
  checkArguments('shards()', work, options, ['signal', 'controlSocket']);
  checkType('count', count ?? null);
  const { signal, controlSocket } = options;
  const path = controlPath(controlSocket);
  const target = targetOf('/v1/join', { shards: String(count) });
  /** @type {Running} */
  const running = new Set();
  /** @type {Promise<unknown>} */
  let allClosed = Promise.resolve();
  try {
    for (let rejoining = false; !signal?.aborted; rejoining = true) {
      const retry = retryPolicy(path, [], rejoining);
      const { grant, answer } = await Grant.acquire({
        address: path, kind: 'worker', target, subject: 'a share of the shards', timeoutMs: Infinity, retry, signal,
      });
      if (!grant) throw notGranted('the group was not joined', answer);
      const nextMs = nowMs() + BETWEEN_JOINS_MS;
      const { closed } = await serve({ path, count, work, running, signal }, grant, answer);
      allClosed = allClosed.then(() => closed);
      await pause(nextMs - nowMs(), signal);
    }
  } catch (error) {
    if (!signal?.aborted) throw error;
  } finally {
    await allClosed;
  }
}

module.exports = { Shard, shards };
