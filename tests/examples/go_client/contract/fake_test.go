package contract

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tenure.dev/tenure"
)

// inParallel runs overlapping subtests. In them, meet waits until all have called it as often.
func inParallel(t *testing.T, count int, test func(t *testing.T, number int, meet func())) {
	met, arrived := sync.NewCond(new(sync.Mutex)), 0
	meet := func() {
		met.L.Lock()
		defer met.L.Unlock()
		wanted := (arrived/count + 1) * count
		arrived++
		for met.Broadcast(); arrived < wanted; {
			met.Wait()
		}
	}
	for number := range count {
		t.Run(fmt.Sprint(number), func(t *testing.T) {
			t.Parallel()
			test(t, number, meet)
		})
	}
}

func TestFakeIsEmptyInEachTestAndThenGone(t *testing.T) {
	var left *tenure.HeldLock
	for range 2 {
		t.Run("round", func(t *testing.T) {
			tenure.InstallFakeSidecar(t)
			expect(t, must(tenure.Once(ctx, "1", pass)), true)
			left = must(tenure.TryLock(ctx, "a", tenure.HoldAtLeast(time.Hour)))
		})
	}
	expect(t, kindOf(left.Close()), "not held")
	expect(t, kindOf(errorOf(tenure.Control{Socket: "none"}.Lock(ctx, "a"))), "setup")
}

func TestFakeOfASubtestStartsEmptyAndLeavesThatOfItsParentAlone(t *testing.T) {
	parent := tenure.InstallFakeSidecar(t)
	outer := must(tenure.Lock(ctx, "a"))
	defer outer.Close()
	for range 2 {
		t.Run("with a fake", func(t *testing.T) {
			fake := tenure.InstallFakeSidecar(t)
			expect(t, must(tenure.Once(t.Context(), "1", pass)), true)
			lock := must(tenure.TryLock(t.Context(), "a"))
			fake.Lose("a")
			expect(t, kindOf(lock.Close()), "not held")
		})
	}
	t.Run("without one", func(t *testing.T) {
		expect(t, take("a", -1), "busy")
		expect(t, errorOf(outer.Generation()), nil)
		parent.Lose("a")
		expect(t, kindOf(outer.Close()), "not held")
	})
}

func TestFakeLosesInEachOfOverlappingTests(t *testing.T) {
	for _, nested := range []bool{false, true} {
		t.Run(fmt.Sprint("nested=", nested), func(t *testing.T) {
			if nested {
				tenure.InstallFakeSidecar(t)
			}
			inParallel(t, 4, func(t *testing.T, number int, meet func()) {
				fake, key := tenure.InstallFakeSidecar(t), fmt.Sprint(number)
				meet()
				lock, kept := must(tenure.Lock(t.Context(), key)), must(tenure.Lock(t.Context(), "kept "+key))
				term := must(tenure.Held(t.Context(), "lease-"+key))
				defer term.Close()
				fake.Lose(key)
				fake.Lose("lease-" + key)
				meet()
				expect(t, kindOf(lock.Close()), "not held")
				expect(t, kindOf(errorOf(term.Generation())), "not held")
				expect(t, kept.Close(), nil)
			})
		})
	}
}

func TestFakeOfEachParallelTestIsInItsContext(t *testing.T) {
	inParallel(t, 4, func(t *testing.T, number int, meet func()) {
		run := tenure.NewFakeRun(time.Now())
		run.Sidecar = tenure.InstallFakeSidecar(t)
		lock := must(tenure.TryLock(run.Sidecar.Context(), "a"))
		defer lock.Close()
		meet()
		outcome := run.Fire(func(run tenure.ScheduledRun) error { return errorOf(tenure.TryLock(run.Context(), "a")) })
		expect(t, kindOf(outcome.Err), "busy")
		expect(t, must(tenure.Once(lock.Context(), "1", pass)), true)
		for turn := range 4 {
			if meet(); turn == number {
				run.Sidecar.Lose([]string{"a", ""}[turn%2])
			}
			meet()
			expect(t, errorOf(lock.Generation()) == nil, turn < number)
		}
	})
}

func TestFakeOutlastsTheFirstOfOverlappingFires(t *testing.T) {
	inParallel(t, 4, func(t *testing.T, number int, meet func()) {
		expect(t, tenure.NewFakeRun(time.Now()).Fire(func(tenure.ScheduledRun) error {
			meet()
			lock := must(tenure.Lock(ctx, "a"))
			time.Sleep(20 * time.Millisecond)
			return lock.Close()
		}), tenure.Outcome{Status: tenure.Succeeded})
	})
}

func TestFakeKeepsALockAndEndsAWaitInVirtualTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tenure.InstallFakeSidecar(t)
		lock := must(tenure.Lock(t.Context(), "a"))
		short, stop := context.WithTimeout(t.Context(), time.Minute)
		defer stop()
		expect(t, kindOf(errorOf(tenure.Lock(short, "a"))), "not held")
		began := time.Now()
		expect(t, take("a", 3*time.Second), "busy")
		expect(t, time.Since(began).Round(time.Second), 3*time.Second)
		expect(t, lock.Close(), nil)
		expect(t, take("b", -1, tenure.HoldAtLeast(time.Hour)), "ok")
		expect(t, take("b", -1), "busy")
		time.Sleep(time.Hour)
		expect(t, take("b", -1), "ok")
	})
}
