// Times fencedWith beside the same statements by hand, for node_orms.py: node node_orms.mjs ROUNDS
import { lock } from 'tenure';
import orm from './orms/chosen.mjs';

const { PATIENT, db, execute, read, transaction } = orm;
const LEAST_CALLS = 25; // in each round
const rounds = Number(process.argv[2]);
const work = (tx) => read(tx).then(() => execute(tx, 'INSERT INTO entry VALUES (1)'));
const begun = new WeakSet();

async function byHand(held) {
  const call = async (name) => `SELECT 1 FROM tenure.${name}('shop', '${held.key}', ${await held.generation()}, '${held.holder}')`;
  if (!begun.has(held)) {
    const texts = ['SET TRANSACTION ISOLATION LEVEL READ COMMITTED', 'SET LOCAL statement_timeout = 0', await call('begin_lock')];
    await transaction(async (tx) => {
      for (const text of texts) await execute(tx, text);
    });
    begun.add(held);
  }
  const pass = await call('pass_lock');
  await transaction((tx) => execute(tx, pass).then(() => work(tx)));
}

const WAYS = [byHand, (held) => held.fencedWith(db, work, PATIENT)];

/** Milliseconds of wall time and of this process's CPU time, for each call. */
async function time(callers, call) {
  const each = Math.ceil(LEAST_CALLS / callers.length);
  const [began, cpu] = [performance.now(), process.cpuUsage()];
  await Promise.all(callers.map(async (caller) => {
    for (let left = each; left > 0; left--) await call(caller);
  }));
  const { user, system } = process.cpuUsage(cpu);
  const calls = each * callers.length;
  return { wall: (performance.now() - began) / calls, cpu: (user + system) / 1000 / calls };
}

async function compare(term, callers, call) {
  const pairs = [];
  for (let round = -1; round < rounds; round++) { // the first is a warm-up
    const pair = [];
    for (const way of round % 2 ? [0, 1] : [1, 0]) pair[way] = await time(callers, (caller) => call(caller, WAYS[way]));
    if (round >= 0) pairs.push(pair);
  }
  console.log(JSON.stringify({ term, callers: callers.length, pairs }));
}

for (const count of [1, 200]) {
  const keys = Array.from({ length: count }, (_, index) => `key:${index}`);
  await compare('new lock', keys, (key, way) => lock(key, way));
  await using locks = new AsyncDisposableStack();
  await compare('begun', await Promise.all(keys.map(async (key) => locks.use(await lock(key)))), (held, way) => way(held));
}
await orm.close();
