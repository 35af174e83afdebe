// Times FencedWith on GORM beside hand-written statements, for tests/bench/gorm_fence.py. It
// prints one line of JSON for each round, with the seconds that a call took in each way.
//
//	timing URL begun|new CALLERS CALLS ROUNDS
package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"gorm.io/driver/postgres"
	"gorm.io/gorm"
	"gorm.io/gorm/logger"
	"tenure.dev/tenure"
)

var (
	ctx  = context.Background()
	db   *gorm.DB
	keys atomic.Int64
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func exec(tx *gorm.DB, statement string) error { return tx.Exec(statement).Error }
func work(tx *gorm.DB) error                   { return tx.Exec("INSERT INTO note VALUES (?)", "written").Error }

// A way writes once. first tells that the lock's term has not begun.
type way func(lock *tenure.HeldLock, first bool) error

func fencedWith(lock *tenure.HeldLock, _ bool) error {
	return tenure.FencedWith(ctx, lock, db.WithContext(ctx).Transaction, exec, work)
}

// byHand takes the function that calls tenure.begin_lock or tenure.pass_lock.
func byHand(call func(tx *gorm.DB, function, key string, generation int64, holder string) error) way {
	return func(lock *tenure.HeldLock, first bool) error {
		if first {
			generation := must(lock.Generation())
			must(0, db.WithContext(ctx).Transaction(func(tx *gorm.DB) error {
				must(0, exec(tx, "SET LOCAL statement_timeout = 0"))
				return call(tx, "begin_lock", lock.Key(), generation, lock.Holder())
			}, &sql.TxOptions{Isolation: sql.LevelReadCommitted}))
		}
		generation := must(lock.Generation())
		return db.WithContext(ctx).Transaction(func(tx *gorm.DB) error {
			must(0, call(tx, "pass_lock", lock.Key(), generation, lock.Holder()))
			return work(tx)
		})
	}
}

var ways = map[string]way{
	"FencedWith": fencedWith,
	"literals": byHand(func(tx *gorm.DB, function, key string, generation int64, holder string) error {
		return exec(tx, fmt.Sprintf("SELECT tenure.%s('shop', '%s', %d, '%s')", function, key, generation, holder))
	}),
	"parameters": byHand(func(tx *gorm.DB, function, key string, generation int64, holder string) error {
		return tx.Exec("SELECT tenure."+function+"('shop', ?, ?, ?)", key, generation, holder).Error
	}),
}

func newLock() *tenure.HeldLock {
	return must(tenure.Lock(ctx, fmt.Sprint(os.Getpid(), ":", keys.Add(1))))
}

func cpuTime() time.Duration {
	var used syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

func measure(callers, calls int, call func()) map[string]float64 {
	var running sync.WaitGroup
	began, used := time.Now(), cpuTime()
	for range callers {
		running.Go(func() {
			for range calls / callers {
				call()
			}
		})
	}
	running.Wait()
	wall, cpu := time.Since(began).Seconds(), (cpuTime() - used).Seconds()
	return map[string]float64{"wall": wall / float64(calls), "cpu": cpu / float64(calls)}
}

func main() {
	number := func(at int) int { return must(strconv.Atoi(os.Args[at])) }
	db = must(gorm.Open(postgres.Open(os.Args[1]), &gorm.Config{Logger: logger.Discard}))
	pool := must(db.DB())
	pool.SetMaxOpenConns(10)
	pool.SetMaxIdleConns(10)
	begun := newLock()
	defer begun.Close()
	must(0, fencedWith(begun, true))
	names := slices.Sorted(maps.Keys(ways))
	for range number(5) {
		times := map[string]map[string]float64{}
		for _, name := range names {
			times[name] = measure(number(3), number(4), func() {
				lock := begun
				if os.Args[2] == "new" {
					lock = newLock()
					defer lock.Close()
				}
				must(0, ways[name](lock, lock != begun))
			})
		}
		names = append(names[1:], names[0]) // so that drift hits all alike
		fmt.Println(string(must(json.Marshal(times))))
	}
}
