package tenure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const (
	firstBackoff   = time.Second
	longestBackoff = 30 * time.Second
	queryFor       = 10 * time.Second
	betweenQueries = 100 * time.Millisecond
	draining       = notHeld("the shard is draining")
)

var notListed = Claim{why: "the sidecar has withdrawn the shard", status: http.StatusConflict}

// Shard is a shard that this pod holds.
type Shard struct {
	number, count int
	grant         *grant
	term          *Term // ends when the shard is lost or unlocked
	ctx           context.Context
	stop          context.CancelCauseFunc
	finished      atomic.Bool
}

// Number is from 0 to Count() - 1.
func (s *Shard) Number() int { return s.number }

// Count is the number of shards in the group.
func (s *Shard) Count() int { return s.count }

// Generation is what to attach to a write that begins now, or ErrNotHeld. It stays
// valid while the shard drains, for a last checkpoint. It waits about 10 seconds for a
// slow sidecar.
func (s *Shard) Generation() (int64, error) {
	// All shards may ask at once, and a slow response must not cost a checkpoint.
	for until := sinceBoot() + queryFor; ; pause(s.term.ctx, betweenQueries) {
		generation, err := s.term.Generation()
		if err == nil || s.term.ctx.Err() != nil || sinceBoot() >= until {
			return generation, err
		}
	}
}

// Holder is what a fence asks for beside the generation. It differs for each grant.
func (s *Shard) Holder() string { return s.term.holder }

// Context is cancelled when the work must stop, because the shard drains or is lost.
// context.Cause says why.
func (s *Shard) Context() context.Context { return s.ctx }

// run repeats the work until it is stopped, and then unlocks the shard.
func (s *Shard) run(work func(*Shard) error) {
	if endTurn := s.awaitTurn(); endTurn != nil {
		s.repeat(work)
		endTurn()
	}
	s.term.Close()
	s.grant.release()
	s.finished.Store(true)
}

// awaitTurn waits until no earlier work of this shard runs in the process, and reports
// failures meanwhile, so that the shard moves. It returns nil if it is stopped first.
func (s *Shard) awaitTurn() (endTurn func()) {
	turn := target{address: s.grant.address, grant: "*" + s.term.subject}
	backoff := firstBackoff
	for due := sinceBoot() + backoff; s.ctx.Err() == nil; pause(s.ctx, betweenQueries) {
		if endTurn = permit(turn, 1); endTurn != nil {
			return endTurn
		}
		if sinceBoot() >= due {
			s.report(false)
			backoff = min(2*backoff, longestBackoff)
			due = sinceBoot() + backoff
		}
	}
	return nil
}

func (s *Shard) repeat(work func(*Shard) error) {
	returned := make(chan struct{})
	defer close(returned)
	context.AfterFunc(s.ctx, func() {
		defer remind(func(elapsed time.Duration) {
			log.Printf("tenure: the work of shard %d has not returned %v after it was told to stop",
				s.number, elapsed)
		})()
		<-returned
	})
	for backoff := firstBackoff; s.ctx.Err() == nil; backoff = min(2*backoff, longestBackoff) {
		began := sinceBoot()
		err := survive(func() error { return work(s) })
		stopped := s.ctx.Err() != nil
		cancelled := errors.Is(err, ErrNotHeld) || errors.Is(err, context.Canceled)
		if err != nil && (!stopped || !cancelled) {
			log.Printf("tenure: shard %d failed: %v", s.number, err)
		}
		if !stopped {
			s.report(err == nil)
		}
		if sinceBoot()-began >= longestBackoff {
			backoff = firstBackoff
		}
		pause(s.ctx, backoff)
	}
}

func (s *Shard) report(succeeded bool) {
	code := "1"
	if succeeded {
		code = "0"
	}
	s.grant.send(s.ctx, "POST /v1/result?grant="+s.grant.id+"&code="+code, answerWithin)
}

