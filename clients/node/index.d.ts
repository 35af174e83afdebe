/// <reference lib="esnext.disposable" />

/** Thrown where there is no authority to write; the message says why. */
export class NotHeld extends Error {}

/** Somebody else has the lock. Any other NotHeld from `lock` leaves that unknown. */
export class Busy extends NotHeld {
  constructor(message?: string, holder?: string);
  /** The identity of the sidecar that holds it; '' if that is not known. */
  readonly holder: string;
}

/** The sidecar or the fence is missing something or refuses the request; the message names the remedy. */
export class SetupError extends RangeError {}

/** One answer, good for as long as the sidecar said. */
export class Claim {
  private constructor();
  /** What to attach to a write that begins now. Throws NotHeld. */
  generation(): number;
  /** As a Term's; '' if not held. */
  readonly holder: string;
  /** As a Term's; '' if not held. */
  readonly lease: string;
  /** How long it is still good, if nothing takes the lease away; 0: it is not. */
  msLeft(): number;
}

/** A Client, PoolClient or Pool of node-postgres. A test double of a Handle can take any other. */
export interface Database {
  query(text: string, values?: any[]): Promise<unknown>;
}

/** The client that a Pool checks out; for any other Database, itself. */
export type ClientOf<D> =
  // The second signature lets TypeScript infer from the first of the Pool's two.
  D extends { totalCount: number; connect(): Promise<infer C>; connect(callback: never): void } ? C : D;

/** A client of Prisma or Drizzle, a DataSource of TypeORM, or any object whose `transaction(work)` gives a `tx` with `query(sql)`. */
export type Orm = { $transaction(...args: any[]): any } | { transaction(...args: any[]): any };

/** The `tx` that an ORM passes to its callback. */
export type TransactionOf<O> =
  O extends { $transaction(...args: infer A): any } ? ParameterOf<A[number]>
  : O extends { transaction(...args: infer A): any } ? ParameterOf<A[number]> : never;
type ParameterOf<F> = F extends (tx: infer Tx) => any ? Tx : never;

/** What a term, run, lock and shard have in common. A unit test can implement it. */
export interface Handle {
  /** The fencing token for a write that begins now. Rejects with NotHeld. */
  generation(options?: AbortOptions): Promise<number>;
  /** What a fence asks for beside the generation. */
  readonly holder: string;
  /** Aborted when the work must stop. */
  readonly signal: AbortSignal;
  /**
   * Runs `block` in one transaction behind the PostgreSQL trigger fence, commits, and returns
   * its result. The first call begins the term. If `block` fails, it rolls back.
   *
   * Rejects with NotHeld if the holder is stale, with a SetupError if the fence is not
   * installed, and with a TypeError if the client is already in a transaction.
   */
  fenced<D extends Database, T>(database: D, block: (client: ClientOf<D>) => T | Promise<T>): Promise<T>;
  /**
   * As `fenced`, in a transaction of the ORM, which gets `options`. Only queries through `tx` are
   * fenced. The first call begins the term in a transaction before that one.
   *
   * Rejects with a TypeError if `orm` is itself a transaction.
   */
  fencedWith<O extends Orm, T>(orm: O, block: (tx: TransactionOf<O>) => T | PromiseLike<T>, options?: object | string): Promise<T>;
}

export interface RunHandle extends Handle {
  /** The run id; under `oncePer`, the tick. */
  readonly id: string;
  /** Undefined for a run under a lease. */
  readonly key?: string | undefined;
  complete(): void;
}

/** One attempt at a firing of a scheduled job. Its `id` is the scheduled time in RFC 3339. */
export interface ScheduledRunHandle extends RunHandle {
  readonly key: string;
  readonly scheduledTime: Date;
  /** The scheduled time of the job's last success. */
  readonly lastSuccess: Date | undefined;
  /** From 1. */
  readonly attempt: number;
}

export interface LockHandle extends Handle {
  readonly key: string;
}

export interface ShardHandle extends Handle {
  readonly number: number;
  readonly count: number;
}

/**
 * From when this pod was found to hold the lease until it may hold it no more. A term
 * that ended stays ended.
 */
