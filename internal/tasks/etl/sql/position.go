package sql

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// PositionTable is the table in which the destination stores progress. Each transform of a task has
// one row, which this package calls the task's row. Its columns are:
//   - task: the key, load.Options.Task;
//   - term: the term of the owner that last claimed the row;
//   - batch: the load.Checkpoint.Number of that owner's last batch, or 0 before its first;
//   - position: the load.Checkpoint.Position of the last batch, an opaque text from which the task
//     resumes in the change feed.
//
// Every transaction that writes data holds the lock on that row, which serializes the owners of a
// task.
const PositionTable = "rookery_position"

// evictAfter is how long a new owner waits for the previous owner to finish its batch.
const evictAfter = 5 * time.Second

func (d *Dialect) positionTable() *Table {
	return &Table{DeclaredName: PositionTable, NameParts: []string{PositionTable}, QuotedName: d.Quote(PositionTable)}
}

// bind replaces each question mark in text with the dialect's placeholder. It is only for this
// package's own statements.
func (d *Dialect) bind(text string) string {
	parts := strings.Split(text, "?")
	for i := 1; i < len(parts); i++ {
		parts[i] = d.Placeholder(i) + parts[i]
	}
	return strings.Join(parts, "")
}

// Begin connects, checks that the tables exist, creates PositionTable if possible, and claims the
// task's row for term. It returns load.ErrFenced if a later term has claimed it.
func (d *destination) Begin(ctx context.Context, term uint64) (resume load.Resume, err error) {
	if err := d.connect(ctx); err != nil {
		return resume, err
	}
	for _, t := range d.catalog.used {
		if _, err := d.describeTable(ctx, t); err != nil {
			return resume, err
		}
	}
	if d.hasPositionTable, err = d.ensurePositionTable(ctx); err != nil {
		return resume, fmt.Errorf("create %s: %w", PositionTable, err)
	}
	if resume.Guarantee, resume.Note, err = d.guarantee(ctx, d.hasPositionTable); err != nil || !d.hasPositionTable {
		return resume, err
	}
	if resume.Position, err = d.claimOrEvict(ctx, term); err != nil && !errors.Is(err, load.ErrFenced) {
		err = fmt.Errorf("claim the task in %s: %w", PositionTable, err)
	}
	d.position = resume.Position
	return resume, err
}

func (d *destination) positionTableExists(ctx context.Context) (bool, error) {
	columns, err := d.dialect.Columns(ctx, d.session, d.dialect.positionTable())
	return len(columns) > 0, err
}

// ensurePositionTable creates PositionTable if necessary, and reports whether it exists. It returns
// false without an error if the account may not create it.
func (d *destination) ensurePositionTable(ctx context.Context) (bool, error) {
	if exists, err := d.positionTableExists(ctx); exists || err != nil {
		return exists, err
	}
	_, err := d.session.Exec(ctx, d.dialect.CreatePositionTable)
	if err == nil || d.dialect.ClassifyError(err) == Denied {
		return err == nil, nil
	}
	if exists, _ := d.positionTableExists(ctx); exists { // Another task created it first.
		return true, nil
	}
	return false, err
}

// claimOrEvict is like claim, but does not wait forever for an owner that has stalled in a batch.
// If the dialect supports it, it terminates that owner's transaction after evictAfter. It
// reconnects first, because interrupting the first claim closes the session.
func (d *destination) claimOrEvict(ctx context.Context, term uint64) (string, error) {
	if d.dialect.EvictLockHolder == "" {
		return d.claim(ctx, term)
	}
	claimCtx, cancel := context.WithTimeout(ctx, evictAfter)
	defer cancel()
	if position, err := d.claim(claimCtx, term); err == nil || claimCtx.Err() == nil || ctx.Err() != nil {
		return position, err
	}
	if err := d.connect(ctx); err != nil {
		return "", err
	}
	// The error is ignored: if the account may not terminate the other transaction, the claim below
	// waits for it.
	_, _ = d.session.Exec(ctx, d.dialect.EvictLockHolder, d.task, int64(term))
	return d.claim(ctx, term)
}

