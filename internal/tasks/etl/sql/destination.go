package sql

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// destination is the load.Destination for a relational database.
type destination struct {
	dialect  *Dialect
	catalog  *catalog
	keepCase bool // keep the case of property names when they are used as column names
	// task is load.Options.Task, the key of this transform's row in PositionTable.
	task     string
	settings *Settings

	// Render, which may run concurrently with Load, does not use the following fields.
	session          Session // nil if not connected
	hasPositionTable bool    // Begin has found or created PositionTable
	// position is the position that this destination last read from or committed to PositionTable.
	// reconnectIfDropped compares it with the stored one.
	position string
}

// New returns a destination for the server that settings describe. It does not connect.
func New(dialect *Dialect, settings *Settings, o load.Options) (load.Destination, error) {
	c, err := newCatalog(dialect, &o)
	if err != nil {
		return nil, err
	}
	if seconds := o.Definition.CommandTimeout; seconds != nil {
		settings.CommandTimeout = time.Duration(*seconds) * time.Second
	}
	return &destination{dialect: dialect, catalog: c, keepCase: o.Definition.QuoteTables, task: o.Task, settings: settings}, nil
}

// Close closes the session, if there is one.
func (d *destination) Close() {
	if d.session != nil {
		d.session.Close()
		d.session = nil
	}
}

// connect opens a new session with the first host that responds.
func (d *destination) connect(ctx context.Context) error {
	d.Close()
	var errs []error
	for _, address := range d.settings.Hosts {
		connectCtx, cancel := context.WithTimeout(ctx, d.settings.ConnectTimeout)
		s, err := d.dialect.Connect(connectCtx, address)
		if err != nil && connectCtx.Err() != nil && ctx.Err() == nil {
			err = fmt.Errorf("no response within %v", d.settings.ConnectTimeout)
		}
		if cancel(); err == nil {
			d.session = timeoutSession{s, d.settings.CommandTimeout}
			return nil
		}
		errs = append(errs, fmt.Errorf("connect to %s: %w", address, err))
	}
	return errors.Join(errs...)
}

// transact runs work in a transaction. It commits if work succeeds, and rolls back otherwise.
func (d *destination) transact(ctx context.Context, work func() error) error {
	_, err := d.session.Exec(ctx, d.dialect.Begin)
	if err != nil {
		err = &bookkeepingError{fmt.Errorf("begin a transaction: %w", err)}
	} else {
		err = work()
	}
	if err == nil {
		_, err = d.session.Exec(ctx, d.dialect.Commit)
	}
	if err != nil {
		rollbackCtx, cancel := context.WithTimeout(ctx, rollbackTimeout)
		defer cancel()
		if _, err := d.session.Exec(rollbackCtx, d.dialect.Rollback); err != nil {
			d.session.Close() // Closing also rolls back, and makes all later statements fail.
		}
	}
	return err
}

// timeoutSession applies a timeout to each statement of a session.
type timeoutSession struct {
	Session
	timeout time.Duration // 0 means no timeout
}

// withTimeout calls run with the session's timeout. If the timeout expires, it returns a
// *load.BusyError, which makes the task send smaller batches.
func (t timeoutSession) withTimeout(ctx context.Context, run func(context.Context) error) error {
	if t.timeout == 0 {
		return run(ctx)
	}
	timeoutCtx, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	err := run(timeoutCtx)
	if err != nil && timeoutCtx.Err() != nil && ctx.Err() == nil {
		return &load.BusyError{
			Err: fmt.Errorf("no response within the CommandTimeout of %v: look for locks, and for an index on the ID column", t.timeout),
		}
	}
	return err
}

func (t timeoutSession) Exec(ctx context.Context, text string, args ...any) (n int64, _ error) {
	err := t.withTimeout(ctx, func(ctx context.Context) (err error) {
		n, err = t.Session.Exec(ctx, text, args...)
		return err
	})
	return n, err
}

func (t timeoutSession) Query(ctx context.Context, text string, args ...any) (rows [][]string, _ error) {
	err := t.withTimeout(ctx, func(ctx context.Context) (err error) {
		rows, err = t.Session.Query(ctx, text, args...)
		return err
	})
	return rows, err
}

func (t timeoutSession) Insert(ctx context.Context, s *Statement, columns []Column) error {
	return t.withTimeout(ctx, func(ctx context.Context) error { return t.Session.Insert(ctx, s, columns) })
}
