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

// Render implements load.Destination. Deletes come first, from the last table to the first, and then inserts, from the first to the last: so a foreign key holds if
// the table that it refers to is declared earlier.
func (d *destination) Render(b *load.Batch) (load.Rendered, error) {
	var ids []string
	r := renderer{d: d, tables: map[*Table]*inserts{}}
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
	if err := refused.orNil(); err != nil {
		return nil, err
	}
	var all Statements
	for _, t := range slices.Backward(d.catalog.used) {
		if t.InsertOnly {
			continue
		}
		for some := range slices.Chunk(ids, d.dialect.IDsMax) {
			text, args := d.dialect.Delete(t, some)
			all = append(all, &Statement{Table: t, Text: text, args: args})
		}
	}
	for _, t := range d.catalog.declared {
		if in := r.tables[t]; in != nil {
			for _, s := range in.statements {
				s.Text = d.dialect.Insert(s)
			}
			all = append(all, in.statements...)
		}
	}
	return all, nil
}

type renderer struct {
	d      *destination
	tables map[*Table]*inserts
	names  []byte // of the row in hand

	target string // of the last row, with its table
	table  *Table
}

// inserts are the statements for one table.
type inserts struct {
	statements []*Statement
	open       map[string]*group // by the names of the members
}

// group is the statement that takes more rows of a shape.
type group struct {
	*Statement
	bytes int64
}

// add puts a row into a statement. Rows that are ordered do not overtake others of their table.
func (r *renderer) add(row Row, ordered bool) (err error) {
	if r.table == nil || r.target != row.row.Target {
		if r.table, err = r.d.catalog.find(row.row.Target); err != nil {
			return err
		}
		r.target = row.row.Target
	}
	size, err := r.inspect(row.row)
	if err != nil {
		return fmt.Errorf("table %s: %w", r.table.Declared, err)
	}
	in := r.tables[r.table]
	if in == nil {
		in = &inserts{open: map[string]*group{}}
		r.tables[r.table] = in
	}
	g := in.open[string(r.names)]
	if g == nil || r.full(g, size) || ordered && g.Statement != in.statements[len(in.statements)-1] {
		s, err := r.begin(row.row.Body.Root())
		if err != nil {
			return fmt.Errorf("table %s: %w", r.table.Declared, err)
		}
		g = &group{Statement: s}
		in.open[string(r.names)], in.statements = g, append(in.statements, s)
	}
	g.Rows, g.bytes = append(g.Rows, row), g.bytes+size+int64(len(row.ID))
	return nil
}

func (r *renderer) full(g *group, more int64) bool {
	d, rows := r.d.dialect, len(g.Rows)+1
	return d.RowsMax > 0 && (rows > d.RowsMax || rows*len(g.Columns) > d.ParametersMax || g.bytes+more > StatementBytesMax)
}

var (
	errNUL       = errors.New(`the text has the character U+0000, which PostgreSQL cannot store: remove it in the script, as with .replaceAll('\0', '')`)
	errSurrogate = errors.New("the text has half of a surrogate pair, which is not valid Unicode: check where the script cuts it, or use .toWellFormed()")
)

// inspect notes the names of a row, and returns its size unless it is one that no table takes.
func (r *renderer) inspect(row *load.Row) (int64, error) {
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
	r.names = r.names[:0]
	suspect := bytes.Contains(row.Body.Text(), []byte(`\u`)) // both kinds of character are escapes in a document
	for i := range body.Len() {
		name, v := body.Entry(i)
		if r.names = append(r.names, name.Raw()...); !suspect {
			continue
		}
		switch text := v.Bytes(nil); {
		case r.d.dialect.NoNUL && bytes.IndexByte(text, 0) >= 0:
			return 0, fmt.Errorf("column %.100s: %w", name.Raw(), errNUL)
		case !utf8.Valid(text):
			return 0, fmt.Errorf("column %.100s: %w", name.Raw(), errSurrogate)
		}
	}
	return size, nil
}

// begin returns an insert without rows, for those with the members of body.
func (r *renderer) begin(body jsondoc.Value) (*Statement, error) {
	d, t := r.d.dialect, r.table
	s := &Statement{Table: t, Columns: []string{t.IDColumn}}
	quoted, seen := []string{t.QuotedID}, map[string]bool{}
	for i := range body.Len() {
		member, _ := body.Entry(i)
		name := member.Str()
		if !r.d.keepCase {
			name = d.fold(name)
		}
		switch key := d.key(name); {
		case key == d.key(t.IDColumn), name == "@metadata":
			continue
		case !validName(name):
			return nil, fmt.Errorf("%.100q cannot be the name of a column", name)
		case seen[key]:
			return nil, fmt.Errorf("the row has the column %q twice, in different cases", name)
		default:
			seen[key] = true
		}
		s.Columns, s.members, quoted = append(s.Columns, name), append(s.members, i), append(quoted, d.Quote(name))
	}
	s.quoted = strings.Join(quoted, ", ")
	return s, nil
}
