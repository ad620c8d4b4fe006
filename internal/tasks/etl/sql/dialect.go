package sql

import "context"

// Dialect describes the syntax and the behavior that differ between database servers.
type Dialect struct {
	Quotes string // the characters that open and close a quoted identifier
	// CaseSensitive means that quoted identifiers are case-sensitive, and that unquoted identifiers
	// are folded to lower case.
	CaseSensitive bool
	NoNUL         bool // strings cannot contain U+0000
	// Placeholder returns the placeholder for the n-th parameter, counting from 1.
	Placeholder func(n int) string

	// Delete returns the statement that deletes the rows of at most IDsMax documents.
	Delete func(t *Table, ids []string) (text string, args []any)
	IDsMax int
	// Insert returns the statement that inserts the rows of s. Render splits the rows of a batch so
	// that a statement stays within RowsMax, ParametersMax and StatementBytesMax. If RowsMax is 0,
	// none of the three limits applies.
	Insert                 func(s *Statement) string
	RowsMax, ParametersMax int

	// Begin, Commit and Rollback are the statements that start and end a transaction.
	Begin, Commit, Rollback string
	// CreatePositionTable is the statement that creates PositionTable. TryCreatePositionTable is a
	// statement that fails whenever CreatePositionTable would, but has no effect after a rollback;
	// Check uses it.
	CreatePositionTable, TryCreatePositionTable string
	// InsertPositionRow is the statement that inserts the task's row into PositionTable with term
	// 0, unless the row exists. Its only parameter is the row's key, load.Options.Task.
	InsertPositionRow string
	// EvictLockHolder is an optional statement that terminates the transaction that has locked a
	// task's row in PositionTable. Parameter 1 is the row's key, and parameter 2 is a term: the
	// statement has no effect if the row's term is higher.
	EvictLockHolder string
	// NoRowsSuffix is a suffix that makes a SELECT of constants return no rows.
	NoRowsSuffix string
	// VersionQuery is a query that returns one row with two columns: the server's product and
	// version, and the account as it is written in GRANT.
	VersionQuery string

	// Connect opens a session with the server at one address.
	Connect func(ctx context.Context, address Address) (Session, error)
	// Columns returns the columns of a table. It returns none if the table does not exist or is
	// hidden from the account.
	Columns func(ctx context.Context, s Session, t *Table) ([]Column, error)
	// HasIDIndex reports whether the table has an index that starts with the ID column. It returns
	// true if that cannot be determined, as for a view.
	HasIDIndex func(ctx context.Context, s Session, t *Table) (bool, error)
	// NonTransactionalEngine, which is optional, returns the name of the table's storage engine if
	// that engine cannot roll back.
	NonTransactionalEngine func(ctx context.Context, s Session, t *Table) (engine string, err error)
	// ClassifyError returns the cause of an error from a Session. It returns Unavailable for every
	// error that it does not recognize, including errors that do not come from the server.
	ClassifyError func(err error) Cause
}

// Session is one connection to a server. Its methods return soon after their context ends.
type Session interface {
	// Exec runs a statement, and returns the number of rows that it matched.
	Exec(ctx context.Context, text string, args ...any) (int64, error)
	// Query runs a query, and returns all values as strings. NULL is returned as "".
	Query(ctx context.Context, text string, args ...any) ([][]string, error)
	// Insert runs s. columns holds one Column for each of s.Columns. The error is a *RowError if
	// the failing row is known.
	Insert(ctx context.Context, s *Statement, columns []Column) error
	Close()
}
