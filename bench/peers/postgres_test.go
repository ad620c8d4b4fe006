package main

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/bench/workload"
)

// smallOrder appends a short JSON document that contains its order number.
func smallOrder(dst []byte, order uint64) []byte {
	return append(appendID(append(dst, `{"Freight":1,"id":"`...), order), `"}`...)
}

// Orders stored by any write method can be read after a crash, and the server reports its memory
// and disk usage. The test stores copyRows+16 = 10016 orders, each with a freight of 1, and then
// adds 1 to the freight of two of them.
func TestPostgres_StoresAndFinds(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a PostgreSQL server")
	}
	dir, err := os.MkdirTemp("", "postgres-") // the parent of t.TempDir is not accessible to the user postgres
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	opened, err := openPostgres(dir+"/cluster", smallOrder)
	if _, missing := errors.AsType[*notInstalledError](err); missing {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	db := opened.(*postgres)
	defer db.Close()
	c, err := db.Connect()
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []func() error{
		func() error { return c.Load(0, copyRows+5) },
		func() error { return c.Batch(copyRows+5, 10) },
		func() error { return c.Put(copyRows + 15) },
		func() error { return c.Patch([]uint64{0, copyRows + 15}) },
		func() error { return c.Get(copyRows + 15) },
		func() error { _, err := db.Restart(); return err },
	} {
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}
	c.Close()

	if c, err = db.Connect(); err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, order := range []uint64{0, copyRows, copyRows + 5, copyRows + 15} {
		if err := c.Get(order); err != nil {
			t.Error(err)
		}
	}
	if err := c.Get(copyRows + 16); err == nil {
		t.Error("Get of an order that was never stored succeeded, want an error")
	}
	rows := c.(*postgresConn).conn.ExecParams(t.Context(), `select count(*), sum((doc->>'Freight')::int) from orders`, nil, nil, nil, nil).Read()
	if got := strings.Join([]string{string(rows.Rows[0][0]), string(rows.Rows[0][1])}, " "); got != "10016 10018" {
		t.Errorf("order count and total freight = %s, want 10016 10018 (two orders were patched)", got)
	}
	if bytes, ok := db.Memory(); !ok || bytes < 4<<20 || bytes > 1<<30 {
		t.Errorf("Memory() = %d, %v, want 4 MiB to 1 GiB", bytes, ok)
	}
	if bytes, err := db.DiskUsage(); err != nil || bytes < 16<<20 {
		t.Errorf("DiskUsage() = %d, %v, want at least 16 MiB", bytes, err)
	}
}

func TestOnlyFlag_SelectsSupportedWorkloads(t *testing.T) {
	check := func(want string, wanted ...string) {
		t.Helper()
		s := subject{kind: "http", workloads: []string{workload.HTTPGet1, workload.HTTPPut1}}
		if got := s.onlyFlag(wanted); got != want {
			t.Errorf("onlyFlag(%v) = %q, want %q", wanted, got, want)
		}
	}
	check("get/1,put/1")
	check("put/1", workload.HTTPPut1, workload.HTTPBulk1)
	check("", workload.HTTPBulk1)
	if workloads := durableServerWorkloads(); slices.Contains(workloads, workload.HTTPGet304) {
		t.Error("durableServerWorkloads() includes conditional reads, which the bare HTTP server does not support")
	}
}
