package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// A node that joins a cluster may still have database files, either of databases that were deleted
// without erasing their files, or because it belonged to the same cluster earlier. Such a replica
// has missed the deletions made in the meantime, and would resurrect the deleted documents. The
// files are therefore moved to a separate directory, and the node gets new replicas.

// formerDirTimeLayout is the time layout for the subdirectories of DataDir/Former, each of which is
// named after the time when its files were moved there.
const formerDirTimeLayout = "2006-01-02T15-04-05.000"

// movePreJoinDataAside closes all databases and moves their files aside, if they date from before
// this node joined its cluster. It closes the databases by applying an empty cluster state, which
// has no databases. It retries the move until it succeeds or the server closes. It reports whether
// there was anything to do.
func (s *Server) movePreJoinDataAside(ctx context.Context) bool {
	if !s.cluster.HasPreJoinDatabases() || ctx.Err() != nil {
		return false
	}
	s.applyState(ctx, &state.State{}, nil)
	for _, r := range s.replicas.Load().dropped {
		<-r.closed
	}
	retry := time.NewTicker(retryInterval)
	defer retry.Stop()
	for logged := false; ; {
		err := s.moveAllDatabasesAside()
		if err == nil {
			err = s.cluster.MarkPreJoinDatabasesMoved(ctx)
		}
		if err == nil || ctx.Err() != nil {
			return true
		}
		if !logged {
			logged = true
			s.log.Error("failed to move aside database files from before the join, databases stay closed", "err", err)
		}
		select {
		case <-retry.C:
		case <-ctx.Done():
			return true
		}
	}
}

// moveAllDatabasesAside moves the directories of all databases into a new subdirectory of
// DataDir/Former. It is safe to call again after a failure.
func (s *Server) moveAllDatabasesAside() error {
	names, err := s.fs.List(s.layout.databases())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("look for databases: %w", err)
	}
	if len(names) == 0 {
		return nil
	}
	to := path.Join(s.layout.former(), s.now().UTC().Format(formerDirTimeLayout))
	if err := s.fs.MkdirAll(to); err != nil {
		return fmt.Errorf("move databases aside: %w", err)
	}
	for _, name := range names {
		if err := s.fs.Rename(path.Join(s.layout.databases(), name), path.Join(to, name)); err != nil {
			return fmt.Errorf("move database %s aside: %w", name, err)
		}
	}
	for _, dir := range []string{to, s.layout.former(), s.layout.root, s.layout.databases()} {
		if err := s.fs.SyncDir(dir); err != nil {
			return fmt.Errorf("move databases aside: %w", err)
		}
	}
	s.log.Warn("moved aside database files from before the join", "dir", to)
	s.events.Add(eventlog.Event{
		Kind: eventlog.NodeEvent, Severity: eventlog.Warning,
		Text: fmt.Sprintf("The database files from before the join were moved to %s. "+
			"Writes that only this node had are not merged: 'rookery salvage' reads them", to),
	})
	return nil
}
