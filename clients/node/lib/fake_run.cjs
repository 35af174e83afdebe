// A test double that fires the work of schedule() without a sidecar. index.d.ts describes it.
'use strict';

const { checkArguments } = require('./arguments.cjs');
const { NotHeld } = require('./claim.cjs');
const { shareFake } = require('./fake_sidecar.cjs');
const { Fence } = require('./fence.cjs');
const { perform } = require('./outcome.cjs');

class FakeRun {
  #ending = new AbortController();
  #generation;
  #completed = false;
  #fence;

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
    this.#fence = new Fence(this, 'lock', ['test', key], true);
  }

  async generation() {
    this.signal.throwIfAborted();
    return this.#generation;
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
