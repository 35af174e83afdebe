package tenure

import (
	"context"
	"database/sql"
	"fmt"
	"reflect"
	"sync"
	"time"
)

const (
	// The begin step leaves a mark until its transaction ends, and the cast fails on that mark.
	ormBegin = "SELECT set_config('tenure.client_begin', 'outer transaction', true) " +
		"FROM tenure.begin_term(%s, %d, %s)"
	ormPass = "SELECT CAST(nullif(current_setting('tenure.client_begin', true), '') AS int) " +
		"FROM tenure.pass(%s, %d, %s)"
	// A successor waits a second before it terminates a session. So a holder that thaws after its
	// last write gets ErrNotHeld instead of a commit in doubt, and a quick call pays nothing.
	recheckAfter = 500 * time.Millisecond
)

var (
	errNilArgument      = &SetupError{"the handle, transact and exec must not be nil"}
	errOuterTransaction = &SetupError{"the ORM is already in a transaction: " +
		"call FencedWith outside any transaction, or move its statements into the function"}
	errExecOutside = &SetupError{"exec ran outside the transaction: " +
		"send the statement through its argument tx, not through the database"}
	errNotRun        = &SetupError{"transact returned nil before its function had returned: pass the ORM's own method"}
	errOtherDatabase = &SetupError{"FencedWith needs a handle whose Fenced passes its database on unchanged"}
)

// probed has the code of each exec that was found to use its transaction.
var probed sync.Map

// FencedWith is like Term.Fenced, for a transaction that an ORM opens and commits. transact is
// the ORM's method for that, and exec sends one statement through tx. With GORM:
//
//	exec := func(tx *gorm.DB, statement string) error { return tx.Exec(statement).Error }
//	err := tenure.FencedWith(ctx, lock, db.WithContext(ctx).Transaction, exec,
//		func(tx *gorm.DB) error { return tx.Save(&invoice).Error })
//
// Call it outside any transaction, and query only through tx. A handle's first call begins the
// term in a transaction of its own, and options apply only to that of work. ctx ends the wait
// for another goroutine's first call; the ORM needs it too.
//
// With a test's own double of a handle, it only calls transact with work.
func FencedWith[Tx any](
	ctx context.Context, handle Handle,
	transact func(func(Tx) error, ...*sql.TxOptions) error, exec func(tx Tx, statement string) error,
	work func(tx Tx) error, options ...*sql.TxOptions,
) error {
	switch {
	case work == nil:
		return errNilWork
	case handle == nil || transact == nil || exec == nil:
		return errNilArgument
	}
	// A handle of an unknown type may embed a real one, so only its Fenced can tell.
	return handle.Fenced(ctx, &ormCall[Tx]{transact, exec, work, options}, func(tx *sql.Tx) error {
		if tx != nil {
			return errOtherDatabase
		}
		return transact(work, options...)
	})
}

// ormTransaction is the Database by which FencedWith reaches the fence of a handle.
type ormTransaction interface {
	writeAs(ctx context.Context, w writer) error
}

// ormCall has the arguments of FencedWith.
type ormCall[Tx any] struct {
	transact func(func(Tx) error, ...*sql.TxOptions) error
	exec     func(Tx, string) error
	work     func(Tx) error
	options  []*sql.TxOptions
}

func (*ormCall[Tx]) BeginTx(context.Context, *sql.TxOptions) (*sql.Tx, error) {
	return nil, errOtherDatabase
}

func (c *ormCall[Tx]) writeAs(ctx context.Context, w writer) error {
	if w.fence == nil {
		return c.write(w.handle, func(exec executor, _ int64, work func() error) error {
			return w.passInFake(exec, work)
		})
	}
	begin := func() error { return w.fence.beginAlone(ctx, w.handle, func() error { return c.begin(w) }) }
	return w.fence.inTerm(begin, func(passed *bool) error {
		return c.write(w.handle, func(exec executor, generation int64, work func() error) error {
			err := w.callFence(exec, ormPass, generation)
			if sqlState(err) == invalidText {
				w.fence.begun.Store(false)
				return fmt.Errorf("%w: %w", errOuterTransaction, err)
			}
			if err != nil {
				return err
			}
			*passed = true
			return work()
		})
	})
}

// callFence sends ormBegin or ormPass.
func (w writer) callFence(exec executor, format string, generation int64) error {
	return w.fence.blameSetup(exec.run(fmt.Sprintf(format, w.fence.name, generation, sqlText(w.handle.Holder()))))
}

// beginAlone lets other callers wait for the first one without a connection, which a takeover
// would keep for more than a second. If that one fails, each of them tries for itself.
func (f *fence) beginAlone(ctx context.Context, handle Handle, begin func() error) error {
	if done := make(chan struct{}); f.beginning.CompareAndSwap(nil, &done) {
		defer close(done)
		defer f.beginning.Store(nil)
	} else if first := f.beginning.Load(); first != nil {
		select {
		case <-*first:
		case <-ctx.Done():
			return blameLoss(handle, ctx.Err())
		}
	}
	if f.begun.Load() {
		return nil
	}
	err := begin()
	if err == nil {
		f.begun.Store(true)
	}
	return err
}

func (c *ormCall[Tx]) begin(w writer) error {
	return c.transaction(w.handle, func(_ Tx, exec executor, generation int64) error {
		if err := exec.run(noStatementTimeout); err != nil {
			return err
		}
		return w.callFence(exec, ormBegin, generation)
	}, new(beginOptions))
}

// write runs the transaction of the work, which pass calls.
func (c *ormCall[Tx]) write(handle Handle, pass func(exec executor, generation int64, work func() error) error) error {
	return c.transaction(handle, func(tx Tx, exec executor, generation int64) error {
		began := sinceBoot()
		err := pass(exec, generation, func() error { return c.work(tx) })
		if err == nil && sinceBoot()-began > recheckAfter {
			_, err = handle.Generation()
		}
		return err
	}, c.options...)
}

// transaction runs body in one of the ORM's, and turns the errors that a loss causes into ErrNotHeld.
func (c *ormCall[Tx]) transaction(
	handle Handle, body func(tx Tx, exec executor, generation int64) error, options ...*sql.TxOptions,
) error {
	generation, err := handle.Generation()
	if err != nil {
		return err
	}
	var failure error
	returned := false
	err = c.transact(func(tx Tx) error {
		failure, returned = nil, false // the ORM may repeat this function
		exec := executor(func(statement string) error { return c.exec(tx, statement) })
		if failure = c.probe(exec); failure == nil {
			failure = body(tx, exec, generation)
		}
		returned = true
		return failure
	}, options...)
	switch {
	case failure != nil: // the ORM may report its failed rollback instead
		err = failure
	case returned: // only the fence's verdict proves that a failed commit had no effect
		return blameFence(err)
	case err == nil:
		return errNotRun
	}
	// Through an ORM, a terminated session has no error that tells it from others.
	return blameLoss(handle, blameFence(err))
}

// probe finds an exec that ignores tx. The fence would pass there, and the work commit unfenced.
func (c *ormCall[Tx]) probe(exec executor) error {
	code := reflect.ValueOf(c.exec).Pointer()
	if _, known := probed.Load(code); known {
		return nil
	}
	err := exec.run("SAVEPOINT tenure_probe")
	if err == nil {
		err = exec.run("RELEASE SAVEPOINT tenure_probe")
	}
	switch state := sqlState(err); {
	case err == nil:
		probed.Store(code, true)
	case state == noTransaction, state == unknownSavepoint:
		return fmt.Errorf("%w: %w", errExecOutside, err)
	}
	return err
}
