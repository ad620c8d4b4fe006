package sql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Check verifies the connection, the tables and the account's privileges. It tests a privilege by
// running a statement that matches no row, because only the server knows the combined effect of
// roles and policies.
func (d *destination) Check(ctx context.Context) load.Report {
	// Work on a copy of the destination with its own session, so that the session of d is not
	// disturbed.
	c := checker{destination: &destination{dialect: d.dialect, catalog: d.catalog, keepCase: d.keepCase, settings: d.settings}}
	defer c.Close()
	if err := c.run(ctx); err != nil && c.report.Reachable {
		c.report.Missing = append(c.report.Missing, "The check could not finish: "+err.Error())
	} else if err != nil {
		c.report.Error = err.Error()
	}
	c.report.Note = strings.TrimSpace(strings.Join(c.notes, " "))
	return c.report
}

// checker holds the state of one call to Check.
type checker struct {
	*destination
	// account is the name of the connected account, in the form that a GRANT statement needs.
	account string
	report  load.Report
	// notes collects the sentences that become report.Note.
	notes []string
}

func (c *checker) run(ctx context.Context) error {
	if err := c.connect(ctx); err != nil {
		return err
	}
	rows, err := c.session.Query(ctx, c.dialect.VersionQuery)
	if err != nil || len(rows) != 1 || len(rows[0]) != 2 {
		return fmt.Errorf("query the version: %w", cmp.Or(err, errors.New("unexpected result")))
	}
	c.report.Reachable, c.report.Server, c.account = true, rows[0][0], rows[0][1]
	hasPositionTable, err := c.checkPositionTable(ctx)
	if err != nil {
		return err
	}
	var note string
	if c.report.Guarantee, note, err = c.guarantee(ctx, hasPositionTable); err != nil {
		return err
	}
	c.notes = append(c.notes, note)
	for _, t := range c.catalog.used {
		if err := c.checkTable(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

// checkPositionTable reports whether the task will have a position table: either it exists, or the
// account may create it. If it exists, checkPositionTable also adds any missing privileges on it to
// the report.
func (c *checker) checkPositionTable(ctx context.Context) (bool, error) {
	exists, err := c.positionTableExists(ctx)
	if err != nil {
		return false, err
	}
	if !exists {
		return c.isAllowed(ctx, c.dialect.TryCreatePositionTable)
	}
	return true, c.checkPrivileges(ctx, c.dialect.positionTable(), []privilege{
		{"SELECT", "SELECT term, position FROM " + PositionTable + " WHERE 1 = 0"},
		{"INSERT", "INSERT INTO " + PositionTable + " (task, term, batch, position) SELECT '', 0, 0, '' " + c.dialect.NoRowsSuffix},
		{"UPDATE", "UPDATE " + PositionTable + " SET term = 0, batch = 0, position = '' WHERE 1 = 0"},
	})
}

// checkTable adds to the report whatever the task lacks for t: the table itself, its ID column, or
// privileges. It adds a note if deletes would scan the table. It returns an error only if the check
// itself fails.
func (c *checker) checkTable(ctx context.Context, t *Table) error {
	_, err := c.describeTable(ctx, t)
	if missing, ok := errors.AsType[*missingError](err); ok {
		c.report.Missing = append(c.report.Missing, unicode15.ToUpper(missing.message[:1])+missing.message[1:])
		return nil
	}
	if err != nil {
		return err
	}
	needed := []privilege{{"INSERT", fmt.Sprintf("INSERT INTO %s (%s) SELECT NULL %s", t.QuotedName, t.QuotedIDColumn, c.dialect.NoRowsSuffix)}}
	if t.InsertOnly {
		return c.checkPrivileges(ctx, t, needed)
	}
	needed = append(needed,
		privilege{"DELETE", fmt.Sprintf("DELETE FROM %s WHERE 1 = 0", t.QuotedName)},
		// the WHERE clause of a DELETE reads the ID column
		privilege{"SELECT", fmt.Sprintf("SELECT %s FROM %s WHERE 1 = 0", t.QuotedIDColumn, t.QuotedName)})
	if err := c.checkPrivileges(ctx, t, needed); err != nil {
		return err
	}
	indexed, err := c.dialect.HasIDIndex(ctx, c.session, t)
	if err == nil && !indexed {
		c.notes = append(c.notes,
			fmt.Sprintf("Each batch scans the table %s, as its ID column has no index: CREATE INDEX %s ON %[1]s (%[3]s);",
				t.QuotedName, c.dialect.Quote(t.NameParts[len(t.NameParts)-1]+"_document"), t.QuotedIDColumn))
	}
	return err
}

// privilege is the name of an SQL privilege, and a statement that needs it but changes no row.
type privilege struct{ name, statement string }

func (c *checker) checkPrivileges(ctx context.Context, t *Table, privileges []privilege) error {
	for _, p := range privileges {
		allowed, err := c.isAllowed(ctx, p.statement)
		if err != nil {
			return fmt.Errorf("try %s on %s: %w", p.name, t.QuotedName, err)
		}
		if !allowed {
			c.report.Missing = append(c.report.Missing,
				fmt.Sprintf("The account lacks the %s privilege on %s: GRANT %[1]s ON %[2]s TO %[3]s;", p.name, t.QuotedName, c.account))
		}
	}
	return nil
}

// errRollBack makes transact roll back a statement that succeeded.
var errRollBack = errors.New("tried")

// isAllowed reports whether the account may run statement. It runs the statement and rolls it back.
// A failure that the dialect classifies as BadRow counts as allowed, because only Denied means a
// missing privilege. A failure classified as Unavailable is returned as an error.
func (c *checker) isAllowed(ctx context.Context, statement string) (bool, error) {
	err := c.transact(ctx, func() error {
		_, err := c.session.Exec(ctx, statement)
		return cmp.Or(err, errRollBack)
	})
	if cause := c.dialect.ClassifyError(err); cause != Unavailable || errors.Is(err, errRollBack) {
		return cause != Denied, nil
	}
	return false, err
}
