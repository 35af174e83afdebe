package tenure

import (
	"context"
	"database/sql"
	"time"
)

// Handle is what terms, runs, locks and shards have in common. Code that takes a Handle,
// or one of its extensions, can be tested with a double and without a sidecar.
type Handle interface {
	Generation() (int64, error)
	Holder() string
	Context() context.Context
	Fenced(ctx context.Context, db Database, work func(*sql.Tx) error) error
}

// Run is the Handle of a run. The *Term that Once passes to its work implements it.
type Run interface {
	Handle
	ID() string
	Key() string
	Complete()
}

// ScheduledRun is one attempt at a firing of a scheduled job. Its ID is the scheduled
// time in RFC 3339. FakeRun implements it for tests.
type ScheduledRun interface {
	Run
	ScheduledTime() time.Time // in UTC
	LastSuccess() time.Time   // the scheduled time of the last success; zero if there is none
	Attempt() int             // from 1
}

// LockHandle is the Handle of a lock. *HeldLock implements it.
type LockHandle interface {
	Handle
	Key() string
	Close() error
}

// ShardHandle is the Handle of a shard. *Shard implements it.
type ShardHandle interface {
	Handle
	Number() int
	Count() int
}

var (
	_ Run         = (*Term)(nil)
	_ LockHandle  = (*HeldLock)(nil)
	_ ShardHandle = (*Shard)(nil)
)
