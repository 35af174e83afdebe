package tenure

import (
	"context"
	"runtime"
	"time"
)

// closeWhenDropped returns the program's handle of a granted term.
//
// A program may end a term through its context and never close it. The lease must then
// move soon. Another program closes it after a slow cleanup, and the lease must wait for
// that. Only the second one still refers to the term, which the garbage collector can tell.
// A loss alone closes nothing, because work can go on without referring to its term.
func closeWhenDropped(ctx context.Context, term *Term) *Term {
	open := term.granted.following
	afterStop := func(action func()) {
		cancel := context.AfterFunc(ctx, action)
		context.AfterFunc(open, func() { cancel() })
	}
	handle := &Term{term.termState}
	runtime.SetFinalizer(handle, func(*Term) { afterStop(term.Close) })
	afterStop(func() {
		for wait := time.Second; wait < abandonedAfter; wait *= 2 {
			if pause(open, wait); open.Err() != nil {
				return
			}
			runtime.GC() // an idle program would not collect for minutes
		}
	})
	return handle
}
