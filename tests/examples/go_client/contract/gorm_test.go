package contract

import (
	"context"
	"database/sql"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	gormmysql "gorm.io/driver/mysql"
	"gorm.io/driver/postgres"
	"gorm.io/driver/sqlite"
	"gorm.io/gorm"
	"gorm.io/gorm/logger"
	"tenure.dev/tenure"
)

type note struct{ Body string }

func (note) TableName() string { return "note" }

func exec(tx *gorm.DB, statement string) error { return tx.Exec(statement).Error }

func fencedWith(handle tenure.Handle, db *gorm.DB, work func(*gorm.DB) error, options ...*sql.TxOptions) error {
	return tenure.FencedWith(ctx, handle, db.Transaction, exec, work, options...)
}

func create(tx *gorm.DB) error { return tx.Create(&note{"written"}).Error }

func createAnd(next func(*gorm.DB) error) func(*gorm.DB) error {
	return func(tx *gorm.DB) error {
		must(0, create(tx))
		return next(tx)
	}
}

var createAndFail = createAnd(func(*gorm.DB) error { return errOwn })

func openORM(dialect gorm.Dialector) *gorm.DB {
	return must(gorm.Open(dialect, &gorm.Config{Logger: logger.Discard, TranslateError: true}))
}

// orm has a pool of one connection, so a call that needs two would hang.
func (w *world) orm(driver string) *gorm.DB {
	pool := w.open(driver, dataSource)
	pool.SetMaxOpenConns(1)
	return openORM(postgres.New(postgres.Config{Conn: pool}))
}

func TestFencedWithCommitsOnlyWorkThatSucceeds(t *testing.T) {
	withEachHandle(t, func(w *world, handle tenure.Handle) {
		prepared := w.orm("pgx").Session(&gorm.Session{PrepareStmt: true})
		for count, db := range []*gorm.DB{w.orm("pgx"), w.orm("postgres"), prepared} {
			fenced := func(next func(*gorm.DB) error) error { return fencedWith(handle, db, createAnd(next)) }
			expect(w.T, fencedWith(handle, db, createAndFail), errOwn)
			expect[any](w.T, recovered(func() { fenced(func(*gorm.DB) error { panic(errOwn) }) }), errOwn)
			expect(w.T, kindOf(fenced(func(tx *gorm.DB) error { tx.Exec("SELECT 1 / 0"); return nil })), "other")
			expect(w.T, kindOf(fenced(func(tx *gorm.DB) error { return exec(tx, "SELECT 'a'::int") })), "other")
			expect(w.T, fencedWith(handle, db, create), nil)
			expect(w.T, notes(w.db), count+1)
		}
	})
}

func TestFencedWithRollsBackWhenItsHandleIsReplaced(t *testing.T) {
	withEachHandle(t, func(w *world, handle tenure.Handle) {
		db := w.orm("pgx")
		err := fencedWith(handle, db, createAnd(func(*gorm.DB) error { w.replace(handle); return nil }))
		expect(w.T, kindOf(err), "not held")
		expect(w.T, kindOf(fencedWith(handle, db, uncalled)), "not held")
		expect(w.T, notes(w.db), 0)
	})
}

func TestFencedWithGivesItsOptionsToTheWork(t *testing.T) {
	w := newWorld(t)
	level := ""
	expect(t, fencedWith(w.lock(), w.orm("pgx"), func(tx *gorm.DB) error {
		return tx.Raw("SHOW transaction_isolation").Scan(&level).Error
	}, &sql.TxOptions{Isolation: sql.LevelSerializable}), nil)
	expect(t, level, "serializable")
}

func TestFencedWithBeginsOnceForManyCallers(t *testing.T) {
	w := newWorld(t)
	lock, db := w.lock(), w.orm("pgx")
	var transactions atomic.Int64
	counted := func(work func(*gorm.DB) error, options ...*sql.TxOptions) error {
		transactions.Add(1)
		return db.Transaction(work, options...)
	}
	together(50, func() { expect(t, tenure.FencedWith(ctx, lock, counted, exec, create), nil) })
	expect(t, notes(w.db), 50)
	expect(t, transactions.Load() <= 51, true)
}

func TestFencedWithRefusesMisuse(t *testing.T) {
	w := newWorld(t)
	lock, db, other := w.lock(), w.orm("pgx"), w.orm("pgx")
	outside := func(_ *gorm.DB, statement string) error { return exec(other, statement) }
	idle := func(func(*gorm.DB) error, ...*sql.TxOptions) error { return nil }
	noTransaction := func(work func(*gorm.DB) error, _ ...*sql.TxOptions) error { return work(db) }
	fresh := func(tx *gorm.DB, statement string) error { return exec(tx, statement) }
	for range 2 { // before and after the term has begun
		expectError(t, tenure.FencedWith(ctx, lock, db.Transaction, outside, uncalled), "setup", "its argument tx")
		expectError(t, tenure.FencedWith(ctx, lock, noTransaction, fresh, uncalled), "setup", "outside the transaction")
		expectError(t, tenure.FencedWith(ctx, lock, idle, exec, uncalled), "setup", "the ORM's own method")
		expect(t, fencedWith(lock, db, create), nil)
	}
	expectError(t, fencedWith(nil, db, uncalled), "setup", "must not be nil")
	expectError(t, fencedWith(lock, db, nil), "setup", "must not be nil")
	expectError(t, tenure.FencedWith(ctx, lock, nil, exec, uncalled), "setup", "must not be nil")
	expectError(t, tenure.FencedWith(ctx, lock, db.Transaction, nil, uncalled), "setup", "must not be nil")
}

