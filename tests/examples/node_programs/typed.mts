// Compiles only if the declarations accept node-postgres's types and hand-written doubles.
import type { Client, Pool, PoolClient } from 'pg';
import { Busy, FakeRun, FakeSidecar, NotHeld, held, lock, once, oncePer, schedule, shards } from 'tenure';
import type { Handle, LockHandle, RunHandle, ScheduledRunHandle, ShardHandle } from 'tenure';

declare const pool: Pool, client: Client, pooled: PoolClient;

async function count(handle: Handle): Promise<number> {
  await handle.fenced(client, (sql) => sql satisfies Client);
  await handle.fenced(pooled, (sql) => sql satisfies PoolClient);
  await handle.fenced(pool, (sql) => sql satisfies PoolClient);
  await handle.fenced({ query: async (text: string) => text }, (sql) => sql.query('SELECT 1'));
  // @ts-expect-error The block gets a client, not the pool.
  await handle.fenced(pool, (sql) => sql.totalCount);
  // @ts-expect-error A URL is no connection.
  await handle.fenced('postgres:///billing', () => {});
  return handle.fenced(pool, async (sql) => (await sql.query<{ n: number }>('SELECT 1 AS n')).rows[0].n);
}

held('a', count);
once('a', (run: RunHandle) => count(run));
lock('a', (one: LockHandle) => count(one));
shards(1, (shard: ShardHandle) => count(shard));
oncePer('1d', (run) => run.id.length, { key: 'a', timeZone: 'UTC' }) satisfies () => Promise<boolean>;

const bill = (run: ScheduledRunHandle) => run.scheduledTime.getTime() - (run.lastSuccess?.getTime() ?? 0);
schedule('a', '@daily', bill, { timeZone: 'UTC', retries: 1, maxRuntimeMs: 1000 }) satisfies Promise<void>;
(await new FakeRun(new Date(), { attempt: 2 }).fire(bill)).status satisfies string;
count(new FakeRun('2026-12-27T02:00:00Z'));
FakeSidecar.install().lose('a');
{
  using _fake = FakeSidecar.install();
  await using one = await lock('a', { timeoutMs: 0 });
  await using term = await held('a');
  using other = await lock('b');
  [one.key, term.lease, other.holder] satisfies string[];
  // @ts-expect-error The lock has not been awaited.
  await using _promise = lock('c');
}
// @ts-expect-error Only install() makes one.
new FakeSidecar();
// @ts-expect-error A duration has its unit in its name.
schedule('a', '@daily', bill, { maxRuntime: 1000 });

const double: RunHandle = {
  id: '2026-12-27', holder: 'test', signal: new AbortController().signal,
  generation: async () => 1,
  fenced: async (database, block) => block(database as never),
  fencedWith: async (orm, block) => block(orm as never),
  complete() {},
};
count(double);
count({ ...double, fenced: () => Promise.reject(new NotHeld('lost', { cause: new Busy('busy', 'pod-b') })) });
