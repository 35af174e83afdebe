// The transactions of Prisma, Drizzle and TypeORM. An ORM is recognized by its methods, not imported.
'use strict';

const { findState } = require('./sql_state.cjs');

/** @typedef {(sql: string) => PromiseLike<unknown>} Execute */
/** @typedef {(tx: any, execute: Execute) => Promise<unknown>} Work */

// It fails outside a transaction, and on a connection that is borrowed for each statement.
const PROBE = ['SAVEPOINT tenure_probe', 'RELEASE SAVEPOINT tenure_probe'];
const NOT_IN_TRANSACTION = ['25P01', '3B001'];
const BEGIN_WITHIN_MS = 30_000; // a takeover can outlast Prisma's limit for a transaction
const NEEDS = 'fencedWith() needs the client of Prisma or Drizzle, a DataSource of TypeORM, or an object ' +
  'whose transaction(work) calls work(tx) with a tx that has query(sql)';

/** @type {WeakSet<object>} ORMs whose statements are known to run in their transaction */
const probed = new WeakSet();

/** A wrong call, which a loss does not excuse. */
class Misuse extends TypeError {}

/** @type {(value: unknown) => boolean} */
const isFunction = (value) => typeof value === 'function';

/** @type {(value: any) => boolean} */
const isOrm = (value) => isFunction(value?.$transaction) || isFunction(value?.transaction);

/**
 * @param {any} tx
 * @returns {Execute | undefined}
 */
function executorOf(tx) {
  if (isFunction(tx?.$executeRawUnsafe)) return (sql) => tx.$executeRawUnsafe(sql); // Prisma 7
  if (isFunction(tx?.raw?.sql)) return (sql) => tx.execute(tx.raw.sql([sql]).affectedCount().build()); // Prisma 8
  const method = ['execute', 'query'].find((name) => isFunction(tx?.[name]));
  return method ? (sql) => tx[method](sql) : undefined;
}

class Orm {
  #orm;
  #options;
  #isFake;

  /**
   * @param {any} orm
   * @param {any} options of the application's transactions
   * @param {boolean} isFake accepts Drizzle on SQLite
   */
  constructor(orm, options, isFake) {
    if (!isOrm(orm)) throw new Misuse(`${NEEDS}; for node-postgres (pg), call fenced()`);
    this.#orm = orm;
    this.#options = options;
    this.#isFake = isFake;
  }

  /** Whether the application passed a transaction of Prisma 7, Prisma 8, Drizzle or TypeORM. */
  get isTransaction() {
    const orm = this.#orm;
    if (isFunction(orm.$transaction)) return !orm.$connect;
    return 'invalidated' in orm || isFunction(orm.rollback) || Boolean(orm.queryRunner?.isTransactionActive);
  }

  /** @param {Work} work */
  transaction(work) {
    return this.#run(work, this.#options);
  }

  /**
   * A transaction without the application's options, which may last long.
   * @param {Work} work
   */
  beginStep(work) {
    const isPrisma = isFunction(this.#orm.$transaction) || isFunction(this.#orm.raw?.sql);
    const maxWait = this.#options?.maxWait;
    return this.#run(work, isPrisma ? { timeout: BEGIN_WITHIN_MS, ...(maxWait && { maxWait }) } : undefined);
  }

  /**
   * Reports a failure of `work` itself, because an ORM may replace it with that of its ROLLBACK.
   * @param {Work} work
   * @param {unknown} options
   */
  async #run(work, options) {
    /** @type {{result: unknown} | {error: unknown} | undefined} of the ORM's last attempt */
    let outcome;
    let stopListening = () => {};
    /** @param {any} tx */
    const callback = async (tx) => {
      outcome = undefined;
      stopListening();
      stopListening = ignoreConnectionErrors(tx);
      try {
        outcome = { result: await work(tx, await this.#probedExecutor(tx)) };
      } catch (error) {
        outcome = { error };
        throw error;
      }
    };
    const given = typeof options === 'string' ? [options, callback] : [callback, ...(options ? [options] : [])];
    try {
      await this.#orm[isFunction(this.#orm.$transaction) ? '$transaction' : 'transaction'](...given);
    } catch (error) {
      if (!outcome || 'result' in outcome) throw error;
    } finally {
      stopListening();
    }
    if (!outcome) throw new Misuse(`${NEEDS}, but this transaction() returned before its work had ended`);
    if ('error' in outcome) throw outcome.error;
    return outcome.result;
  }

  /**
   * @param {any} tx
   * @returns {Promise<Execute>}
   */
  async #probedExecutor(tx) {
    const execute = executorOf(tx);
    if (!execute && this.#isFake && isFunction(tx?.run)) return (sql) => tx.run(sql);
    if (!execute) throw new Misuse(NEEDS);
    if (probed.has(this.#orm)) return execute;
    try {
      for (const sql of PROBE) await execute(sql);
    } catch (cause) {
      if (!findState(cause, ...NOT_IN_TRANSACTION)) throw cause;
      throw new Misuse('the tx of fencedWith() must execute its statements in the transaction', { cause });
    }
    probed.add(this.#orm);
    return execute;
  }
}

/**
 * Drizzle does not listen to its node-postgres client, so a terminated session would end the process.
 * The error still fails the transaction's next statement.
 * @param {any} tx
 * @returns {() => void} removes the listener from a client that has not failed
 */
function ignoreConnectionErrors(tx) {
  const client = tx?.session?.client;
  if (!isFunction(client?.on)) return () => {};
  let failed = false;
  const listener = () => (failed = true);
  client.on('error', listener);
  // A broken client emits another error when its socket closes.
  return () => failed || client.off('error', listener);
}

exports.Misuse = Misuse;
exports.Orm = Orm;
exports.isOrm = isOrm;
