// The kinds of handles and of connections, for checks that apply to each.
import { once as event } from 'node:events';
import pg from 'pg';
import { held, lock, once, shards } from 'tenure';

export const KEY = "it's ü? $1 :a %";

export async function connect(kind, settings = {}) {
  if (kind === 'Pool') return new pg.Pool({ max: 1, ...settings });
  if (kind === 'PoolClient') return new pg.Pool(settings).connect();
  const client = new pg.Client(settings);
  await client.connect();
  return client;
}

export const stopped = async ({ signal }) => signal.aborted || event(signal, 'abort');

/** Calls `work` with a handle of that kind. */
export const HANDLES = {
  term: (work) => held('job', work),
  run: (work) => once(crypto.randomUUID(), work),
  runByKey: (work) => once(crypto.randomUUID(), work, { key: KEY }),
  lock: (work) => lock(KEY, work),
  async shard(work) {
    const stop = new AbortController();
    let result;
    await shards(2, async (shard) => {
      if (shard.number === 1) await (result = work(shard)).catch(() => {}).then(() => stop.abort());
      else await stopped(shard);
    }, { signal: stop.signal });
    await result;
  },
};
