// The entry point for `import`. It shares the CommonJS code, so that a program which
// uses both has one NotHeld class.

import tenure from './index.cjs';

export const NotHeld = tenure.NotHeld;
export const Busy = tenure.Busy;
export const SetupError = tenure.SetupError;
export const Claim = tenure.Claim;
export const Term = tenure.Term;
export const Run = tenure.Run;
export const ScheduledRun = tenure.ScheduledRun;
export const FakeRun = tenure.FakeRun;
export const FakeSidecar = tenure.FakeSidecar;
export const Lock = tenure.Lock;
export const Shard = tenure.Shard;
export const Reader = tenure.Reader;
export const held = tenure.held;
export const eachTerm = tenure.eachTerm;
export const once = tenure.once;
export const oncePer = tenure.oncePer;
export const schedule = tenure.schedule;
export const lock = tenure.lock;
export const shards = tenure.shards;
export const ask = tenure.ask;
export const watch = tenure.watch;