export class Term implements Handle {
  protected constructor();
  /**
   * What to attach to a write that begins now. Asks the sidecar each time, which takes a
   * second at most, or two beside other calls. Rejects with NotHeld.
   */
  generation(options?: AbortOptions): Promise<number>;
  /** What a fence asks for beside the generation. The same for the whole term. */
  readonly holder: string;
  /** The name of the Lease; with slots, that of the slot. */
  readonly lease: string;
  /** Aborted when the term ends, also by leaving; its reason is a NotHeld. */
  readonly signal: AbortSignal;
  /** Ends the term; the pod keeps the lease for some seconds. `held` does so after `work`. */
  leave(): void;
  /** Ends the term as `held` does after `work` has returned, without waiting for the sidecar. */
  [Symbol.dispose](): void;
  /** Ends the term as `held` does after `work` has returned. */
  [Symbol.asyncDispose](): Promise<void>;
  /** See {@link Handle.fenced}. */
  fenced<D extends Database, T>(database: D, block: (client: ClientOf<D>) => T | Promise<T>): Promise<T>;
  /** See {@link Handle.fencedWith}. */
  fencedWith: Handle['fencedWith'];
}

/** The term of a run. */
export class Run extends Term implements RunHandle {
  protected constructor();
  readonly id: string;
  readonly key?: string | undefined;
  /**
   * Declares that the work is done, so that its return is recorded even though it was told to
   * stop. An error still fails the run, and a run that was lost is not recorded.
   */
  complete(): void;
}

/** The run that `schedule` passes to its work. */
export class ScheduledRun extends Run implements ScheduledRunHandle {
  private constructor();
  readonly key: string;
  readonly scheduledTime: Date;
  readonly lastSuccess: Date | undefined;
  readonly attempt: number;
}

/** What `schedule` reports about an attempt. */
export interface Outcome {
  status: 'succeeded' | 'failed' | 'interrupted';
  /** What the work threw. */
  error?: unknown;
  /** For the log; '' after a success. The sidecar gets only the type of the error. */
  text: string;
}

export interface FakeRun extends ScheduledRunHandle {}
/** One attempt for a unit test. Its `fenced` and `fencedWith` are those of a FakeSidecar. */
export class FakeRun {
  constructor(
    scheduledTime: Date | string,
    options?: { lastSuccess?: Date | string; attempt?: number; key?: string; generation?: number },
  );
  /**
   * Calls `work` with this run, and resolves to what `schedule` would report. Unless a FakeSidecar
   * is installed, it installs one meanwhile.
   */
  fire(work: (run: ScheduledRunHandle) => unknown): Promise<Outcome>;
  /** Loses the run, before `fire` or during it. */
  lose(): void;
}

/**
 * Answers all calls of this thread in memory, for a unit test. It is the only pod of its group, and
 * holds every lease. Its schedules never fire, and its waits also end when a test advances its timers.
 *
 * Its handles' `fenced` and `fencedWith` need no fence. They roll back and refuse what the real ones
 * do, but accept SQLite and a test's own transaction.
 */
export class FakeSidecar {
  private constructor();
  /** Installs an empty fake, which hides an earlier one until it is closed. */
  static install(): FakeSidecar;
  /** Ends the open handles of this key or lease, or else all, as in a takeover. */
  lose(name?: string): void;
  /** Removes the fake. Its open handles are lost, and its waiting calls fail. */
  close(): void;
  /** Calls `close`. */
  [Symbol.dispose](): void;
}

/** A lock that this caller holds. A lock that ended stays ended. */
export class Lock implements LockHandle {
  private constructor();
  /** As a Term's. */
  generation(options?: AbortOptions): Promise<number>;
  /** What a fence asks for beside the generation. It differs for each grant. */
  readonly holder: string;
  readonly key: string;
  /** Aborted when the lock is lost or unlocked; its reason is a NotHeld. */
  readonly signal: AbortSignal;
  /** Unlocks. Rejects with NotHeld if the lock was lost, unless one of its calls has done so. */
  [Symbol.asyncDispose](): Promise<void>;
  /** The same without waiting: the key is free a moment later, and only a known loss throws. */
  [Symbol.dispose](): void;
  /** See {@link Handle.fenced}. */
  fenced<D extends Database, T>(database: D, block: (client: ClientOf<D>) => T | Promise<T>): Promise<T>;
  /** See {@link Handle.fencedWith}. */
  fencedWith: Handle['fencedWith'];
}

