// Transactions behind the PostgreSQL trigger fence. index.d.ts describes `fenced` and `fencedWith`.
'use strict';

const { checkArguments, refuseGenerator } = require('./arguments.cjs');
const { NotHeld, SetupError } = require('./claim.cjs');
const { FenceSql } = require('./fence_sql.cjs');
const { log } = require('./log.cjs');
const { Misuse, Orm } = require('./orm.cjs');
const { IN_FAILED_TRANSACTION, Session, swallowedIn } = require('./session.cjs');
const { findState } = require('./sql_state.cjs');

/** @typedef {{generation: () => Promise<number>, holder: string}} Handle */
/** @typedef {(client: any) => unknown} Block */

const STALE = 'FE001';
const NOT_BEGUN = 'FE003';
const GUARD_LOST = 'FE006';
// No fence for this name, a lost guard, no schema, no function.
const NOT_INSTALLED = ['FE005', GUARD_LOST, '3F000', '42883'];
// The begin step could not set its isolation level, or its mark is still there.
const IN_OUTER_TRANSACTION = ['25001', '22P02'];
const OUTER_TRANSACTION = 'call fencedWith() outside any transaction, and pass the ORM itself: inside its block, use tx';

/** @type {WeakSet<object>} the transactions of fencedWith, which a fake does not take for a test's own */
const fencedTransactions = new WeakSet();

class Fence {
  #handle;
  #sql;
  #isFake;
  #confirm;
  #begun = false;
  /** @type {Promise<unknown> | undefined} settles when an ORM's begin step has ended */
  #beginning;

  /**
   * A fake sends none of the fence's statements, and makes all other checks.
   * @param {Handle} handle
   * @param {import('./fence_sql.cjs').Kind} kind
   * @param {(string | number)[]} names the lease; the group and key; or the group, shard and count
   * @param {boolean} isFake the handle is from a FakeSidecar, or is a FakeRun
   * @param {() => Promise<unknown>} confirm rejects with NotHeld after a loss, but not after the program's own stop
   */
  constructor(handle, kind, names, isFake, confirm = () => handle.generation()) {
    this.#handle = handle;
    this.#sql = new FenceSql(kind, names);
    this.#isFake = isFake;
    this.#confirm = confirm;
  }

