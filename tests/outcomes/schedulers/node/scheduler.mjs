// A job under node-cron. tick_checker.py describes the ledger.
import { appendFileSync, existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import cron from 'node-cron';
import { oncePer } from 'tenure';

const { JOB_SECONDS, LEDGER, PERIOD, PIN, POD } = process.env;

function note(event, runId = '-') {
  appendFileSync(LEDGER, `${Date.now() / 1000} ${POD} ${event} ${runId}\n`);
}

const task = cron.schedule(`*/${PERIOD} * * * * *`, oncePer(`${PERIOD}s`, async function bill(run) {
  note('start', run.id);
  await sleep(JOB_SECONDS * 1000);
  while (existsSync(PIN)) await sleep(50);
  note('end', run.id);
  run.complete();
}, { key: 'bill' }));
process.on('SIGTERM', () => task.stop());
note('up');
