// scheduled.py for Node.
import { once } from 'node:events';
import { SetupError, lock, schedule } from '../../../clients/node/index.mjs';

const [key, expression, actList, ...given] = process.argv.slice(2);
const acts = actList.split(',');
const stop = new AbortController();
process.on('SIGTERM', () => stop.abort());

const options = { signal: stop.signal };
for (const [name, value] of given.map((each) => each.split('='))) {
  if (name === 'timeZone') options[name] = value;
  else if (name === 'lapse') options[name] = true;
  else options[['retries', 'resumes'].includes(name) ? name : `${name}Ms`] = Number(value);
}

async function work(run) {
  const numbers = [run.scheduledTime / 1000, run.attempt, (run.lastSuccess ?? 0) / 1000, await run.generation()];
  console.log(`began ${run.id} ${numbers.join(' ')}`);
  const act = acts.length > 1 ? acts.shift() : acts[0];
  if (act === 'fail') throw new Error(process.env.ERROR ?? 'broken');
  if (act === 'crash') throw Object.assign(Object.create(null), { crashed: true });
  if (act === 'ok') return;
  if (act === 'lock') {
    return lock('inner', () => {}, { timeoutMs: 0 }).catch((error) => {
      throw new Error('cannot bill', { cause: new AggregateError([error]) });
    });
  }
  if (!run.signal.aborted) await once(run.signal, 'abort');
  console.log('told');
  if (act === 'complete') run.complete();
  if (act === 'hang') await new Promise(() => setInterval(() => {}, 60_000));
  if (act === 'write') await run.generation();
}

if (process.env.SECOND_KEY) schedule(process.env.SECOND_KEY, expression, () => {}, options);
try {
  await schedule(key, expression, work, options);
  console.log('stopped');
} catch (error) {
  if (!(error instanceof SetupError)) throw error;
  console.log('setup:', error.message);
}
