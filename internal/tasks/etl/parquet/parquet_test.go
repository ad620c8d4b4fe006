package parquet_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	pq "github.com/parquet-go/parquet-go"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/parquet"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

var modified = time.Date(2026, 5, 1, 10, 0, 0, 123456700, time.UTC)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newOptions(dir string, tables ...etldef.Table) load.Options {
	o := load.Options{Targets: []string{"Sales"}}
	o.Connection.Local, o.Definition.OlapTables, o.Transform.Script = &objstore.LocalSettings{FolderPath: dir}, tables, "loadToSales(this)"
	return o
}

func openDestination(t *testing.T, tables ...etldef.Table) (d load.Destination, dir string) {
	t.Helper()
	dir = t.TempDir()
	d = must(parquet.New(newOptions(dir, tables...)))
	t.Cleanup(d.Close)
	must(d.Begin(t.Context(), 1))
	return d, dir
}

func salesBatch(bodies ...string) *load.Batch {
	var b load.Batch
	for i, body := range bodies {
		b.Changes = append(b.Changes, load.Change{
			ID: fmt.Sprint("orders/", i), LastModified: modified, Replaces: true, Rows: []load.Row{{Target: "Sales", Body: must(jsondoc.Parse([]byte(body)))}},
		})
	}
	return &b
}

func renderAndLoad(t *testing.T, d load.Destination, b *load.Batch) {
	t.Helper()
	if err := d.Load(t.Context(), must(d.Render(b)), load.Checkpoint{}); err != nil {
		t.Fatal(err)
	}
}

// readColumn returns a column of the files under dir, keyed by directory. Each result is the
// column's Parquet type followed by its values, separated by spaces.
func readColumn(dir, name string) map[string]string {
	found := map[string]string{}
	_ = fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, _ error) error {
		if e.IsDir() {
			return nil
		}
		content := string(must(os.ReadFile(filepath.Join(dir, path))))
		file := must(pq.OpenFile(strings.NewReader(content), int64(len(content))))
		leaf, ok := file.Schema().Lookup(name)
		if !ok {
			return nil
		}
		rows := make([]pq.Row, file.NumRows())
		_, _ = file.RowGroups()[0].Rows().ReadRows(rows)
		summary := leaf.Node.Type().String()
		for _, row := range rows {
			summary += " " + row[leaf.ColumnIndex].String()
		}
		found[filepath.ToSlash(filepath.Dir(path))] += summary
		return nil
	})
	return found
}

// Each case maps the JSON values of a column, one for each row, to the result of readColumn.
// 9007199254740993 is 2^53 + 1, which a double cannot hold. A column that has only nulls is
// omitted.
func TestColumns_WidenWithoutLoss(t *testing.T) {
	for values, want := range map[string]string{
		`1 null -9223372036854775808`:    "INT(64,true) 1 <null> -9223372036854775808",
		`1 2.5`:                          "DOUBLE 1 2.5",
		`9007199254740993 2.5`:           "STRING 9007199254740993 2.5",
		`2.5 9007199254740993`:           "STRING 2.5 9007199254740993",
		`0.12345678901234567890 1`:       "STRING 0.12345678901234567890 1",
		`92233720368547758080`:           "STRING 92233720368547758080",
		`9007199254740993.0 2.5`:         "STRING 9007199254740993.0 2.5",
		`1e-400 2.5`:                     "STRING 1e-400 2.5",
		`true false`:                     "BOOLEAN true false",
		`true 1 "a\"b" [1]`:              `STRING true 1 a"b [1]`,
		`{"a":1} [2]`:                    `JSON {"a":1} [2]`,
		`"1970-01-01T01:00:01.5+01:00"`:  "TIMESTAMP(isAdjustedToUTC=true,unit=MICROS) 1500000",
		`"1970-01-01T00:00:01.0000000"`:  "STRING 1970-01-01T00:00:01.0000000",
		`"1970-01-01T00:00:01Z" "never"`: "STRING 1970-01-01T00:00:01Z never",
		`null`:                           "",
	} {
		var bodies []string
		for value := range strings.FieldsSeq(values) {
			bodies = append(bodies, `{"V":`+value+`}`)
		}
		d, dir := openDestination(t)
		renderAndLoad(t, d, salesBatch(bodies...))
		if got := readColumn(dir, "V")["Sales"]; got != want {
			t.Errorf("%s became %q, want %q", values, got, want)
		}
	}
}

