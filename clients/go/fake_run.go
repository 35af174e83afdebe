package tenure

import (
	"context"
	"database/sql"
	"sync/atomic"
	"time"
)

// FakeRun is a ScheduledRun for one attempt in a unit test. It needs no sidecar.
// NewFakeRun makes one, whose fields a test may change before Fire.
type FakeRun struct {
	JobKey          string
	AttemptNumber   int
	LastSuccessTime time.Time
	Token           int64 // the generation

	scheduled time.Time
	ctx       context.Context
	end       context.CancelCauseFunc
	completed atomic.Bool
}

// NewFakeRun is the first attempt at the firing of that time.
func NewFakeRun(scheduled time.Time) *FakeRun {
	ctx, end := context.WithCancelCause(context.Background())
	return &FakeRun{JobKey: "test", AttemptNumber: 1, Token: 1, scheduled: scheduled.UTC(), ctx: ctx, end: end}
}

// Fire calls work with this run, and returns what Schedule would report.
func (r *FakeRun) Fire(work func(ScheduledRun) error) Outcome {
	return performAttempt(r, work, &r.completed)
}

// Lose loses the run, before Fire or during it.
func (r *FakeRun) Lose() { r.end(notHeld("the lock was lost")) }

// Generation is Token, or ErrNotHeld after Lose.
func (r *FakeRun) Generation() (int64, error) {
	if err := context.Cause(r.ctx); err != nil {
		return 0, err
	}
	return r.Token, nil
}

// Fenced is ErrNotHeld after Lose. Otherwise it runs work in a transaction without a
// fence, or with a nil *sql.Tx if db is nil.
func (r *FakeRun) Fenced(ctx context.Context, db Database, work func(*sql.Tx) error) error {
	if _, err := r.Generation(); err != nil {
		return err
	}
	if pool, isPool := db.(*sql.DB); db == nil || (isPool && pool == nil) {
		return work(nil)
	}
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if err := work(tx); err != nil {
		return err
	}
	return tx.Commit()
}

func (r *FakeRun) Holder() string           { return "test" }
func (r *FakeRun) Context() context.Context { return r.ctx }
func (r *FakeRun) ID() string               { return r.scheduled.Format(time.RFC3339) }
func (r *FakeRun) Key() string              { return r.JobKey }
func (r *FakeRun) Complete()                { r.completed.Store(true) }
func (r *FakeRun) ScheduledTime() time.Time { return r.scheduled }
func (r *FakeRun) LastSuccess() time.Time   { return r.LastSuccessTime.UTC() }
func (r *FakeRun) Attempt() int             { return r.AttemptNumber }
