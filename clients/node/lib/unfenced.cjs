// `fenced` under a fake sidecar: a transaction that needs neither the fence nor PostgreSQL.
'use strict';

const { refuseGenerator } = require('./arguments.cjs');
const { Session, isClient, isPool } = require('./session.cjs');

const TRANSACTION = { begin: 'BEGIN', undo: ['ROLLBACK'], end: 'COMMIT' };
// For a test's own transaction. In SQLite, the outermost savepoint is a transaction.
const SAVEPOINT = { begin: 'SAVEPOINT tenure', undo: ['ROLLBACK TO tenure', 'RELEASE tenure'], end: 'RELEASE tenure' };

/**
 * @param {(sql: string) => unknown} execute
 * @param {typeof TRANSACTION} statements
 * @param {() => Promise<unknown>} work
 */
async function between(execute, { begin, undo, end }, work) {
  await execute(begin);
  let result;
  try {
    result = await work();
  } catch (error) {
    try {
      for (const sql of undo) await execute(sql);
    } catch {
      // The first error is the one to report.
    }
    throw error;
  }
  await execute(end);
  return result;
}

/**
 * Anything unknown, such as a mock, gets no transaction.
 * @param {any} database
 * @param {(client: any) => unknown} block
 * @returns {Promise<unknown>}
 */
async function unfenced(database, block) {
  if (isPool(database)) {
    const client = await database.connect();
    return unfenced(client, block).finally(() => client.release());
  }
  const work = async () => {
    const result = await block(database);
    refuseGenerator(result);
    return result;
  };
  if (isClient(database)) {
    const idle = (await new Session(database).transactionStatus()) === 'idle';
    return between((sql) => database.query(sql), idle ? TRANSACTION : SAVEPOINT, work);
  }
  const isSqlite = typeof database?.exec === 'function' && typeof database.prepare === 'function';
  return isSqlite ? between((sql) => database.exec(sql), SAVEPOINT, work) : work();
}

module.exports = { unfenced };
