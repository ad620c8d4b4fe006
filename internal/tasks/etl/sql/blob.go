package sql

import (
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// WriteBlob writes the content of an attachment, which is the value of column c, to w. If c does
// not have a binary type, it returns a *RowError for rowIndex, the row's index in Statement.Rows.
func (c Column) WriteBlob(w io.Writer, rowIndex int, blob *load.Attachment) error {
	if c.Kind != Binary {
		return &RowError{rowIndex, fmt.Errorf("column %q cannot take the attachment %q: it needs a binary type", c.Name, blob.Name)}
	}
	content, err := blob.Open()
	if err == nil {
		defer content.Close() //nolint:errcheck // opened for reading only
		_, err = io.CopyN(w, content, blob.Size)
	}
	if err != nil {
		return fmt.Errorf("send the attachment %q: %w", blob.Name, err)
	}
	return nil
}
