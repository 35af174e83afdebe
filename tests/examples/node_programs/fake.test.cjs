// What only a fake sidecar does. The PG variables name a database without the fence.
'use strict';

const assert = require('node:assert/strict');
const { once: event } = require('node:events');
const { DatabaseSync } = require('node:sqlite');
const { test } = require('node:test');
const pg = require('pg');
const { Busy, FakeRun, FakeSidecar, NotHeld, SetupError, held, lock, once, oncePer, schedule, watch } = require('tenure');

const NIGHT = '2026-12-27T01:00:00Z';
const pass = () => {};

function install(t) {
  const fake = FakeSidecar.install();
  t.after(() => fake.close());
  return fake;
}

test('each fake is empty, and none is left', async () => {
  const job = oncePer('1d', pass, { key: 'job', timeZone: 'UTC' });
  for (let round = 0; round < 2; round++) {
    using _fake = FakeSidecar.install(); // eslint-disable-line no-unused-vars
    assert.deepEqual([await job(), await job()], [true, false]);
    await lock('a', pass, { timeoutMs: 0, holdAtLeastMs: 60_000 });
  }
  await assert.rejects(lock('a', pass), SetupError);
});

test('a loss ends only the handles of that name', async (t) => {
  const fake = install(t);
  await held('billing', async (term) => {
    const first = await term.generation();
    await assert.rejects(lock('a', async (lost) => {
      fake.lose('a');
      await event(lost.signal, 'abort');
    }), /the lock ended/);
    assert.equal(await term.generation(), first);
    fake.lose('billing');
    await assert.rejects(term.generation(), NotHeld);
    for await (const claim of watch('billing')) return assert.ok(claim.generation() > first);
  });
});

test('overlapping fires share a fake until the last has ended', async () => {
  const work = () => lock('a', async (one) => (await once('1', pass), one.generation()));
  const outcomes = await Promise.all([new FakeRun(NIGHT).fire(work), new FakeRun(NIGHT).fire(work)]);
  assert.deepEqual(outcomes.map(({ status }) => status), ['succeeded', 'succeeded']);
  await assert.rejects(lock('a', pass), SetupError);
});

test('a fire uses the installed fake', async (t) => {
  install(t);
  const outcome = await lock('a', () => new FakeRun(NIGHT).fire(() => lock('a', pass, { timeoutMs: 0 })));
  assert.equal(outcome.error.name, 'Busy');
});

test('a schedule waits until it is stopped or the fake is closed', async (t) => {
  const fake = install(t);
  await schedule('a', '@every 1s', assert.fail, { signal: AbortSignal.timeout(100) });
  const forgotten = schedule('a', '@every 1s', assert.fail);
  fake.close();
  await assert.rejects(forgotten, /the fake sidecar is closed/);
});

test('fenced commits and rolls back, also inside a transaction of the test', async (t) => {
  install(t);
  const pool = new pg.Pool();
  const client = await pool.connect();
  t.after(() => (client.release(), pool.end()));
  const count = async (sql) => (await sql.query('SELECT * FROM entry')).rowCount;
  await pool.query('CREATE TABLE entry (line text)');
  await client.query('BEGIN');
  await lock('a', async (one) => {
    for (const database of [pool, client]) {
      await one.fenced(database, (sql) => sql.query("INSERT INTO entry VALUES ('kept')"));
      await assert.rejects(one.fenced(database, (sql) => sql.query("INSERT INTO entry VALUES ('no'); SELECT 1/0")));
    }
    await assert.rejects(one.fenced(client, (sql) => sql.query('SELECT 1/0').catch(pass)), /ignored an SQL error/);
  });
  await assert.rejects((await lock('a', (left) => left)).fenced(client, assert.fail), NotHeld);
  assert.deepEqual([await count(pool), await count(client)], [1, 2]);
  await assert.rejects(lock('a', (one) => one.fenced(client, (sql) => sql.query('COMMIT'))), /ended the transaction itself/);
});

test('fenced commits, rolls back and refuses a commit in SQLite', async () => {
  using database = new DatabaseSync(':memory:');
  database.exec('CREATE TABLE entry (line text)');
  const run = new FakeRun(NIGHT);
  const add = (then) => run.fenced(database, (sql) => sql.exec(`INSERT INTO entry VALUES ('a'); ${then}`));
  await add('');
  await assert.rejects(add('SELECT missing'), /no such column/);
  assert.equal(database.prepare('SELECT * FROM entry').all().length, 1);
  await assert.rejects(add('COMMIT'), /ended the transaction itself/);
});

test('waits end by mocked timers, and also if the test does not advance them', async (t) => {
  t.mock.timers.enable();
  install(t);
  await lock('a', pass, { holdAtLeastMs: 600_000 });
  await assert.rejects(lock('a', pass, { timeoutMs: 100 }), Busy);
  const [short, long] = [300_000, 900_000].map((timeoutMs) => lock('a', () => 'taken', { timeoutMs }));
  t.mock.timers.tick(300_000);
  await assert.rejects(short, Busy);
  t.mock.timers.tick(300_000);
  assert.equal(await long, 'taken');
});