/** A shard that this pod holds. */
export class Shard implements ShardHandle {
  private constructor();
  /**
   * As a Term's, but it waits about 10 s for a slow sidecar. It stays valid while the shard
   * drains, for a last checkpoint.
   */
  generation(options?: AbortOptions): Promise<number>;
  /** What a fence asks for beside the generation. It differs for each grant. */
  readonly holder: string;
  /** From 0 to `count` - 1. */
  readonly number: number;
  readonly count: number;
  /** Aborted when the work must stop, because the shard drains or is lost. */
  readonly signal: AbortSignal;
  /** See {@link Handle.fenced}. It still works while the shard drains. */
  fenced<D extends Database, T>(database: D, block: (client: ClientOf<D>) => T | Promise<T>): Promise<T>;
  /** See {@link Handle.fencedWith}. */
  fencedWith: Handle['fencedWith'];
}

export interface AbortOptions {
  /** Rejects a pending call with the signal's reason, and ends a term that the call began. */
  signal?: AbortSignal | undefined;
}

export interface HeldOptions extends AbortOptions {
  /** How long to wait for the lease. Default: without end. */
  timeoutMs?: number;
}

export interface TermOptions extends HeldOptions {
  /** Frees the lease for a waiting pod as soon as `work` is done, as an aborted `signal` does. */
  release?: boolean;
}

export interface ControlOptions extends AbortOptions {
  /** Default: TENURE_CONTROL_SOCKET, else the path that `tenure exec` uses. */
  controlSocket?: string | undefined;
}

export interface OnceOptions extends HeldOptions, ControlOptions {
  /** The run holds this lock of the group, in any pod, and needs no lease. */
  key?: string | undefined;
  /** Needed only where the sidecar has several. Not together with `key`. */
  lease?: string | undefined;
  /** A freeze or a blocked event loop of a lease duration frees the run for another caller. */
  lapse?: boolean;
}

export interface OncePerOptions extends ControlOptions {
  /** Names the job. Jobs of a group that share a key skip each other's ticks. */
  key: string;
  /** An IANA name. It places the ticks of periods longer than an hour, which require it. */
  timeZone?: string | undefined;
  /** How long a call waits for another caller. Default: the period, and at least a minute. */
  timeoutMs?: number;
  /** As for `once`. */
  lapse?: boolean;
}

/** The sidecar has the defaults, and checks the values. */
export interface ScheduleOptions extends ControlOptions {
  /** The IANA name of the zone in which the expression is read. */
  timeZone?: string | undefined;
  /** A firing that cannot begin within this time is missed. May be Infinity. */
  startDeadlineMs?: number | undefined;
  /** Further attempts after failures. */
  retries?: number | undefined;
  /** Further attempts after crashes, stops and losses. */
  resumes?: number | undefined;
  /** Before the first retry or resume. It doubles for each further one. */
  retryPauseMs?: number | undefined;
  /** Ends the run, and fails the attempt, after this time. */
  maxRuntimeMs?: number | undefined;
  /** From the first firing after a success until the job is overdue. */
  overdueAfterMs?: number | undefined;
  /** As for `once`. */
  lapse?: boolean;
}

export interface LockOptions extends ControlOptions {
  /** How long to wait for the lock; 0 is one try. Default: without end. */
  timeoutMs?: number;
  /**
   * Keeps the lock busy for this long after it was taken, even if `work` returns earlier.
   * At most 366 days.
   */
  holdAtLeastMs?: number;
}

/** Asks one sidecar about one lease. */
export class Reader {
  /**
   * @param lease needed only where the sidecar has several.
   * @param address the path of a Unix socket, or "127.0.0.1:7421"; else found by the environment.
   */
  constructor(lease?: string, address?: string);
  /**
   * Waits until this pod holds the lease, and calls `work`, whose result it returns.
   * Rejects with NotHeld after `timeoutMs`, and with a SetupError if the sidecar does not
   * have this lease.
   */
  held<T>(work: (term: Term) => T | Promise<T>, options?: TermOptions): Promise<T>;
  /** Without `work`, it resolves to the term, for `await using`. The sidecar then learns of no failure. */
  held(options?: TermOptions): Promise<Term>;
  /**
   * Waits for the lease, calls `work`, and repeats until `signal` is aborted; then it
   * resolves. An error from `work` ends the loop, unless it is NotHeld or the lease is no
   * longer held. Rejects with a SetupError if the sidecar does not have this lease.
   */
  eachTerm(work: (term: Term) => unknown, options?: AbortOptions): Promise<void>;
  /** The Claim of this moment, within a second, or two beside other calls. */
  ask(options?: AbortOptions): Promise<Claim>;
  /** A Claim at once, then whenever something may have changed, without end. */
  watch(options?: AbortOptions): AsyncGenerator<Claim, never, void>;
}

