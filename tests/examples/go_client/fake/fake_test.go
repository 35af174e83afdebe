package fake

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"testing"
	"time"

	_ "github.com/lib/pq"
	"tenure.dev/tenure"
)

func expect[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("got %v, want %v", got, want)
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
	expect(t, errors.Is(left.Close(), tenure.ErrNotHeld), true)
	expect(t, take("a", -1), "invalid")
}

func TestFakeOfEachParallelTestIsInItsContext(t *testing.T) {
	for range 8 {
		t.Run("own", func(t *testing.T) {
			t.Parallel()
			run := tenure.NewFakeRun(time.Now())
			run.Sidecar = tenure.InstallFakeSidecar(t)
			lock := must(tenure.TryLock(run.Sidecar.Context(), "a"))
			defer lock.Close()
			time.Sleep(20 * time.Millisecond)
			outcome := run.Fire(func(run tenure.ScheduledRun) error {
				_, err := tenure.TryLock(run.Context(), "a")
				return err
			})
			expect(t, errors.As(outcome.Err, new(*tenure.BusyError)), true)
			expect(t, must(tenure.Once(lock.Context(), "1", pass)), true)
		})
	}
}

func TestFakeOutlastsTheFirstOfOverlappingFires(t *testing.T) {
	for number := range 8 {
		t.Run("shared", func(t *testing.T) {
			t.Parallel()
			expect(t, tenure.NewFakeRun(time.Now()).Fire(func(tenure.ScheduledRun) error {
				lock := must(tenure.Lock(ctx, fmt.Sprint(number%2)))
				time.Sleep(20 * time.Millisecond)
				return lock.Close()
			}), tenure.Outcome{Status: tenure.Succeeded})
		})
	}
}

func TestFakeLossEndsOnlyTheHandlesOfThatName(t *testing.T) {
	fake := tenure.InstallFakeSidecar(t)
	lock, term := must(tenure.Lock(ctx, "a")), must(tenure.Held(ctx, "billing"))
	defer lock.Close()
	defer term.Close()
	fake.Lose("a")
	<-lock.Context().Done()
	write := func(*sql.Tx) error { return nil }
	expect(t, outcome(0, lock.Fenced(ctx, nil, write)), "not-held")
	expect(t, term.Fenced(ctx, nil, write), nil)
	first := must(term.Generation())
	fake.Lose("billing")
	expect(t, outcome(term.Generation()), "not-held")
	tenure.Watch(ctx, "billing", func(claim tenure.Claim) bool {
		expect(t, must(claim.Generation()) > first, true)
		return false
	})
}

func TestFakeLetsAContextEndAWaitAndASchedule(t *testing.T) {
	tenure.InstallFakeSidecar(t)
	lock := must(tenure.Lock(ctx, "a"))
	short, stop := context.WithTimeout(ctx, 100*time.Millisecond)
	defer stop()
	expect(t, outcome(tenure.Lock(short, "a", tenure.HoldAtLeast(time.Hour))), "not-held")
	expect(t, lock.Close(), nil)
	expect(t, take("a", -1), "taken")
	short, stop = context.WithTimeout(ctx, 100*time.Millisecond)
	defer stop()
	expect(t, tenure.Schedule(short, "a", "@every 1s", func(tenure.ScheduledRun) error { panic("fired") }), nil)
}

// The PG variables name a database without the fence.
func TestFakeFencedCommitsAndRollsBack(t *testing.T) {
	tenure.InstallFakeSidecar(t)
	db, lock := must(sql.Open("postgres", "")), must(tenure.Lock(ctx, "a"))
	defer lock.Close()
	must(db.Exec("CREATE TABLE entry (line text)"))
	for _, result := range []error{nil, errors.New("failed")} {
		expect(t, lock.Fenced(ctx, db, func(tx *sql.Tx) error {
			must(tx.Exec("INSERT INTO entry VALUES ('a')"))
			return result
		}), result)
	}
	expect(t, must(must(db.Exec("SELECT FROM entry")).RowsAffected()), 1)
}

// bunError is shaped like the Error of Bun's pgdriver.
type bunError map[byte]string

func (e bunError) Error() string          { return e['M'] }
func (e bunError) Field(code byte) string { return e[code] }

func TestFakeFencedFindsTheRefusalInAnErrorOfBun(t *testing.T) {
	tenure.InstallFakeSidecar(t)
	db, lock := must(sql.Open("postgres", "")), must(tenure.Lock(ctx, "a"))
	defer lock.Close()
	expect(t, outcome(0, lock.Fenced(ctx, db, func(*sql.Tx) error { return bunError{'C': "FE001"} })), "not-held")
}