func TestFencedWithReportsTheErrorOfTheWorkWhateverTheORMReturns(t *testing.T) {
	w := newWorld(t)
	lock, db := w.lock(), w.orm("pgx")
	for _, instead := range []error{nil, errors.New("the rollback failed")} {
		masking := func(work func(*gorm.DB) error, options ...*sql.TxOptions) error {
			if db.Transaction(work, options...) == nil {
				return nil
			}
			return instead
		}
		expect(t, tenure.FencedWith(ctx, lock, masking, exec, createAndFail), errOwn)
	}
}

func TestFencedWithLetsTheORMRetry(t *testing.T) {
	w := newWorld(t)
	db, results := w.orm("pgx"), []error{errOwn, nil}
	retrying := func(work func(*gorm.DB) error, options ...*sql.TxOptions) error {
		if db.Transaction(work, options...) == nil {
			return nil
		}
		return db.Transaction(work, options...)
	}
	expect(t, tenure.FencedWith(ctx, w.lock(), retrying, exec, createAnd(func(*gorm.DB) (err error) {
		err, results = results[0], results[1:]
		return err
	})), nil)
	expect(t, notes(w.db), 1)
}

// decorated is an application's own Handle.
type decorated struct {
	tenure.Handle
	fenced func(tenure.Database, func(*sql.Tx) error) error
}

func (d decorated) Fenced(_ context.Context, db tenure.Database, work func(*sql.Tx) error) error {
	return d.fenced(db, work)
}

func TestFencedWithTakesAnApplicationsOwnHandle(t *testing.T) {
	w := newWorld(t)
	lock, db := w.lock(), w.orm("pgx")
	double := decorated{fenced: func(_ tenure.Database, work func(*sql.Tx) error) error { return work(nil) }}
	expect(t, fencedWith(double, db, createAndFail), errOwn)
	expect(t, fencedWith(double, db, create), nil)
	redirected := decorated{lock, func(_ tenure.Database, work func(*sql.Tx) error) error {
		return lock.Fenced(ctx, w.db, work)
	}}
	expectError(t, fencedWith(redirected, db, uncalled), "setup", "unchanged")
	embedding := struct{ tenure.Handle }{lock}
	err := fencedWith(embedding, db, createAnd(func(*gorm.DB) error { w.replace(lock); return nil }))
	expect(t, kindOf(err), "not held")
	expect(t, notes(w.db), 1)
}

func TestFencedWithRefusesMariaDB(t *testing.T) {
	w := newWorld(t)
	db := openORM(gormmysql.New(gormmysql.Config{Conn: w.openMariaDB()}))
	expectError(t, fencedWith(w.lock(), db, uncalled), "setup", "needs PostgreSQL")
}

func TestOnlyTheFakeAcceptsGORMOnSQLite(t *testing.T) {
	w := newWorld(t)
	pool, lock := w.openSQLite(), w.lock()
	db := openORM(sqlite.New(sqlite.Config{Conn: pool}))
	fresh := func(tx *gorm.DB, statement string) error { return exec(tx, statement) }
	err := tenure.FencedWith(ctx, lock, db.Transaction, fresh, create)
	if w.fake == nil {
		expectError(t, err, "setup", "needs PostgreSQL")
		return
	}
	expect(t, err, nil)
	expect(t, fencedWith(lock, db, createAndFail), errOwn)
	expect(t, notes(pool), 1)
}

func TestOnlyTheFakeAcceptsAnOpenTransactionOfGORM(t *testing.T) {
	w := newWorld(t)
	lock, db := w.lock(), w.orm("pgx")
	outer := db.Begin()
	if w.fake == nil {
		expectError(t, fencedWith(lock, outer, uncalled), "setup", "outside any transaction")
	} else {
		expect(t, fencedWith(lock, outer, create), nil)
		expect(t, fencedWith(lock, outer, createAndFail), errOwn)
		expect(t, notes(outer.Statement.ConnPool), 1)
	}
	expect(t, outer.Rollback().Error, nil)
	expect(t, fencedWith(lock, db, create), nil)
	expect(t, notes(w.db), 1)
}

func TestRealFencedWithStopsWaitingForTheFirstCallWhenItsContextEnds(t *testing.T) {
	w := newWorld(t)
	lock, db := w.lock(), w.orm("pgx")
	waited := false
	slow := func(work func(*gorm.DB) error, options ...*sql.TxOptions) error {
		if !waited {
			waited = true
			short, stop := context.WithTimeout(ctx, 50*time.Millisecond)
			defer stop()
			expect(t, tenure.FencedWith(short, lock, db.Transaction, exec, uncalled), context.DeadlineExceeded)
		}
		return db.Transaction(work, options...)
	}
	expect(t, tenure.FencedWith(ctx, lock, slow, exec, create), nil)
}
