//go:build !linux

package main

import (
	"errors"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rookerydb/rookery/bench/workload"
)

// postgresCluster is a stub: it is implemented only on Linux.
type postgresCluster struct{ dir string }

var errLinuxOnly = errors.New("PostgreSQL is measured on Linux only: its memory usage is read from /proc")

func newPostgresCluster(string, workload.Cgroup) (*postgresCluster, error) { return nil, errLinuxOnly }

func newPostgresClusterFrom(_, _ string, _ workload.Cgroup) (*postgresCluster, error) {
	return nil, errLinuxOnly
}

func (cl *postgresCluster) runClient(string, ...string) error { return errLinuxOnly }
func (cl *postgresCluster) start() error                      { return errLinuxOnly }
func (cl *postgresCluster) dial() (*pgconn.PgConn, error)     { return nil, errLinuxOnly }
func (cl *postgresCluster) StartupTime() time.Duration        { return 0 }
func (cl *postgresCluster) Memory() (bytes int64, ok bool)    { return 0, false }
func (cl *postgresCluster) crash() error                      { return errLinuxOnly }
func (cl *postgresCluster) Close() error                      { return errLinuxOnly }
func (cl *postgresCluster) Stop() error                       { return errLinuxOnly }
func (cl *postgresCluster) PID() int                          { return 0 }
