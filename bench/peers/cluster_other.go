//go:build !linux

package main

import (
	"errors"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// postgresCluster is a stub: it is implemented only on Linux.
type cluster struct{ dir string }

var errLinuxOnly = errors.New("PostgreSQL is measured on Linux only: its memory is counted as Linux tells it")

func newCluster(string) (*cluster, error) { return nil, errLinuxOnly }

func (cl *cluster) runClient(string, ...string) error { return errLinuxOnly }
func (cl *cluster) start() error                      { return errLinuxOnly }
func (cl *cluster) dial() (*pgconn.PgConn, error)     { return nil, errLinuxOnly }
func (cl *cluster) Started() time.Duration            { return 0 }
func (cl *cluster) Memory() (bytes int64, ok bool)    { return 0, false }
func (cl *cluster) crash() error                      { return errLinuxOnly }
func (cl *cluster) Close() error                      { return errLinuxOnly }
