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
	name        string // an SQL expression for the name of the term, for FencedWith
	flag        string // installs the fence for this term
	begun       atomic.Bool
	beginning   atomic.Pointer[chan struct{}] // closed when the one begin step of FencedWith ends
}

func leaseFence(lease string) *fence {
	return &fence{
		begin: "SELECT tenure.begin_term($1, $2, $3)", pass: "SELECT tenure.pass($1, $2, $3)",
		names: []any{lease}, name: sqlText(lease), flag: "--lease " + lease,
	}
}

func lockFence(group, key string) *fence {
	return &fence{
		begin: "SELECT tenure.begin_lock($1, $2, $3, $4)", pass: "SELECT tenure.pass_lock($1, $2, $3, $4)",
		names: []any{group, key}, flag: "--group " + group,
		name: fmt.Sprintf("tenure.lock_name(%s, %s)", sqlText(group), sqlBytes(key)),
	}
}

func shardFence(group string, number, count int) *fence {
	return &fence{
		begin: "SELECT tenure.begin_shard($1, $2, $3, $4, $5)",
		pass:  "SELECT tenure.pass_shard($1, $2, $3, $4, $5)",
		names: []any{group, number, count}, flag: "--group " + group,
		name: fmt.Sprintf("tenure.shard_name(%s, %d, %d)", sqlText(group), number, count),
	}
}

// sqlBytes is a literal in which no ORM finds a quote or a parameter.
func sqlBytes(text string) string { return fmt.Sprintf("decode('%x','hex')", text) }

// The collation of convert_from would keep the fence's functions from using their index.
func sqlText(text string) string {
	return "convert_from(" + sqlBytes(text) + `,'UTF8') COLLATE "default"`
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
	return t.writer(t).fenced(ctx, db, work)
}

// Fenced is like Term.Fenced.
func (l *HeldLock) Fenced(ctx context.Context, db Database, work func(*sql.Tx) error) error {
	return l.term.Fenced(ctx, db, work)
}

// Fenced is like Term.Fenced. It still writes while the shard drains, unless ctx is the
// shard's own context, which a drain cancels.
func (s *Shard) Fenced(ctx context.Context, db Database, work func(*sql.Tx) error) error {
	return s.term.writer(s).fenced(ctx, db, work)
}

// writer is a handle with the fence of its term.
type writer struct {
	handle   Handle
	fence    *fence       // nil under a fake
	replaced func() error // only under a fake, where it stands for the fence's verdict
}

func (t *Term) writer(handle Handle) writer {
	if t.fake {
		return writer{handle: handle, replaced: t.replacedInFake}
	}
	return writer{handle: handle, fence: t.fence}
}

func (w writer) fenced(ctx context.Context, db Database, work func(*sql.Tx) error) error {
	if work == nil {
		return errNilWork
	}
	if call, isORM := db.(ormTransaction); isORM {
		return call.writeAs(ctx, w)
	}
	committable := func(tx *sql.Tx) error {
		if err := work(tx); err != nil {
			return err
		}
		return checkCommittable(ctx, tx)
	}
	if w.fence == nil {
		return w.unfenced(ctx, db, committable)
	}
	return w.fence.run(ctx, w.handle, db, committable)
}

func (f *fence) run(ctx context.Context, handle Handle, db Database, work func(*sql.Tx) error) error {
	if err := checkDatabase(ctx, db); err != nil {
		return blameLoss(handle, err)
	}
	begin := func() error { return f.beginTerm(ctx, handle, db) }
	return f.inTerm(begin, func(passed *bool) error {
		return transact(ctx, handle, db, nil, func(tx *sql.Tx) error {
			if err := f.call(ctx, handle, tx, f.pass); err != nil {
				return err
			}
			*passed = true
			return work(tx)
		})
	})
}

// inTerm calls write once the term has begun. write sets passed before it calls the program's
// work, which is never repeated.
func (f *fence) inTerm(begin func() error, write func(passed *bool) error) error {
	if !f.begun.Load() {
		if err := begin(); err != nil {
			return err
		}
	}
	passed := false
	if err := write(&passed); passed || sqlState(err) != termNotBegun {
		return err
	}
	// The term began in another database.
	f.begun.Store(false)
	if err := begin(); err != nil {
		return err
	}
	return write(&passed)
}

// At a stricter default level, one of two concurrent first calls would fail with 40001.
var beginOptions = sql.TxOptions{Isolation: sql.LevelReadCommitted}

// The wait for a frozen holder takes more than a second.
const noStatementTimeout = "SET LOCAL statement_timeout = 0"

func (f *fence) beginTerm(ctx context.Context, handle Handle, db Database) error {
	err := transact(ctx, handle, db, new(beginOptions), func(tx *sql.Tx) error {
		if err := executorOf(ctx, tx).run(noStatementTimeout); err != nil {
			return err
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
	return f.blameSetup(executorOf(ctx, tx).blameDatabaseKind(err))
}

// blameSetup explains the error, if any, of a call of the fence's functions.
func (f *fence) blameSetup(err error) error {
	switch sqlState(err) {
	case nothingGuarded, guardLost, undefinedSchema, undefinedFunction:
		flags := f.flag
		if sqlState(err) == guardLost {
			flags += " --table TABLE"
		}
		why := "this database lacks the fence; run `tenure fence postgres " + flags + " | psql -v ON_ERROR_STOP=1`"
		return fmt.Errorf("%w: %w", &SetupError{why}, err)
	}
	return err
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
	return blameFence(err)
}

// blameFence adds ErrNotHeld to the fence's refusal.
func blameFence(err error) error {
	if sqlState(err) == staleGeneration && !errors.Is(err, ErrNotHeld) {
		// EachTerm ignores ErrNotHeld, and the sidecar may see no loss.
		log.Printf("tenure: the fence refused the transaction: %v", err)
		return fmt.Errorf("%w: %w", notHeld("the fence refused the transaction"), err)
	}
	return err
}

// blameLoss adds ErrNotHeld to err if the handle is no longer held.
func blameLoss(handle Handle, err error) error {
	if _, setup := errors.AsType[*SetupError](err); setup || errors.Is(err, ErrNotHeld) {
		return err
	}
	if _, lost := handle.Generation(); lost != nil {
		return fmt.Errorf("%w: %w", lost, err)
	}
	return err
}
