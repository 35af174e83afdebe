// The sidecar of a contract test: a real one if API_SERVER is set, and otherwise a fake for each test.
import { createHash } from 'node:crypto';
import { after, afterEach, beforeEach } from 'node:test';
import pg from 'pg';
import { FakeRun, FakeSidecar, schedule } from 'tenure';
import { stopped } from './handles.mjs';

const LEASES = `${process.env.API_SERVER}/apis/coordination.k8s.io/v1/namespaces/default/leases`;

export const isFake = !process.env.API_SERVER;
export const admin = new pg.Pool();
export const settled = async () => (await admin.query('SELECT settled FROM account')).rows[0].settled;
let fake;

beforeEach(async () => {
  if (isFake) fake = FakeSidecar.install();
  await admin.query('UPDATE account SET settled = 0');
});
afterEach(() => fake?.close());
after(() => admin.end());

/** Ends a handle as a successor does, which for a lock also begins its term in the database. */
export async function takeOver(handle) {
  if (handle instanceof FakeRun) {
    handle.lose();
  } else if (isFake) {
    fake.lose(handle.key ?? handle.lease);
  } else if (handle.key) {
    await admin.query("SELECT tenure.begin_lock('shop', $1, $2, 'later')", [handle.key, await handle.generation() + 1]);
    await remove(`shop.lock.${createHash('sha256').update(handle.key).digest('hex').slice(0, 32)}`);
  } else {
    await remove(handle.lease ?? `shop.shard.${handle.number}`);
  }
  await stopped(handle);
}

async function remove(name) {
  const response = await fetch(`${LEASES}/${name}`, { method: 'DELETE' });
  if (!response.ok) throw new Error(await response.text());
}

/** The status of one attempt of a scheduled function. A real one shows in the log. */
export async function fire(t, work) {
  if (isFake) return (await new FakeRun(new Date()).fire(work)).status;
  const log = t.mock.method(console, 'error');
  const stop = new AbortController();
  const firstOnly = async (run) => Promise.try(work, run).finally(() => setImmediate(() => stop.abort()));
  await schedule(crypto.randomUUID(), '@every 1s', firstOnly, { signal: stop.signal });
  log.mock.restore();
  const logged = log.mock.calls.map((call) => call.arguments[0]).join('\n');
  if (logged.includes('failed:')) return 'failed';
  return logged.includes('did not complete') ? 'interrupted' : 'succeeded';
}
