// Package contract tests that the client behaves alike beside a real sidecar and under its fake.
//
// The PG variables name a server. Its database `template` has the table `note`, and for a real
// sidecar also the fence. The tests named TestFake and TestReal are for only one of them.
package contract

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
	_ "github.com/lib/pq"
	_ "github.com/mattn/go-sqlite3"
	"tenure.dev/tenure"
)

var (
	leases = flag.String("leases", "", "the URL of a real sidecar's Leases; without it, the fake answers")
	mysql  = flag.String("mysql", "", "the data source name of a MariaDB server")
	ctx    = context.Background()
	errOwn = errors.New("the function's own error")
)

const lease = "job"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func expect[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func kindOf(err error) string {
	_, busy := errors.AsType[*tenure.BusyError](err)
	_, setup := errors.AsType[*tenure.SetupError](err)
	switch {
	case err == nil:
		return "ok"
	case busy:
		return "busy"
	case errors.Is(err, tenure.ErrNotHeld):
		return "not held"
	case setup:
		return "setup"
	case err == errOwn:
		return "own"
	}
	return "other"
}

func expectError(t *testing.T, err error, kind, words string) {
	t.Helper()
	if kindOf(err) != kind || !strings.Contains(fmt.Sprint(err), words) {
		t.Errorf("got %s: %v; want %s: %s", kindOf(err), err, kind, words)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func together(count int, work func()) {
	var running sync.WaitGroup
	for range count {
		running.Go(work)
	}
	running.Wait()
}

// world has all that differs between the fake and a real sidecar.
type world struct {
	*testing.T
	fake *tenure.FakeSidecar // nil beside a real sidecar
	key  string              // no other test uses it
	db   *sql.DB             // a new database
}

var worlds int

const dataSource = "dbname=contract"

func newWorld(t *testing.T) *world {
	worlds++
	server := must(sql.Open("postgres", "dbname=postgres"))
	defer server.Close()
	must(server.Exec("DROP DATABASE IF EXISTS contract WITH (FORCE)"))
	must(server.Exec("CREATE DATABASE contract TEMPLATE template"))
	w := &world{T: t, key: fmt.Sprintf(`it's "ü" ?$1 @a \%d`, worlds)}
	w.db = w.open("postgres", dataSource)
	if *leases == "" {
		w.fake = tenure.InstallFakeSidecar(t)
	}
	return w
}

func (w *world) open(driver, source string) *sql.DB {
	db := must(sql.Open(driver, source))
	w.Cleanup(func() { db.Close() })
	return db
}

func notes(db interface {
	QueryRowContext(context.Context, string, ...any) *sql.Row
},
) (count int) {
	must(0, db.QueryRowContext(ctx, "SELECT count(*) FROM note").Scan(&count))
	return count
}

func (w *world) lock() *tenure.HeldLock {
	lock := must(tenure.Lock(ctx, w.key))
	w.Cleanup(func() { lock.Close() })
	return lock
}

// holders call use with each kind of handle.
var holders = map[string]func(w *world, use func(tenure.Handle)){
	"lock": func(w *world, use func(tenure.Handle)) { use(w.lock()) },
	"term": func(w *world, use func(tenure.Handle)) {
		term := must(tenure.Held(ctx, lease))
		defer term.Close()
		use(term)
	},
	"run": func(w *world, use func(tenure.Handle)) {
		tenure.Once(ctx, fmt.Sprint(worlds), func(run *tenure.Term) error { use(run); return nil })
	},
	"run by key": func(w *world, use func(tenure.Handle)) {
		tenure.OnceWith(ctx, "1", func(run *tenure.Term) error { use(run); return nil }, tenure.ByKey(w.key))
	},
	"shard": func(w *world, use func(tenure.Handle)) {
		working, stop := context.WithCancel(ctx)
		defer stop()
		var once sync.Once
		must(0, tenure.Shards(working, 1, func(shard *tenure.Shard) error {
			defer stop()
			once.Do(func() { use(shard) })
			return nil
		}))
	},
	"scheduled run": func(w *world, use func(tenure.Handle)) {
		w.fire(func(run tenure.ScheduledRun) error { use(run); return nil })
	},
}

func withEachHandle(t *testing.T, test func(*world, tenure.Handle)) {
	for name, hold := range holders {
		t.Run(name, func(t *testing.T) {
			w, finished := newWorld(t), false
			hold(w, func(handle tenure.Handle) { test(w, handle); finished = true })
			expect(t, finished, true)
		})
	}
}

// fire calls work for one attempt of a scheduled job.
func (w *world) fire(work func(tenure.ScheduledRun) error) tenure.AttemptStatus {
	if w.fake != nil {
		run := tenure.NewFakeRun(time.Now().Truncate(time.Second))
		run.JobKey = w.key
		return run.Fire(work).Status
	}
	var logged strings.Builder
	log.SetOutput(io.MultiWriter(&logged, os.Stderr))
	scheduled, stop := context.WithCancel(ctx)
	defer stop()
	first := ""
	must(0, tenure.Schedule(scheduled, w.key, "@every 1s", func(run tenure.ScheduledRun) error {
		if first != "" {
			stop()
			return nil
		}
		first = fmt.Sprintf("attempt 1 of job %q for %s", w.key, run.ID())
		return work(run)
	}, tenure.RetryPause(time.Second)))
	log.SetOutput(os.Stderr)
	switch {
	case strings.Contains(logged.String(), first+" failed"):
		return tenure.Failed
	case strings.Contains(logged.String(), first+" did not complete"):
		return tenure.Interrupted
	}
	return tenure.Succeeded
}

// replace takes the handle away, and lets a successor lock it out of the database.
func (w *world) replace(handle tenure.Handle) {
	leaseName := ""
	if term, isTerm := handle.(*tenure.Term); isTerm && term.Key() == "" {
		leaseName = term.Lease()
	}
	if w.fake == nil {
		w.takeOver(handle, leaseName)
		return
	}
	switch handle := handle.(type) {
	case *tenure.FakeRun:
		handle.Lose()
	case *tenure.Shard:
		w.fake.Lose("")
	case interface{ Key() string }:
		w.fake.Lose(leaseName + handle.Key())
	}
}

func (w *world) takeOver(handle tenure.Handle, leaseName string) {
	generation := must(handle.Generation())
	deleteLeases(leaseName)
	select {
	case <-handle.Context().Done():
	case <-time.After(time.Minute):
		panic("the sidecar did not notice the loss")
	}
	must(w.db.Exec(`SELECT tenure.begin_term(name, $1, 'successor') FROM
		(SELECT name, holder FROM tenure.lock UNION SELECT name, holder FROM tenure.lease) terms
		WHERE holder = $2`, generation+1, handle.Holder()))
}

// deleteLeases deletes the Lease of this name, or with "" those of all locks and shards.
func deleteLeases(wanted string) {
	var list struct {
		Items []struct{ Metadata struct{ Name string } }
	}
	must(0, json.Unmarshal(request("GET", *leases), &list))
	for _, item := range list.Items {
		name := item.Metadata.Name
		if name == wanted || wanted == "" && (strings.Contains(name, ".lock.") || strings.Contains(name, ".shard.")) {
			request("DELETE", *leases+"/"+name)
		}
	}
}

func request(method, url string) []byte {
	response := must(http.DefaultClient.Do(must(http.NewRequest(method, url, nil))))
	defer response.Body.Close()
	return must(io.ReadAll(response.Body))
}
