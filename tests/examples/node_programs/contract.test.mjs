// What a fake sidecar and a real one both do. subject.mjs selects one.
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import pg from 'pg';
import { Busy, NotHeld, Reader, SetupError, held, lock, once, shards } from 'tenure';
import { HANDLES, KEY, connect, stopped } from './handles.mjs';
import { admin, fire, settled, takeOver } from './subject.mjs';

const reader = new Reader('job'); // made before a fake is installed
const take = (key, options) => lock(key, () => 'taken', options);
const times = (count, call) => Promise.all(Array.from({ length: count }, call));
const own = new Error('own');
const isOwn = (error) => error === own;
const fail = () => Promise.reject(own);
const pass = () => {};
const never = () => assert.fail('the block ran');
const add = (sql) => sql.query('UPDATE account SET settled = settled + 1');
const value = async (text, database) => Object.values((await database.query(text)).rows[0])[0];

test('a lock excludes other callers, with rising generations', async () => {
  let count = 0;
  const generations = [];
  await times(8, () => lock('count', async (one) => {
    const before = count;
    generations.push(await one.generation());
    await setTimeout(10);
    count = before + 1;
  }));
  assert.equal(count, 8);
  assert.deepEqual(generations, [...new Set(generations)].sort((a, b) => a - b));
});

test('a taken key is busy for locks and runs, until their timeout', () => lock(KEY, async () => {
  const began = Date.now();
  await assert.rejects(take(KEY, { timeoutMs: 300 }), Busy);
  assert.ok(Date.now() - began > 250);
  await assert.rejects(take(KEY, { timeoutMs: 0 }), Busy);
  await assert.rejects(once('1', never, { key: KEY, timeoutMs: 0 }), Busy);
  assert.equal(await take('b', { timeoutMs: 0 }), 'taken');
}));

test('a lock that was left gives no generation and no transaction', async () => {
  const left = await lock(KEY, (one) => one);
  await assert.rejects(left.generation(), NotHeld);
  await assert.rejects(left.fenced(admin, never), NotHeld);
});

test('a hold keeps the key busy for its time', async () => {
  await take('hold', { holdAtLeastMs: 4000 });
  await assert.rejects(take('hold', { timeoutMs: 0 }), Busy);
  assert.equal(await take('hold', { timeoutMs: 60_000 }), 'taken');
});

test('a run succeeds once for each key or lease', async () => {
  for (const options of [{ key: 'mail' }, { lease: 'job' }]) {
    await assert.rejects(once('day:1', fail, options), isOwn);
    assert.equal((await times(4, () => once('day:1', pass, options))).filter(Boolean).length, 1);
  }
  assert.deepEqual([await once('day:1', pass, { key: 'other' }), await once('day:1', pass)], [true, false]);
});

test('a bad id, key or count is a setup error', async () => {
  await assert.rejects(once('a b', never, { key: 'mail' }), SetupError);
  await assert.rejects(take('ü'.repeat(257)), SetupError);
  for (const count of [0, 1.5, 1025]) await assert.rejects(shards(count, never), SetupError);
});

test('terms share the generation of their lease', () => reader.held(async (term) => {
  const generation = await term.generation();
  const others = [await reader.held((other) => other.generation()), (await reader.ask()).generation()];
  assert.deepEqual([term.lease, ...others], ['job', generation, generation]);
}));

test('the only pod gets every shard, and can write while it drains', async () => {
  const stop = new AbortController();
  const seen = new Set();
  await shards(3, async (shard) => {
    if (seen.add(shard.number).size === 3) stop.abort();
    await stopped(shard);
    await shard.fenced(admin, add);
  }, { signal: stop.signal });
  assert.deepEqual([[...seen].sort(), await settled()], [[0, 1, 2], 3]);
});

test('await using ends a lock and a term, also after an error', async () => {
  const handles = [];
  await assert.rejects(async () => {
    await using one = await lock(KEY);
    await using term = await held('job', { timeoutMs: 60_000 });
    handles.push(one, term);
    await assert.rejects(take(KEY, { timeoutMs: 0 }), Busy);
    await one.fenced(admin, add);
    throw own;
  }, isOwn);
  for (const handle of handles) await assert.rejects(handle.generation(), NotHeld);
  assert.deepEqual([await take(KEY, { timeoutMs: 0 }), await settled()], ['taken', 1]);
});

test('using ends a lock and a term', async () => {
  let handles;
  {
    using one = await lock(KEY, { timeoutMs: 0 });
    using term = await reader.held();
    handles = [one, term];
  }
  assert.ok(handles.every(({ signal }) => signal.aborted));
  assert.equal(await take(KEY, { timeoutMs: 60_000 }), 'taken');
});

test('a lock reports its loss once, however it is left', async () => {
  await assert.rejects(lock('lost:1', takeOver), NotHeld);
  await assert.rejects(async () => {
    await using one = await lock('lost:2');
    await takeOver(one);
  }, NotHeld);
  await assert.rejects(async () => {
    using one = await lock('lost:3');
    await takeOver(one);
  }, NotHeld);
  await assert.rejects(async () => {
    await using one = await lock('lost:4');
    await takeOver(one);
    await one.fenced(admin, never);
  }, NotHeld);
});

test('a lost run is not recorded', async () => {
  await assert.rejects(once('1', takeOver, { key: 'lost:5' }), NotHeld);
  assert.equal(await once('1', pass, { key: 'lost:5', timeoutMs: 60_000 }), true);
});

