package sql

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Render converts a batch to statements. The deletes come first, and visit the tables in the
// reverse of their order in the task's definition. The inserts follow, in the order of the
// definition. A foreign key therefore holds if the referenced table is declared before the table
// that refers to it.
func (d *destination) Render(b *load.Batch) (load.Rendered, error) {
	var ids []string
	r := renderer{dest: d, tables: map[*Table]*tableInserts{}}
	var refused refusals
	for i := range b.Changes {
		c := &b.Changes[i]
		if d.dialect.NoNUL && strings.IndexByte(c.ID, 0) >= 0 {
			refused.add(i, fmt.Errorf("the document's ID: %w", errNUL))
		}
		if c.Replaces {
			ids = append(ids, c.ID)
		}
		for j := range c.Rows {
			if err := r.add(Row{c.ID, i, &c.Rows[j]}, c.Revision); err != nil {
				refused.add(i, err)
			}
		}
	}
	if err := refused.asError(); err != nil {
		return nil, err
	}
	var statements Statements
	for _, t := range slices.Backward(d.catalog.used) {
		if t.InsertOnly {
			continue
		}
		for chunk := range slices.Chunk(ids, d.dialect.IDsMax) {
			text, args := d.dialect.Delete(t, chunk)
			statements = append(statements, &Statement{Table: t, Text: text, args: args})
		}
	}
	for _, t := range d.catalog.declared {
		if inserts := r.tables[t]; inserts != nil {
			for _, s := range inserts.statements {
				s.Text = d.dialect.Insert(s)
			}
			statements = append(statements, inserts.statements...)
		}
	}
	return statements, nil
}

// renderer distributes the rows of one batch over insert statements.
type renderer struct {
	dest   *destination
	tables map[*Table]*tableInserts
	// shape is the concatenated property names of the current row. Rows with the same shape have
	// the same columns, and can share a statement.
	shape []byte

	// target is the Target of the previous row, and renderer.table is the table that it names. They
	// save a lookup for consecutive rows with the same target.
	target string
	table  *Table
}

// tableInserts holds the insert statements for one table.
type tableInserts struct {
	statements []*Statement
	open       map[string]*openInsert // by shape (see renderer.shape)
}

// openInsert is the statement that further rows of the same shape are added to.
type openInsert struct {
	*Statement
	// bytes is the total size of the statement's rows, including their attachments and document
	// IDs.
	bytes int64
}

// add adds a row to an insert statement. Rows are normally grouped by shape, which can reorder
// them. If ordered is true, as it is for the rows of revisions, the row is inserted after all
// earlier rows of its table.
func (r *renderer) add(row Row, ordered bool) (err error) {
	if r.table == nil || r.target != row.output.Target {
		if r.table, err = r.dest.catalog.find(row.output.Target); err != nil {
			return err
		}
		r.target = row.output.Target
	}
	size, err := r.validateRow(row.output)
	if err != nil {
		return fmt.Errorf("table %s: %w", r.table.DeclaredName, err)
	}
	inserts := r.tables[r.table]
	if inserts == nil {
		inserts = &tableInserts{open: map[string]*openInsert{}}
		r.tables[r.table] = inserts
	}
	insert := inserts.open[string(r.shape)]
	if insert == nil || r.isFull(insert, size) || ordered && insert.Statement != inserts.statements[len(inserts.statements)-1] {
		s, err := r.newInsert(row.output.Body.Root())
		if err != nil {
			return fmt.Errorf("table %s: %w", r.table.DeclaredName, err)
		}
		insert = &openInsert{Statement: s}
		inserts.open[string(r.shape)], inserts.statements = insert, append(inserts.statements, s)
	}
	insert.Rows, insert.bytes = append(insert.Rows, row), insert.bytes+size+int64(len(row.ID))
	return nil
}

// isFull reports whether one more row of rowBytes would take the statement over a limit of the
// dialect.
func (r *renderer) isFull(insert *openInsert, rowBytes int64) bool {
	d, rows := r.dest.dialect, len(insert.Rows)+1
	return d.RowsMax > 0 && (rows > d.RowsMax || rows*len(insert.Columns) > d.ParametersMax || insert.bytes+rowBytes > StatementBytesMax)
}

var (
	errNUL       = errors.New(`the text has the character U+0000, which PostgreSQL cannot store: remove it in the script, as with .replaceAll('\0', '')`)
	errSurrogate = errors.New("the text has half of a surrogate pair, which is not valid Unicode: check where the script cuts it, or use .toWellFormed()")
)

// validateRow sets r.shape to the shape of row, and returns the row's size in bytes, including its
// attachments. It returns an error for a row that no table could store. The ID column, which the
// statement adds, counts toward ColumnsMax.
func (r *renderer) validateRow(row *load.Row) (int64, error) {
	body, size := row.Body.Root(), int64(len(row.Body.Text()))
	for _, blob := range row.Blobs {
		size += blob.Size
	}
	switch {
	case body.Kind() != jsondoc.Object:
		return 0, fmt.Errorf("a row must be an object, not %s", body.Kind())
	case size > RowBytesMax:
		return 0, fmt.Errorf("the row has %d bytes with its attachments, and the limit is %d", size, RowBytesMax)
	case body.Len() >= ColumnsMax:
		return 0, fmt.Errorf("the row has %d columns, and the limit is %d", body.Len()+1, ColumnsMax)
	}
	r.shape = r.shape[:0]
	// JSON text can contain NUL and lone surrogates only as \u escapes, so a row without such
	// escapes needs no check of its values.
	hasEscapes := bytes.Contains(row.Body.Text(), []byte(`\u`))
	for i := range body.Len() {
		name, v := body.Entry(i)
		if r.shape = append(r.shape, name.Raw()...); !hasEscapes {
			continue
		}
		switch text := v.Bytes(nil); {
		case r.dest.dialect.NoNUL && bytes.IndexByte(text, 0) >= 0:
			return 0, fmt.Errorf("column %.100s: %w", name.Raw(), errNUL)
		case !utf8.Valid(text):
			return 0, fmt.Errorf("column %.100s: %w", name.Raw(), errSurrogate)
		}
	}
	return size, nil
}

// newInsert returns an empty insert statement into r.table for rows with the same properties as
// body. The first column is the ID column, which always gets the document's ID, so a property with
// that name is ignored. @metadata is ignored too.
func (r *renderer) newInsert(body jsondoc.Value) (*Statement, error) {
	d, t := r.dest.dialect, r.table
	s := &Statement{Table: t, Columns: []string{t.IDColumn}}
	quoted, seen := []string{t.QuotedIDColumn}, map[string]bool{}
	for i := range body.Len() {
		property, _ := body.Entry(i)
		name := property.Str()
		if !r.dest.keepCase {
			name = d.fold(name)
		}
		switch key := d.columnKey(name); {
		case key == d.columnKey(t.IDColumn), name == "@metadata":
			continue
		case !isValidName(name):
			return nil, fmt.Errorf("%.100q cannot be the name of a column", name)
		case seen[key]:
			return nil, fmt.Errorf("the row has the column %q twice, in different cases", name)
		default:
			seen[key] = true
		}
		s.Columns, s.propertyIndexes, quoted = append(s.Columns, name), append(s.propertyIndexes, i), append(quoted, d.Quote(name))
	}
	s.quotedColumns = strings.Join(quoted, ", ")
	return s, nil
}
