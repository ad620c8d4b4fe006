package parquet

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"time"

	pq "github.com/parquet-go/parquet-go"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// fileNameBytes is the length of the names that newFile generates, without their folder.
const fileNameBytes = len("20060102T150405Z-0123456789abcdef01234567.parquet")

// file holds the rows of one partition of a table.
type file struct {
	name     string
	content  objstore.Content
	idColumn string
	columns  []column
	rows     []row
}

// files is a rendered batch.
type files []*file

// newFile encodes rows as a file in folder. Its name is the modification time of the first row's
// document, and a hash of the file's content.
func newFile(folder, idColumn string, columns []column, rows []row) (*file, error) {
	f := &file{idColumn: idColumn, columns: columns, rows: rows}
	var out bytes.Buffer
	if err := f.write(&out); err != nil {
		return nil, err
	}
	f.content = objstore.Bytes(out.Bytes())
	f.name = fmt.Sprintf("%s/%s-%x.parquet", folder, rows[0].change.LastModified.UTC().Format("20060102T150405Z"), f.content.SHA256[:12])
	return f, nil
}

// write encodes the file. Parquet marks nulls with definition levels: a value in an optional column
// has level 1, and a null has level 0. The ID and time columns are required, and so always have
// level 0.
func (f *file) write(out io.Writer) error {
	group := pq.Group{f.idColumn: pq.String(), secondsColumn: pq.Int(64), timeColumn: kindTimestamp.schemaNode()}
	for _, c := range f.columns {
		group[c.name] = pq.Optional(c.kind.schemaNode())
	}
	schema := pq.NewSchema("row", group)
	columnIndexes := map[string]int{}
	for i, field := range schema.Fields() {
		columnIndexes[field.Name()] = i
	}
	// Snappy, plain encoding and version 1 pages have the widest support. The library defaults to
	// version 2 pages and a delta encoding for strings, which older versions of Spark cannot read.
	// The statistics in a page's header would repeat a large value four times. Readers use the footer.
	w := pq.NewWriter(out, schema, pq.Compression(&pq.Snappy), pq.DataPageVersion(1), pq.DefaultEncodingFor(pq.ByteArray, &pq.Plain),
		pq.DataPageStatistics(!f.hasLargeRow()))
	values := []pq.Row{make(pq.Row, len(group))}
	put := func(name string, v pq.Value, definitionLevel int) {
		i := columnIndexes[name]
		values[0][i] = v.Level(0, definitionLevel, i)
	}
	for _, r := range f.rows {
		put(f.idColumn, pq.ByteArrayValue([]byte(r.change.ID)), 0)
		put(secondsColumn, pq.Int64Value(r.change.LastModified.Unix()), 0)
		put(timeColumn, pq.Int64Value(r.change.LastModified.UnixMicro()), 0)
		for i := range f.columns {
			c := &f.columns[i]
			field := c.fieldName(r)
			if blob, ok := r.Blobs[field]; ok {
				content, err := readAttachment(blob)
				if err != nil {
					return err
				}
				put(c.name, pq.ByteArrayValue(content), 1)
			} else if v, _ := r.Body.Root().Field(field); v.IsNull() {
				put(c.name, pq.NullValue(), 0)
			} else {
				put(c.name, c.convert(v), 1)
			}
		}
		if _, err := w.WriteRows(values); err != nil {
			return err
		}
	}
	return w.Close()
}

func (f *file) hasLargeRow() bool {
	for _, r := range f.rows {
		sizeBytes := int64(len(r.Body))
		for _, blob := range r.Blobs {
			sizeBytes += blob.Size
		}
		if sizeBytes >= largeRowBytes {
			return true
		}
	}
	return false
}

func readAttachment(blob load.Attachment) ([]byte, error) {
	r, err := blob.Open()
	if err != nil {
		return nil, err
	}
	defer r.Close() //nolint:errcheck // opened for reading only
	content := make([]byte, blob.Size)
	_, err = io.ReadFull(r, content)
	return content, err
}

// Steps describes each file for a dry run, with its schema and rows.
func (batch files) Steps() []load.Step {
	steps := make([]load.Step, len(batch))
	for i, f := range batch {
		step := load.Step{Action: "write", Target: f.name, Columns: []string{f.idColumn, secondsColumn, timeColumn}}
		step.Text = fmt.Sprintf("%s string, %s int64, %s timestamp", f.idColumn, secondsColumn, timeColumn)
		for _, c := range f.columns {
			step.Columns = append(step.Columns, c.name)
			step.Text += ", " + c.name + " " + kindNames[c.kind]
		}
		for _, r := range f.rows {
			step.Rows = append(step.Rows, f.previewRow(r))
		}
		steps[i] = step
	}
	return steps
}

// previewRow returns the values of a row as JSON, for a dry run. It describes an attachment instead
// of reading it.
func (f *file) previewRow(r row) []json.RawMessage {
	quoted := func(s string) json.RawMessage { return jsondoc.AppendString(nil, s) }
	instant := func(t time.Time) json.RawMessage {
		return quoted(t.UTC().Truncate(time.Microsecond).Format(time.RFC3339Nano))
	}
	values := []json.RawMessage{
		quoted(r.change.ID), strconv.AppendInt(nil, r.change.LastModified.Unix(), 10), instant(r.change.LastModified),
	}
	for _, c := range f.columns {
		field := c.fieldName(r)
		v, _ := r.Body.Root().Field(field)
		value := json.RawMessage(v.AppendJSON(nil))
		switch blob, isBlob := r.Blobs[field]; {
		case isBlob:
			value = quoted(fmt.Sprintf("(attachment %s, %d bytes)", blob.Name, blob.Size))
		case v.IsNull():
		case c.kind == kindTimestamp:
			t, _ := parseTimestamp(v)
			value = instant(t)
		case c.kind == kindString && v.Kind() != jsondoc.String:
			value = quoted(string(value))
		}
		values = append(values, value)
	}
	return values
}
