package tenure

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"
)

const longestKey = 512 // bytes

// BusyError says that somebody else has the lock. It matches ErrNotHeld; any other
// ErrNotHeld from Lock leaves that unknown.
type BusyError struct {
	Holder string // the identity of the sidecar that holds it; "" if that is not known
	why    notHeld
}

func (e *BusyError) Error() string { return string(e.why) }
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

type lockOptions struct{ holdAtLeast string }

// HoldAtLeast keeps the lock busy for this long after it was taken, even if it is
// closed earlier.
func HoldAtLeast(duration time.Duration) LockOption {
	return func(options *lockOptions) {
		if duration != 0 {
			options.holdAtLeast = fmt.Sprintf("%dms", duration.Milliseconds())
		}
	}
}

// Lock waits for the lock key. It excludes all other callers in the group, also in
// this process, and is not reentrant. The lock ends with ctx, too, but only Close
// unlocks it.
//
// After Timeout the error is a *BusyError, or another ErrNotHeld if the sidecar could
// not find out. If ctx ends first, it matches ErrNotHeld and the cause of ctx. Other
// errors mean a bad key, missing permissions, a missing group or control socket, or a
// sidecar that is too old.
func (c Control) Lock(ctx context.Context, key string, options ...LockOption) (*HeldLock, error) {
	if key == "" || len(key) > longestKey {
		return nil, fmt.Errorf("the key must be 1 to %d bytes of UTF-8", longestKey)
	}
	var chosen lockOptions
	for _, option := range options {
		option(&chosen)
	}
	granted, claim, err := c.acquire(ctx, demand{
		kind: lockKind, target: targetOf("/v1/lock", "key", key, "holdAtLeast", chosen.holdAtLeast),
		feature: "Lock", failure: "the lock was not granted", final: []string{"busy", "limit"},
	})
	if claim.reason == "busy" {
		busy := &BusyError{why: claim.why}
		json.Unmarshal([]byte(claim.document), busy) // the holder is optional
		return nil, busy
	}
	if err != nil {
		return nil, err
	}
	term := beginGrant(ctx, granted, claim, true)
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

// TryLock is like Lock, but does not wait for a busy lock.
func TryLock(ctx context.Context, key string, options ...LockOption) (*HeldLock, error) {
	return Control{Timeout: -1}.Lock(ctx, key, options...)
}
