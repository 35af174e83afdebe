package tenure

import (
	"context"
	"database/sql"
	"database/sql/driver"
)

// withSavepoints returns a pool whose transactions are savepoints on this connection. A test's
// own transaction then stays open, whereas BeginTx would make pgx end it and lib/pq fail.
func withSavepoints(connection singleConnection) (*sql.DB, error) {
	nested := savepoints{exec: executorOf(context.Background(), connection)}
	// The pool is closed before its caller gives up the connection. Using it only inside Raw
	// would deadlock a nested call.
	err := connection.Raw(func(raw any) error {
		nested.Conn = raw.(driver.Conn)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return sql.OpenDB(nested), nil
}

// savepoints is the connector, the connection and the transaction of such a pool.
type savepoints struct {
	driver.Conn
	exec executor
}

func (s savepoints) Connect(context.Context) (driver.Conn, error) { return s, nil }
func (s savepoints) Driver() driver.Driver                        { return nil }
func (s savepoints) Close() error                                 { return nil }
func (s savepoints) Begin() (driver.Tx, error)                    { return s, s.exec("SAVEPOINT tenure") }
func (s savepoints) Commit() error                                { return s.exec("RELEASE SAVEPOINT tenure") }

func (s savepoints) Rollback() error {
	if err := s.exec("ROLLBACK TO SAVEPOINT tenure"); err != nil {
		return err
	}
	return s.Commit()
}

// ExecContext keeps texts with several statements working, which cannot be prepared.
func (s savepoints) ExecContext(ctx context.Context, text string, values []driver.NamedValue) (driver.Result, error) {
	if direct, ok := s.Conn.(driver.ExecerContext); ok {
		return direct.ExecContext(ctx, text, values)
	}
	return nil, driver.ErrSkip
}

// CheckNamedValue keeps the driver's own types of arguments working.
func (s savepoints) CheckNamedValue(value *driver.NamedValue) error {
	if checker, ok := s.Conn.(driver.NamedValueChecker); ok {
		return checker.CheckNamedValue(value)
	}
	return driver.ErrSkip
}
