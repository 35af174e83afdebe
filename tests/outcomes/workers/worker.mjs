// The worker of the Node client; see programs.py.

import { spawn } from 'node:child_process';
import { appendFileSync, existsSync } from 'node:fs';
import readline from 'node:readline';
import { setTimeout } from 'node:timers/promises';

import { Busy, held, lock, once, shards } from '../../../clients/node/index.mjs';

const stop = new AbortController();
process.on('SIGTERM', () => stop.abort());

function row(call, text, moment = Date.now()) {
  appendFileSync(process.env.LEDGER, `${moment / 1000} ${call.name} ${text}\n`);
}

async function work(call, grant) {
  const shard = call.subject === 'shard';
  const name = `${shard ? `shard-${grant.number}` : call.work} ${await grant.generation()}`;
  let { behaviour } = call;
  if (shard && (behaviour === 'finishes' || (grant.number > 0 && behaviour !== 'broken'))) {
    behaviour = 'succeeds';
  }
  // The clock has whole milliseconds, and a start must not appear earlier than it was.
  row(call, `start ${name}`, Date.now() + 1);
  if (behaviour === 'fails' || behaviour === 'broken') {
    row(call, `end ${name} failed`);
    throw new Error('the work failed');
  }
  if (behaviour === 'panics') {
    row(call, `end ${name} failed`);
    await Promise.reject(null); // not an Error
  }
  const child = behaviour === 'forks' ? spawn('sleep', ['600'], { stdio: 'ignore' }) : null;
  let result = 'ok';
  for (let step = 0; ; step += 1) {
    const [pinned, now] = [existsSync(process.env.PIN), Date.now()];
    if (existsSync(process.env.DOWN)) {
      child?.kill();
      row(call, `end ${name} failed`);
      throw new Error('the dependency is down');
    }
    if (behaviour === 'hangs' && step > 0 && pinned) {
      row(call, `hang ${name}`);
    } else if (!grant.signal.aborted && await grant.generation().catch(() => false)) {
      row(call, `write ${name}`, now);
    } else if (behaviour !== 'finishes') {
      if (!grant.signal.aborted) { // only this query failed
        await setTimeout(400);
        continue;
      }
      result = 'stopped';
      break;
    }
    if (step >= call.steps && !pinned && !shard) break;
    await setTimeout(400);
  }
  child?.kill();
  if (behaviour === 'finishes' && call.subject.endsWith('run')) {
    grant.complete();
    result = 'completed';
  }
  row(call, `end ${name} ${result}`);
}

async function make(call) {
  const run = (grant) => work(call, grant);
  const options = { timeoutMs: call.timeout * 1000, signal: stop.signal };
  if (call.subject.endsWith('run')) {
    const key = call.subject === 'keyed_run' ? { key: call.key } : {};
    return await once(call.work, run, { ...options, ...key }) ? 'ok' : 'done';
  }
  if (call.subject === 'shard') await shards(4, run, { signal: stop.signal });
  else if (call.subject === 'lease') await held('job', run, { ...options, release: true });
  else await lock(call.key, run, { ...options, holdAtLeastMs: call.hold * 1000 });
  return 'ok';
}

for await (const line of readline.createInterface({ input: process.stdin })) {
  const [name, subject, id, key, timeout, hold, steps, behaviour] = line.split(' ');
  const call = { name, subject, work: id, key, timeout, hold, steps: Number(steps), behaviour };
  const answer = await make(call).catch((error) => (
    error instanceof Busy ? 'busy' : `error ${String(error).replaceAll('\n', ' ')}`));
  row(call, `told ${answer}`);
  if (stop.signal.aborted) break;
}
