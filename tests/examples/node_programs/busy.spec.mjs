// The fake under Vitest's fake timers.
import { Busy, FakeSidecar, lock, once } from 'tenure';
import { beforeEach, expect, test, vi } from 'vitest';

const CALLS = {
  lock: (timeoutMs) => lock('a', () => {}, { timeoutMs }),
  once: (timeoutMs) => once('1', () => {}, { key: 'a', timeoutMs }),
};

beforeEach(() => {
  vi.useFakeTimers();
  const fake = FakeSidecar.install();
  return () => fake.close();
});

test.for(Object.keys(CALLS))('%s is Busy when the timers have advanced by its timeout', (name) => lock('a', async () => {
  let outcome;
  CALLS[name](600_000).catch((error) => (outcome = error));
  await vi.advanceTimersByTimeAsync(599_000);
  expect(outcome).toBeUndefined();
  await vi.advanceTimersByTimeAsync(1000);
  expect(outcome).toBeInstanceOf(Busy);
}));

test.for(Object.keys(CALLS))('%s is Busy after a short timeout, although the timers stand still', (name) =>
  lock('a', () => expect(CALLS[name](200)).rejects.toBeInstanceOf(Busy)));
