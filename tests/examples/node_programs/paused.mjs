// Adds to an account under a lock, and waits for a line between its read and its write:
// node paused.mjs fenced|unfenced AMOUNT
import { once } from 'node:events';
import pg from 'pg';
import { lock } from 'tenure';

const [mode, amount] = process.argv.slice(2);
const pool = new pg.Pool();

async function add(sql) {
  const { rows } = await sql.query('SELECT settled FROM account');
  console.log('read');
  await once(process.stdin, 'data');
  await sql.query('UPDATE account SET settled = $1', [rows[0].settled + Number(amount)]);
}

await lock('account:1', (held) => (mode === 'fenced' ? held.fenced(pool, add) : add(pool)))
  .then(() => console.log('done'), (error) => console.log(error.name));
process.stdin.destroy();
await pool.end();
