// Checks of fenced() that need the fence, each in a database from node_project.py: node fenced.mjs NAME [ARGUMENT...]
import assert from 'node:assert/strict';
import { EventEmitter, once as event } from 'node:events';
import pg from 'pg';
import { NotHeld, SetupError, held, lock } from 'tenure';
import { HANDLES, KEY, connect } from './handles.mjs';

const ADD = 'UPDATE account SET settled = settled + 1';
const LATER = Number.MAX_SAFE_INTEGER;

const admin = new pg.Pool();
const value = async (text, database = admin) => Object.values((await database.query(text)).rows[0])[0];
const settled = () => value('SELECT settled FROM account');
const add = (sql) => sql.query(ADD);
const never = () => assert.fail('the block ran');

const NAMES = { term: 'job', run: 'job', shard: 'shop:shard:1-of-2' };
const nameOf = (kind) => NAMES[kind] ?? "shop:lock:it's%20%C3%BC?%20$1%20:a%20%25";

/** Starts a transaction that outlives its lock, as that of a paused holder does. */
async function outliveLock(database, block) {
  const entered = new EventEmitter();
  let outcome;
  await lock(KEY, (stale) => {
    outcome = stale.fenced(database, async (sql) => {
      await add(sql);
      entered.emit('entered');
      await block(sql);
    }).catch((error) => error);
    return event(entered, 'entered');
  });
  return { outcome };
}

const CHECKS = {
  commits: (kind) => HANDLES[kind](async (handle) => {
    await assert.rejects(add(admin), { code: 'FE002' });
    const term = await handle.fenced(admin, async (sql) => {
      await add(sql);
      return value("SELECT lease FROM tenure.parse_terms(current_setting('tenure.term'))", sql);
    });
    assert.deepEqual([term, await settled()], [nameOf(kind), 1]);
  }),

  stale: (kind) => HANDLES[kind](async (handle) => {
    await handle.fenced(admin, add);
    await admin.query("SELECT tenure.begin_term($1, $2, 'later')", [nameOf(kind), LATER]);
    await assert.rejects(handle.fenced(admin, never), (error) =>
      error instanceof NotHeld && error.cause.code === 'FE001' && /stale generation/.test(error.message));
  }),

  async staleFromTheStartOrInTheBlock() {
    await admin.query("SELECT tenure.begin_term('job', $1, 'later')", [LATER]);
    await assert.rejects(held('job', (term) => term.fenced(admin, never)), NotHeld);
    await assert.rejects(lock(KEY, (one) => one.fenced(admin, (sql) =>
      sql.query("SELECT tenure.pass('job', 1, 'earlier')"))), NotHeld);
  },

  leavesNoTermInTheSession: (kind) => lock(KEY, async (one) => {
    const database = await connect(kind);
    await one.fenced(database, add);
    await assert.rejects(add(database), { code: 'FE002' });
  }),

  beginsOnceInEachDatabase: () => lock(KEY, async (one) => {
    const second = await connect('Client', { database: 'second' });
    const query = second.query.bind(second);
    let begins = 0;
    second.query = (text, values) => {
      if (text.includes('begin_lock')) begins++;
      return query(text, values);
    };
    let blocks = 0;
    for (const database of [admin, second, second]) await one.fenced(database, (sql) => add(sql, blocks++));
    assert.deepEqual([begins, blocks, await value('SELECT settled FROM account', second)], [1, 3, 2]);
  }),

  async beginsDespiteAStatementTimeout() {
    const impatient = await connect('Client', { statement_timeout: 900 }); // the takeover needs a second
    await outliveLock(await connect('Client'), () => new Promise(() => {}));
    await lock(KEY, (one) => one.fenced(impatient, add));
    assert.equal(await settled(), 1);
  },

  /** A crash by an 'error' event fails this check too. */
  async terminated(kind, when) {
    const database = await connect(kind);
    let closed;
    const { outcome } = await outliveLock(database, (sql) => {
      closed = new Promise((resolve) => sql.once('end', resolve));
      return when === 'querying' ? sql.query('SELECT pg_sleep(600)') : closed;
    });
    await lock(KEY, (one) => one.fenced(admin, add));
    const [error] = await Promise.all([outcome, closed]);
    assert.ok(error instanceof NotHeld && error.cause instanceof Error, error);
    assert.equal(await settled(), 1);
    if (kind === 'Pool') assert.deepEqual([database.totalCount, await value('SELECT 1', database)], [0, 1]);
  },

  terminatedWhileHeld: () => lock(KEY, (one) => assert.rejects(
    one.fenced(admin, (sql) => sql.query('SELECT pg_terminate_backend(pg_backend_pid())')), { code: '57P01' })),

  async failedCommit() {
    await admin.query(`CREATE TABLE late (statement text);
      CREATE FUNCTION run() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN EXECUTE NEW.statement; RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER late AFTER INSERT ON late INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION run()`);
    const atCommit = (statement) => held('job', (term) => term.fenced(admin, async (sql) => {
      await sql.query('INSERT INTO late VALUES ($1)', [statement]);
      term.leave();
    }));
    await assert.rejects(atCommit('SELECT pg_terminate_backend(pg_backend_pid()), pg_sleep(600)'), { code: '57P01' });
    await assert.rejects(atCommit("SELECT tenure.pass('job', 0, 'earlier')"), NotHeld);
  },

  async notInstalled() {
    const remedy = (flag, code) => (error) => error instanceof SetupError && error.cause.code === code &&
      error.message.includes(`tenure fence postgres ${flag}${code === 'FE006' ? ' --table TABLE' : ''}\``);
    const refused = async (code) => {
      await assert.rejects(held('job', (term) => term.fenced(admin, never)), remedy('--lease job', code));
      await assert.rejects(lock(KEY, (one) => one.fenced(admin, never)), remedy('--group shop', code));
    };
    await admin.query('ALTER TABLE account DISABLE TRIGGER USER');
    await refused('FE006');
    await admin.query('DROP TABLE account; DELETE FROM tenure.lease');
    await refused('FE005');
    await admin.query('DROP SCHEMA tenure CASCADE');
    await refused('3F000');
    await admin.query('CREATE SCHEMA tenure');
    await refused('42883');
  },

  inTransaction: () => lock(KEY, async (one) => {
    const client = await connect('Client');
    const refused = () => assert.rejects(one.fenced(client, never), { name: 'TypeError', message: /commit or roll back/ });
    await client.query('CREATE TABLE note (); BEGIN; INSERT INTO note DEFAULT VALUES');
    await refused();
    await client.query('SAVEPOINT kept');
    await assert.rejects(client.query('SELECT 1 / 0'));
    await refused();
    await client.query('ROLLBACK TO kept');
    assert.equal(await value("SELECT to_regclass('note')"), null);
    assert.equal(await value('SELECT count(*) FROM note', client), '1');
  }),
};

const [name, ...words] = process.argv.slice(2);
await CHECKS[name](...words);
console.log('passed');
process.exit(0);
