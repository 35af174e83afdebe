package tenure

import (
	"context"
	"fmt"
	"sync"
	"time"
	"unicode/utf8"
)

const (
	longestKey  = 512 // bytes
	longestHold = 366 * day
	keyRemedy   = "allow a longer timeout; `tenure locks` shows the holder"
)

// BusyError says that somebody else has the key of a lock or run. It matches ErrNotHeld; any other
// ErrNotHeld from Lock leaves that unknown.
type BusyError struct {
	Holder string // the identity of the sidecar that holds it; "" if that is not known
	why    notHeld
}

func (e *BusyError) Error() string {
	if e.why == "" { // made by the application, as in a test
		return "the key is busy"
	}
	return string(e.why)
}

func (e *BusyError) Unwrap() error { return ErrNotHeld }

// HeldLock is a lock that this caller holds. A lock that ended stays ended.
type HeldLock struct {
	term  *Term
	key   string
	close func() error
}

// Generation is what to attach to a write that begins now, or ErrNotHeld. It asks
// the sidecar each time.
func (l *HeldLock) Generation() (int64, error) { return l.term.Generation() }

// Holder is what a fence asks for beside the generation. It differs for each grant.
func (l *HeldLock) Holder() string { return l.term.holder }

// Key is the name of the lock.
func (l *HeldLock) Key() string { return l.key }

// Context is cancelled when the lock is lost or closed. context.Cause says why.
func (l *HeldLock) Context() context.Context { return l.term.ctx }

// Close unlocks. Call it when the work has stopped, also after the lock has ended.
// The error is ErrNotHeld if the lock was lost before; the end of the context that
// was given to Lock is no loss.
func (l *HeldLock) Close() error { return l.close() }

// LockOption changes how a lock is taken.
type LockOption func(*lockOptions)

type lockOptions struct{ holdAtLeast time.Duration }

// HoldAtLeast keeps the lock busy for this long after it was taken, even if it is
// closed earlier. The limit is 366 days.
func HoldAtLeast(duration time.Duration) LockOption {
	return func(options *lockOptions) { options.holdAtLeast = duration }
}

func checkKey(key string) error {
	if key == "" || len(key) > longestKey || !utf8.ValidString(key) {
		return &SetupError{fmt.Sprintf("the key must be 1 to %d bytes of UTF-8", longestKey)}
	}
	return nil
}

// Lock waits for the lock key. It excludes all other callers in the group, also in
// this process, and is not reentrant. The lock ends with ctx, too, but only Close
// unlocks it.
//
// After Timeout the error is a *BusyError, or another ErrNotHeld if the sidecar could
// not find out. If ctx ends first, it matches ErrNotHeld and the cause of ctx. A
// *SetupError means a bad argument, missing permissions, or a missing group or control
// socket.
func (c Control) Lock(ctx context.Context, key string, options ...LockOption) (*HeldLock, error) {
	if err := checkKey(key); err != nil {
		return nil, err
	}
	var chosen lockOptions
	for _, option := range options {
		if option == nil {
			return nil, errNilOption
		}
		option(&chosen)
	}
	if chosen.holdAtLeast < 0 || chosen.holdAtLeast > longestHold {
		return nil, &SetupError{"HoldAtLeast must not be negative, or more than 366 days"}
	}
	granted, claim, err := c.acquire(ctx, demand{
		kind: lockKind, route: "/v1/lock", key: key, hold: chosen.holdAtLeast, remedy: keyRemedy,
		failure: "the lock was not granted", final: []string{"busy", "limit"},
	})
	if err != nil {
		return nil, err
	}
	term := beginGrant(ctx, granted, claim, keptUntilUnlocked)
	term.fence = lockFence(claim.group(), key)
	unlock := sync.OnceValue(func() error {
		if term.whyLost() == nil {
			term.hear(granted.query())
		}
		why := term.whyLost()
		term.Close()
		granted.release()
		granted.close()
		if why != nil {
			return notHeld("the lock ended before it was closed: " + why.Error())
		}
		return nil
	})
	return &HeldLock{term: term, key: key, close: unlock}, nil
}

// Lock is Control{}.Lock(ctx, key, options...).
func Lock(ctx context.Context, key string, options ...LockOption) (*HeldLock, error) {
	return Control{}.Lock(ctx, key, options...)
}

// TryLock is like Lock, but does not wait for a busy lock. If the holder has fallen
// silent, it waits about a lease duration for the proof that the holder is dead.
func TryLock(ctx context.Context, key string, options ...LockOption) (*HeldLock, error) {
	return Control{Timeout: -1}.Lock(ctx, key, options...)
}
