package tenure

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
)

// SQLSTATEs of the fence and of PostgreSQL.
const (
	staleGeneration   = "FE001"
	termNotBegun      = "FE003"
	nothingGuarded    = "FE005"
	guardLost         = "FE006"
	invalidText       = "22P02"
	noTransaction     = "25P01"
	failedTransaction = "25P02"
	unknownSavepoint  = "3B001"
	undefinedSchema   = "3F000"
	undefinedFunction = "42883"
)

var (
	errNilDatabase   = &SetupError{"the database must not be nil: pass a *sql.DB or a *sql.Conn"}
	errInTransaction = &SetupError{"the connection is already in a transaction: " +
		"end it before Fenced, or move its statements into the function"}
	errNotPostgres = &SetupError{"Fenced needs PostgreSQL with lib/pq, pgx/stdlib or pgdriver; " +
		"for another database, pass Generation and Holder to its own fence"}
)

// Database is a *sql.DB or a *sql.Conn of PostgreSQL. The driver's errors must have the
// method SQLState, as those of lib/pq and pgx/stdlib do, or Field, as those of Bun's pgdriver do.
type Database interface {
	BeginTx(ctx context.Context, options *sql.TxOptions) (*sql.Tx, error)
}

// session is a transaction or a single connection.
type session interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// singleConnection is a *sql.Conn, or a type that embeds one. A pool has no Raw.
type singleConnection interface {
	session
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
	Raw(use func(driverConn any) error) error
}

type stateError interface {
	error
	SQLState() string
}

type fieldError interface {
	error
	Field(code byte) string
}

// sqlState is "" unless err comes from a PostgreSQL server.
func sqlState(err error) string {
	if reported, found := errors.AsType[stateError](err); found {
		return reported.SQLState()
	}
	if fields, found := errors.AsType[fieldError](err); found {
		return fields.Field('C')
	}
	return ""
}

// checkDatabase fails unless db can begin a transaction of its own.
func checkDatabase(ctx context.Context, db Database) error {
	if db == nil || db == (*sql.DB)(nil) || db == (*sql.Conn)(nil) {
		return errNilDatabase
	}
	connection, single := db.(singleConnection)
	if !single {
		return nil
	}
	// database/sql does not show an open transaction, and BeginTx would make lib/pq discard
	// it and pgx commit it. Two statements of one transaction have the same now().
	var began [2]string
	for i := range began {
		err := connection.QueryRowContext(ctx, "SELECT pg_catalog.now()::text").Scan(&began[i])
		if sqlState(err) == failedTransaction {
			return errInTransaction
		}
		if err != nil {
			return executorOf(ctx, connection).blameDatabaseKind(err)
		}
	}
	if began[0] == began[1] {
		return errInTransaction
	}
	return nil
}

// executor sends a statement without parameters in one session.
type executor func(statement string) error

func executorOf(ctx context.Context, one session) executor {
	return func(statement string) error {
		_, err := one.ExecContext(ctx, statement)
		return err
	}
}

// run sends one of the client's own statements.
func (exec executor) run(statement string) error { return exec.blameDatabaseKind(exec(statement)) }

// blameDatabaseKind explains the error, if any, of one of the client's own statements.
// Without an SQLSTATE, it comes either from a broken session or from another kind of database.
func (exec executor) blameDatabaseKind(err error) error {
	if err == nil || sqlState(err) != "" || exec("SELECT 1") != nil {
		return err
	}
	return fmt.Errorf("%w: %w", errNotPostgres, err)
}

// checkCommittable finds a failed statement, whose commit would be a rollback. It also finds
// a terminated session while the outcome is still certain.
func checkCommittable(ctx context.Context, tx *sql.Tx) error {
	_, err := tx.ExecContext(ctx, "SELECT 1")
	if sqlState(err) == failedTransaction {
		return fmt.Errorf("the transaction was rolled back, because the function ignored "+
			"the error of a statement; return that error: %w", err)
	}
	return err
}