// claim raises the term in the task's row, and returns the stored position. It waits for any batch
// in progress, so the position also reflects a commit whose response was lost.
func (d *destination) claim(ctx context.Context, term uint64) (position string, _ error) {
	err := d.transact(ctx, func() error {
		if _, err := d.session.Exec(ctx, d.dialect.InsertPositionRow, d.task); err != nil {
			return err
		}
		n, err := d.session.Exec(ctx,
			d.dialect.bind("UPDATE "+PositionTable+" SET term = ?, batch = 0 WHERE task = ? AND term <= ?"), int64(term),
			d.task, int64(term))
		if err != nil {
			return err
		}
		if n == 0 {
			return load.ErrFenced
		}
		position, err = d.readPositionColumn(ctx, "position")
		return err
	})
	return position, err
}

// readPositionColumn returns one column of the task's row in PositionTable.
func (d *destination) readPositionColumn(ctx context.Context, column string) (string, error) {
	rows, err := d.session.Query(ctx, d.dialect.bind("SELECT "+column+" FROM "+PositionTable+" WHERE task = ?"), d.task)
	if len(rows) == 0 {
		return "", err
	}
	return rows[0][0], err
}

// savePosition stores the checkpoint in the task's row, provided that the row still has the
// checkpoint's term and a lower batch number. It is the first statement of each batch. It returns
// load.ErrFenced if a later term has claimed the row, and a *bookkeepingError for any other
// failure. It does nothing if there is no PositionTable.
func (d *destination) savePosition(ctx context.Context, checkpoint load.Checkpoint) error {
	if !d.hasPositionTable {
		return nil
	}
	n, err := d.session.Exec(ctx,
		d.dialect.bind("UPDATE "+PositionTable+" SET batch = ?, position = ? WHERE task = ? AND term = ? AND batch < ?"),
		int64(checkpoint.Number), checkpoint.Position, d.task, int64(checkpoint.Term), int64(checkpoint.Number))
	if err == nil && n > 0 {
		return nil
	}
	if err == nil {
		var text string
		text, err = d.readPositionColumn(ctx, "term")
		if term, _ := strconv.ParseUint(text, 10, 64); term > checkpoint.Term {
			return load.ErrFenced
		}
	}
	if err == nil {
		err = errors.New("the task's row has changed since the last batch")
	}
	return &bookkeepingError{fmt.Errorf("save the position in %s: %w", PositionTable, err)}
}

// bookkeepingError is a failure of a statement that carries no document data: the statement that
// begins a transaction, or the one that saves the position. It is never attributed to a document,
// whatever error code the server returned.
type bookkeepingError struct{ error }

func (e *bookkeepingError) Unwrap() error { return e.error }

// guarantee returns the delivery guarantee, and a note that explains how to strengthen it.
//
// The guarantee is ExactlyOnce if the rows of a batch are committed atomically with the position,
// which needs PositionTable and tables that can roll back. Otherwise a batch may be written twice.
// That is harmless (Idempotent) if the repeated batch first deletes the rows of its documents, and
// leaves duplicates (AtLeastOnce) if an affected table is insert-only.
func (d *destination) guarantee(ctx context.Context, hasPositionTable bool) (_ load.Guarantee, note string, _ error) {
	var notes []string
	var unprotected []*Table // tables in which the rows of a batch may remain although the batch is sent again
	if !hasPositionTable {
		unprotected = slices.Clone(d.catalog.used)
		notes = append(notes, "The account may not create the table "+PositionTable+
			", so a batch can be sent twice and a former owner is not fenced. "+
			"Create it, grant SELECT, INSERT and UPDATE on it, then pause and resume the task: "+d.dialect.CreatePositionTable+";")
	}
	if d.dialect.NonTransactionalEngine != nil {
		for _, t := range d.catalog.used {
			engine, err := d.dialect.NonTransactionalEngine(ctx, d.session, t)
			if err != nil {
				return "", "", fmt.Errorf("describe the table %s: %w", t.QuotedName, err)
			}
			if engine != "" {
				unprotected = append(unprotected, t)
				notes = append(notes, fmt.Sprintf("The engine %s cannot roll back a failed batch: ALTER TABLE %s ENGINE = InnoDB;",
					engine, t.QuotedName))
			}
		}
	}
	note = strings.Join(notes, " ")
	switch {
	case note == "":
		return load.ExactlyOnce, "", nil
	case slices.ContainsFunc(unprotected, func(t *Table) bool { return t.InsertOnly }):
		return load.AtLeastOnce, note, nil
	}
	return load.Idempotent, note, nil
}