func TestDeclaredColumns_KeepTypeAndRejectMismatches(t *testing.T) {
	d, dir := openDestination(t, etldef.Table{TableName: "sales", DocumentIDColumn: "Order", Columns: map[string]string{"Total": "double", "Note": "String"}})
	renderAndLoad(t, d, salesBatch(`{"Total":1,"Order":"from the script"}`))
	got := []string{readColumn(dir, "Total")["Sales"], readColumn(dir, "Note")["Sales"], readColumn(dir, "Order")["Sales"]}
	if diff := cmp.Diff([]string{"DOUBLE 1", "STRING <null>", "STRING orders/0"}, got); diff != "" {
		t.Error(diff)
	}
	_, err := d.Render(salesBatch(`{"Total":1}`, `{"Total":"much"}`))
	if refused, ok := errors.AsType[*load.RefusedError](err); !ok || len(refused.Changes) != 1 ||
		!strings.Contains(fmt.Sprint(refused.Changes[1]), "Total is declared as double") {
		t.Errorf("got %v, want the second document refused", err)
	}
	if _, err := parquet.New(newOptions(dir, etldef.Table{TableName: "Sales", Columns: map[string]string{"Total": "money"}})); err == nil || !strings.Contains(err.Error(), "int64, double") {
		t.Errorf("New() with an unknown column type = %v, want an error that lists the valid types", err)
	}
}

// The value "../../x" must be escaped. The deletion of orders/kept has Replaces unset, as when a
// script ignores a delete, and so is not recorded.
func TestPartitions_StayInTheirFolder(t *testing.T) {
	d, dir := openDestination(t)
	b := salesBatch(`{}`, `{}`, `{}`, `{}`)
	for i, value := range []string{"2026", "../../x", "", "2026"} {
		b.Changes[i].Rows[0].Partitions = []load.Partition{{Name: "year", Value: value}}
	}
	b.Changes = append(b.Changes, load.Change{ID: "orders/gone", Deleted: true, Replaces: true}, load.Change{ID: "orders/kept", Deleted: true})
	renderAndLoad(t, d, b)
	renderAndLoad(t, d, b) // repeating the batch adds no file
	want := map[string]string{
		"Sales/year=2026": "STRING orders/0 orders/3", "Sales/year=%2E.%2F..%2Fx": "STRING orders/1",
		"Sales/year=__HIVE_DEFAULT_PARTITION__": "STRING orders/2",
		"_deleted/Sales":                        "STRING orders/gone",
	}
	if diff := cmp.Diff(want, readColumn(dir, "_id")); diff != "" {
		t.Error(diff)
	}

	b.Changes[1].Rows[0].Partitions[0].Value = strings.Repeat("x", 300)
	if _, err := d.Render(b); !strings.Contains(fmt.Sprint(err), "255 bytes") {
		t.Errorf("Render() with a long partition value = %v, want an error about the limit of 255 bytes", err)
	}
}

