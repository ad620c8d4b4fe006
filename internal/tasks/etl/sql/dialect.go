package sql

import "context"

// Dialect is what a kind of server does in its own way.
type Dialect struct {
	Quotes string // the characters that open and close a name
	// CaseSensitive says that names in quotes differ by their case, and that those without stand for their lower case.
	CaseSensitive bool
	NoNUL         bool // texts cannot hold U+0000
	// Placeholder returns the text for the n-th parameter, from 1.
	Placeholder func(n int) string

	// Delete returns the statement that deletes the rows of IDsMax documents at most.
	Delete func(t *Table, ids []string) (text string, args []any)
	IDsMax int
	// Insert returns the statement for the rows of s. These are within RowsMax, ParametersMax and StatementBytesMax, unless RowsMax is 0.
	Insert                 func(s *Statement) string
	RowsMax, ParametersMax int

	Begin, Commit, Rollback string
	// CreatePosition makes PositionTable. TryCreatePosition fails as that would, and leaves nothing behind after a rollback.
	CreatePosition, TryCreatePosition string
	// AddPosition inserts the row of the task, its one parameter, with the term 0, unless it is there.
	AddPosition string
	// Evict, if there is one, ends the transaction that has locked the row of a task (1) whose term is not above a term (2).
	Evict string
	// NoRows ends a SELECT of constants so that it has no result.
	NoRows string
	// Version returns one row with the server's product and version, and the account as GRANT names it.
	Version string

	// Connect opens a session with the server at one address.
	Connect func(ctx context.Context, address Address) (Session, error)
	// Columns describes a table. It returns none if the table does not exist, or is hidden from the account.
	Columns func(ctx context.Context, s Session, t *Table) ([]Column, error)
	// Indexed tells whether an index begins with the table's ID column. It is true if there is no telling, as for a view.
	Indexed func(ctx context.Context, s Session, t *Table) (bool, error)
	// WithoutTransactions, if there is one, returns the name of the table's storage engine if that cannot roll back.
	WithoutTransactions func(ctx context.Context, s Session, t *Table) (engine string, err error)
	Cause               func(err error) Cause
}

// Session is one connection. Its methods end soon after their context.
type Session interface {
	// Exec returns how many rows the statement has matched.
	Exec(ctx context.Context, text string, args ...any) (int64, error)
	// Query returns all values as text, and null as "".
	Query(ctx context.Context, text string, args ...any) ([][]string, error)
	// Insert runs s, with a Column for each of s.Columns. The error is a *RowError if it is known which row is wrong.
	Insert(ctx context.Context, s *Statement, columns []Column) error
	Close()
}
