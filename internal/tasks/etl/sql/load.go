package sql

import (
	"context"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Load runs the statements of a batch and updates the position, in one transaction.
func (d *destination) Load(ctx context.Context, r load.Rendered, checkpoint load.Checkpoint) error {
	if d.session == nil {
		return errors.New("not connected to the destination")
	}
	statements, _ := r.(Statements)
	if len(statements) == 0 && !d.hasPositionTable {
		return nil
	}
	if err := d.reconnectIfDropped(ctx); err != nil {
		return err
	}
	columns, err := d.resolveColumns(ctx, statements)
	if err != nil {
		return err
	}
	var failedStatement *Statement
	err = d.transact(ctx, func() error {
		err := d.savePosition(ctx, checkpoint)
		for i := 0; err == nil && i < len(statements); i++ {
			if failedStatement = statements[i]; failedStatement.Rows == nil {
				_, err = d.session.Exec(ctx, failedStatement.Text, failedStatement.args...)
			} else {
				err = d.session.Insert(ctx, failedStatement, columns[i])
			}
		}
		if err == nil {
			failedStatement = nil
		}
		return err
	})
	if err == nil {
		d.position = checkpoint.Position
	}
	return d.convertError(err, failedStatement)
}

// reconnectIfDropped replaces a connection that a server or a firewall dropped while it was idle.
// That does not count as a failure of the task.
func (d *destination) reconnectIfDropped(ctx context.Context) error {
	_, err := d.session.Exec(ctx, "SELECT 1")
	if _, busy := errors.AsType[*load.BusyError](err); busy || err == nil {
		return err
	}
	if err := d.connect(ctx); err != nil || !d.hasPositionTable {
		return err
	}
	position, err := d.readPositionColumn(ctx, "position")
	// The position can differ if the new connection reached a standby that lacks the last commits.
	// The task must then resume through Begin.
	if err == nil && position != d.position {
		err = fmt.Errorf("the position in %s has changed since the last batch", PositionTable)
	}
	if err != nil {
		d.Close()
	}
	return err
}

// convertError prepares the error of a batch's transaction for the task. s is the statement that
// failed, or nil if the failure was outside the batch's statements. A *bookkeepingError and
// load.ErrFenced are returned unchanged. Any other error gets the name of the failed operation, and
// becomes a *load.RefusedError if the content of documents caused it.
func (d *destination) convertError(err error, s *Statement) error {
	if _, isBookkeeping := errors.AsType[*bookkeepingError](err); isBookkeeping || err == nil || errors.Is(err, load.ErrFenced) {
		return err
	}
	switch {
	case s == nil:
		err = fmt.Errorf("commit: %w", err) // deferred constraints fail here
	case s.Rows == nil:
		err = fmt.Errorf("delete from %s: %w", s.Table.DeclaredName, err)
	default:
		err = fmt.Errorf("insert into %s: %w", s.Table.DeclaredName, err)
	}
	if row, ok := errors.AsType[*RowError](err); ok && s != nil {
		return &load.RefusedError{Changes: map[int]error{s.Rows[row.Row].changeIndex: err}, Err: err}
	}
	if d.dialect.ClassifyError(err) == BadRow {
		return &load.RefusedError{Err: err}
	}
	return err
}

// tableSchema holds the columns of a table, indexed by Dialect.columnKey, and their names for "did
// you mean" suggestions.
type tableSchema struct {
	byColumnKey map[string]Column
	names       []string
}

// missingError describes a table or column that has to be added to the database.
type missingError struct{ message string }

func (e *missingError) Error() string { return e.message }

// describeTable queries the server for the columns of t. It returns a *missingError if the table or
// its ID column does not exist.
func (d *destination) describeTable(ctx context.Context, t *Table) (*tableSchema, error) {
	columns, err := d.dialect.Columns(ctx, d.session, t)
	if err != nil {
		return nil, fmt.Errorf("describe the table %s: %w", t.QuotedName, err)
	}
	if len(columns) == 0 {
		return nil, &missingError{fmt.Sprintf("the table %s does not exist, or the account cannot see it: create it with a column %s for the document ID%s",
			t.QuotedName, t.QuotedIDColumn, d.caseHint(t.QuotedName))}
	}
	schema := &tableSchema{byColumnKey: map[string]Column{}}
	for _, c := range columns {
		schema.byColumnKey[d.dialect.columnKey(c.Name)], schema.names = c, append(schema.names, c.Name)
	}
	if _, ok := schema.byColumnKey[d.dialect.columnKey(t.IDColumn)]; !ok {
		return nil, &missingError{fmt.Sprintf("the table %s has no column %s for the document ID%s",
			t.QuotedName, t.QuotedIDColumn, suggestName(t.IDColumn, schema.names, ": add it, or correct DocumentIdColumn"))}
	}
	return schema, nil
}

// caseHint returns advice to append to the error for a table or column that was not found, if
// QuoteTables has kept the name from being folded to lower case. Otherwise it returns "".
func (d *destination) caseHint(name string) string {
	if !d.keepCase || d.dialect.fold(name) == name {
		return ""
	}
	return " (if its name is in lower case, set QuoteTables to false)"
}

// resolveColumns returns, for each statement, the server's description of the columns that it
// inserts into; the element for a delete is nil. It refuses all documents that use a column missing
// from their table. It queries the schema for every batch, because tables can be altered at any
// time.
func (d *destination) resolveColumns(ctx context.Context, statements []*Statement) (_ [][]Column, err error) {
	all, schemas := make([][]Column, len(statements)), map[*Table]*tableSchema{}
	var refused refusals
	for i, s := range statements {
		if s.Rows == nil {
			continue
		}
		if schemas[s.Table] == nil {
			if schemas[s.Table], err = d.describeTable(ctx, s.Table); err != nil {
				return nil, err
			}
		}
		if all[i], err = d.statementColumns(s, schemas[s.Table]); err != nil {
			for _, row := range s.Rows {
				refused.add(row.changeIndex, err)
			}
		}
	}
	return all, refused.asError()
}

// statementColumns looks up each of s.Columns in table, and fails at the first one that is missing.
func (d *destination) statementColumns(s *Statement, table *tableSchema) ([]Column, error) {
	columns := make([]Column, len(s.Columns))
	for i, name := range s.Columns {
		var ok bool
		if columns[i], ok = table.byColumnKey[d.dialect.columnKey(name)]; ok {
			continue
		}
		advice := suggestName(name, table.names, ": add it, or leave it out in the script")
		if _, existsInLowerCase := table.byColumnKey[d.dialect.fold(name)]; existsInLowerCase {
			advice += d.caseHint(name)
		}
		return nil, fmt.Errorf("the table %s has no column %q%s", s.Table.QuotedName, name, advice)
	}
	return columns, nil
}