for (const [kind, hold] of Object.entries(HANDLES)) {
  test(`the fenced of a ${kind} commits or rolls back`, () => hold(async (handle) => {
    assert.equal(await handle.fenced(admin, (sql) => add(sql).then(() => 'result')), 'result');
    await assert.rejects(handle.fenced(admin, (sql) => add(sql).then(fail)), isOwn);
    assert.equal(await settled(), 1);
  }));
}

for (const kind of ['Client', 'PoolClient', 'Pool']) {
  test(`a failed block commits nothing, and leaves a ${kind} as it was`, () => lock(KEY, async (one) => {
    const database = await connect(kind, { statement_timeout: 54321 });
    const listeners = database.listenerCount('error');
    const fails = (then, expected) =>
      assert.rejects(one.fenced(database, (sql) => add(sql).then(() => then(sql))), expected);
    const raise = (code) => (sql) => sql.query(`DO $$ BEGIN RAISE SQLSTATE '${code}'; END $$`);
    await fails(fail, isOwn);
    for (const code of ['40001', '42883', 'FE003']) await fails(raise(code), { code });
    await fails((sql) => raise('22012')(sql).catch(pass), /ignored an SQL error/);
    await fails((sql) => sql.query('ROLLBACK'), /ended the transaction itself/);
    await assert.rejects(one.fenced(database, (sql) => sql.query('COMMIT')), /ended the transaction itself/);
    assert.equal(await settled(), 0);
    await one.fenced(database, add);
    assert.equal(await settled(), 1);
    assert.equal(await value('SHOW statement_timeout', database), '54321ms');
    assert.equal(database.listenerCount('error'), listeners);
    await database.end();
  }));
}

test('a takeover during the block rolls it back', async () => {
  await assert.rejects(lock('lost:6', (one) => one.fenced(admin, (sql) => add(sql).then(() => takeOver(one)))), NotHeld);
  assert.equal(await settled(), 0);
});

test('a stop during the block lets it commit', async () => {
  const stop = new AbortController();
  await lock(KEY, (one) => one.fenced(admin, (sql) => add(sql).then(() => stop.abort())), { signal: stop.signal });
  assert.equal(await settled(), 1);
});

test('a client serves one fenced at a time', () => lock(KEY, async (one) => {
  const client = await connect('Client');
  const refused = () => assert.rejects(one.fenced(client, never), { name: 'TypeError', message: /pass a Pool/ });
  await Promise.all([one.fenced(client, (sql) => add(sql).then(refused)), refused()]);
  assert.equal(await settled(), 1);
  await client.end();
}));

test('a pool serves concurrent transactions, at its own isolation level', () => lock(KEY, async (one) => {
  const pool = new pg.Pool({ options: '-c default_transaction_isolation=serializable' });
  const describe = (sql) => value("SELECT current_setting('transaction_isolation') || txid_current()", sql);
  const seen = await times(20, () => one.fenced(pool, describe));
  assert.equal(new Set(seen.filter((each) => each.startsWith('serializable'))).size, 20);
  assert.equal(pool.idleCount, pool.totalCount);
  await pool.end();
}));

async function refusesWrongArguments(handle) {
  const refused = (call, message) => assert.rejects(call, { name: 'TypeError', message });
  const otherDriver = Object.assign(new EventEmitter(), { query: never, connect: never });
  for (const wrong of [undefined, null, 'postgres:///billing', Promise.resolve(admin), otherDriver, { query: never }]) {
    await refused(handle.fenced(wrong, never), /Client, PoolClient or Pool/);
    await refused(handle.fencedWith(wrong, never), /Prisma or Drizzle/);
  }
  await refused(handle.fenced(new pg.Client(), never), /client\.connect\(\)/);
  await refused(handle.fenced(admin, 'SELECT 1'), /function/);
  await refused(handle.fenced(admin, function* () {}), /generator/);
  await refused(handle.fencedWith(admin, never), /call fenced\(\)/);
  await refused(handle.fencedWith({ transaction: () => ({}) }, never), /returned before its work/);
  await refused(handle.fencedWith({ transaction: (work) => work({}) }, never), /query\(sql\)/);
  await refused(handle.fencedWith({ transaction: (work) => work(admin) }, never), /in the transaction/);
}

test('a lock refuses wrong arguments', () => lock(KEY, refusesWrongArguments));

test('a scheduled run refuses wrong arguments', async (t) => {
  assert.equal(await fire(t, refusesWrongArguments), 'succeeded');
});

test('a scheduled run commits its block, and a failure rolls it back', async (t) => {
  assert.equal(await fire(t, (run) => run.fenced(admin, add)), 'succeeded');
  assert.equal(await fire(t, (run) => run.fenced(admin, (sql) => add(sql).then(fail))), 'failed');
  assert.equal(await fire(t, (run) => run.fenced(admin, (sql) => sql.query('COMMIT'))), 'failed');
  assert.equal(await settled(), 1);
});

test('a loss interrupts a scheduled run, and a busy key fails it', async (t) => {
  assert.equal(await fire(t, (run) => run.fenced(admin, (sql) => add(sql).then(() => takeOver(run)))), 'interrupted');
  assert.equal(await settled(), 0);
  assert.equal(await fire(t, async () => {
    await using inner = await lock('lost:7');
    await takeOver(inner);
    inner.signal.throwIfAborted();
  }), 'interrupted');
  assert.equal(await fire(t, () => lock(KEY, () => take(KEY, { timeoutMs: 0 }))), 'failed');
});

test('a lost shard cannot write', () => HANDLES.shard(async (shard) => {
  await takeOver(shard);
  await assert.rejects(shard.fenced(admin, never), NotHeld);
}));

test('a lost term cannot write', () => held('job', async (term) => {
  await takeOver(term);
  await assert.rejects(term.fenced(admin, never), NotHeld);
}));
