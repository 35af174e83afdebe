package contract

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"tenure.dev/tenure"
)

func pass(*tenure.Term) error { return nil }
func fail(*tenure.Term) error { return errOwn }

func take(key string, timeout time.Duration, options ...tenure.LockOption) string {
	lock, err := tenure.Control{Timeout: timeout}.Lock(ctx, key, options...)
	if err == nil {
		err = lock.Close()
	}
	return kindOf(err)
}

func TestALockHasOneHolderAtATimeAndRisingGenerations(t *testing.T) {
	w := newWorld(t)
	var count, latest atomic.Int64
	together(8, func() {
		lock := must(tenure.Lock(ctx, w.key))
		defer lock.Close()
		before, generation := count.Load(), must(lock.Generation())
		expect(t, latest.Swap(generation) < generation, true)
		time.Sleep(10 * time.Millisecond)
		count.Store(before + 1)
	})
	expect(t, count.Load(), 8)
}

func TestALockedKeyIsBusyUntilItIsClosed(t *testing.T) {
	w := newWorld(t)
	lock, began := w.lock(), time.Now()
	expect(t, take(w.key, 300*time.Millisecond), "busy")
	expect(t, time.Since(began) > 250*time.Millisecond, true)
	expect(t, take(w.key, -1), "busy")
	expect(t, take("another", -1), "ok")
	expect(t, kindOf(errorOf(tenure.Control{Timeout: -1}.OnceWith(ctx, "1", fail, tenure.ByKey(w.key)))), "busy")
	expect(t, lock.Close(), nil)
	expect(t, kindOf(errorOf(lock.Generation())), "not held")
	expect(t, take(w.key, -1), "ok")
}

func TestAHoldOutlastsItsLock(t *testing.T) {
	w := newWorld(t)
	expect(t, take(w.key, -1, tenure.HoldAtLeast(3*time.Second)), "ok")
	expect(t, take(w.key, -1), "busy")
	expect(t, take(w.key, time.Minute), "ok")
}

func TestAContextEndsAWaitAndASchedule(t *testing.T) {
	w := newWorld(t)
	lock := w.lock()
	short, stop := context.WithTimeout(ctx, 100*time.Millisecond)
	defer stop()
	expect(t, kindOf(errorOf(tenure.Lock(short, w.key, tenure.HoldAtLeast(time.Hour)))), "not held")
	expect(t, lock.Close(), nil)
	expect(t, take(w.key, time.Minute), "ok")
	short, stop = context.WithTimeout(ctx, 100*time.Millisecond)
	defer stop()
	expect(t, tenure.Schedule(short, w.key, "@every 8760h", func(tenure.ScheduledRun) error { return nil }), nil)
}

func TestBadArgumentsAreSetupErrors(t *testing.T) {
	w := newWorld(t)
	for _, key := range []string{"", strings.Repeat("k", 513), "\xff"} {
		expect(t, take(key, -1), "setup")
	}
	for _, hold := range []time.Duration{-time.Second, 367 * 24 * time.Hour} {
		expect(t, take(w.key, -1, tenure.HoldAtLeast(hold)), "setup")
	}
	for _, id := range []string{"", "a b", "ü", strings.Repeat("1", 254)} {
		expect(t, kindOf(errorOf(tenure.OnceWith(ctx, id, pass, tenure.ByKey(w.key)))), "setup")
	}
	for _, count := range []int{0, 1025} {
		expect(t, kindOf(tenure.Shards(ctx, count, func(*tenure.Shard) error { return nil })), "setup")
	}
}

func TestARunIsRepeatedUntilItSucceeds(t *testing.T) {
	w := newWorld(t)
	for _, options := range [][]tenure.OnceOption{{tenure.ByKey(w.key)}, {tenure.ByKey("another")}, {}} {
		expect(t, errorOf(tenure.OnceWith(ctx, "day:1", fail, options...)), errOwn)
		var ran atomic.Int64
		together(4, func() {
			if must(tenure.OnceWith(ctx, "day:1", pass, options...)) {
				ran.Add(1)
			}
		})
		expect(t, ran.Load(), 1)
	}
	expect(t, must(tenure.Control{Lease: lease}.Once(ctx, "day:1", pass)), false)
}

