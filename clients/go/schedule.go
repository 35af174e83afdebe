package tenure

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"
)

const askAgainAfter = time.Second

// Schedule calls work in one replica for each firing of a cron expression, such as
// "0 2 * * *". The sidecar makes every decision. It returns nil once ctx has ended and
// work has returned. The end of ctx also ends the run, so end work with Complete.
//
// An error or a panic from work is logged and reported, and the loop goes on. It also
// outlasts a sidecar that is absent. Its only error is a *SetupError, which is logged
// too, because a go statement would discard it. Control.Timeout does not apply.
func (c Control) Schedule(
	ctx context.Context, key, expression string, work func(ScheduledRun) error, options ...ScheduleOption,
) error {
	err := c.schedule(ctx, key, expression, work, options)
	if err != nil {
		log.Printf("tenure: cannot schedule job %q: %v", key, err)
	}
	return err
}

// Schedule is Control{}.Schedule(ctx, key, expression, work, options...).
func Schedule(
	ctx context.Context, key, expression string, work func(ScheduledRun) error, options ...ScheduleOption,
) error {
	return Control{}.Schedule(ctx, key, expression, work, options...)
}

func (c Control) schedule(
	ctx context.Context, key, expression string, work func(ScheduledRun) error, options []ScheduleOption,
) error {
	wanted, err := jobDemand(key, expression, options)
	switch {
	case err != nil:
		return err
	case work == nil:
		return errNilWork
	case c.Lease != "":
		return &SetupError{"a job runs by key and needs no lease: leave out Control.Lease"}
	}
	switch value := os.Getenv("TENURE_DISABLED"); value {
	case "false", "False", "FALSE", "0", "":
		return c.serveJob(ctx, wanted, work)
	case "true", "True", "TRUE", "1":
		log.Printf("tenure: TENURE_DISABLED is set, so job %q will never run in this process: "+
			"to run it, unset the variable and start a sidecar", key)
		for ctx.Err() == nil { // a wait for a nil channel could look like a deadlock
			pause(ctx, never)
		}
		return nil
	default:
		return &SetupError{fmt.Sprintf("TENURE_DISABLED is %q: set it to true or false", value)}
	}
}

func (c Control) serveJob(ctx context.Context, wanted demand, work func(ScheduledRun) error) error {
	path, err := c.path(ctx)
	if err != nil {
		return err
	}
	defer registerJob(path, wanted.key)()
	hasConnected, logged := false, -never
	for ctx.Err() == nil {
		next := nextFiring(ctx, path, wanted)
		hasConnected = hasConnected || next.reached
		if next.granted != nil {
			runAttempt(ctx, wanted, next, work)
			continue
		}
		if ctx.Err() != nil {
			break
		}
		// A sidecar that was there will be restarted.
		if !next.offered && (next.claim.status != 0 || !hasConnected) {
			if err := setupError(path, next.claim); err != nil {
				return err
			}
		}
		if sinceBoot() >= logged+remindEvery {
			logged = sinceBoot()
			log.Printf("tenure: cannot schedule job %q now, and keeps trying: %s", wanted.key, next.claim.why)
		}
		pause(ctx, askAgainAfter)
	}
	return nil
}

// firing is the part of a grant that describes its attempt.
type firing struct {
	ScheduledTime, LastSuccess time.Time
	Attempt                    int
}

// awaited is the end of one wait for a firing.
type awaited struct {
	firing
	granted *grant // nil after a refusal
	claim   Claim
	reached bool // the request had a connection
	offered bool // the response was 200
}

func nextFiring(ctx context.Context, path string, wanted demand) awaited {
	release := permit(lockKind.permits(path), lockKind.most)
	if release == nil {
		return awaited{claim: atLimit(lockKind)}
	}
	got := exchange(ctx, path, lockKind, "POST "+wanted.target(), wanted.headers(), never)
	granted := newGrant(path, wanted, got, release)
	next := awaited{claim: got.claim, reached: got.connection != nil}
	next.offered = got.claim.generation != 0 || got.claim.status == http.StatusOK
	if got.claim.generation != 0 {
		err := json.Unmarshal([]byte(got.claim.document), &next.firing)
		if err != nil || next.ScheduledTime.IsZero() {
			next.claim = Claim{why: "the answer was not understood"}
		} else if next.claim = granted.query(); next.claim.Left() > 0 && ctx.Err() == nil {
			next.granted = granted
			return next
		} else if next.claim.generation != 0 {
			next.claim = Claim{why: tooLate}
		}
		granted.send(context.Background(), "POST /v1/unlock?grant="+granted.id+"&withdraw=1",
			unlockWithin+answerWithin)
	}
	granted.close()
	return next
}

type scheduledRun struct {
	*Term
	firing firing
}

func (r scheduledRun) ScheduledTime() time.Time { return r.firing.ScheduledTime }
func (r scheduledRun) LastSuccess() time.Time   { return r.firing.LastSuccess }
func (r scheduledRun) Attempt() int             { return r.firing.Attempt }

func runAttempt(ctx context.Context, wanted demand, next awaited, work func(ScheduledRun) error) {
	key, granted, id := wanted.key, next.granted, next.ScheduledTime.Format(time.RFC3339)
	term := beginGrant(ctx, granted, next.claim, keptUntilUnlocked)
	term.run, term.key, term.fence = id, key, lockFence(next.claim.group(), key)
	name := fmt.Sprintf("attempt %d of job %q for %s", next.Attempt, key, id)
	returned := warnIfHung(term.Context(), name, wanted.lapse)
	outcome := performAttempt(scheduledRun{term, next.firing}, work, &term.completed)
	returned()
	term.Close()
	switch outcome.Status {
	case Succeeded:
		if err := granted.unlock(true); err != nil {
			log.Printf("tenure: %s succeeded, but %v", name, err)
		}
	case Failed:
		log.Printf("tenure: %s failed: %v", name, outcome.Err)
		granted.fail(failedCode, errorType(outcome.Err))
	case Interrupted:
		log.Printf("tenure: %s did not complete: %v", name, outcome.Err)
		granted.fail(interruptedCode, errorType(outcome.Err))
	}
}
