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

// PositionTable has a row for each transform: task, term, batch and position. A transaction that writes rows holds the lock on it, so owners take turns.
const PositionTable = "rookery_position"

// evictAfter is how long a new owner lets the former one finish its batch.
const evictAfter = 5 * time.Second

func (d *Dialect) positions() *Table {
	return &Table{Declared: PositionTable, Parts: []string{PositionTable}, Quoted: d.Quote(PositionTable)}
}

// bind replaces each question mark in a statement of ours.
func (d *Dialect) bind(text string) string {
	parts := strings.Split(text, "?")
	for i := 1; i < len(parts); i++ {
		parts[i] = d.Placeholder(i) + parts[i]
	}
	return strings.Join(parts, "")
}

// Begin implements load.Destination.
func (d *destination) Begin(ctx context.Context, term uint64) (resume load.Resume, err error) {
	if err := d.connect(ctx); err != nil {
		return resume, err
	}
	for _, t := range d.catalog.used {
		if _, err := d.describe(ctx, t); err != nil {
			return resume, err
		}
	}
	if d.positioned, err = d.makePositions(ctx); err != nil {
		return resume, fmt.Errorf("create %s: %w", PositionTable, err)
	}
	if resume.Guarantee, resume.Note, err = d.guarantee(ctx, d.positioned); err != nil || !d.positioned {
		return resume, err
	}
	if resume.Position, err = d.claimOrEvict(ctx, term); err != nil && !errors.Is(err, load.ErrFenced) {
		err = fmt.Errorf("claim the task in %s: %w", PositionTable, err)
	}
	d.position = resume.Position
	return resume, err
}

func (d *destination) hasPositions(ctx context.Context) (bool, error) {
	columns, err := d.dialect.Columns(ctx, d.session, d.dialect.positions())
	return len(columns) > 0, err
}

// makePositions returns false if the table is missing, and the account may not create it.
func (d *destination) makePositions(ctx context.Context) (bool, error) {
	if has, err := d.hasPositions(ctx); has || err != nil {
		return has, err
	}
	_, err := d.session.Exec(ctx, d.dialect.CreatePosition)
	if err == nil || d.dialect.Cause(err) == Denied {
		return err == nil, nil
	}
	if has, _ := d.hasPositions(ctx); has { // another task was faster
		return true, nil
	}
	return false, err
}

// claimOrEvict does not wait for good behind an owner that froze within a batch.
func (d *destination) claimOrEvict(ctx context.Context, term uint64) (string, error) {
	if d.dialect.Evict == "" {
		return d.claim(ctx, term)
	}
	patient, cancel := context.WithTimeout(ctx, evictAfter)
	defer cancel()
	if position, err := d.claim(patient, term); err == nil || patient.Err() == nil || ctx.Err() != nil {
		return position, err
	}
	if err := d.connect(ctx); err != nil {
		return "", err
	}
	_, _ = d.session.Exec(ctx, d.dialect.Evict, d.task, int64(term)) // without the right to, it waits
	return d.claim(ctx, term)
}

// claim raises the term. It waits for a batch that is under way, so it also learns what became of a commit whose answer was lost.
func (d *destination) claim(ctx context.Context, term uint64) (position string, _ error) {
	err := d.transact(ctx, func() error {
		if _, err := d.session.Exec(ctx, d.dialect.AddPosition, d.task); err != nil {
			return err
		}
		n, err := d.session.Exec(ctx, d.dialect.bind("UPDATE "+PositionTable+" SET term = ?, batch = 0 WHERE task = ? AND term <= ?"), int64(term), d.task, int64(term))
		if err != nil {
			return err
		}
		if n == 0 {
			return load.ErrFenced
		}
		position, err = d.stored(ctx, "position")
		return err
	})
	return position, err
}

// stored returns a column of the task's row.
func (d *destination) stored(ctx context.Context, column string) (string, error) {
	rows, err := d.session.Query(ctx, d.dialect.bind("SELECT "+column+" FROM "+PositionTable+" WHERE task = ?"), d.task)
	if len(rows) == 0 {
		return "", err
	}
	return rows[0][0], err
}

// advance is the first statement of each batch.
func (d *destination) advance(ctx context.Context, at load.Checkpoint) error {
	if !d.positioned {
		return nil
	}
	n, err := d.session.Exec(ctx, d.dialect.bind("UPDATE "+PositionTable+" SET batch = ?, position = ? WHERE task = ? AND term = ? AND batch < ?"),
		int64(at.Number), at.Position, d.task, int64(at.Term), int64(at.Number))
	if err == nil && n > 0 {
		return nil
	}
	if err == nil {
		var text string
		text, err = d.stored(ctx, "term")
		if term, _ := strconv.ParseUint(text, 10, 64); term > at.Term {
			return load.ErrFenced
		}
	}
	if err == nil {
		err = errors.New("the task's row is not as the last batch left it")
	}
	return &ownError{fmt.Errorf("save the position in %s: %w", PositionTable, err)}
}

// ownError is no document's fault, whatever the server calls it.
type ownError struct{ error }

func (e *ownError) Unwrap() error { return e.error }

// guarantee says what a repeated batch does to the tables.
func (d *destination) guarantee(ctx context.Context, positioned bool) (_ load.Guarantee, note string, _ error) {
	var notes []string
	var exposed []*Table // that keep rows of a batch which is sent again
	if !positioned {
		exposed = slices.Clone(d.catalog.used)
		notes = append(notes, "The account may not create the table "+PositionTable+", so a batch can be sent twice and a former owner is not shut out. "+
			"Create it, grant SELECT, INSERT and UPDATE on it, then pause and resume the task: "+d.dialect.CreatePosition+";")
	}
	if d.dialect.WithoutTransactions != nil {
		for _, t := range d.catalog.used {
			engine, err := d.dialect.WithoutTransactions(ctx, d.session, t)
			if err != nil {
				return "", "", fmt.Errorf("describe the table %s: %w", t.Quoted, err)
			}
			if engine != "" {
				exposed = append(exposed, t)
				notes = append(notes, fmt.Sprintf("The engine %s cannot roll back a failed batch: ALTER TABLE %s ENGINE = InnoDB;", engine, t.Quoted))
			}
		}
	}
	note = strings.Join(notes, " ")
	switch {
	case note == "":
		return load.ExactlyOnce, "", nil
	case slices.ContainsFunc(exposed, func(t *Table) bool { return t.InsertOnly }):
		return load.AtLeastOnce, note, nil
	}
	return load.Idempotent, note, nil
}
