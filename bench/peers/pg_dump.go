package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"github.com/rookerydb/rookery/bench/workload"
)

func runPgDump(args []string) error {
	flags := flag.NewFlagSet("peers pg-dump", flag.ExitOnError)
	config := workload.Flags(flags)
	if err := flags.Parse(args); err != nil {
		return err
	}
	list, err := workload.RunBackups(config, "postgres", func(dir string, orders workload.OrderGenerator) (workload.Dumper, error) {
		db, err := openPostgres(dir, orders)
		dumper, _ := db.(workload.Dumper) // nil after an error
		return dumper, err
	})
	if err != nil {
		return err
	}
	return workload.Print(os.Stdout, list, config.JSON)
}

// Dump runs pg_dump with the fastest compression level. Parallel jobs (--jobs) would not help,
// because pg_dump uses one job per table, and there is only one table.
func (db *postgres) Dump(folder string) error {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	return db.runClient("pg_dump", "--format=custom", "--compress=1", "--file="+filepath.Join(folder, "dump"), "postgres")
}

// RestoreDump restores the table with its primary key.
func (db *postgres) RestoreDump(folder string, count uint64) error {
	if err := db.exec("create database restored"); err != nil {
		return err
	}
	if err := db.runClient("pg_restore", "--exit-on-error", "--dbname=restored", filepath.Join(folder, "dump")); err != nil {
		return err
	}
	// Check only the last order: if it is missing, the query divides by zero and psql fails.
	// Counting all orders would add a table scan to the measured time.
	return db.runClient("psql", "--dbname=restored", "--command", fmt.Sprintf("select 1 / count(*) from orders where id = 'orders/%d'", count))
}
