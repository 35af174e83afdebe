// A Knex job that knows nothing of Tenure.
const { existsSync } = require('node:fs');
const timers = require('node:timers/promises');
const knex = require('knex')(require('./knexfile.js'));

async function bill(run) {
  await knex('invoice').insert({ customer: run });
  while (!existsSync(run)) await timers.setTimeout(50);
  await knex('invoice').update({ customer: `${run} done` });
}

bill(process.env.RUN).finally(() => knex.destroy());
