// Transactions behind the PostgreSQL trigger fence. index.d.ts describes `fenced`.
'use strict';

const { checkArguments, refuseGenerator } = require('./arguments.cjs');
const { NotHeld, SetupError } = require('./claim.cjs');
const { log } = require('./log.cjs');
const { Session, stateOf } = require('./session.cjs');
const { unfenced } = require('./unfenced.cjs');

/** @typedef {{generation: () => Promise<number>, holder: string}} Handle */
/** @typedef {(client: any) => unknown} Block */

const STALE = 'FE001';
const NOT_BEGUN = 'FE003';
const GUARD_LOST = 'FE006';
// No fence for this name, a lost guard, no schema, no function.
const NOT_INSTALLED = ['FE005', GUARD_LOST, '3F000', '42883'];
// Each function takes the names of its kind, and then the generation and the holder.
const KINDS = {
  lease: { begin: 'begin_term', pass: 'pass', flag: '--lease' },
  lock: { begin: 'begin_lock', pass: 'pass_lock', flag: '--group' },
  shard: { begin: 'begin_shard', pass: 'pass_shard', flag: '--group' },
};
const SWALLOWED = 'the transaction was rolled back, because the block of fenced() ignored an SQL error: ' +
  'await each query, and rethrow its error or roll back to a savepoint';
const ENDED = 'the block of fenced() ended the transaction itself: remove its COMMIT or ROLLBACK, and throw to roll back';

class Fence {
  #handle;
  #kind;
  #names;
  #isFake;
  #begun = false;

  /**
   * @param {Handle} handle
   * @param {keyof typeof KINDS} kind
   * @param {(string | number)[]} names the lease; the group and key; or the group, shard and count
   * @param {boolean} isFake the handle is from a FakeSidecar
   */
  constructor(handle, kind, names, isFake) {
    this.#isFake = isFake;
    this.#handle = handle;
    this.#kind = KINDS[kind];
    this.#names = names;
  }

  /**
   * @param {unknown} database
   * @param {Block} block
   */
  async transact(database, block) {
    checkArguments('fenced()', block, {}, []);
    if (this.#isFake) return this.#handle.generation().then(() => unfenced(database, block));
    return Session.open(database, async (session) => {
      let committing = false;
      try {
        await this.#enter(session);
        const result = await block(session.client);
        refuseGenerator(result);
        // This also finds a terminated session while it is still certain that nothing was committed.
        if ((await session.transactionStatus()) === 'idle') throw new Error(ENDED);
        committing = true;
        if ((await session.client.query('COMMIT')).command !== 'COMMIT') throw new Error(SWALLOWED);
        return result;
      } catch (error) {
        await session.rollBack();
        throw await this.#explain(error, Boolean(session.failure) && !committing);
      }
    });
  }

  /**
   * Opens a transaction that has passed the fence.
   * @param {Session} session
   */
  async #enter(session) {
    if (!this.#begun) await this.#beginTerm(session);
    try {
      await this.#pass(session);
    } catch (error) {
      if (stateOf(error) !== NOT_BEGUN) throw error;
      await session.rollBack();
      await this.#beginTerm(session); // it began in another database
      await this.#pass(session);
    }
  }

  /** @param {Session} session */
  async #beginTerm({ client }) {
    // At a higher isolation level, one of two concurrent first calls would fail with 40001.
    await client.query('BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = 0');
    await this.#call(client, this.#kind.begin);
    await client.query('COMMIT');
    this.#begun = true;
  }

  /** @param {Session} session */
  async #pass({ client }) {
    await client.query('BEGIN');
    await this.#call(client, this.#kind.pass);
  }

  /**
   * @param {import('./session.cjs').Client} client
   * @param {string} name of a function in the schema tenure
   */
  async #call(client, name) {
    const values = [...this.#names, await this.#handle.generation(), this.#handle.holder];
    try {
      await client.query(`SELECT tenure.${name}(${values.map((_, index) => `$${index + 1}`).join(', ')})`, values);
    } catch (cause) {
      if (!NOT_INSTALLED.includes(stateOf(cause) ?? '')) throw cause;
      const table = stateOf(cause) === GUARD_LOST ? ' --table TABLE' : '';
      const command = `tenure fence postgres ${this.#kind.flag} ${this.#names[0]}${table}`;
      const message = `the fence is not installed: ${Object(cause).message}; run the SQL of \`${command}\` in this database`;
      throw new SetupError(message, { cause });
    }
  }

  /**
   * The error for the caller.
   * @param {unknown} cause
   * @param {boolean} cutOff the session ended before its COMMIT was sent
   */
  async #explain(cause, cutOff) {
    if (stateOf(cause) === STALE) {
      const why = `the database refused the transaction: ${Object(cause).message}`;
      log(why); // eachTerm ignores a NotHeld, and the sidecar may know of no loss
      return new NotHeld(why, { cause });
    }
    if (!cutOff || cause instanceof NotHeld) return cause;
    return this.#handle.generation().then(() => cause, (loss) =>
      new NotHeld(`the database session ended after a loss: ${loss.message}`, { cause }));
  }
}

/** @param {NotHeld} error */
const isRefusal = (error) => stateOf(error.cause) === STALE;

module.exports = { Fence, isRefusal };
