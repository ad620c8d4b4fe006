package etl_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup/target"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/parquet"
)

// currentSales runs the query of the manual in DuckDB.
func currentSales(t *testing.T, dir string) (string, error) {
	t.Helper()
	page, err := os.ReadFile("../../docs/etl-parquet.md")
	must(t, err)
	query := regexp.MustCompile("(?s)```sql\n(.*?)```").FindSubmatch(page)[1]
	out, err := program(t, "duckdb", []string{"HOME=" + t.TempDir()}, "-csv", "-noheader", "-c", "SET autoinstall_known_extensions = false; "+strings.ReplaceAll(string(query), "/data/lake", dir)).CombinedOutput()
	return strings.Join(strings.Fields(string(out)), " "), err
}

func TestParquet_DuckDBFindsTheCurrentRows(t *testing.T) {
	needServers(t)
	dir := t.TempDir()
	o := load.Options{Targets: []string{"Sales"}, Node: testNode()}
	o.Connection.Local, o.Transform.Script = &target.LocalSettings{FolderPath: dir}, "loadTo…"
	d, err := parquet.New(o)
	must(t, err)
	defer d.Close()
	_, err = d.Begin(t.Context(), 1)
	must(t, err)
	order := func(id string, at int64, year string, freights ...string) load.Change {
		c := load.Change{ID: id, LastModified: time.UnixMicro(at), Replaces: true, Deleted: len(freights) == 0}
		for _, freight := range freights {
			row := rowOf(t, "Sales", fmt.Sprintf(`{"Company":"é","Freight":%s,"Lines":[1],"At":"2026-05-01T10:00:00Z"}`, freight))
			row.Partitions = []load.Partition{{Name: "year", Value: year}}
			c.Rows = append(c.Rows, row)
		}
		return c
	}
	must(t, send(t, d, load.Checkpoint{}, order("a", 1, "1997", "1"), order("b", 2, "1997", "2", "3"), order("c", 3, "1998", "4"), order("d", 4, "1998", "5")))
	must(t, send(t, d, load.Checkpoint{}, order("b", 2, "1997", "2", "3"), order("a", 5, "19/98", "1.5"), order("c", 6, ""), order("d", 7, ""))) // b is repeated
	must(t, send(t, d, load.Checkpoint{}, order("d", 8, "1998", "6")))
	if got, err := currentSales(t, dir); got != `a,"é",1.5 b,"é",2.0 b,"é",3.0 d,"é",6.0` || err != nil {
		t.Errorf("got %s, %v", got, err)
	}
}
