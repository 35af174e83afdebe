package tenure

import (
	"context"
	"encoding/json"
	"log"
	"net/url"
	"sync"
	"time"
)

const (
	firstReminder = 10 * time.Second
	remindEvery   = time.Minute
)

// remind calls report after firstReminder and then every minute, until stop is called.
func remind(report func(elapsed time.Duration)) (stop func()) {
	began := sinceBoot()
	ctx, cancel := context.WithCancel(context.Background())
	timer := time.AfterFunc(firstReminder, func() {
		for ; ctx.Err() == nil; pause(ctx, remindEvery) {
			report((sinceBoot() - began).Round(time.Second))
		}
	})
	return func() {
		timer.Stop()
		cancel()
	}
}

// A waiter logs a long wait for a grant with its cause.
type waiter struct {
	address string
	wanted  demand
	stop    func()

	lock    sync.Mutex
	refusal notHeld // the latest
}

func beginWait(address string, wanted demand) *waiter {
	w := &waiter{address: address, wanted: wanted, refusal: "the sidecar has not decided yet"}
	w.stop = remind(func(elapsed time.Duration) {
		log.Printf("tenure: still waiting for %s after %v: %s", wanted.subject(), elapsed, w.cause(answerWithin))
	})
	return w
}

func (w *waiter) refused(claim Claim) {
	w.lock.Lock()
	defer w.lock.Unlock()
	w.refusal = claim.why
}

// cause asks on another connection, because a new request would lose its place in the queue.
func (w *waiter) cause(within time.Duration) string {
	cause := ""
	switch w.wanted.kind {
	case termKind:
		cause = leaseCause(w.inspect("/v1/status"+leaseQuery(w.wanted.lease), within), w.wanted.run)
	case lockKind:
		cause = keyCause(w.inspect("/v1/locks", within), w.wanted.key)
	}
	if cause != "" {
		return cause
	}
	w.lock.Lock()
	defer w.lock.Unlock()
	return string(w.refusal)
}

// inspect returns the body of the response, if any. Concurrent waiters share the request.
func (w *waiter) inspect(path string, within time.Duration) []byte {
	request := share(target{address: w.address, grant: path}, func() Claim {
		got := exchange(context.Background(), w.address, lockKind, "GET "+path, "", answerWithin)
		got.close()
		return got.claim
	})
	return []byte(request.waitAtMost(within).document)
}

func leaseQuery(lease string) string {
	if lease == "" {
		return ""
	}
	return "?lease=" + url.QueryEscape(lease)
}

func leaseCause(status []byte, run string) string {
	var told struct{ Certainty, Holder, Refusal, ServerError string }
	json.Unmarshal(status, &told) // every field is optional
	cause := told.Certainty
	switch {
	case cause == "held" && run != "":
		return "this pod holds the lease, but another caller has the run, or the lease is moving or not renewed"
	case told.Holder != "":
		cause += "; the holder is " + told.Holder
	}
	for _, detail := range []string{told.Refusal, told.ServerError} {
		if detail != "" {
			cause += "; " + detail
		}
	}
	return cause
}

func keyCause(list []byte, key string) string {
	var told struct {
		Locks []struct{ Kind, Key, Holder string }
	}
	json.Unmarshal(list, &told) // an error leaves the list empty
	for _, record := range told.Locks {
		switch {
		case record.Kind != "lock" || record.Key != key:
		case record.Holder == "":
			return "the key is kept for a pod that has left"
		default:
			return "the key is held by " + record.Holder
		}
	}
	return ""
}
