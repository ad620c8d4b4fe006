package workload

import (
	"cmp"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/rookerydb/rookery/bench/dataset"
)

// Names of the workloads on the stored orders.
const (
	StorageLoad   = "storage/load"   // orders loaded per second, including the time to generate them
	StorageSize   = "storage/size"   // megabytes of all files but journals, after a clean shutdown
	StorageDelete = "storage/delete" // orders deleted per second by one query for a third of them, with two indexes
)

// QueryDeleter is an ApplicationConn that can delete by query.
type QueryDeleter interface {
	// DeleteWhere deletes the orders with a value in a field, including their index entries, and returns
	// their number.
	DeleteWhere(f dataset.Field, value string) (int, error)
}

func (r *applicationRound) measureStorage() error {
	began := time.Now()
	if err := r.load(0, r.orders, dataset.OrderDocument); err != nil {
		return err
	}
	r.results.add(StorageLoad, "1/s", float64(r.orders)/time.Since(began).Seconds())
	if err := r.server.Stop(); err != nil {
		return err
	}
	size, err := sizeWithoutJournals(r.dir)
	if err != nil {
		return err
	}
	r.results.add(StorageSize, "MB", float64(size)/1e6)
	if err := r.server.Start(); err != nil || !r.wants(StorageDelete) {
		return err
	}
	return r.withConn(0, r.measureDelete)
}

func sizeWithoutJournals(dir string) (total int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && slices.Contains([]string{"journals", "journal", "pg_wal"}, entry.Name()) {
			return fs.SkipDir
		}
		info, err := entry.Info()
		if err == nil {
			total += info.Size()
		}
		return err
	})
	return total, err
}

func (r *applicationRound) measureDelete(c ApplicationConn) error {
	if err := c.CreateIndexes([]dataset.Index{{{Field: dataset.ShipVia}}, {{Field: dataset.Company}}}); err != nil {
		return err
	}
	want := 0
	for number := range r.orders {
		if dataset.NewOrder(number, 0).Values[dataset.ShipVia] == 0 {
			want++
		}
	}
	return r.profile(StorageDelete, func() error {
		began := time.Now()
		got, err := c.(QueryDeleter).DeleteWhere(dataset.ShipVia, dataset.ShipVia.Format(0))
		if err != nil || got != want {
			return cmp.Or(err, fmt.Errorf("%d orders were deleted instead of %d", got, want))
		}
		r.results.add(StorageDelete, "1/s", float64(got)/time.Since(began).Seconds())
		return nil
	})
}

func (c *httpApplicationConn) DeleteWhere(f dataset.Field, value string) (int, error) {
	var started struct{ OperationID int }
	var state struct {
		Status string
		Result struct{ Total int }
	}
	request := queryRequest{Query: fmt.Sprintf("from index 'Orders/0' where %s = '%s'", f, value)}
	err := c.sendJSON("DELETE", "/queries", request, &started)
	for state.Status = "InProgress"; state.Status == "InProgress" && err == nil; <-time.After(5 * time.Millisecond) {
		err = c.sendJSON("GET", fmt.Sprint("/operations/state?id=", started.OperationID), nil, &state)
	}
	return state.Result.Total, cmp.Or(err, c.WaitForIndexes())
}