// Shards calls work in a goroutine for each of the group's count shards that this pod
// gets. work should run until the shard's context ends; otherwise it is restarted with
// back-off, and a shard that keeps failing moves to another pod. A panic is a failure of
// its shard only. When ctx ends, Shards drains all shards, and returns nil once all work
// has returned. Timeout does not apply.
//
// It fails as Lock does for a wrong setup, and with ErrNotHeld if no sidecar answers in
// the first 30 seconds. Once it has joined, it waits for a missing sidecar or permission.
func (c Control) Shards(ctx context.Context, count int, work func(*Shard) error) error {
	if work == nil {
		return errNilWork
	}
	c.Timeout = 0
	join := demand{
		kind: workerKind, route: "/v1/join", shards: count,
		failure: "the group was not joined",
	}
	var leaving sync.WaitGroup
	defer leaving.Wait()
	for ; ctx.Err() == nil; join.restarting = true {
		granted, claim, err := c.acquire(ctx, join)
		if err != nil && ctx.Err() != nil {
			break
		}
		if err != nil {
			return err
		}
		next := sinceBoot() + betweenTerms
		// Shards outlast ctx while they drain.
		term := newTerm(context.WithoutCancel(ctx), granted.subject, granted.query, claim)
		joined := &worker{
			grant: granted, term: term, group: claim.group(), count: count, work: work, shards: map[int]*Shard{},
		}
		joined.serve(ctx)
		leaving.Go(joined.leave) // hung work must not delay the next join
		pause(ctx, next-sinceBoot())
	}
	return nil
}

// Shards is Control{}.Shards(ctx, count, work).
func Shards(ctx context.Context, count int, work func(*Shard) error) error {
	return Control{}.Shards(ctx, count, work)
}

// worker runs the shards of one worker grant.
type worker struct {
	grant   *grant
	term    *Term
	group   string
	count   int
	work    func(*Shard) error
	running sync.WaitGroup

	lock    sync.Mutex
	shards  map[int]*Shard // the latest of each number
	leaving bool
}

type listedShard struct {
	Shard         int
	Grant, Holder string
	Generation    int64 `json:",string"`
	Draining      bool
}

// serve returns when the grant is lost or ctx has ended. All work is then told to stop.
func (w *worker) serve(ctx context.Context) {
	go w.grant.follow(w.hear, w.term.valid, keptUntilUnlocked)
	select {
	case <-ctx.Done():
	case <-w.term.ctx.Done():
	}
	w.lock.Lock()
	w.leaving = true
	for _, shard := range w.shards {
		shard.stop(draining)
	}
	w.lock.Unlock()
	w.grant.release() // the sidecar takes no more shards, and admits the next join
	w.grant.dropPermit()
}

// leave waits for all work, because a disconnect frees the shards at once.
func (w *worker) leave() {
	w.running.Wait()
	w.term.Close()
	w.grant.close()
}

// drained tells whether the sidecar is expected to end the worker.
func (w *worker) drained() bool {
	w.lock.Lock()
	defer w.lock.Unlock()
	for _, shard := range w.shards {
		if shard.term.ctx.Err() == nil {
			return false
		}
	}
	return w.leaving
}

func (w *worker) hear(claim Claim) {
	if w.drained() {
		w.term.silence()
	}
	w.term.hear(claim)
	var told struct{ Shards []listedShard }
	if claim.Left() == 0 || json.Unmarshal([]byte(claim.document), &told) != nil {
		return
	}
	w.lock.Lock()
	defer w.lock.Unlock()
	granted := map[string]bool{}
	for _, listed := range told.Shards {
		granted[listed.Grant] = true
		w.update(listed, Claim{generation: listed.Generation, holder: listed.Holder, until: claim.until})
	}
	for _, shard := range w.shards {
		if !granted[shard.grant.id] {
			shard.term.hear(notListed)
		}
	}
}

func (w *worker) update(listed listedShard, claim Claim) {
	last := w.shards[listed.Shard]
	known := last != nil && last.grant.id == listed.Grant
	if known {
		last.term.hear(claim)
		if listed.Draining {
			last.stop(draining)
		}
	}
	if w.leaving || (known && !last.finished.Load()) {
		return
	}
	if last != nil {
		last.term.hear(notListed)
	}
	granted := &grant{address: w.grant.address, kind: lockKind, id: listed.Grant}
	shard := &Shard{
		number: listed.Shard, count: w.count, grant: granted,
		term: newTerm(w.term.ctx, fmt.Sprint("shard ", listed.Shard), granted.query, claim),
	}
	shard.term.fence = shardFence(w.group, listed.Shard, w.count)
	shard.term.fake = isFake(granted.address)
	shard.ctx, shard.stop = context.WithCancelCause(shard.term.ctx)
	// A grant that is listed after its unlock is only unlocked again.
	if listed.Draining || known {
		shard.stop(draining)
	}
	w.shards[listed.Shard] = shard
	w.running.Go(func() { shard.run(w.work) })
}
