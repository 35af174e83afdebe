// Exclusive use of one node-postgres connection, or under a fake, of an SQLite database.
// The driver is recognized by its methods, not imported.
'use strict';

const { isOrm } = require('./orm.cjs');

const TERMINATED = '57P01';
const IN_FAILED_TRANSACTION = '25P02';
const TRANSACTION = { begin: 'BEGIN', undo: 'ROLLBACK', end: 'COMMIT' };
// Inside a test's own transaction. In SQLite, the outermost savepoint is a transaction.
const SAVEPOINT = { begin: 'SAVEPOINT tenure', undo: 'ROLLBACK TO tenure; RELEASE tenure', end: 'RELEASE tenure' };
/** @param {string} call */
const swallowedIn = (call) => `the transaction was rolled back, because the block of ${call} ignored an SQL error: ` +
  'await each query, and rethrow its error or roll back to a savepoint';
const SWALLOWED = swallowedIn('fenced()');
const ENDED = 'the block of fenced() ended the transaction itself: remove its COMMIT or ROLLBACK, and throw to roll back';

/** @type {WeakSet<object>} */
const inUse = new WeakSet();

/** @type {(value: any, ...methods: string[]) => boolean} */
const has = (value, ...methods) => methods.every((name) => typeof value?.[name] === 'function');

/** @type {(value: any) => boolean} */
const isPool = (value) => has(value, 'connect') && typeof value.totalCount === 'number';

/** @param {any} client */
function checkClient(client) {
  if (!has(client, 'query', 'on', 'off', 'getTypeParser')) {
    const found = client?.constructor?.name ?? String(client);
    const remedy = isOrm(client)
      ? 'with an ORM, call fencedWith()'
      : 'with another driver or database, pass generation() and holder to its fence yourself';
    throw new TypeError(`fenced() needs a Client, PoolClient or Pool of node-postgres (pg), not ${found}; ${remedy}`);
  }
  // Its queries would wait forever, and the driver has no public way to tell.
  if (client._connected === false && client._connecting === false) {
    throw new TypeError('the client of fenced() is not connected: await client.connect() first, or pass a Pool');
  }
}

class Session {
  /** @type {unknown} the error after which the connection cannot be used, if any */
  failure;
  #isSqlite;
  /** @type {typeof TRANSACTION | undefined} none until the client is accepted */
  #statements;
  #isOpen = false; // a transaction or savepoint of this session

  /**
   * @param {any} client
   * @param {boolean} isSqlite
   */
  constructor(client, isSqlite) {
    this.client = client;
    this.#isSqlite = isSqlite;
  }

  /**
   * Calls `use` with a session that is in no transaction. A pool gets its client back afterwards.
   * @template T
   * @param {any} database
   * @param {boolean} isFake also accepts an open transaction, and SQLite
   * @param {(session: Session) => Promise<T>} use
   */
  static async open(database, isFake, use) {
    const pooled = isPool(database);
    const client = pooled ? await database.connect() : database;
    const session = new Session(client, isFake && has(client, 'exec', 'prepare'));
    try {
      if (!session.#isSqlite) checkClient(client);
      return await session.#own(isFake, use);
    } finally {
      if (pooled) client.release(!session.#statements || Boolean(session.failure)); // true destroys it
    }
  }

  /**
   * @template T
   * @param {boolean} mayNest
   * @param {(session: Session) => Promise<T>} use
   */
  async #own(mayNest, use) {
    const { client } = this;
    if (inUse.has(client)) {
      throw new TypeError('the client is in the transaction of another fenced(): inside that block, query the client ' +
        'directly; for concurrent transactions, pass a Pool');
    }
    /** @param {unknown} error */
    const onError = (error) => (this.failure ??= error);
    inUse.add(client);
    client.on?.('error', onError);
    try {
      const isIdle = !this.#isSqlite && (await this.#status()) === 'idle';
      if (!isIdle && !mayNest) {
        throw new TypeError('the client of fenced() is already in a transaction: commit or roll back first');
      }
      this.#statements = isIdle ? TRANSACTION : SAVEPOINT;
      return await use(this);
    } catch (error) {
      if (Object(error).code === TERMINATED) onError(error);
      throw error;
    } finally {
      inUse.delete(client);
      // A broken client emits another error when its socket closes, which would end the process.
      if (!this.failure) client.off?.('error', onError);
    }
  }

  /** @param {string[]} settings statements that follow in the same round trip */
  async begin(settings = []) {
    this.#isOpen = true;
    await this.#send([this.#statements?.begin, ...settings].join('; '));
  }

  /** Throws unless the block has left the transaction fit for a commit. */
  async checkOpen() {
    const status = await this.#status();
    this.#isOpen = status !== 'idle';
    if (status !== 'open') throw new Error(status === 'idle' ? ENDED : SWALLOWED);
  }

  async commit() {
    const result = await this.#send(this.#statements?.end);
    this.#isOpen = false;
    if (result?.command === 'ROLLBACK') throw new Error(SWALLOWED);
  }

  /** It never rejects, so that the error which caused it is the one reported. */
  async rollBack() {
    if (this.#isOpen) await this.#send(this.#statements?.undo).catch((error) => (this.failure ??= error));
    this.#isOpen = false;
  }

  /** @param {string | undefined} sql */
  async #send(sql) {
    return this.#isSqlite ? this.client.exec(sql) : this.client.query(sql);
  }

  /**
   * Asks the server, because older versions of the driver do not keep the status.
   * @returns {Promise<'idle' | 'open' | 'failed'>}
   */
  async #status() {
    const { client } = this;
    if (this.#isSqlite) return (client.isTransaction ?? client.inTransaction ?? true) ? 'open' : 'idle';
    try {
      // The two times are equal only in the statement that starts a transaction.
      const { rowCount } = await client.query('SELECT 1 WHERE transaction_timestamp() <> statement_timestamp()');
      return rowCount ? 'open' : 'idle';
    } catch (error) {
      if (Object(error).code === IN_FAILED_TRANSACTION) return 'failed';
      throw error;
    }
  }
}

exports.Session = Session;
exports.IN_FAILED_TRANSACTION = IN_FAILED_TRANSACTION;
exports.swallowedIn = swallowedIn;
