package tenure

import (
	"context"
	"errors"
	"time"
)

// The least time from the start of one term to the next, so that work which
// returns at once does not spin.
const betweenTerms = time.Second

// EachTerm waits for the lease, calls work, and repeats until ctx ends; then it
// returns nil. Timeout does not apply.
//
// An error from work ends the loop and is returned, unless it is ErrNotHeld or the
// lease is no longer held. It also fails if the sidecar does not have this lease.
func (r Reader) EachTerm(ctx context.Context, work func(*Term) error) error {
	if work == nil {
		return errNilWork
	}
	r.Timeout = 0
	for ctx.Err() == nil {
		term, err := r.held(ctx, keptUntilClosed)
		if err != nil && ctx.Err() != nil {
			break
		}
		if err != nil {
			return err
		}
		next := time.After(betweenTerms)
		if err := runTerm(ctx, term, work); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
		case <-next:
		}
	}
	return nil
}

// EachTerm is Reader{Lease: lease}.EachTerm(ctx, work).
func EachTerm(ctx context.Context, lease string, work func(*Term) error) error {
	return Reader{Lease: lease}.EachTerm(ctx, work)
}

// runTerm returns the error of work, unless the loss of the lease explains it.
func runTerm(ctx context.Context, term *Term, work func(*Term) error) error {
	defer func() {
		if ctx.Err() != nil { // the program is shutting down
			term.Release()
		}
		term.Close()
	}()
	err := work(term)
	if err == nil || errors.Is(err, ErrNotHeld) {
		return nil
	}
	if _, lost := term.Generation(); lost != nil {
		return nil
	}
	return err
}
