package tenure

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"
)

// OnceOption changes how OnceWith runs.
type OnceOption func(*onceOptions)

type onceOptions struct {
	byKey, lapse bool
	key          string
	// It is told how long before the call the run ended. It may be nil.
	skipped func(endedBefore time.Duration)
}

// ByKey excludes other runs with the group's lock key, and needs no lease. Runs of
// different keys proceed in any pods at once. Each key has its own record of run ids.
// The run keeps its key through an outage until the work returns; see Term.Complete.
func ByKey(key string) OnceOption {
	return func(options *onceOptions) { options.byKey, options.key = true, key }
}

// Lapse lets another caller take the run if this process is frozen for a lease duration.
func Lapse() OnceOption {
	return func(options *onceOptions) { options.lapse = true }
}

// Once calls work unless the run is recorded as done, by any pod or by
// `tenure exec --once`. It waits for the lease, and for another caller that is
// running the same id. It returns true if work ran and was recorded, and false with
// a nil error only if the run was done before.
//
// An error or a panic from work is recorded as a failure and passed on. The error is
// ErrNotHeld if the wait timed out or ctx ended it, the term ended before work returned
// (see Term.Complete), the run could not be recorded, or another caller completed it
// too. The term ends with ctx, too; work must not close it.
func (c Control) Once(ctx context.Context, runID string, work func(*Term) error) (bool, error) {
	return c.OnceWith(ctx, runID, work)
}

// OnceWith is Once with options.
func (c Control) OnceWith(
	ctx context.Context, runID string, work func(*Term) error, options ...OnceOption,
) (bool, error) {
	if work == nil {
		return false, errNilWork
	}
	var chosen onceOptions
	for _, option := range options {
		if option == nil {
			return false, errNilOption
		}
		option(&chosen)
	}
	return c.once(ctx, runID, work, chosen)
}

func (c Control) once(ctx context.Context, runID string, work func(*Term) error, chosen onceOptions) (bool, error) {
	wanted, err := c.runDemand(runID, chosen)
	if err != nil {
		return false, err
	}
	began := sinceBoot()
	granted, claim, err := c.acquire(ctx, wanted)
	if claim.reason == "done" {
		slog.DebugContext(ctx, "tenure: skipped a run that is recorded as done", "run", runID, "key", wanted.key)
		var told struct{ EndedAgoMs int64 }
		if chosen.skipped != nil && json.Unmarshal([]byte(claim.document), &told) == nil {
			chosen.skipped(time.Duration(told.EndedAgoMs)*time.Millisecond - (sinceBoot() - began))
		}
		return false, nil
	}
	if err != nil {
		return false, err
	}
	term := beginGrant(ctx, granted, claim, keptUntilUnlocked)
	term.run, term.key = runID, wanted.key
	if wanted.key != "" {
		term.fence = lockFence(claim.group(), wanted.key)
	}
	succeeded := false
	defer func() {
		if !succeeded {
			term.Close()
			granted.unlock(false)
		}
	}()
	if err := work(term); err != nil {
		return false, err
	}
	// After Complete, the sidecar decides: it knows whether another caller had the key.
	if cause := context.Cause(term.ctx); cause != nil && !term.completed.Load() {
		return false, notHeld("the term ended during the run: " + cause.Error() +
			"; the run is not recorded, because its work did not call Complete()")
	}
	succeeded = true
	term.Close()
	err = granted.unlock(true)
	return err == nil, err
}

// Once is Control{}.Once(ctx, runID, work).
func Once(ctx context.Context, runID string, work func(*Term) error) (bool, error) {
	return Control{}.Once(ctx, runID, work)
}

// OnceWith is Control{}.OnceWith(ctx, runID, work, options...).
func OnceWith(ctx context.Context, runID string, work func(*Term) error, options ...OnceOption) (bool, error) {
	return Control{}.OnceWith(ctx, runID, work, options...)
}

// ID is the id of the run, or "" for a term that is not a run's.
func (t *Term) ID() string { return t.run }

// Key is the key of a run by key, or "" for any other term.
func (t *Term) Key() string { return t.key }

// Complete states that the work of a run is done. The run is then recorded if the work
// returns nil, even if it was told to stop. After a loss, it is recorded only if nobody
// else has had its key or lease. It panics on a term that is not from Once.
func (t *Term) Complete() {
	if t.run == "" {
		panic("tenure: Complete needs the term of a run; call it only in the work of Once")
	}
	t.completed.Store(true)
}

func (c Control) runDemand(runID string, chosen onceOptions) (demand, error) {
	wanted := demand{
		kind: termKind, route: "/v1/term", lease: c.Lease, run: runID, lapse: chosen.lapse,
		failure: "the run did not begin", final: []string{"done"},
		remedy: "allow a longer timeout, or use ByKey, which needs no lease",
	}
	switch {
	case runID == "":
		return wanted, &SetupError{"the run id must not be empty"}
	case !chosen.byKey:
		return wanted, nil
	case c.Lease != "":
		return wanted, &SetupError{"a run by key needs no lease: leave out Control.Lease or ByKey"}
	}
	wanted.kind, wanted.route, wanted.key = lockKind, "/v1/once", chosen.key
	wanted.remedy = keyRemedy
	return wanted, checkKey(chosen.key)
}
