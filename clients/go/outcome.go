package tenure

import (
	"context"
	"sync/atomic"
)

const (
	failedCode      = 1
	interruptedCode = 143 // as for a command that SIGTERM has ended
)

// AttemptStatus tells how an attempt of a scheduled job has ended.
type AttemptStatus string

// The sidecar may retry an attempt that has failed, and resume one that was interrupted.
const (
	Succeeded   AttemptStatus = "succeeded"
	Failed      AttemptStatus = "failed"
	Interrupted AttemptStatus = "interrupted"
)

// Outcome is what Schedule reports about an attempt.
type Outcome struct {
	Status AttemptStatus
	Err    error // nil only after a success
}

func performAttempt(run ScheduledRun, work func(ScheduledRun) error, completed *atomic.Bool) Outcome {
	err := survive(func() error { return work(run) })
	cause := context.Cause(run.Context())
	switch {
	case err == nil && (cause == nil || completed.Load()):
		return Outcome{Succeeded, nil}
	case err == nil:
		return Outcome{Interrupted, notHeld(cause.Error() + "; the work did not call Complete()")}
	case cause != nil:
		return Outcome{Interrupted, err}
	}
	return Outcome{Failed, err}
}
