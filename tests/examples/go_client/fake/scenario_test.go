// Package fake tests the client's FakeSidecar.
package fake

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tenure.dev/tenure"
)

var (
	useFake = flag.Bool("fake", false, "run the scenario without a sidecar")
	ctx     = context.Background()
)

const key = `a "ü"`

func pass(*tenure.Term) error { return nil }
func fail(*tenure.Term) error { return errors.New("failed") }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func outcome[T any](_ T, err error) string {
	switch {
	case err == nil:
		return "taken"
	case errors.As(err, new(*tenure.BusyError)):
		return "busy"
	case errors.Is(err, tenure.ErrNotHeld):
		return "not-held"
	case errors.As(err, new(*tenure.SetupError)):
		return "invalid"
	}
	return "failed"
}

func take(key string, timeout time.Duration, options ...tenure.LockOption) string {
	lock, err := tenure.Control{Timeout: timeout}.Lock(ctx, key, options...)
	if err == nil {
		err = lock.Close()
	}
	return outcome(lock, err)
}

func together(count int, work func()) {
	var running sync.WaitGroup
	for range count {
		running.Add(1)
		go func() {
			defer running.Done()
			work()
		}()
	}
	running.Wait()
}

// TestScenario prints what locks, runs, terms and shards do.
func TestScenario(t *testing.T) {
	if *useFake {
		tenure.InstallFakeSidecar(t)
	}
	var count, latest, fallen atomic.Int64
	together(8, func() {
		lock := must(tenure.Lock(ctx, "count"))
		defer lock.Close()
		before := count.Load()
		if generation := must(lock.Generation()); latest.Swap(generation) >= generation {
			fallen.Add(1)
		}
		time.Sleep(10 * time.Millisecond)
		count.Store(before + 1)
	})
	fmt.Println("exclusion", count.Load(), fallen.Load() == 0)

	lock, began := must(tenure.Lock(ctx, key)), time.Now()
	fmt.Println("timeout", take(key, 300*time.Millisecond), time.Since(began) > 250*time.Millisecond)
	fmt.Println("nested", take(key, -1), take("b", -1))
	fmt.Println("run-of-locked-key", outcome(tenure.Control{Timeout: -1}.OnceWith(ctx, "1", fail, tenure.ByKey(key))))
	lock.Close()
	fmt.Println("left", outcome(lock.Generation()))
	take("hold", -1, tenure.HoldAtLeast(2*time.Second))
	fmt.Println("hold", take("hold", -1), take("hold", 30*time.Second))

	once := func(name string, control tenure.Control, options ...tenure.OnceOption) {
		failed := outcome(control.OnceWith(ctx, "day:1", fail, options...))
		count.Store(0)
		together(4, func() {
			if must(control.OnceWith(ctx, "day:1", pass, options...)) {
				count.Add(1)
			}
		})
		fmt.Println(name, failed, count.Load())
	}
	once("once-by-key", tenure.Control{}, tenure.ByKey("mail"))
	once("once-by-lease", tenure.Control{Lease: "billing"})
	fmt.Println("other-runs",
		must(tenure.OnceWith(ctx, "day:1", pass, tenure.ByKey("other"))), must(tenure.Once(ctx, "day:1", pass)))
	fmt.Println("bad-id", outcome(tenure.OnceWith(ctx, "a b", pass, tenure.ByKey("mail"))))

	term, other := must(tenure.Held(ctx, "billing")), must(tenure.Held(ctx, "billing"))
	defer term.Close()
	defer other.Close()
	generation := must(term.Generation())
	fmt.Println("terms", term.Lease(),
		must(other.Generation()) == generation, must(tenure.Ask("billing").Generation()) == generation)

	working, stop := context.WithCancel(ctx)
	defer stop()
	seen := make(chan int, 3)
	must(0, tenure.Shards(working, 3, func(shard *tenure.Shard) error {
		if seen <- shard.Number(); len(seen) == 3 {
			stop()
		}
		<-shard.Context().Done()
		return nil
	}))
	numbers := []int{<-seen, <-seen, <-seen}
	slices.Sort(numbers)
	fmt.Println("shards", numbers[0], numbers[1], numbers[2])
}
