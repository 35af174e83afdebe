package tenure

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"
)

const (
	retryAfter     = 500 * time.Millisecond
	longestWait    = 24 * time.Hour // for one request
	betweenPolls   = 50 * time.Millisecond
	recordedWithin = 30 * time.Second
	abandonedAfter = 10 * time.Minute      // a term that has ended, is not draining and is not closed
	verdictWithin  = 5 * time.Second       // a group's wait for the API server
	firstJoinWait  = 5 * time.Second       // ends before the first reminder
	unlockWithin   = time.Second           // a group's wait for the deletion of a record
	pollPerLock    = 10 * time.Millisecond // so that many locks send about 100 queries a second
	largestGrant   = 1024 * 1024           // a list of 1,024 shards fits
	never          = 100 * 365 * 24 * time.Hour
)

var (
	grantID    = regexp.MustCompile(`^[a-z0-9-]{1,64}$`)
	grantField = regexp.MustCompile(`"grant":"([a-z0-9-]{1,64})"`)
)

// kind tells how a grant is followed. A run is like a term. A run by key and a shard
// are like a lock.
type kind struct {
	name     string
	most     int    // waiting or open in this process, on one socket; the sidecar has its own limit
	question string // the request that keeps it alive, without the id
}

var (
	termKind   = &kind{"term", 1024, "GET /v1/grant?grant="}
	lockKind   = &kind{"lock", 1024, "GET /v1/grant?grant="}
	workerKind = &kind{"worker", 64, "GET /v1/shards?grant="}
)

func (k *kind) permits(address string) target {
	return target{address: address, grant: "*" + k.name}
}

// A grant is something that one caller holds through the sidecar, such as a term or
// a lock. It is bound to a connection, so the sidecar frees it when this process dies.
type grant struct {
	address, id string
	subject     string // for log lines
	kind        *kind
	following   context.Context // ends when unlocking begins
	unfollow    context.CancelFunc
	bound       net.Conn
	grace       *grace
	slowestGap  time.Duration // an ended lock must not add load; only follow uses it
	close       func()        // unlocks at once, by closing the bound connection; frees a lease
	dropPermit  func()        // lets this process request another grant in its place
}

// acquire requests a grant until it gets one, the timeout passes, ctx ends or retry
// returns false. A timeout of 0 is none, and a negative one is a try. Without a grant,
// the Claim is the last refusal.
func (w *waiter) acquire(ctx context.Context, timeout time.Duration, retry func(Claim) bool) (*grant, Claim) {
	deadline, longest := never, never
	if timeout != 0 {
		deadline = sinceBoot() + min(timeout, never)
	}
	// Only a refusal tells why a join waits, and a join has no place in a queue to lose.
	if w.wanted.kind == workerKind {
		longest = firstJoinWait
	}
	for {
		granted, claim := attempt(ctx, w.address, w.wanted, min(max(deadline-sinceBoot(), 0), longest))
		if granted != nil || ctx.Err() != nil {
			return granted, claim
		}
		w.refused(claim)
		longest = max(longest, remindEvery)
		switch {
		case !retry(claim):
			return nil, claim
		case timeout < 0 && claim.proving:
			pause(ctx, betweenPolls)
		case sinceBoot() >= deadline:
			return nil, claim
		default:
			pause(ctx, min(retryAfter, deadline-sinceBoot()))
		}
	}
}

func attempt(ctx context.Context, address string, wanted demand, wait time.Duration) (*grant, Claim) {
	kind := wanted.kind
	release := permit(kind.permits(address), kind.most)
	if release == nil {
		return nil, atLimit(kind)
	}
	request := "POST " + wanted.target() + "&wait=" + waitText(wait)
	verdict := min(wait, longestWait)
	if kind != termKind {
		verdict = max(verdict+retryAfter, verdictWithin)
	}
	if wanted.run != "" && kind == lockKind {
		verdict += verdictWithin // the sidecar checks the record of runs after it has the key
	}
	got := exchange(ctx, address, kind, request, wanted.headers(), verdict+answerWithin)
	g := newGrant(address, wanted, got, release)
	claim := got.claim
	// Confirms a run, and a grant that a stall has left too little time for its first poll.
	if claim.generation != 0 && (claim.Left() < answerWithin || wanted.run != "") {
		claim = g.query()
	}
	hasHold := wanted.hold != 0
	if stopped := ctx.Err() != nil && (hasHold || wanted.run != ""); claim.Left() > 0 && !stopped {
		return g, claim
	}
	// The caller never got this lock, so its hold must not make a later try skip.
	if hasHold {
		if id := got.hangUp(); id != "" {
			g.send(context.Background(), "POST /v1/unlock?grant="+id+"&code=1", unlockWithin+answerWithin)
		}
	}
	g.close()
	if claim.generation != 0 {
		return nil, Claim{why: tooLate}
	}
	return nil, claim
}