func TestAStoppedRunIsRecordedOnlyIfItIsComplete(t *testing.T) {
	w := newWorld(t)
	for _, complete := range []bool{false, true} {
		working, stop := context.WithCancel(ctx)
		ran, err := tenure.OnceWith(working, "1", func(run *tenure.Term) error {
			if stop(); complete {
				run.Complete()
			}
			return nil
		}, tenure.ByKey(w.key))
		expect(t, ran, complete)
		expect(t, err == nil, complete)
	}
}

func TestAReplacedRunIsNotRecorded(t *testing.T) {
	w := newWorld(t)
	for _, complete := range []bool{false, true} {
		id := fmt.Sprint(complete)
		_, err := tenure.OnceWith(ctx, id, func(run *tenure.Term) error {
			if w.replace(run); complete {
				run.Complete()
			}
			return nil
		}, tenure.ByKey(w.key))
		expect(t, kindOf(err), "not held")
		expect(t, must(tenure.OnceWith(ctx, id, pass, tenure.ByKey(w.key))), true)
	}
}

func TestTermsShareAGenerationUntilTheLeaseIsLost(t *testing.T) {
	w := newWorld(t)
	lock, term, other := w.lock(), must(tenure.Held(ctx, lease)), must(tenure.Held(ctx, lease))
	generation := must(term.Generation())
	expect(t, term.Lease(), lease)
	expect(t, must(other.Generation()), generation)
	expect(t, must(tenure.Ask(lease).Generation()), generation)
	w.replace(term)
	expect(t, kindOf(errorOf(other.Generation())), "not held")
	expect(t, errorOf(lock.Generation()), nil)
	term.Close()
	other.Close()
	next := must(tenure.Held(ctx, lease))
	defer next.Close()
	expect(t, must(next.Generation()) > generation, true)
}

func TestTheOnlyPodGetsAllShardsAndTheyStayValidWhileTheyDrain(t *testing.T) {
	newWorld(t)
	working, stop := context.WithCancel(ctx)
	defer stop()
	seen := make(chan int, 3)
	must(0, tenure.Shards(working, 3, func(shard *tenure.Shard) error {
		if seen <- shard.Number(); len(seen) == 3 {
			stop()
		}
		<-shard.Context().Done()
		expect(t, errorOf(shard.Generation()), nil)
		return nil
	}))
	expect(t, fmt.Sprint(slices.Sorted(slices.Values([]int{<-seen, <-seen, <-seen}))), "[0 1 2]")
}

func TestAReplacedHandleStops(t *testing.T) {
	withEachHandle(t, func(w *world, handle tenure.Handle) {
		w.replace(handle)
		expect(w.T, kindOf(errorOf(handle.Generation())), "not held")
		<-handle.Context().Done()
		if lock, isLock := handle.(tenure.LockHandle); isLock {
			expect(w.T, kindOf(lock.Close()), "not held")
		}
	})
}

func TestAnAttemptEndsAsItsFunctionDoes(t *testing.T) {
	for name, one := range map[string]struct {
		status tenure.AttemptStatus
		work   func(*world, tenure.ScheduledRun) error
	}{
		"return": {tenure.Succeeded, func(w *world, run tenure.ScheduledRun) error {
			expect(w.T, run.Key(), w.key)
			expect(w.T, run.ID(), run.ScheduledTime().Format(time.RFC3339))
			expect(w.T, run.Attempt(), 1)
			expect(w.T, run.LastSuccess().IsZero(), true)
			return nil
		}},
		"error": {tenure.Failed, func(*world, tenure.ScheduledRun) error { return errOwn }},
		"panic": {tenure.Failed, func(*world, tenure.ScheduledRun) error { panic(errOwn) }},
		"busy key": {tenure.Failed, func(_ *world, run tenure.ScheduledRun) error {
			defer must(tenure.Lock(run.Context(), "inner")).Close()
			return errorOf(tenure.TryLock(run.Context(), "inner"))
		}},
		"loss": {tenure.Interrupted, func(w *world, run tenure.ScheduledRun) error {
			w.replace(run)
			return nil
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			expect(t, w.fire(func(run tenure.ScheduledRun) error { return one.work(w, run) }), one.status)
		})
	}
}
