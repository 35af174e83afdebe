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
	// It answers the calls that get the run's context. Only parallel tests need to set it.
	Sidecar *FakeSidecar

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

// Fire calls work with this run, and returns what Schedule would report. Unless a
// FakeSidecar is installed, it installs one meanwhile.
func (r *FakeRun) Fire(work func(ScheduledRun) error) Outcome {
	_, remove := installFake("")
	defer remove()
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

// Fenced is that of a FakeSidecar's handle. After Lose, it rolls back and is ErrNotHeld.
func (r *FakeRun) Fenced(ctx context.Context, db Database, work func(*sql.Tx) error) error {
	return writer{handle: r, replaced: func() error { return context.Cause(r.ctx) }}.fenced(ctx, db, work)
}

// Context is cancelled by Lose.
func (r *FakeRun) Context() context.Context {
	if r.Sidecar == nil {
		return r.ctx
	}
	return r.Sidecar.within(r.ctx)
}

func (r *FakeRun) Holder() string           { return "test" }
func (r *FakeRun) ID() string               { return r.scheduled.Format(time.RFC3339) }
func (r *FakeRun) Key() string              { return r.JobKey }
func (r *FakeRun) Complete()                { r.completed.Store(true) }
func (r *FakeRun) ScheduledTime() time.Time { return r.scheduled }
func (r *FakeRun) LastSuccess() time.Time   { return r.LastSuccessTime.UTC() }
func (r *FakeRun) Attempt() int             { return r.AttemptNumber }