  /**
   * @param {unknown} database
   * @param {Block} block
   */
  async transact(database, block) {
    checkArguments('fenced()', block, {}, []);
    return Session.open(database, this.#isFake, async (session) => {
      let committing = false;
      try {
        await this.#enter(session);
        const result = await block(session.client);
        refuseGenerator(result);
        // This also finds a terminated session while it is still certain that nothing was committed.
        await session.checkOpen();
        if (this.#isFake) await this.#confirm(); // a successor would have terminated the session
        committing = true;
        await session.commit();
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
    if (this.#isFake) return this.#handle.generation().then(() => session.begin());
    if (!this.#begun) await this.#beginTerm(session);
    try {
      await this.#pass(session);
    } catch (error) {
      if (!findState(error, NOT_BEGUN)) throw error;
      await session.rollBack();
      await this.#beginTerm(session); // it began in another database
      await this.#pass(session);
    }
  }

  /** @param {Session} session */
  async #beginTerm(session) {
    await session.begin(FenceSql.BEFORE_BEGIN);
    await this.#call(session, 'begin');
    await session.commit();
    this.#begun = true;
  }

  /** @param {Session} session */
  async #pass(session) {
    await session.begin();
    await this.#call(session, 'pass');
  }

  /**
   * @param {Session} session
   * @param {import('./fence_sql.cjs').Step} step
   */
  async #call({ client }, step) {
    const { text, values } = this.#sql.withParameters(step, await this.#handle.generation(), this.#handle.holder);
    await client.query(text, values).catch((/** @type {unknown} */ cause) => {
      throw this.#setupError(cause) ?? cause;
    });
  }

  /**
   * @param {unknown} target the application's ORM
   * @param {Block} block
   * @param {unknown} options of the block's transaction
   */
  async transactWith(target, block, options) {
    checkArguments('fencedWith()', block, {}, []);
    const orm = new Orm(target, options, this.#isFake);
    if (this.#isFake ? fencedTransactions.has(Object(target)) : orm.isTransaction) throw new Misuse(OUTER_TRANSACTION);
    for (let mayBeginAgain = true; ; mayBeginAgain = false) {
      /** @type {'entering' | 'working' | 'committing'} */
      let phase = 'entering';
      try {
        if (!this.#isFake) await this.#beginTermWith(orm);
        const generation = await this.#handle.generation();
        return await orm.transaction(async (tx, execute) => {
          fencedTransactions.add(tx);
          if (!this.#isFake) await this.#execute(execute, this.#sql.asTexts('pass', generation, this.#handle.holder));
          phase = 'working';
          const result = await block(tx);
          refuseGenerator(result);
          await checkCommittable(execute);
          if (this.#isFake) await this.#confirm();
          phase = 'committing';
          return result;
        });
      } catch (error) {
        if (phase === 'entering' && mayBeginAgain && findState(error, NOT_BEGUN)) {
          this.#begun = false; // it began in another database
        } else {
          // An ORM gives a terminated session no certain state, so any early failure may be one.
          const isOwn = error instanceof Misuse || error instanceof SetupError;
          throw isOwn ? error : await this.#explain(error, /** @type {string} */ (phase) !== 'committing');
        }
      }
    }
  }

  /**
   * One caller begins the term, and the others wait without a connection.
   * @param {import('./orm.cjs').Orm} orm
   */
  async #beginTermWith(orm) {
    if (this.#beginning) await this.#beginning;
    if (this.#begun) return;
    const begun = this.#handle.generation().then(async (generation) => {
      const texts = this.#sql.asTexts('begin', generation, this.#handle.holder);
      await orm.beginStep((_, execute) => this.#execute(execute, texts));
      this.#begun = true;
    });
    this.#beginning = begun.catch(() => {}).then(() => (this.#beginning = undefined));
    await begun;
  }

  /**
   * @param {import('./orm.cjs').Execute} execute
   * @param {string[]} texts the fence's own statements
   */
  async #execute(execute, texts) {
    try {
      for (const text of texts) await execute(text);
    } catch (cause) {
      if (!findState(cause, ...IN_OUTER_TRANSACTION)) throw this.#setupError(cause) ?? cause;
      this.#begun = false;
      throw new Misuse(OUTER_TRANSACTION, { cause });
    }
  }

  /** @param {unknown} cause the failure of one of the fence's statements */
  #setupError(cause) {
    const found = findState(cause, ...NOT_INSTALLED);
    if (!found) return undefined;
    const command = `tenure fence postgres ${this.#sql.subject}${found.state === GUARD_LOST ? ' --table TABLE' : ''}`;
    return new SetupError(`the fence is not installed: ${found.message}; run the SQL of \`${command}\` in this database`, { cause });
  }

  /**
   * The error for the caller.
   * @param {unknown} cause
   * @param {boolean} cutOff the session may have ended, before its COMMIT was sent
   */
  async #explain(cause, cutOff) {
    if (cause instanceof NotHeld) return cause;
    const stale = findState(cause, STALE);
    if (stale) {
      const why = `the database refused the transaction: ${stale.message}`;
      log(why); // eachTerm ignores a NotHeld, and the sidecar may know of no loss
      return new NotHeld(why, { cause });
    }
    if (!cutOff) return cause;
    return this.#handle.generation().then(() => cause, (loss) =>
      new NotHeld(`the transaction failed after a loss: ${loss.message}`, { cause }));
  }
}

/**
 * An ORM takes PostgreSQL's rollback of a failed transaction for a commit. This also finds a
 * terminated session while it is still certain that nothing was committed.
 * @param {import('./orm.cjs').Execute} execute
 */
async function checkCommittable(execute) {
  try {
    await execute('SELECT 1');
  } catch (cause) {
    throw findState(cause, IN_FAILED_TRANSACTION) ? new Error(swallowedIn('fencedWith()'), { cause }) : cause;
  }
}

/** @param {NotHeld} error */
const isRefusal = (error) => Boolean(findState(error.cause, STALE));

module.exports = { Fence, isRefusal };
