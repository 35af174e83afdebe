package tenure

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"slices"
	"sync/atomic"
)

// fence names a term in the functions of `tenure fence postgres`.
type fence struct {
	begin, pass string // statements that take the names, the generation and the holder
	names       []any
	flag        string // installs the fence for this term
	begun       atomic.Bool
}

func leaseFence(lease string) *fence {
	return &fence{
		begin: "SELECT tenure.begin_term($1, $2, $3)", pass: "SELECT tenure.pass($1, $2, $3)",
		names: []any{lease}, flag: "--lease " + lease,
	}
}

func lockFence(group, key string) *fence {
	return &fence{
		begin: "SELECT tenure.begin_lock($1, $2, $3, $4)", pass: "SELECT tenure.pass_lock($1, $2, $3, $4)",
		names: []any{group, key}, flag: "--group " + group,
	}
}

func shardFence(group string, number, count int) *fence {
	return &fence{
		begin: "SELECT tenure.begin_shard($1, $2, $3, $4, $5)",
		pass:  "SELECT tenure.pass_shard($1, $2, $3, $4, $5)",
		names: []any{group, number, count}, flag: "--group " + group,
	}
}

// group is the group that granted a lock or a worker.
func (c Claim) group() string {
	var told struct{ Group string }
	json.Unmarshal([]byte(c.document), &told) // readGrant has accepted it
	return told.Group
}

// Fenced calls work in one PostgreSQL transaction that has passed the trigger fence. It
// commits if work returns nil, and rolls back after an error or a panic; work must do
// neither. The first call begins the term, which locks out earlier holders. As with
// BeginTx, the end of ctx rolls the transaction back.
//
// The error is ErrNotHeld if the term has ended or the fence finds it stale, and nothing
// was then committed. It is a *SetupError if db is wrong or lacks the fence. Both wrap the
// driver's error. Other errors are returned unchanged, such as that of a lost commit.
func (t *Term) Fenced(ctx context.Context, db Database, work func(*sql.Tx) error) error {
	return t.fenced(ctx, t, db, work)
}

// Fenced is like Term.Fenced.
func (l *HeldLock) Fenced(ctx context.Context, db Database, work func(*sql.Tx) error) error {
	return l.term.Fenced(ctx, db, work)
}

// Fenced is like Term.Fenced. It still writes while the shard drains, unless ctx is the
// shard's own context, which a drain cancels.
func (s *Shard) Fenced(ctx context.Context, db Database, work func(*sql.Tx) error) error {
	return s.term.fenced(ctx, s, db, work)
}

func (t *Term) fenced(ctx context.Context, handle Handle, db Database, work func(*sql.Tx) error) error {
	switch {
	case work == nil:
		return errNilWork
	case t.fake:
		return unfenced(ctx, handle, db, work)
	}
	return t.fence.run(ctx, handle, db, work)
}

// unfenced is Fenced for tests: a transaction in any database, or a nil *sql.Tx if db is nil.
func unfenced(ctx context.Context, handle Handle, db Database, work func(*sql.Tx) error) error {
	if _, err := handle.Generation(); err != nil {
		return err
	}
	if pool, isPool := db.(*sql.DB); db == nil || (isPool && pool == nil) {
		return work(nil)
	}
	return transact(ctx, handle, db, nil, work)
}

func (f *fence) run(ctx context.Context, handle Handle, db Database, work func(*sql.Tx) error) error {
	if err := checkDatabase(ctx, db); err != nil {
		return blameLoss(handle, err)
	}
	if !f.begun.Load() {
		if err := f.beginTerm(ctx, handle, db); err != nil {
			return err
		}
	}
	called := false
	pass := func(tx *sql.Tx) error {
		if err := f.call(ctx, handle, tx, f.pass); err != nil {
			return err
		}
		called = true
		if err := work(tx); err != nil {
			return err
		}
		return checkCommittable(ctx, tx)
	}
	err := transact(ctx, handle, db, nil, pass)
	if called || sqlState(err) != termNotBegun {
		return err
	}
	// The term began in another database.
	if err := f.beginTerm(ctx, handle, db); err != nil {
		return err
	}
	return transact(ctx, handle, db, nil, pass)
}

func (f *fence) beginTerm(ctx context.Context, handle Handle, db Database) error {
	// At a stricter default level, one of two concurrent first calls would fail with 40001.
	options := &sql.TxOptions{Isolation: sql.LevelReadCommitted}
	err := transact(ctx, handle, db, options, func(tx *sql.Tx) error {
		// The wait for a frozen holder takes more than a second.
		if _, err := tx.ExecContext(ctx, "SET LOCAL statement_timeout = 0"); err != nil {
			return blameDatabaseKind(ctx, tx, err)
		}
		return f.call(ctx, handle, tx, f.begin)
	})
	if err == nil {
		f.begun.Store(true)
	}
	return err
}

// call runs f.begin or f.pass with a fresh generation.
func (f *fence) call(ctx context.Context, handle Handle, tx *sql.Tx, statement string) error {
	generation, err := handle.Generation()
	if err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, statement, append(slices.Clone(f.names), generation, handle.Holder())...)
	switch sqlState(err) {
	case nothingGuarded, guardLost, undefinedSchema, undefinedFunction:
		flags := f.flag
		if sqlState(err) == guardLost {
			flags += " --table TABLE"
		}
		why := "this database lacks the fence; run `tenure fence postgres " + flags + " | psql -v ON_ERROR_STOP=1`"
		return fmt.Errorf("%w: %w", &SetupError{why}, err)
	}
	return blameDatabaseKind(ctx, tx, err)
}

// transact runs body in a transaction, and turns the errors that a loss causes into ErrNotHeld.
func transact(
	ctx context.Context, handle Handle, db Database, options *sql.TxOptions, body func(*sql.Tx) error,
) error {
	tx, err := db.BeginTx(ctx, options)
	if err != nil {
		return blameLoss(handle, err)
	}
	defer tx.Rollback()
	if err = body(tx); err == nil {
		// Only the fence's verdict proves that a failed commit had no effect.
		err = tx.Commit()
	} else if tx.Rollback() != nil || errors.Is(err, context.Canceled) {
		// A successor may have terminated the session, or the loss has cancelled a context.
		err = blameLoss(handle, err)
	}
	if sqlState(err) == staleGeneration && !errors.Is(err, ErrNotHeld) {
		// EachTerm ignores ErrNotHeld, and the sidecar may see no loss.
		log.Printf("tenure: the fence refused the transaction: %v", err)
		return fmt.Errorf("%w: %w", notHeld("the fence refused the transaction"), err)
	}
	return err
}

// blameLoss adds ErrNotHeld to err if the handle is no longer held.
func blameLoss(handle Handle, err error) error {
	if setup := new(SetupError); errors.As(err, &setup) || errors.Is(err, ErrNotHeld) {
		return err
	}
	if _, lost := handle.Generation(); lost != nil {
		return fmt.Errorf("%w: %w", lost, err)
	}
	return err
}
