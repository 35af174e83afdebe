// Prints what locks, runs, terms and shards do, beside a sidecar or with `fake` as an argument.
import { once as event } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { Busy, FakeSidecar, NotHeld, Reader, SetupError, lock, once, shards } from 'tenure';

const reader = new Reader('billing'); // made before the fake is installed
const fake = process.argv[2] === 'fake' ? FakeSidecar.install() : undefined;
const say = (...facts) => console.log(facts.join(' '));
const KINDS = new Map([[Busy, 'busy'], [NotHeld, 'not-held'], [SetupError, 'invalid']]);
const outcome = (call) => call.catch((error) => KINDS.get(error.constructor) ?? 'failed');
const take = (key, options) => outcome(lock(key, () => 'taken', options));
const times = (count, call) => Promise.all(Array.from({ length: count }, call));
const fail = () => Promise.reject(new Error('failed'));
const pass = () => {};
const KEY = 'a "ü"';

let count = 0;
const generations = [];
await times(8, () => lock('count', async (held) => {
  const before = count;
  generations.push(await held.generation());
  await setTimeout(10);
  count = before + 1;
}));
say('exclusion', count, generations.every((each, index) => !index || each > generations[index - 1]));

await lock(KEY, async () => {
  const began = Date.now();
  say('timeout', await take(KEY, { timeoutMs: 300 }), Date.now() - began > 250);
  say('nested', await take(KEY, { timeoutMs: 0 }), await take('b', { timeoutMs: 0 }));
  say('run-of-locked-key', await outcome(once('1', fail, { key: KEY, timeoutMs: 0 })));
});
say('left', await outcome((await lock(KEY, (held) => held, { timeoutMs: 0 })).generation()));
await take('hold', { holdAtLeastMs: 2000 });
say('hold', await take('hold', { timeoutMs: 0 }), await take('hold', { timeoutMs: 30_000 }));

for (const [name, value] of [['key', 'mail'], ['lease', 'billing']]) {
  const failed = await outcome(once('day:1', fail, { [name]: value }));
  say(`once-by-${name}`, failed, (await times(4, () => once('day:1', pass, { [name]: value }))).filter(Boolean).length);
}
say('other-runs', await once('day:1', pass, { key: 'other' }), await once('day:1', pass));
say('bad-id', await outcome(once('a b', pass, { key: 'mail' })));

await reader.held(async (term) => {
  const generation = await term.generation();
  const shared = (await reader.held((other) => other.generation())) === generation;
  say('terms', term.lease, shared, (await reader.ask()).generation() === generation);
});

const stop = new AbortController();
const seen = new Set();
await shards(3, async (shard) => {
  const stopped = event(shard.signal, 'abort');
  if (seen.add(shard.number).size === 3) stop.abort();
  await stopped;
}, { signal: stop.signal });
say('shards', ...[...seen].sort());
fake?.close();
