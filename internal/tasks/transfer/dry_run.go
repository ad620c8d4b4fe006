package transfer

import (
	"context"
	"errors"
	"io"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
)

// dryRunWrite replaces writeCommands in a dry run. It validates the documents and, if the import
// has a database, compares them with those in it. If the server would generate a document's ID, the
// number 1 is appended to the ID prefix to get an ID to validate.
func (c *committer) dryRunWrite(ctx context.Context, entries []*entry) error {
	for _, e := range entries {
		if cmd, ok := e.command.(*database.Restore); ok {
			id := e.id
			if e.hasGeneratedID {
				id += "1"
			}
			if err := docstore.CheckPut(id, cmd.In.Put.Data); err != nil {
				return err
			}
		}
	}
	db := c.importer.db
	if db == nil {
		return nil
	}
	return db.ViewContext(ctx, func(tx *storage.ReadTx) error {
		for _, e := range entries {
			if cmd, ok := e.command.(*database.Restore); ok {
				if err := cmd.DryRun(ctx, tx, db.Store()); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// RetypedColumns reads a CSV file to its end, and returns the columns whose type an import would
// infer wrongly from the first rows. The import must be given the Suggested type of each, so that
// all rows get the same type. RetypedColumns does not read other formats. Errors in the file are
// left for the import to report; the only error is ctx.Err().
func RetypedColumns(ctx context.Context, file io.Reader, o dump.ReadOptions) (columns []dump.Column, err error) {
	r, err := dump.Open(file, o)
	if err != nil {
		return nil, ctx.Err()
	}
	defer func() { _ = r.Close() }() // only releases memory, and never fails
	for r.Format() == dump.CSV && ctx.Err() == nil {
		_, err := r.Next()
		if _, isItemErr := errors.AsType[*dump.ItemError](err); err != nil && !isItemErr {
			break
		}
	}
	for _, c := range r.Report().Columns {
		if c.Suggested != c.Type && c.Suggested != dump.AutoType {
			columns = append(columns, c)
		}
	}
	return columns, ctx.Err()
}