/** new Reader(lease).held(work, options) */
export function held<T>(
  lease: string,
  work: (term: Term) => T | Promise<T>,
  options?: TermOptions,
): Promise<T>;
/** new Reader(lease).held(options) */
export function held(lease: string, options?: TermOptions): Promise<Term>;
/** new Reader(lease).eachTerm(work, options) */
export function eachTerm(
  lease: string,
  work: (term: Term) => unknown,
  options?: AbortOptions,
): Promise<void>;
/**
 * Calls `work` unless the run is recorded as done, by any pod or by `tenure exec --once`.
 * Waits for the lease or `key`, and for another caller that is running the same id. Resolves to true
 * if `work` ran and was recorded, and to false if the run was done before.
 *
 * An error from `work` is recorded as a failure and passed on. Rejects with NotHeld after
 * `timeoutMs`, if the term ended before `work` returned and it has not called complete(), or if
 * the run could not be recorded or was repeated. Rejects with a SetupError for a bad id or lease,
 * or a missing control socket or group.
 */
export function once(
  runId: string,
  work: (run: Run) => unknown,
  options?: OnceOptions,
): Promise<boolean>;
/**
 * Declares a job for a scheduler. Each call of the job is a `once` by key, whose id is the
 * current tick of `period`, such as '90m' or '1d'. Throws for a wrong period, function or option.
 *
 * Nothing runs until the job is called. It ignores its arguments. It logs a failure, and its rejection counts as handled.
 */
export function oncePer(
  period: string,
  work: (run: RunHandle) => unknown,
  options: OncePerOptions,
): () => Promise<boolean>;
/**
 * Calls `work` in one replica for each firing of the cron `expression`. Once `signal` is aborted,
 * it ends the run, waits for `work`, and resolves. End `work` with complete().
 *
 * An error from `work` is logged and reported, and the loop goes on. It also outlasts a sidecar
 * that is absent. Rejects with a SetupError for a bad expression or option, or a missing control
 * socket, group or permission.
 */
export function schedule(
  key: string,
  expression: string,
  work: (run: ScheduledRun) => unknown,
  options?: ScheduleOptions,
): Promise<void>;
/**
 * Takes the lock `key`, calls `work`, unlocks, and returns the result of `work`. It excludes
 * all other callers in the group, also in this process, and is not reentrant.
 *
 * After `timeoutMs` it rejects with Busy, or with another NotHeld if it could not find out.
 * It also rejects with NotHeld if the lock was lost before `work` returned.
 * Rejects with a SetupError for missing permissions, or a missing group or control socket.
 */
export function lock<T>(
  key: string,
  work: (lock: Lock) => T | Promise<T>,
  options?: LockOptions,
): Promise<T>;
/** Without `work`, it resolves to the lock, for `await using`. */
export function lock(key: string, options?: LockOptions): Promise<Lock>;
/**
 * Calls `work` for each of the group's `count` shards that this pod gets. `work` should run
 * until `shard.signal` is aborted; otherwise it is restarted with back-off. When `signal` is
 * aborted, it drains all shards and resolves. Rejects as `lock` does for a wrong setup, and with
 * NotHeld if no sidecar answers in the first 30 s.
 */
export function shards(
  count: number,
  work: (shard: Shard) => unknown,
  options?: ControlOptions,
): Promise<void>;
/** new Reader(lease).ask(options) */
export function ask(lease?: string, options?: AbortOptions): Promise<Claim>;
/** new Reader(lease).watch(options) */
export function watch(lease?: string, options?: AbortOptions): AsyncGenerator<Claim, never, void>;
