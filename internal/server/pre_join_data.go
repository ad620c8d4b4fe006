package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// A node that joins a cluster may have files of databases: of some that were deleted without them, or because it was a node of that cluster before. A copy that was away does
// not know what was deleted meanwhile, and would bring it back. So these files go to a directory of their own, and the node gets new copies.

// formerTime is the name of a directory of files that were put aside: when that was.
const formerTime = "2006-01-02T15-04-05.000"

// putFormerAside closes all databases and puts their files aside, if they are from before this node joined. It tries until that is done, or nothing is left to do as the server
// closes. It reports whether it had to.
func (s *Server) putFormerAside(ctx context.Context) bool {
	if !s.cluster.HasFormerDatabases() || ctx.Err() != nil {
		return false
	}
	s.follow(ctx, &state.State{}, nil)
	for _, u := range s.replicas.Load().forgotten {
		<-u.closed
	}
	retry := time.NewTicker(retryEvery)
	defer retry.Stop()
	for said := false; ; {
		err := s.moveFormer()
		if err == nil {
			err = s.cluster.FormerDatabasesAside(ctx)
		}
		if err == nil || ctx.Err() != nil {
			return true
		}
		if !said {
			said = true
			s.log.Error("databases wait until the files from before this node joined are put aside", "err", err)
		}
		select {
		case <-retry.C:
		case <-ctx.Done():
			return true
		}
	}
}

// moveFormer moves the directories of all databases. Doing it again does no harm.
func (s *Server) moveFormer() error {
	names, err := s.fs.List(s.layout.databases())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("look for databases: %w", err)
	}
	if len(names) == 0 {
		return nil
	}
	to := path.Join(s.layout.former(), s.now().UTC().Format(formerTime))
	if err := s.fs.MkdirAll(to); err != nil {
		return fmt.Errorf("put databases aside: %w", err)
	}
	for _, name := range names {
		if err := s.fs.Rename(path.Join(s.layout.databases(), name), path.Join(to, name)); err != nil {
			return fmt.Errorf("put database %s aside: %w", name, err)
		}
	}
	for _, dir := range []string{to, s.layout.former(), s.layout.root, s.layout.databases()} {
		if err := s.fs.SyncDir(dir); err != nil {
			return fmt.Errorf("put databases aside: %w", err)
		}
	}
	s.log.Warn("files of databases from before this node joined are put aside", "dir", to)
	return nil
}
