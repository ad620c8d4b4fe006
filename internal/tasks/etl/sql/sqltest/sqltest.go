package sqltest

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql"
)

// Options returns options that declare the tables Orders, Sales.Lines and the insert-only Log.
func Options(connectionString string) load.Options {
	o := load.Options{Task: "task", AnyTarget: true}
	o.Connection.ConnectionString = connectionString
	o.Definition.Tables = []etldef.Table{
		{TableName: "Orders", DocumentIDColumn: "Id"},
		{TableName: "Sales.Lines", DocumentIDColumn: "OrderId"},
		{TableName: "Log", DocumentIDColumn: "Id", InsertOnlyMode: true},
	}
	return o
}

// Change returns a change with the given rows. Each row is a target and a body, such as `Orders
// {"Total":1}`.
func Change(t testing.TB, id string, rows ...string) load.Change {
	t.Helper()
	c := load.Change{ID: id, Replaces: true}
	for _, row := range rows {
		target, body, _ := strings.Cut(row, " ")
		doc, err := jsondoc.Parse([]byte(body))
		if err != nil {
			t.Fatal(err)
		}
		c.Rows = append(c.Rows, load.Row{Target: target, Body: doc})
	}
	return c
}

// SampleBatch returns a batch for the tables of Options that covers the special cases of rendering:
// a target without its schema and one with different capitalization, an array, an attachment, a
// null, numbers whose text must be preserved, a property named like the ID column, a column name
// with the quote characters of all dialects, and a change without rows.
func SampleBatch(t *testing.T) *load.Batch {
	t.Helper()
	b := &load.Batch{Changes: []load.Change{
		Change(t, "orders/1", `Lines {"Tags":["a"]}`, `orders {"Total":1.50,"Note":"it's"}`, `Log {"File":null}`),
		Change(t, "orders/2", `Orders {"Id":"ignored","a\"]`+"`"+`;--":true}`),
		Change(t, "orders/3", `Orders {"Total":12345678901234567890,"Note":null}`),
		Change(t, "orders/gone"),
	}}
	b.Changes[0].Rows[2].Blobs = map[string]load.Attachment{"File": {Name: "a.pdf", Size: 9}}
	return b
}

// Steps renders a batch and returns its steps as text, or the text of the error.
func Steps(t *testing.T, driver load.Driver, o load.Options, b *load.Batch) string {
	t.Helper()
	d, err := driver(o)
	if err != nil {
		return err.Error()
	}
	r, err := d.Render(b)
	if err != nil {
		return err.Error()
	}
	var text strings.Builder
	for _, s := range r.Steps() {
		fmt.Fprintln(&text, s.Text)
		if s.Parameters != nil {
			fmt.Fprintf(&text, "\t%s\n", s.Parameters)
		}
		for _, row := range s.Rows {
			fmt.Fprintf(&text, "\t%s\n", row)
		}
	}
	return text.String()
}

// WantGolden compares the statements for SampleBatch to testdata/shop.golden. It renders the batch
// twice: with o, and then with QuoteTables and ForceQueryRecompile set. If update is set, it
// rewrites the file first.
func WantGolden(t *testing.T, driver load.Driver, o load.Options, update bool) {
	t.Helper()
	const name = "testdata/shop.golden"
	got := Steps(t, driver, o, SampleBatch(t))
	o.Definition.QuoteTables, o.Definition.ForceQueryRecompile = true, true
	got += "\n-- with QuoteTables and ForceQueryRecompile\n" + Steps(t, driver, o, SampleBatch(t))
	if update {
		if err := os.WriteFile(name, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, _ := os.ReadFile(name) // a missing file shows up as a difference
	if diff := cmp.Diff(got, string(want)); diff != "" {
		t.Errorf("%s (-got +want):\n%s", name, diff)
	}
}

// WantSettings parses the connection string of o, and compares the result, formatted as "[hosts]
// database user password TLS-mode", to want. If parsing fails, the error must contain want instead.
// It must not contain the word "secret", which tests put into values that an error may not reveal.
func WantSettings(t *testing.T, syntax *sql.Syntax, o load.Options, want string) {
	t.Helper()
	s, err := syntax.Parse(o)
	if err != nil {
		if !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: got %q, want %q", o.Connection.ConnectionString, err, want)
		}
		return
	}
	mode := [...]string{"disable", "prefer", "require", "verify-ca", "verify-full"}[s.TLS]
	if got := fmt.Sprint(s.Hosts, " ", s.Database, " ", s.User, " ", s.Password, " ", mode); got != want {
		t.Errorf("%s: got %q, want %q", o.Connection.ConnectionString, got, want)
	}
}
