package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rookerydb/rookery/bench/workload"
)

func runETL(args []string) error {
	flags := flag.NewFlagSet("peers etl", flag.ExitOnError)
	config := workload.Flags(flags)
	bin := flags.String("bin", "bin/rookery", "the rookery program")
	if err := flags.Parse(args); err != nil {
		return err
	}
	list, err := workload.RunETLToWarehouse(config, "rookery", workload.Server{Bin: *bin}, openWarehouse)
	if err != nil {
		return err
	}
	return workload.Print(os.Stdout, list, config.JSON)
}

// warehouse is a PostgreSQL server that serves as the ETL destination.
type warehouse struct {
	*postgresCluster
	conn *pgconn.PgConn
}

func openWarehouse(dir string) (workload.Warehouse, error) {
	cl, err := newPostgresCluster(dir, workload.Cgroup{})
	if err != nil {
		return nil, err
	}
	conn, err := cl.dial()
	if err != nil {
		return nil, errors.Join(err, cl.Close())
	}
	return warehouse{cl, conn}, nil
}

func (w warehouse) ConnectionString() string {
	host, port, _ := net.SplitHostPort(w.conn.Conn().RemoteAddr().String())
	return fmt.Sprintf("Host=%s;Port=%s;Database=postgres;Username=bench", host, port)
}

// Run executes SQL statements, and returns the number of rows in the result of the last one.
func (w warehouse) Run(statements string) (int, error) {
	results, err := w.conn.Exec(context.Background(), statements).ReadAll()
	if err != nil {
		return 0, err
	}
	return len(results[len(results)-1].Rows), nil
}

func (w warehouse) Copy(statement string, lines []byte) error {
	_, err := w.conn.CopyFrom(context.Background(), bytes.NewReader(lines), statement)
	return err
}

func (w warehouse) Close() error {
	return errors.Join(w.conn.Close(context.Background()), w.postgresCluster.Close())
}
