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

// rehearse takes the place of write in a dry run: documents are checked, and compared with those in the database.
func (c *committer) rehearse(entries []*entry) error {
	for _, e := range entries {
		if cmd, ok := e.command.(*database.Restore); ok {
			id := e.id
			if e.generated {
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
	return db.View(func(tx *storage.ReadTx) error {
		for _, e := range entries {
			if cmd, ok := e.command.(*database.Restore); ok {
				if err := cmd.Foresee(tx, db.Store()); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// RetypedColumns reads a table to its end, and returns the columns whose Suggested type an import must be told to give all their rows one type. Other files are not read.
// What is wrong with the file is left to the import to report: the error is that of ctx.
func RetypedColumns(ctx context.Context, file io.Reader, o dump.ReadOptions) (columns []dump.Column, err error) {
	r, err := dump.Open(file, o)
	if err != nil {
		return nil, ctx.Err()
	}
	defer func() { _ = r.Close() }() // it gives memory back, and has no errors
	for r.Form() == dump.CSV && ctx.Err() == nil {
		_, err := r.Next()
		if _, bad := errors.AsType[*dump.ItemError](err); err != nil && !bad {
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
