package contract

import (
	"context"
	"database/sql"
	"testing"

	"tenure.dev/tenure"
)

const insert = "INSERT INTO note VALUES ('written')"

var drivers = []string{"postgres", "pgx"}

// writeAnd returns work that writes a note, and then calls next.
func writeAnd(next func(*sql.Tx) error) func(*sql.Tx) error {
	return func(tx *sql.Tx) error {
		must(tx.Exec(insert))
		return next(tx)
	}
}

var (
	write        = writeAnd(func(*sql.Tx) error { return nil })
	writeAndFail = writeAnd(func(*sql.Tx) error { return errOwn })
)

func uncalled[Tx any](Tx) error { panic("the work was called") }

func recovered(call func()) (value any) {
	defer func() { value = recover() }()
	call()
	return nil
}

func (w *world) connect(db *sql.DB) *sql.Conn {
	connection := must(db.Conn(ctx))
	w.Cleanup(func() { connection.Close() })
	return connection
}

func TestFencedCommitsOnlyWorkThatSucceeds(t *testing.T) {
	withEachHandle(t, func(w *world, handle tenure.Handle) {
		for _, driver := range drivers {
			pool := w.open(driver, dataSource)
			for _, db := range []tenure.Database{pool, w.connect(pool)} {
				before := notes(w.db)
				fenced := func(next func(*sql.Tx) error) error { return handle.Fenced(ctx, db, writeAnd(next)) }
				expect(w.T, handle.Fenced(ctx, db, writeAndFail), errOwn)
				expect[any](w.T, recovered(func() { fenced(func(*sql.Tx) error { panic(errOwn) }) }), errOwn)
				swallow := func(tx *sql.Tx) error { tx.Exec("SELECT 1 / 0"); return nil }
				expectError(w.T, fenced(swallow), "other", "return that error")
				expectError(w.T, fenced((*sql.Tx).Rollback), "other", sql.ErrTxDone.Error())
				expect(w.T, handle.Fenced(ctx, db, write), nil)
				expect(w.T, notes(w.db), before+1)
			}
		}
	})
}

func TestFencedRollsBackWhenItsContextEnds(t *testing.T) {
	w := newWorld(t)
	short, stop := context.WithCancel(ctx)
	defer stop()
	expect(t, kindOf(w.lock().Fenced(short, w.db, writeAnd(func(*sql.Tx) error { stop(); return nil }))), "other")
	expect(t, notes(w.db), 0)
}

func TestFencedStillCommitsWhenItsHandleIsOnlyToldToStop(t *testing.T) {
	w := newWorld(t)
	working, stop := context.WithCancel(ctx)
	defer stop()
	lock := must(tenure.Lock(working, w.key))
	defer lock.Close()
	expect(t, lock.Fenced(ctx, w.db, writeAnd(func(*sql.Tx) error { stop(); return nil })), nil)
	expect(t, kindOf(lock.Fenced(ctx, w.db, uncalled)), "not held")
	expect(t, notes(w.db), 1)
}

func TestFencedRollsBackWhenItsHandleIsReplaced(t *testing.T) {
	withEachHandle(t, func(w *world, handle tenure.Handle) {
		err := handle.Fenced(ctx, w.db, writeAnd(func(*sql.Tx) error { w.replace(handle); return nil }))
		expect(w.T, kindOf(err), "not held")
		expect(w.T, kindOf(handle.Fenced(ctx, w.db, uncalled)), "not held")
		expect(w.T, notes(w.db), 0)
	})
}

func TestFencedRefusesNil(t *testing.T) {
	withEachHandle(t, func(w *world, handle tenure.Handle) {
		for _, db := range []tenure.Database{nil, (*sql.DB)(nil), (*sql.Conn)(nil)} {
			expectError(w.T, handle.Fenced(ctx, db, uncalled), "setup", "database must not be nil")
		}
		expectError(w.T, handle.Fenced(ctx, w.db, nil), "setup", "work must not be nil")
	})
}

func (w *world) openMariaDB() *sql.DB {
	if *mysql == "" {
		w.Skip("it needs -mysql")
	}
	return w.open("mysql", *mysql)
}

func TestFencedRefusesMariaDB(t *testing.T) {
	w := newWorld(t)
	pool, lock := w.openMariaDB(), w.lock()
	for _, db := range []tenure.Database{pool, w.connect(pool)} {
		expectError(t, lock.Fenced(ctx, db, uncalled), "setup", "needs PostgreSQL")
	}
}

// bunError is shaped like the Error of Bun's pgdriver.
type bunError map[byte]string

func (e bunError) Error() string          { return e['M'] }
func (e bunError) Field(code byte) string { return e[code] }

func TestFencedFindsTheRefusalInAnErrorOfBun(t *testing.T) {
	w := newWorld(t)
	expect(t, kindOf(w.lock().Fenced(ctx, w.db, func(*sql.Tx) error { return bunError{'C': "FE001"} })), "not held")
}

func (w *world) openSQLite() *sql.DB {
	db := w.open("sqlite3", w.TempDir()+"/test.db")
	must(db.Exec("CREATE TABLE note (body text)"))
	return db
}

func TestOnlyTheFakeAcceptsSQLite(t *testing.T) {
	w := newWorld(t)
	pool, lock := w.openSQLite(), w.lock()
	for count, db := range []tenure.Database{pool, w.connect(pool)} {
		if w.fake == nil {
			expectError(t, lock.Fenced(ctx, db, uncalled), "setup", "needs PostgreSQL")
			continue
		}
		expect(t, lock.Fenced(ctx, db, writeAndFail), errOwn)
		expect(t, lock.Fenced(ctx, db, write), nil)
		expect(t, notes(pool), count+1)
	}
}

func TestOnlyTheFakeAcceptsAnOpenTransactionAndBothLeaveItOpen(t *testing.T) {
	w := newWorld(t)
	lock := w.lock()
	for _, pool := range []*sql.DB{w.db, w.open("pgx", dataSource), w.openSQLite()} {
		db := w.connect(pool)
		must(db.ExecContext(ctx, "BEGIN"))
		if w.fake == nil {
			expect(t, kindOf(lock.Fenced(ctx, db, uncalled)), "setup")
		} else {
			expect(t, lock.Fenced(ctx, db, write), nil)
			expect(t, lock.Fenced(ctx, db, writeAnd(func(tx *sql.Tx) error {
				must(tx.Exec("INSERT INTO note VALUES ($1)", "second"))
				expect(t, lock.Fenced(ctx, db, write), nil)
				expect(t, notes(tx), 4)
				return errOwn
			})), errOwn)
			expect(t, notes(db), 1)
		}
		must(db.ExecContext(ctx, "ROLLBACK"))
		expect(t, notes(db), 0)
	}
}
