// Tells when to query again. An event of /v1/watch is only a cue, as it may be old; so is
// the end of the stream, which is opened again.
'use strict';

const REOPEN_AFTER_MS = 500;
const MOST_WATCHES = 4; // for one lease in one process; a sidecar allows 32 in all

/** @type {Map<string, number>} open streams, by Sidecar.key */
const watches = new Map();

/**
 * @param {string} key
 * @param {number} change
 */
function countWatches(key, change) {
  const count = (watches.get(key) ?? 0) + change;
  if (count) watches.set(key, count);
  else watches.delete(key);
}

class Cues {
  #sidecar;
  #closing = new AbortController();
  #started = false;
  #came = false; // perhaps during a query
  #wake = () => {};
  /** @type {NodeJS.Timeout | undefined} */
  #retry;

  /** @param {import('./sidecar.cjs').Sidecar} sidecar */
  constructor(sidecar) {
    this.#sidecar = sidecar;
  }

  /**
   * Until a cue comes or close() is called, and not for longer.
   * @param {number} ms
   */
  async wait(ms) {
    if (this.#closing.signal.aborted) return;
    if (!this.#started) this.#watch();
    this.#started = true;
    if (!this.#came) {
      await new Promise((resolve) => {
        const timer = setTimeout(resolve, ms);
        this.#wake = () => resolve(clearTimeout(timer));
      });
    }
    this.#came = false;
  }

  close() {
    this.#closing.abort();
    clearTimeout(this.#retry);
    this.#cue();
  }

  #cue() {
    this.#came = true;
    this.#wake();
  }

  // Without a stream, there is a cue at each retry.
  async #watch() {
    const { key } = this.#sidecar;
    const { signal } = this.#closing;
    if ((watches.get(key) ?? 0) < MOST_WATCHES) {
      countWatches(key, 1);
      // A signal for each stream, so that listeners do not pile up on the lasting one.
      const stream = new AbortController();
      const abort = () => stream.abort();
      signal.addEventListener('abort', abort);
      await new Promise((resolve) => {
        this.#sidecar.get('/v1/watch', stream.signal).then((events) => {
          events.on('data', () => this.#cue()).on('error', () => {}).on('close', resolve);
        }, resolve);
      });
      signal.removeEventListener('abort', abort);
      countWatches(key, -1);
    }
    this.#cue();
    if (!signal.aborted) this.#retry = setTimeout(() => this.#watch(), REOPEN_AFTER_MS);
  }
}

exports.Cues = Cues;
