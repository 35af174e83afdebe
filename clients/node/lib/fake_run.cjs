// A test double that fires the work of schedule() without a sidecar. index.d.ts describes it.
'use strict';

const { checkArguments } = require('./arguments.cjs');
const { NotHeld } = require('./claim.cjs');
const { shareFake } = require('./fake_sidecar.cjs');
const { perform } = require('./outcome.cjs');

class FakeRun {
  #ending = new AbortController();
  #generation;
  #completed = false;

  /**
   * @param {Date | string} scheduledTime
   * @param {{lastSuccess?: Date | string, attempt?: number, key?: string, generation?: number}} options
   */
  constructor(scheduledTime, { lastSuccess, attempt = 1, key = 'test', generation = 1 } = {}) {
    this.scheduledTime = new Date(scheduledTime);
    this.lastSuccess = lastSuccess === undefined ? undefined : new Date(lastSuccess);
    this.id = this.scheduledTime.toISOString().replace(/\.\d+Z$/, 'Z');
    this.attempt = attempt;
    this.key = key;
    this.holder = 'test';
    this.signal = this.#ending.signal;
    this.#generation = generation;
  }

  async generation() {
    this.signal.throwIfAborted();
    return this.#generation;
  }

  /** @type {<D>(database: D, block: (client: D) => unknown) => Promise<unknown>} */
  async fenced(database, block) {
    await this.generation();
    return block(database);
  }

  complete() {
    this.#completed = true;
  }

  lose() {
    this.#ending.abort(new NotHeld('the lock was lost'));
  }

  /** @param {(run: FakeRun) => unknown} work */
  async fire(work) {
    checkArguments('fire()', work, {}, []);
    const sidecar = shareFake();
    return perform(this, work, () => this.#completed).finally(() => sidecar.close());
  }
}

module.exports = { FakeRun };