func TestSteps_MatchWrittenFile(t *testing.T) {
	d, dir := openDestination(t)
	b := salesBatch(`{"Total":1,"Logo":null}`, `{"Total":"none"}`)
	b.Changes[0].Rows[0].Blobs = map[string]load.Attachment{
		"Logo": {Name: "logo", Size: 3, Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader("PNG")), nil }},
	}
	step := must(d.Render(b)).Steps()[0]
	renderAndLoad(t, d, b)
	if _, err := os.Stat(filepath.Join(dir, step.Target)); err != nil {
		t.Error(err)
	}
	got := []string{step.Text, fmt.Sprintf("%s", step.Rows[0]), readColumn(dir, "Logo")["Sales"]}
	want := []string{
		"_id string, _lastModifiedTime int64, _lastModified timestamp, Logo binary, Total string",
		`["orders/0" 1777629600 "2026-05-01T10:00:00.123456Z" "(attachment logo, 3 bytes)" "1"]`, "BYTE_ARRAY PNG <null>",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestCheck_LeavesNoFiles(t *testing.T) {
	d, dir := openDestination(t)
	if report := d.Check(t.Context()); !report.Reachable || len(must(os.ReadDir(dir))) > 0 {
		t.Errorf("got %+v and %v, want a reachable and empty folder", report, must(os.ReadDir(dir)))
	}
}

func TestRender_RefusesInvalidUnicode(t *testing.T) {
	d, _ := openDestination(t)
	b := salesBatch(`{"A":"\ud83d\ude00 \\ud83d \u0001 \ud7ff\\"}`, `{}`, `{}`,
		`{"A":"Nice \ud83d"}`, `{"A":"\\\uDE00"}`, `{"\ud83d":1}`, `{"A":[{"B":"\ud83d"}]}`, `{"A":{"\ud83d":1}}`)
	b.Changes[1].ID = "orders/\xed\xa0\xbd"
	b.Changes[2].Rows[0].Partitions = []load.Partition{{Name: "initial", Value: "\xed\xa0\xbd"}}
	_, err := d.Render(b)
	refused, ok := errors.AsType[*load.RefusedError](err)
	if !ok {
		t.Fatalf("got %v, want refused changes", err)
	}
	for i := range b.Changes {
		if got := refused.Changes[i]; strings.Contains(fmt.Sprint(got), "not valid Unicode") != (i > 0) {
			t.Errorf("change %d: got %v, want all changes but the first to be refused", i, got)
		}
	}
}

func TestLoad_WritesPlainVersion1Pages(t *testing.T) {
	d, dir := openDestination(t)
	renderAndLoad(t, d, salesBatch(`{"A":"a","B":[1],"C":true,"D":1,"E":1.5}`))
	content := string(must(os.ReadFile(must(filepath.Glob(dir + "/Sales/*"))[0])))
	file := must(pq.OpenFile(strings.NewReader(content), int64(len(content))))
	for _, c := range file.Metadata().RowGroups[0].Columns {
		if got, want := fmt.Sprint(c.MetaData.EncodingStats), "[{DATA_PAGE PLAIN 1}]"; got != want {
			t.Errorf("column %s has the pages %s, want %s", c.MetaData.PathInSchema, got, want)
		}
	}
}

func TestLoad_FollowsUmask(t *testing.T) {
	d, dir := openDestination(t)
	renderAndLoad(t, d, salesBatch(`{"A":1}`))
	if err := errors.Join(os.Mkdir(dir+"/folder", 0o777), os.WriteFile(dir+"/file", nil, 0o666)); err != nil {
		t.Fatal(err)
	}
	for path, model := range map[string]string{dir + "/Sales": "/folder", must(filepath.Glob(dir + "/Sales/*"))[0]: "/file"} {
		if got, want := must(os.Stat(path)).Mode(), must(os.Stat(dir+model)).Mode(); got != want {
			t.Errorf("%s has the mode %v, want %v", path, got, want)
		}
	}
}

// The table maps a row to a part of its error, or to "<nil>" if the row is accepted.
func TestRender_RefusesValuesThatWouldBeLost(t *testing.T) {
	columns := map[string]string{"D": "double", "I": "int64", "T": "timestamp"}
	d, _ := openDestination(t, etldef.Table{TableName: "Sales", Columns: columns})
	for body, want := range map[string]string{
		`{"D":0.12345678901234567890}`:        "<nil>",
		`{"I":9223372036854775808}`:           "not a 64-bit integer",
		`{"I":1.00000000000000000001}`:        "not a 64-bit integer",
		`{"T":"2026-05-01T10:00:00.0000000"}`: "not a time with a zone",
		`{"_ID":1}`:                           "differ only in case",
		`{"_lastmodified":1}`:                 "differ only in case",
		`{"Name":1,"name":2}`:                 "differ only in case",
	} {
		if _, err := d.Render(salesBatch(body)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", body, err, want)
		}
	}
}

func TestColumns_IgnoreCase(t *testing.T) {
	d, dir := openDestination(t, etldef.Table{TableName: "Sales", Columns: map[string]string{"Total": "double"}})
	renderAndLoad(t, d, salesBatch(`{"Name":"a","total":1}`, `{"Name":null,"name":"b"}`, `{}`))
	for name, want := range map[string]string{"Name": "STRING a b <null>", "Total": "DOUBLE 1 <null> <null>", "name": "", "total": ""} {
		if got := readColumn(dir, name)["Sales"]; got != want {
			t.Errorf("column %s = %q, want %q", name, got, want)
		}
	}
	for _, table := range []etldef.Table{
		{DocumentIDColumn: "_LASTMODIFIED"},
		{Columns: map[string]string{"_ID": "string"}},
		{Columns: map[string]string{"A": "string", "a": "string"}},
	} {
		if _, err := parquet.New(newOptions(dir, table)); err == nil {
			t.Errorf("New accepts %+v, want an error", table)
		}
	}
}
