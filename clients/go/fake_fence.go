package tenure

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
)

// Under a fake, this takes the place of the fence's statements. PostgreSQL and SQLite accept it,
// but not MySQL, MariaDB, SQL Server or Oracle.
const fakePass = "SELECT CAST(1 AS text)"

// replacedInFake is ErrNotHeld after Lose. A handle that was only told to stop is not replaced.
func (t *Term) replacedInFake() error {
	claim := t.query()
	if claim.reason != "lost" {
		return nil
	}
	t.hear(claim)
	return claim.why
}

// unfenced is Fenced under a fake.
func (w writer) unfenced(ctx context.Context, db Database, work func(*sql.Tx) error) error {
	switch err := checkDatabase(ctx, db); {
	// In SQLite, a savepoint works both inside and outside a transaction.
	case errors.Is(err, errInTransaction), errors.Is(err, errNotPostgres):
		nested, err := withSavepoints(db.(singleConnection))
		if err != nil {
			return err
		}
		defer nested.Close()
		db = nested
	case err != nil:
		return blameLoss(w.handle, err)
	}
	return transact(ctx, w.handle, db, nil, func(tx *sql.Tx) error {
		if _, err := w.handle.Generation(); err != nil {
			return err
		}
		return w.passInFake(executorOf(ctx, tx), func() error { return work(tx) })
	})
}

// passInFake calls work in a transaction that is open, and fails if that must be rolled back.
func (w writer) passInFake(exec executor, work func() error) error {
	if err := exec.run(fakePass); err != nil {
		return err
	}
	err := work()
	switch lost := w.replaced(); {
	case lost == nil || errors.Is(err, ErrNotHeld):
		return err
	case err == nil:
		return lost
	default:
		return fmt.Errorf("%w: %w", lost, err)
	}
}
