package server

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// Compact rewrites the files of a database on this node so that they contain only live data, and
// returns when the database can be used again. In the meantime, callers of the database get a
// *replica.CompactingError; other databases and other nodes are not affected. report is called
// after each step, from a goroutine of the server.
//
// The compaction is canceled when ctx ends, when the server closes, or when the database is deleted
// or disabled. After a cancellation or any other error, the database is unchanged.
//
// Compact returns an *InMemoryError, a *state.DatabaseMissingError, a *replica.ServerClosedError,
// an error of database.Compact, or a *replica.CompactingError if the database is already being
// compacted.
func (s *Server) Compact(
	ctx context.Context, name string, report func(database.CompactionProgress),
) (result storage.CompactionResult, err error) {
	if s.config.RunInMemory {
		return result, &InMemoryError{Name: name}
	}
	err = s.runOffline(ctx, name, &replica.CompactingError{Name: name}, func(ctx context.Context, o database.Options) (err error) {
		o.UpgradeFormat = s.cluster.CanUseVersion(state.WritePathVersion)
		result, err = database.Compact(ctx, o, report)
		return err
	})
	if err == nil {
		s.log.Info("database compacted", "db", name, "bytes_before", result.BytesBefore, "bytes_after", result.BytesAfter)
	}
	return result, err
}

// allowCompactBodies raises the version of a single server, so that older builds refuse its data as a whole.
func (s *Server) allowCompactBodies() error {
	const timeout = 10 * time.Second // Closing a database waits for this.
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.cluster.RequireVersion(ctx, "the compact format of documents", state.WritePathVersion)
}