func atLimit(kind *kind) Claim {
	why := fmt.Sprintf("limit: this process has %d grants", kind.most)
	return Claim{why: notHeld(why), status: http.StatusServiceUnavailable, reason: "limit"}
}

// newGrant takes over the connection of got, and the permit that release gives back.
func newGrant(address string, wanted demand, got reply, release func()) *grant {
	g := &grant{
		address: address, kind: wanted.kind, id: got.grant, subject: wanted.subject(),
		bound: got.connection, dropPermit: sync.OnceFunc(release),
	}
	if wanted.isRun() {
		g.grace = &grace{due: never, tooLate: unconfirmed}
	} else if wanted.kind == lockKind {
		g.grace = &grace{due: never, tooLate: tooLate}
	}
	g.following, g.unfollow = context.WithCancel(context.Background())
	g.close = sync.OnceFunc(func() {
		g.unfollow()
		got.close()
		g.dropPermit()
	})
	return g
}

func waitText(wait time.Duration) string {
	switch {
	case wait >= longestWait:
		return "forever"
	case wait < time.Millisecond:
		return "0"
	}
	return fmt.Sprintf("%dms", wait.Milliseconds())
}

// query is the answer to a request that starts after this call. Concurrent calls
// share it.
func (g *grant) query() Claim {
	return share(target{address: g.address, grant: g.id}, func() Claim {
		return g.send(context.Background(), g.kind.question+g.id, answerWithin).claim
	}).wait()
}

// keeping tells who closes the grant of a term.
type keeping int

const (
	keptUntilAbandoned keeping = iota // Term.Close, or follow if the program forgets to
	keptUntilClosed                   // only Term.Close: the client called the work
	keptUntilUnlocked                 // the caller, after the term has ended
)

// follow keeps the grant alive and reports every answer, until it is unlocked. This
// goes on after a loss, because the sidecar keeps other callers out while the work shows
// that it lives. valid tells how long the term is still valid, or 0 once it has ended.
func (g *grant) follow(hear func(Claim), valid func() time.Duration, kept keeping) {
	needed := sinceBoot()
	if g.kind == lockKind {
		g.pause(g.gap(valid()))
	}
	for g.following.Err() == nil {
		asked := sinceBoot()
		claim := g.poll(valid())
		if g.following.Err() != nil {
			return
		}
		if valid() > 0 || claim.reason == "draining" {
			needed = sinceBoot()
		}
		hear(claim)
		if kept == keptUntilAbandoned && sinceBoot()-needed > abandonedAfter {
			g.close()
		}
		g.pause(asked + g.gap(valid()) - sinceBoot())
	}
}

func (g *grant) pause(duration time.Duration) {
	g.grace.expect(duration)
	pause(g.following, duration)
}

// gap is the time from the start of one poll to the next.
func (g *grant) gap(valid time.Duration) time.Duration {
	if valid == 0 {
		return max(retryAfter, g.slowestGap)
	}
	gap := betweenPolls
	if g.kind == lockKind {
		locks := time.Duration(permitsTaken(g.kind.permits(g.address)))
		gap = max(gap, min(valid/3, max(askEvery, locks*pollPerLock)))
		g.slowestGap = max(g.slowestGap, gap)
	}
	return min(gap, valid)
}

func (g *grant) poll(valid time.Duration) Claim {
	wait := min(askEvery, valid/2)
	if g.kind == lockKind {
		wait = 0 // a waiting query for each lock would double their connections
	}
	limit := wait + answerWithin
	if valid > 0 {
		limit = min(limit, valid) // a frozen sidecar must not delay the end
		if g.kind != termKind {
			limit = valid // asking again would add to the load of a slow sidecar
		}
	}
	g.grace.expect(limit)
	claim := g.send(g.following, g.kind.question+g.id+"&wait="+waitText(wait), limit).claim
	if claim.generation == 0 && claim.status == 0 {
		g.bound.SetDeadline(time.Now().Add(time.Millisecond))
		if _, err := g.bound.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			return Claim{why: "the sidecar has ended", status: http.StatusConflict, reason: "lost"}
		}
	}
	return claim
}

// unlock reports the outcome of a run. It returns nil if a success is recorded.
func (g *grant) unlock(succeeded bool) error {
	g.unfollow()
	defer g.close()
	ctx, request := context.Background(), "POST /v1/unlock?grant="+g.id
	if !succeeded {
		g.send(ctx, request+"&code=1", answerWithin)
		return notHeld("the run failed")
	}
	for retryUntil := sinceBoot() + answerWithin; ; time.Sleep(betweenPolls) {
		got := g.send(ctx, request+"&code=0", recordedWithin+answerWithin)
		for got.recording {
			got = g.send(ctx, request+"&code=0", recordedWithin+answerWithin)
		}
		if got.recorded {
			return nil
		}
		if got.claim.reason == "repeated" {
			return got.claim.why
		}
		if got.claim.status != 0 || sinceBoot() >= retryUntil {
			return "the run was not recorded: " + got.claim.why
		}
	}
}

