// fencedWith on one ORM, under a fake sidecar or a real one. subject.mjs selects the sidecar.
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { NotHeld, SetupError, held, lock } from 'tenure';
import { HANDLES, KEY } from '../handles.mjs';
import { admin, fire, isFake, settled, takeOver } from '../subject.mjs';
import orm from './chosen.mjs';

const { SERIALIZABLE, PATIENT, db, execute, read, transaction, write } = orm;
const add = async (tx) => write(tx, await read(tx) + 1);
const own = new Error('own');
const addAndFail = (tx) => add(tx).then(() => Promise.reject(own));
const never = () => assert.fail('the block ran');
const check = (condition) => (tx) => execute(tx, `DO $$ BEGIN ASSERT ${condition}; END $$`);

after(orm.close);

// It comes first, because an ORM may send statements of its own before its first one.
test('many first calls of a handle get the isolation level of their options', () => lock(KEY, async (one) => {
  const isSerializable = check("current_setting('transaction_isolation') = 'serializable'");
  const options = PATIENT ? { ...PATIENT, ...SERIALIZABLE } : SERIALIZABLE;
  await Promise.all(Array.from({ length: 50 }, () => one.fencedWith(db, isSerializable, options)));
  await assert.rejects(one.fencedWith(db, isSerializable));
}));

for (const [kind, hold] of Object.entries(HANDLES)) {
  test(`a ${kind} commits or rolls back`, () => hold(async (handle) => {
    await handle.fencedWith(db, (tx) => write(tx, 1)); // it may be lazy
    await assert.rejects(handle.fencedWith(db, addAndFail), (error) => error === own);
    assert.deepEqual([await handle.fencedWith(db, read), await settled()], [1, 1]);
  }));
}

test('a scheduled run commits or rolls back', async (t) => {
  assert.equal(await fire(t, (run) => run.fencedWith(db, add)), 'succeeded');
  assert.equal(await fire(t, (run) => run.fencedWith(db, addAndFail)), 'failed');
  assert.equal(await settled(), 1);
});

test('fenced refuses the ORM, and names fencedWith', () => lock(KEY, (one) =>
  assert.rejects(one.fenced(db, never), { name: 'TypeError', message: /call fencedWith/ })));

test("an SQL error of the block is the ORM's, and the block is not repeated", () => lock(KEY, async (one) => {
  for (const code of ['40001', '42883', '22P02', 'FE003']) {
    let calls = 0;
    const raise = (tx) => add(tx, calls++).then(() => execute(tx, `DO $$ BEGIN RAISE SQLSTATE '${code}'; END $$`));
    await assert.rejects(one.fencedWith(db, raise), (error) => ![NotHeld, SetupError, TypeError].some((kind) => error instanceof kind));
    assert.deepEqual([calls, await settled()], [1, 0]);
  }
}));

test('a takeover before, within or after the writes gives NotHeld, and lands none', async () => {
  const blocks = [
    (one) => takeOver(one).then(() => one.fencedWith(db, never)),
    (one) => one.fencedWith(db, (tx) => takeOver(one).then(() => add(tx)), PATIENT),
    (one) => one.fencedWith(db, (tx) => add(tx).then(() => takeOver(one)), PATIENT),
  ];
  for (const [index, block] of blocks.entries()) {
    await using one = await lock(`lost:${index}`);
    await assert.rejects(block(one), NotHeld);
  }
  assert.equal(await settled(), 0);
});

test('a stop during a long block lets it commit', async () => {
  const stop = new AbortController();
  const block = (tx) => add(tx).then(() => stop.abort()).then(() => setTimeout(600));
  await lock(KEY, (one) => one.fencedWith(db, block, PATIENT), { signal: stop.signal });
  assert.equal(await settled(), 1);
});

test('only a fake accepts a transaction as the ORM', () => lock(KEY, async (one) => {
  await assert.rejects(transaction(async (outer) => {
    if (isFake) await one.fencedWith(outer, add);
    else await assert.rejects(one.fencedWith(outer, never), { name: 'TypeError', message: /outside any transaction/ });
    assert.equal(await read(outer), +isFake);
    throw own;
  }), (error) => error === own);
  assert.equal(await settled(), 0);
}));

test('fencedWith does not nest', () => lock('first', (first) => lock('second', (second) => assert.rejects(
  first.fencedWith(db, (tx) => second.fencedWith(tx, never)), { name: 'TypeError', message: /outside any transaction/ }))));

test('a block that ignores an SQL error does not succeed', () => lock(KEY, async (one) => {
  const block = (tx) => add(tx).then(() => execute(tx, 'SELECT 1 / 0')).catch(() => {});
  await assert.rejects(one.fencedWith(db, block), /ignored an SQL error/);
  assert.equal(await settled(), 0);
}));

describe('with the fence', { skip: isFake }, () => {
  const beginLater = (key) => admin.query("SELECT tenure.begin_lock('shop', $1, $2, 'later')", [key, Number.MAX_SAFE_INTEGER]);
  const isStale = (error) => error instanceof NotHeld && /refused the transaction: .*stale generation/.test(error.message);

  test('each handle names the term that fenced names', async () => {
    for (const hold of Object.values(HANDLES)) {
      await hold(async (handle) => {
        const digest = "md5(current_setting('tenure.term'))";
        const { rows } = await handle.fenced(admin, (sql) => sql.query(`SELECT ${digest}`));
        await handle.fencedWith(db, check(`${digest} = '${rows[0].md5}'`));
      });
    }
  });

  test('a holder that the sidecar still confirms is refused by the database', async () => {
    await beginLater('stale:1');
    await lock('stale:1', (one) => assert.rejects(one.fencedWith(db, never), isStale));
    await lock('stale:2', async (one) => {
      await one.fencedWith(db, read);
      await beginLater('stale:2');
      await assert.rejects(one.fencedWith(db, never), isStale);
    });
  });

  test('a term that the database does not know begins again', () => lock('forgotten', async (one) => {
    await one.fencedWith(db, add);
    await admin.query("SET session_replication_role = replica; DELETE FROM tenure.lock WHERE name LIKE '%forgotten'; RESET ALL");
    await one.fencedWith(db, add);
    assert.equal(await settled(), 2);
  }));

  test('a wrapper that joins an outer transaction is refused', () => lock('outer', (one) => transaction((outer) => {
    const wrapper = { transaction: (work) => work({ query: (sql) => execute(outer, sql) }) };
    return one.fencedWith(wrapper, never);
  }).then(assert.fail, (error) => assert.match(error.message, /outside any transaction/))));

  test('a missing fence is a setup error', async () => {
    await admin.query('DROP SCHEMA tenure CASCADE');
    const remedy = (flag) => (error) => error instanceof SetupError && error.message.includes(`tenure fence postgres ${flag}`);
    await assert.rejects(lock(KEY, (one) => one.fencedWith(db, never)), remedy('--group shop'));
    await assert.rejects(held('job', (term) => term.fencedWith(db, never)), remedy('--lease job'));
  });
});
