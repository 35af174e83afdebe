package tenure

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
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
	case cause != nil || isFromLoss(err):
		return Outcome{Interrupted, err}
	}
	return Outcome{Failed, err}
}

// isFromLoss tells whether ErrNotHeld has caused err. A busy key, a wait that the work's own
// context has ended, and the fence's refusal need not pass.
func isFromLoss(err error) bool {
	busy := new(BusyError)
	gaveUp := errors.As(err, &busy) || errors.As(err, new(waitEnded))
	return errors.Is(err, ErrNotHeld) && !gaveUp && sqlState(err) != staleGeneration
}

// errorType is all that the sidecar learns of an error, because its text may have secrets.
func errorType(err error) string {
	switch typed := err.(type) {
	case notHeld, waitEnded:
		return "ErrNotHeld"
	case *crash:
		return "panic"
	case interface{ Unwrap() []error }:
		if all := typed.Unwrap(); len(all) > 0 {
			return errorType(all[0])
		}
	}
	name := fmt.Sprintf("%T", err)
	if name == "*fmt.wrapError" {
		return errorType(errors.Unwrap(err))
	}
	return name
}

// crash is a panic or a call of runtime.Goexit.
type crash struct {
	text  string // with the stack
	cause error  // the value of the panic, if that is an error
}

func (c *crash) Error() string { return c.text }
func (c *crash) Unwrap() error { return c.cause }

// survive turns a panic or runtime.Goexit into an error. Nothing can stop Goexit, so the
// work has a goroutine of its own.
func survive(work func() error) error {
	result := make(chan error, 1)
	go func() {
		returned := false
		defer func() {
			if value := recover(); value != nil {
				cause, _ := value.(error)
				result <- &crash{fmt.Sprintf("panic: %v\n%s", value, debug.Stack()), cause}
			} else if !returned {
				result <- &crash{fmt.Sprintf("its goroutine exited\n%s", debug.Stack()), nil}
			}
		}()
		err := work()
		returned = true
		result <- err
	}()
	return <-result
}
