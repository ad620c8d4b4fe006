package etl_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/parquet"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/test/nodes"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// queryCurrentSales runs the query from the manual in DuckDB, on the Parquet files under dir. The
// query returns the rows of the latest version of each document that is not deleted. The result
// lists them as "<ID>,<Company>,<Freight>", separated by spaces.
func queryCurrentSales(t *testing.T, dir string) (string, error) {
	t.Helper()
	page, err := os.ReadFile("../../docs/integrate/parquet.md")
	must(t, err)
	query := regexp.MustCompile("(?s)```sql\n(.*?)```").FindSubmatch(page)[1]
	out, err := serverCommand(t, "duckdb", []string{"HOME=" + t.TempDir()}, "-csv", "-noheader", "-c",
		"SET autoinstall_known_extensions = false; "+strings.ReplaceAll(string(query), "/data/lake", dir)).CombinedOutput()
	return strings.Join(strings.Fields(string(out)), " "), err
}

// The arguments of orderChange are the document's ID, its modification time in microseconds, the
// value of its partition, and the freight of each row. A change without rows is a delete. Document
// a moves to a partition whose value contains a slash, c is deleted, and d is deleted and created
// again as D. The property filename must not conflict with the column that DuckDB adds.
//
// The script is a placeholder that is never run: the destination only checks whether the transform
// has one.
func TestParquet_DuckDBFindsTheCurrentRows(t *testing.T) {
	skipWithoutServers(t)
	dir := t.TempDir()
	o := load.Options{Targets: []string{"Sales"}, Node: testNode()}
	o.Connection.Local, o.Transform.Script = &objstore.LocalSettings{FolderPath: dir}, "loadTo…"
	d, err := parquet.New(o)
	must(t, err)
	defer d.Close()
	_, err = d.Begin(t.Context(), 1)
	must(t, err)
	orderChange := func(id string, modifiedMicros int64, year string, freights ...string) load.Change {
		c := load.Change{ID: id, LastModified: time.UnixMicro(modifiedMicros), Replaces: true, Deleted: len(freights) == 0}
		for _, freight := range freights {
			row := newRow(t, "Sales", fmt.Sprintf(`{"Company":"é","Freight":%s,"filename":"f","Lines":[1],"At":"2026-05-01T10:00:00Z"}`, freight))
			row.Partitions = []load.Partition{{Name: "year", Value: year}}
			c.Rows = append(c.Rows, row)
		}
		return c
	}
	must(t, renderAndLoad(t, d, load.Checkpoint{}, orderChange("a", 1, "1997", "1"), orderChange("b", 2, "1997", "2", "3"), orderChange("c", 3, "1998", "4"), orderChange("d", 4, "1998", "5")))
	// The change of b is loaded a second time, as after a failover.
	must(t, renderAndLoad(t, d, load.Checkpoint{}, orderChange("b", 2, "1997", "2", "3"), orderChange("a", 5, "19/98", "1.5"), orderChange("C", 6, ""), orderChange("d", 7, "")))
	must(t, renderAndLoad(t, d, load.Checkpoint{}, orderChange("D", 8, "1998", "6")))
	if got, err := queryCurrentSales(t, dir); got != `a,"é",1.5 b,"é",2.0 b,"é",3.0 D,"é",6.0` || err != nil {
		t.Errorf("DuckDB returned %s, %v; want only the latest rows of a, b and d", got, err)
	}
}

// The script partitions the rows by a document's field Value, here a year, and loads one row for
// each of its Values, as the freight.
func TestParquet_ClusterTaskWritesFiles(t *testing.T) {
	t.Parallel()
	c, dir := startNodes(t), t.TempDir()
	c.WaitUntil("the connection string is stored", func() error {
		return c.Do(t.Context(), 0, "PUT admin/connection-strings",
			nodes.Object{"Name": "lake", "Type": "Olap", "LocalSettings": nodes.Object{"FolderPath": dir}}, nil)
	})
	must(t, c.Do(t.Context(), 0, "POST bulk_docs", nodes.Batch(orderPutCommand("orders/1", 1997, 1, 2), orderPutCommand("orders/2", 1998, 3)), nil))
	must(t, c.Do(t.Context(), 0, "PUT admin/etl", nodes.Object{
		"Name": "sales", "ConnectionStringName": "lake", "RunFrequency": "* * * * *", "MentorNode": nodes.Tag(0),
		"OlapTables": []nodes.Object{{"TableName": "Sales", "Columns": nodes.Object{"Freight": "double"}}},
		"Transforms": []nodes.Object{
			{
				"Name": "orders", "Collections": []string{"Orders"},
				"Script": "for (const Freight of this.Values) loadToSales(partitionBy(['year', this.Value]), { Company: 'a', Freight })",
			},
		},
	}, nil))
	awaitSales := func(want string) {
		t.Helper()
		thirdparty.Await(t, "the files have the rows", func() error {
			if got, err := queryCurrentSales(t, dir); got != want {
				return fmt.Errorf("DuckDB returned %s (error: %w), want only the rows of the current documents", got, err)
			}
			return nil
		})
	}
	awaitSales("orders/1,a,1.0 orders/1,a,2.0 orders/2,a,3.0")
	must(t, c.Do(t.Context(), 0, "POST bulk_docs", nodes.Batch(orderPutCommand("orders/1", 1999, 4), nodes.Object{"Type": "DELETE", "Id": "orders/2"}), nil))
	awaitSales("orders/1,a,4.0") // the task runs once a minute
}
