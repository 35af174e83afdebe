// Waits for a lease. index.d.ts describes the methods.
'use strict';

const timers = process.getBuiltinModule('node:timers/promises');
const { checkArguments, checkOptions, checkType, optionalWork } = require('./arguments.cjs');
const { Claim, NotHeld, SetupError, msLeft } = require('./claim.cjs');
const { Cues } = require('./cues.cjs');
const { Grant, targetOf } = require('./grant.cjs');
const { leaseInspection } = require('./log.cjs');
const { Sidecar } = require('./sidecar.cjs');
const { Term } = require('./term.cjs');
const { nowMs, onAbort, unlessAborted } = require('./time.cjs');

/** @typedef {{timeoutMs?: number, signal?: AbortSignal}} Options */

const UNHEARD_MS = 20_000; // between queries while not held and no cue comes
// The least time between the starts of two terms, so that short work does not spin.
const BETWEEN_TERMS_MS = 1000;

/**
 * Throws if waiting cannot help.
 * @param {import('./claim.cjs').Answer} refusal
 */
function mayBeGranted({ status, why }) {
  if (status === 400 || status === 404) throw new SetupError(why);
  return true;
}

class Reader {
  #sidecar;

  constructor(lease = '', address = '') {
    checkType('lease', lease);
    checkType('address', address);
    this.#sidecar = new Sidecar(lease, address);
  }

  /** @param {unknown[]} given */
  async held(...given) {
    const { work, options } = optionalWork('held()', given, ['timeoutMs', 'signal', 'release']);
    const term = await this.#begin(options);
    if (!options.release) Term.leaveOnExit(term);
    return work ? this.#hold(term, work) : term;
  }

  /**
   * @param {Term} term
   * @param {(term: Term) => unknown} work
   */
  async #hold(term, work) {
    let failed = false;
    try {
      return await work(term);
    } catch (error) {
      failed = true;
      throw error;
    } finally {
      await Term.close(term, { failed });
    }
  }

  /**
   * @param {(term: Term) => unknown} work
   * @param {Options} options
   */
  async eachTerm(work, options = {}) {
    checkArguments('eachTerm()', work, options, ['signal']);
    const { signal } = options;
    let nextMs = 0;
    /** @param {Term} term */
    const run = async (term) => {
      nextMs = nowMs() + BETWEEN_TERMS_MS;
      try {
        await work(term);
      } catch (error) {
        if (error instanceof NotHeld) return;
        await term.generation(); // after a loss, NotHeld replaces the error
        throw error;
      }
    };
    while (!signal?.aborted) {
      try {
        await timers.setTimeout(Math.max(0, nextMs - nowMs()), undefined, { signal });
        await this.#hold(await this.#begin({ signal }), run);
      } catch (error) {
        if (!(error instanceof NotHeld || signal?.aborted)) throw error;
      }
    }
  }

  /** @param {Options} options */
  async ask(options = {}) {
    checkOptions('ask()', options, ['signal']);
    return new Claim(await unlessAborted(options.signal, () => this.#sidecar.query({})));
  }

  /** @param {Options} options */
  async *watch(options = {}) {
    checkOptions('watch()', options, ['signal']);
    const cues = new Cues(this.#sidecar);
    const forget = onAbort(options.signal, () => cues.close());
    try {
      for (;;) {
        const answer = await unlessAborted(options.signal, () => this.#sidecar.query());
        yield new Claim(answer);
        await cues.wait(answer.generation ? msLeft(answer) : UNHEARD_MS);
      }
    } finally {
      forget();
      cues.close();
    }
  }

  /** @param {Options & {release?: boolean}} options */
  async #begin({ timeoutMs = Infinity, signal, release }) {
    const lease = this.#sidecar.lease ?? '';
    const { grant, answer } = await Grant.acquire({
      address: this.#sidecar.address,
      kind: 'term',
      target: targetOf('/v1/term', { lease }),
      retry: mayBeGranted,
      inspection: leaseInspection(lease),
      subject: `the lease ${lease}`.trim(),
      timeoutMs: Number(timeoutMs),
      signal,
    });
    if (grant) return new Term({ grant, releases: () => Boolean(release || signal?.aborted) }, answer, signal);
    const remedy = answer.reason === 'standby' ? '; wait longer, or move the lease with `tenure hand-over`' : '';
    throw new NotHeld(`not held within ${Number(timeoutMs)} ms: ${answer.why}${remedy}`);
  }
}

module.exports = { Reader };
