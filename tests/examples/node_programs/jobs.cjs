// Checks of oncePer(): node jobs.cjs NAME [ARGUMENT...]
'use strict';

const assert = require('node:assert/strict');
const { once: event } = require('node:events');
const { Busy, NotHeld, SetupError, lock, once, oncePer } = require('tenure');
const { parsePeriod, tickId, wallClock } = require('./node_modules/tenure/lib/tick.cjs');

const setClock = (time) => (Date.now = () => Date.parse(time));

const CHECKS = {
  ticks(file) {
    const cases = require(file);
    assert.notEqual(cases.length, 0);
    for (const { period, zone, now, id, local } of cases) {
      assert.equal(tickId(period, wallClock(zone ?? 'UTC'), now), id, `${period} s at ${local}`);
    }
  },

  periods(seed) {
    let state = Number(seed);
    const below = (limit) => (state = (state * 48271) % 2147483647) % limit;
    const pieces = [...'0123456789smhdsmhdHw .-+e\n١', '366', '1000'];
    const units = { s: 1, m: 60, h: 3600, d: 86400 };
    const seen = { valid: 0, suggested: 0 };
    for (let trial = 0; trial < 20000; trial++) {
      const text = Array.from({ length: below(6) }, () => pieces[below(pieces.length)]).join('');
      const count = Number(text.slice(0, -1));
      const seconds = count * units[text.at(-1)];
      if (Number.isInteger(count) && `${count}${text.at(-1)}` === text && seconds >= 1 && seconds <= 366 * 86400) {
        assert.equal(parsePeriod(text), seconds, text);
        seen.valid++;
        continue;
      }
      assert.throws(() => parsePeriod(text), (error) => {
        const [, suggestion] = /write '(.*)'$/.exec(error.message) ?? [];
        if (suggestion && parsePeriod(suggestion)) seen.suggested++;
        return error instanceof RangeError;
      }, text);
    }
    assert.ok(seen.valid > 100 && seen.suggested > 10, JSON.stringify(seen));
  },

  declarations() {
    function bill() {}
    for (const [declaration, name, message] of [
      [['1h30m', bill], 'RangeError', /write '90m'/],
      [['60', bill], 'RangeError', /such as '1h'/],
      [['0 * * * *', bill], 'RangeError', /such as '1h'/],
      [['367d', bill], 'RangeError', /'366d'/],
      [[3600, bill], 'TypeError', /such as '1h'/],
      [['1h', bill, { timeZone: 'Berlin' }], 'RangeError', /Europe\/Berlin/],
      [['1d', bill, { timezone: 'UTC' }], 'TypeError', /timeZone/],
      [['61m', bill, { key: 'a' }], 'TypeError', /timeZone.*'UTC' keeps its ticks.*another zone needs a new key/],
      [['1d', bill, { key: 'a', timeZone: null }], 'TypeError', /timeZone/],
      [['1h', bill, { key: '' }], 'RangeError', /512 bytes/],
      [['1h', bill, { key: 'ü'.repeat(257) }], 'RangeError', /512 bytes/],
      [['1h'], 'TypeError', /function/],
      [['1h', bill], 'TypeError', /option key/],
      [['1h', function* lazy() {}], 'TypeError', /generator/],
      [['1h', function mail(run, customer) { return customer; }], 'TypeError', /its own key/],
    ]) assert.throws(() => oncePer(...declaration), { name, message });
  },

  errors() {
    const cause = new Error('cause');
    for (const Type of [NotHeld, SetupError]) assert.equal(new Type('why', { cause }).cause, cause);
    assert.equal(new Busy('why', 'pod-b').holder, 'pod-b');
  },

  async eachTickOnce() {
    const runs = [];
    const job = oncePer('1d', function bill(...given) {
      runs.push(given.map(({ key, id }) => `${key} ${id}`).join());
    }, { key: 'bill', timeZone: 'Europe/Berlin' });
    setClock('2026-12-26T22:59:58Z');
    assert.deepEqual((await Promise.all([job(new Date()), job(), job()])).sort(), [false, false, true]);
    setClock('2026-12-26T23:00:03Z');
    assert.equal(await job(), false);
    setClock('2026-12-27T23:00:00Z');
    assert.equal(await job(), true);
    assert.deepEqual(runs, ['bill 2026-12-27', 'bill 2026-12-28']);
    assert.equal(await once('2026-12-28', assert.fail, { key: 'bill' }), false);
    await oncePer('1d', (run) => assert.equal(run.id, '2026-12-27'), { key: 'utc', timeZone: 'UTC' })();
    await once('r1', (run) => assert.deepEqual([run.id, run.key], ['r1', undefined]));
  },

  async failures() {
    const logged = [];
    console.error = (...words) => logged.push(words.at(-1));
    const own = new Error('own');
    let attempts = 0;
    const job = oncePer('1h', function flaky() {
      if (++attempts === 1) throw own;
    }, { key: 'flaky' });
    setClock('2026-12-27T02:00:00Z');
    await assert.rejects(job(), (error) => error === own);
    assert.equal(await job(), true);
    assert.deepEqual(logged, [own]);

    await lock('taken', async () => {
      await assert.rejects(oncePer('1h', () => {}, { key: 'taken', timeoutMs: 0 })(), Busy);
      const signal = AbortSignal.timeout(200);
      const stopped = oncePer('1h', () => {}, { key: 'taken', signal })();
      await Promise.all([assert.rejects(stopped, (error) => error === signal.reason), event(signal, 'abort')]);
    });
    assert.equal(logged.length, 2); // the program's own stop is not logged
  },
};

const [name, ...words] = process.argv.slice(2);
Promise.resolve(CHECKS[name](...words)).then(() => console.log('passed'));
