// Start it in three pods: each key runs the same id once.
import { once } from 'tenure';

for (const key of ['mail:anna', 'mail:bert']) {
  const ran = await once('welcome', async (run) => {
    console.log(`sent ${key}, generation ${await run.generation()}`);
  }, { key });
  console.log(ran ? 'ran' : 'skipped');
}
