// Holds one kind of handle, and runs a transaction for each line of JSON on its input.
//
//	fenced postgres|pgx|gorm term|run|keyed|lock|shard
package main

import (
	"bufio"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"

	_ "github.com/jackc/pgx/v5/stdlib"
	_ "github.com/lib/pq"
	"gorm.io/driver/postgres"
	"gorm.io/gorm"
	"gorm.io/gorm/logger"
	"tenure.dev/tenure"
)

const key = "it's ü"

var (
	input      = bufio.NewScanner(os.Stdin)
	background = context.Background()
	errOwn     = errors.New("the function's own error")
)

type command struct {
	Driver, URL   string
	Via           string   // pool or connection
	Before, After []string // statements on the connection
	Steps         []string // statements, or the words in step
	Unfenced      bool
	OwnContext    bool // pass the handle's context
	Together      int  // further calls at the same time
}

type outcome struct {
	Kind    string `json:"kind"`
	State   string `json:"state"`
	Message string `json:"message"`
	Calls   int    `json:"calls"`
	InUse   int    `json:"in_use"`
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func step(handle tenure.Handle, db tenure.Database, run func(string) error, text string) (err error) {
	switch word, rest, _ := strings.Cut(text, " "); word {
	case "wait":
		fmt.Println("waiting")
		input.Scan()
	case "stopped":
		<-handle.Context().Done()
	case "fail":
		err = errOwn
	case "panic":
		panic(errOwn)
	case "nest":
		err = handle.Fenced(background, db, func(*sql.Tx) error { return nil })
		if setup := new(tenure.SetupError); errors.As(err, &setup) {
			fmt.Println(setup)
			err = nil
		}
	case "ignore":
		run(rest)
	default:
		if err = run(text); err != nil {
			err = fmt.Errorf("in the function: %w", err)
		}
	}
	return err
}

func unfenced(ctx context.Context, db tenure.Database, work func(*sql.Tx) error) error {
	tx := must(db.BeginTx(ctx, nil))
	defer tx.Rollback()
	if err := work(tx); err != nil {
		return err
	}
	return tx.Commit()
}

func throughGORM(
	ctx context.Context, handle tenure.Handle, db tenure.Database, unfenced bool, steps func(func(string) error) error,
) error {
	dialect := postgres.New(postgres.Config{Conn: db.(gorm.ConnPool)})
	orm := must(gorm.Open(dialect, &gorm.Config{Logger: logger.Discard})).WithContext(ctx)
	exec := func(tx *gorm.DB, statement string) error { return tx.Exec(statement).Error }
	work := func(tx *gorm.DB) error { return steps(func(text string) error { return exec(tx, text) }) }
	if unfenced {
		return orm.Transaction(work)
	}
	return tenure.FencedWith(ctx, handle, orm.Transaction, exec, work)
}

func describe(err error) (got outcome) {
	var setup *tenure.SetupError
	var server interface{ SQLState() string }
	if errors.As(err, &server) {
		got.State = server.SQLState()
	}
	switch {
	case err == nil:
		return outcome{Kind: "committed"}
	case err == errOwn:
		got.Kind = "own"
	case errors.Is(err, tenure.ErrNotHeld):
		got.Kind = "not held"
	case errors.As(err, &setup):
		got.Kind = "setup"
	default:
		got.Kind = "other"
	}
	got.Message = err.Error()
	return got
}

func call(handle tenure.Handle, db tenure.Database, wanted command) (got outcome) {
	calls := 0
	defer func() {
		if recover() == errOwn {
			got.Kind = "panic"
		}
		got.Calls = calls
	}()
	ctx, transact := background, handle.Fenced
	if wanted.OwnContext {
		ctx = handle.Context()
	}
	if wanted.Unfenced {
		transact = unfenced
	}
	steps := func(run func(string) error) error {
		calls++
		for _, text := range wanted.Steps {
			if err := step(handle, db, run, text); err != nil {
				return err
			}
		}
		return nil
	}
	if wanted.Driver == "gorm" {
		return describe(throughGORM(ctx, handle, db, wanted.Unfenced, steps))
	}
	work := func(tx *sql.Tx) error {
		return steps(func(text string) error {
			_, err := tx.Exec(text)
			return err
		})
	}
	return describe(transact(ctx, db, work))
}

func obey(handle tenure.Handle, wanted command) outcome {
	pool := must(sql.Open(strings.Replace(wanted.Driver, "gorm", "pgx", 1), wanted.URL))
	defer pool.Close()
	if wanted.Via == "connection" {
		connection := must(pool.Conn(background))
		defer connection.Close()
		for _, text := range wanted.Before {
			connection.ExecContext(background, text) // some tests want a failure
		}
		got := call(handle, connection, wanted)
		for _, text := range wanted.After {
			must(connection.ExecContext(background, text))
		}
		return got
	}
	var others sync.WaitGroup
	for range wanted.Together {
		others.Go(func() {
			if got := call(handle, pool, wanted); got.Kind != "committed" {
				fmt.Println(got)
			}
		})
	}
	got := call(handle, pool, wanted)
	others.Wait()
	got.InUse = pool.Stats().InUse
	return got
}

func serve(handle tenure.Handle) error {
	fmt.Println("held", must(handle.Generation()), handle.Holder())
	for input.Scan() {
		wanted := command{Driver: os.Args[1]}
		if err := json.Unmarshal(input.Bytes(), &wanted); err != nil {
			log.Fatal(err)
		}
		fmt.Println(string(must(json.Marshal(obey(handle, wanted)))))
	}
	os.Exit(0)
	return nil
}

func main() {
	serveTerm := func(term *tenure.Term) error { return serve(term) }
	switch os.Args[2] {
	case "term":
		serve(must(tenure.Held(background, "job")))
	case "run":
		must(tenure.Once(background, "night", serveTerm))
	case "keyed":
		must(tenure.OnceWith(background, "night", serveTerm, tenure.ByKey(key)))
	case "lock":
		serve(must(tenure.Lock(background, key)))
	case "shard":
		log.Fatal(tenure.Shards(background, 1, func(shard *tenure.Shard) error { return serve(shard) }))
	}
}
