// Exclusive use of one node-postgres connection. The driver is recognized by its methods, not imported.
'use strict';

/**
 * @typedef {object} Client
 * @property {(text: string, values?: unknown[]) => Promise<{command: string, rowCount: number}>} query
 * @property {(event: 'error', listener: (error: unknown) => void) => unknown} on
 * @property {(event: 'error', listener: (error: unknown) => void) => unknown} off
 */

const TERMINATED = '57P01';
const IN_FAILED_TRANSACTION = '25P02';

/** @type {WeakSet<Client>} */
const inUse = new WeakSet();

/** The SQLSTATE of a driver's error. @type {(error: unknown) => string | undefined} */
const stateOf = (error) => Object(error).code;

/** @type {(value: any) => boolean} */
const isPool = (value) => typeof value?.connect === 'function' && typeof value.totalCount === 'number';

/** @type {(value: any) => boolean} */
const isClient = (value) => ['query', 'on', 'off', 'getTypeParser'].every((name) => typeof value?.[name] === 'function');

/** @param {any} client */
function checkClient(client) {
  if (!isClient(client)) {
    const found = client?.constructor?.name ?? String(client);
    throw new TypeError(`fenced() needs a Client, PoolClient or Pool of node-postgres (pg), not ${found}; ` +
      'with another driver or database, pass generation() and holder to its fence yourself');
  }
  // Its queries would wait forever, and the driver has no public way to tell.
  if (client._connected === false && client._connecting === false) {
    throw new TypeError('the client of fenced() is not connected: await client.connect() first, or pass a Pool');
  }
  if (inUse.has(client)) {
    throw new TypeError('the client is in the transaction of another fenced(): inside that block, query the client ' +
      'directly; for concurrent transactions, pass a Pool');
  }
}

class Session {
  /** @type {unknown} the error after which the connection cannot be used, if any */
  failure;
  #wasIdle = false;

  /** @param {Client} client */
  constructor(client) {
    this.client = client;
  }

  /**
   * Calls `use` with a session that is in no transaction. A pool gets its client back afterwards.
   * @template T
   * @param {any} database
   * @param {(session: Session) => Promise<T>} use
   */
  static async open(database, use) {
    const pooled = isPool(database);
    const client = pooled ? await database.connect() : database;
    const session = new Session(client);
    try {
      checkClient(client);
      return await session.#own(use);
    } finally {
      if (pooled) client.release(!session.#wasIdle || Boolean(session.failure)); // true destroys it
    }
  }

  /**
   * @template T
   * @param {(session: Session) => Promise<T>} use
   */
  async #own(use) {
    const { client } = this;
    /** @param {unknown} error */
    const onError = (error) => (this.failure ??= error);
    inUse.add(client);
    client.on('error', onError);
    try {
      this.#wasIdle = (await this.transactionStatus()) === 'idle';
      if (!this.#wasIdle) {
        throw new TypeError('the client of fenced() is already in a transaction: commit or roll back first');
      }
      return await use(this);
    } catch (error) {
      if (stateOf(error) === TERMINATED) onError(error);
      throw error;
    } finally {
      inUse.delete(client);
      // A broken client emits another error when its socket closes, which would end the process.
      if (!this.failure) client.off('error', onError);
    }
  }

  /**
   * Asks the server, because older versions of the driver do not keep the status.
   * @returns {Promise<'idle' | 'open' | 'failed'>}
   */
  async transactionStatus() {
    try {
      // The two times are equal only in the statement that starts a transaction.
      const { rowCount } = await this.client.query('SELECT 1 WHERE transaction_timestamp() <> statement_timestamp()');
      return rowCount ? 'open' : 'idle';
    } catch (error) {
      if (stateOf(error) === IN_FAILED_TRANSACTION) return 'failed';
      throw error;
    }
  }

  /** It never rejects, so that the error which caused it is the one reported. */
  async rollBack() {
    await this.client.query('ROLLBACK').catch((error) => (this.failure ??= error));
  }
}

exports.Session = Session;
exports.isClient = isClient;
exports.isPool = isPool;
exports.stateOf = stateOf;
