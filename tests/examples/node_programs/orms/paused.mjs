// As ../paused.mjs, in a transaction of the ORM.
import { once } from 'node:events';
import { lock } from 'tenure';
import orm from './chosen.mjs';

const [mode, amount] = process.argv.slice(2);

async function add(tx) {
  const settled = await orm.read(tx);
  console.log('read');
  await once(process.stdin, 'data');
  await orm.write(tx, settled + Number(amount));
}

await lock('account:1', (held) => (mode === 'fenced' ? held.fencedWith(orm.db, add, orm.PATIENT) : orm.transaction(add)))
  .then(() => console.log('done'), (error) => console.log(error.name));
process.stdin.destroy();
await orm.close();
