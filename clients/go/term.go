package tenure

import (
	"context"
	"fmt"
	"log"
	"sync"
	"sync/atomic"
	"time"
)

// Term lasts from when this pod was found to hold the lease until it may hold it
// no more. A term that ended stays ended.
type Term struct{ *termState }

// termState is shared by the program's Term and the goroutine that follows it.
type termState struct {
	query   func() Claim
	granted *grant // nil if the caller unlocks it
	closing sync.Once
	ctx     context.Context
	end     context.CancelCauseFunc // the first cause stays
	lock    sync.Mutex
	claim   Claim
	lost    error // the first reason; Close and the caller's context are none
	holder  string
	lease   string
	fence   *fence
	fake    bool // it is from a FakeSidecar

	subject   string // for the log
	silent    bool   // the term is being left or handed over, so its end is no loss to log
	grace     *grace
	run, key  string // "" where they do not apply
	completed atomic.Bool
}

func newTerm(ctx context.Context, subject string, query func() Claim, claim Claim) *Term {
	ctx, end := context.WithCancelCause(ctx)
	return &Term{&termState{
		query: query, ctx: ctx, end: end, claim: claim, holder: claim.holder, lease: claim.lease,
		subject: subject, fence: leaseFence(claim.lease),
	}}
}

// beginGrant follows a grant.
func beginGrant(ctx context.Context, granted *grant, claim Claim, kept keeping) *Term {
	term := newTerm(ctx, granted.subject, granted.query, claim)
	if kept != keptUntilUnlocked {
		term.granted = granted
	}
	term.grace, term.fake = granted.grace, isFake(granted.address)
	go granted.follow(term.hearPoll, term.valid, kept)
	return term
}

// Generation is what to attach to a write that begins now, or ErrNotHeld. It asks
// the sidecar each time, which takes a second at most, or two beside other calls.
func (t *Term) Generation() (int64, error) {
	if t.ctx.Err() == nil {
		claim := t.query()
		t.hear(claim)
		if t.ctx.Err() == nil {
			return claim.Generation()
		}
	}
	return 0, notHeld(context.Cause(t.ctx).Error())
}

// Holder is what a fence asks for beside the generation. It is the same for the
// whole term.
func (t *Term) Holder() string { return t.holder }

// Lease is the name of the Lease; with slots, that of the slot.
func (t *Term) Lease() string { return t.lease }

// Context is cancelled when the term ends. context.Cause says why.
func (t *Term) Context() context.Context { return t.ctx }

// Close leaves the term. The pod keeps the lease for some seconds, so that a waiting
// pod does not repeat the work. Call it when the work has stopped, also after the
// term has ended.
func (t *Term) Close() { t.leave((*grant).leave) }

// Release is like Close, but frees the lease for a waiting pod at once.
func (t *Term) Release() { t.leave(func(g *grant) { g.close() }) }

func (t *Term) leave(unlock func(*grant)) {
	t.silence()
	t.end(notHeld("this term was left"))
	if t.granted != nil {
		t.closing.Do(func() { unlock(t.granted) })
	}
}

// hear: what an answer means for this term. Without one, what was told last is
// good until its time.
func (t *Term) hear(claim Claim) { t.hearWith(claim, nil) }

// hearPoll lets a run or a lock outlast a stall. A failed Generation does not, because the work
// may give up on it.
func (t *Term) hearPoll(claim Claim) { t.hearWith(claim, t.grace) }

func (t *Term) hearWith(claim Claim, allowed *grace) {
	t.lock.Lock()
	defer t.lock.Unlock()
	if claim.generation != 0 {
		t.grace.answered()
	}
	switch {
	case claim.generation != 0 &&
		(claim.generation != t.claim.generation || claim.holder != t.holder || claim.lease != t.lease):
		t.lose(notHeld(fmt.Sprintf("generation %d began", claim.generation)))
	case claim.until > t.claim.until:
		t.claim = claim
	case claim.status != 0:
		if claim.reason == "draining" {
			t.silent = true
		}
		t.lose(claim.why)
	}
	if allowed.left(t.claim) > 0 {
		return
	}
	if t.grace != nil {
		t.lose(t.grace.tooLate)
	} else {
		t.lose(tooLate)
	}
}

// lose needs t.lock.
func (t *Term) lose(why error) {
	t.end(why)
	if t.lost != nil {
		return
	}
	t.lost = why
	if !t.silent {
		log.Printf("tenure: lost %s: %v", t.subject, why)
	}
}

// silence logs no later loss. It waits for the line of an earlier one.
func (t *Term) silence() {
	t.lock.Lock()
	defer t.lock.Unlock()
	t.silent = true
}

func (t *Term) whyLost() error {
	t.lock.Lock()
	defer t.lock.Unlock()
	return t.lost
}

// valid is 0 only once the term has ended.
func (t *Term) valid() time.Duration {
	if t.ctx.Err() != nil {
		return 0
	}
	return max(t.left(), 1)
}

func (t *Term) left() time.Duration {
	t.lock.Lock()
	defer t.lock.Unlock()
	return t.grace.left(t.claim)
}
