package transform_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/transform"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

var engine = script.New(script.Options{})

func TestMain(m *testing.M) {
	code := m.Run()
	engine.Close()
	os.Exit(code)
}

var (
	ravenDef   = etldef.Definition{EtlType: connection.Raven}
	sqlDef     = etldef.Definition{EtlType: connection.SQL, Tables: []etldef.Table{{TableName: "Orders"}, {TableName: "sales.Lines"}}}
	olapDef    = etldef.Definition{EtlType: connection.Olap, CustomPartitionValue: "eu"}
	elasticDef = etldef.Definition{EtlType: connection.ElasticSearch}
	kafkaDef   = etldef.Definition{EtlType: connection.Queue, BrokerType: connection.Kafka}
	rabbitDef  = etldef.Definition{EtlType: connection.Queue, BrokerType: connection.RabbitMQ}
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func ordersTransform(source string) etldef.Transform {
	return etldef.Transform{Name: "t", Collections: []string{"Orders"}, Script: source}
}

type sourceDB struct {
	*database.DB
	t testing.TB
}

func newSourceDB(t testing.TB) sourceDB {
	t.Helper()
	db, err := database.Open(database.Options{
		Name: "db", Dir: "db", FS: memfs.New(), NodeTag: "A", DatabaseID: "replica000000000000001", Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)),
		Storage: database.StorageOptions{ManualFlush: true, JournalBytesMin: 64 << 10, JournalBytesMax: 1 << 20},
	})
	must(t, err)
	t.Cleanup(func() { db.Close() })
	return sourceDB{db, t}
}

func (s sourceDB) mustDo(cmd database.Command) {
	s.t.Helper()
	must(s.t, s.Do(context.Background(), cmd))
}

// put stores a document. properties is its JSON without the enclosing braces.
func (s sourceDB) put(id, collection, properties string) {
	s.t.Helper()
	doc, err := jsondoc.Parse(fmt.Appendf(nil, `{%s,"@metadata":{"@collection":%q}}`, properties, collection))
	must(s.t, err)
	s.mustDo(&database.Put{In: docstore.Put{ID: id, Data: doc}})
}

// testTask is a transform with its cursor.
type testTask struct {
	*transform.Transformer
	db         sourceDB
	cursor     *feed.Cursor
	lastResult transform.Result
}

func (s sourceDB) newTask(def etldef.Definition, t etldef.Transform) *testTask {
	s.t.Helper()
	compiled, err := transform.Compile(engine, def, t)
	must(s.t, err)
	cursor, err := feed.Open(s.DB, compiled.Source(), "", nil)
	must(s.t, err)
	s.t.Cleanup(cursor.Close)
	return &testTask{Transformer: compiled, db: s, cursor: cursor}
}

// wantChanges transforms the feed rows since the previous call, and compares the results to lines.
// There is one line for each change, as describe formats it, or for each error, with its type and
// text. Results with nothing to send have no line.
func (tt *testTask) wantChanges(lines ...string) {
	t := tt.db.t
	t.Helper()
	var got []string
	must(t, tt.db.View(func(tx *storage.ReadTx) error {
		for row, err := range tt.cursor.Read(tx) {
			must(t, err)
			if tt.lastResult, err = tt.Apply(context.Background(), tt.db.DB, tx, row); err != nil {
				got = append(got, fmt.Sprintf("%T %v", err, err))
			} else if !tt.lastResult.Skip {
				got = append(got, describe(&tt.lastResult.Change))
			}
			tt.cursor.Done(row.Etag)
		}
		return nil
	}))
	if got, want := strings.Join(got, "\n"), strings.Join(lines, "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// describe formats a change as a prefix, the document ID, and Target{body} for each row. The prefix
// is "-" for a delete, "=" for a change that replaces earlier rows, and "+" otherwise. A row is
// followed by whichever of these it has:
//   - "blob property=attachment" for each blob
//   - its column types, its partitions and its routing key
//   - its message attributes, as "ID|Type|PartitionKey|year"
//   - "file name:size" for each attachment
//   - its counters and time series, as describeExtensions formats them
//
// The counters and time series of the change itself come last.
func describe(c *load.Change) string {
	text := map[[2]bool]string{{true, true}: "-", {false, true}: "=", {false, false}: "+"}[[2]bool{c.Deleted, c.Replaces}] + c.ID
	for _, row := range c.Rows {
		text += fmt.Sprintf(" %s%s", row.Target, row.Body.Text())
		for name, a := range row.Blobs {
			text += fmt.Sprintf(" blob %s=%s", name, a.Name)
		}
		for _, extra := range []any{row.Types, row.Partitions, row.RoutingKey} {
			if formatted := fmt.Sprint(extra); !strings.HasSuffix(formatted, "[]") && formatted != "" {
				text += " " + formatted
			}
		}
		if a := row.Attributes; a != (load.Attributes{}) {
			text += fmt.Sprintf(" %s|%s|%s|%d", a.ID, a.Type, a.PartitionKey, a.Time.Year())
		}
		for _, a := range row.Attachments {
			text += fmt.Sprintf(" file %s:%d", a.Name, a.Size)
		}
		text += describeExtensions(row.Counters, row.Series)
	}
	return text + describeExtensions(c.Counters, c.Series)
}

// describeExtensions formats a counter as "name=value", or as "no name" if it is deleted. It
// formats a series as "name([values][values]...)", with "cleared" before the entries if the series
// has deleted ranges.
func describeExtensions(counters []load.Counter, series []load.Series) (text string) {
	for _, c := range counters {
		text += " " + map[bool]string{false: fmt.Sprintf("%s=%d", c.Name, c.Value), true: "no " + c.Name}[c.Deleted]
	}
	for _, s := range series {
		text += " " + s.Name + "("
		if len(s.Deleted) > 0 {
			text += "cleared"
		}
		for _, e := range s.Entries {
			text += fmt.Sprint(e.Values)
		}
		text += ")"
	}
	return text
}