// fail unlocks an attempt of a scheduled job that has not succeeded.
func (g *grant) fail(code int, errorType string) {
	g.unfollow()
	defer g.close()
	request := fmt.Sprintf("POST /v1/unlock?grant=%s&code=%d&error=%s", g.id, code, escape(errorType))
	g.send(context.Background(), request, unlockWithin+answerWithin)
}

// release unlocks a lock or shard, or drains a worker, and waits for the deletion of
// its record.
func (g *grant) release() {
	g.send(context.Background(), "POST /v1/unlock?grant="+g.id, unlockWithin+answerWithin)
}

// leave unlocks a term that is left normally, so that the pod keeps the lease.
func (g *grant) leave() {
	if g.following.Err() == nil {
		g.unfollow()
		g.release()
	}
	g.close()
}

func (g *grant) send(ctx context.Context, request string, within time.Duration) reply {
	got := exchange(ctx, g.address, g.kind, request, "", within)
	got.close()
	return got
}

// reply is a response from a grant's route.
type reply struct {
	claim      Claim
	grant      string
	recorded   bool
	recording  bool
	connection net.Conn      // may be nil
	partial    *bytes.Buffer // what came of a response that is incomplete; else nil
}

// hangUp withdraws the request, and waits up to a second for a response that is on its
// way. It returns the id of the grant in the response, or "".
func (r reply) hangUp() string {
	connection, ok := r.connection.(*net.UnixConn)
	if !ok || r.partial == nil {
		return r.grant
	}
	connection.CloseWrite()
	connection.SetDeadline(time.Now().Add(answerWithin))
	r.partial.ReadFrom(io.LimitReader(connection, largestGrant)) // an error ends it, too
	if found := grantField.FindSubmatch(r.partial.Bytes()); found != nil {
		return string(found[1])
	}
	return ""
}

func (r reply) close() {
	if r.connection != nil {
		r.connection.Close()
	}
}

// exchange leaves the connection open. request is the method and the target.
func exchange(
	ctx context.Context, address string, kind *kind, request, headers string, within time.Duration,
) reply {
	asked, silence := sinceBoot(), Reader{Address: address}.silence
	connection, err := dial(ctx, address, request, within, "Content-Length: 0\r\n"+headers)
	if err != nil {
		if failed := new(net.OpError); errors.As(err, &failed) {
			err = failed.Err // without the address, which silence adds
		}
		return reply{claim: silence(err)}
	}
	defer context.AfterFunc(ctx, func() { connection.SetDeadline(time.Unix(1, 0)) })()
	var body []byte
	var received bytes.Buffer
	source := io.TeeReader(io.LimitReader(connection, largestGrant), &received)
	response, err := http.ReadResponse(bufio.NewReader(source), nil)
	if err == nil {
		body, err = io.ReadAll(response.Body)
	}
	if err != nil {
		return reply{claim: silence(err), connection: connection, partial: &received}
	}
	got := readGrant(response.StatusCode, body, asked, kind != termKind)
	got.connection = connection
	return got
}

// readGrant treats a draining term, and a response that is not understood, as a refusal.
func readGrant(status int, document []byte, asked time.Duration, ofGroup bool) reply {
	var told struct {
		Grant, Holder, Reason, Error  string
		WaitedMs                      int64
		ProofMs                       *int64
		Draining, Recorded, Recording bool
	}
	err := json.Unmarshal(document, &told)
	waited := time.Duration(min(max(told.WaitedMs, 0), (sinceBoot() - asked).Milliseconds()))
	claim := readAs(status, document, asked+waited*time.Millisecond, told.Holder)
	switch {
	case status != http.StatusOK:
		claim.reason, claim.proving = told.Reason, told.ProofMs != nil
		if told.Reason != "" && (status == http.StatusConflict || status == http.StatusServiceUnavailable) {
			claim.why = notHeld(fmt.Sprintf("%.*s", largestReason, told.Reason))
			if told.Error != "" && told.Error != told.Reason {
				claim.why += notHeld(": " + strings.TrimPrefix(told.Error, told.Reason+": "))
			}
		}
	case err != nil || claim.generation == 0 || !grantID.MatchString(told.Grant):
		claim = Claim{why: "the answer was not understood", status: status}
	case told.Draining && !ofGroup:
		claim = Claim{why: "the lease is being handed over or paused",
			status: http.StatusConflict, reason: "draining"}
	}
	if ofGroup {
		claim.document = string(document)
	}
	return reply{claim: claim, grant: told.Grant, recorded: status == http.StatusOK && told.Recorded,
		recording: told.Recording}
}

func pause(ctx context.Context, duration time.Duration) {
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
}
