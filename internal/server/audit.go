package server

import (
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/security/audit"
)

// AuditDirName is the name of the audit log's directory in the data directory. It is used unless
// the settings name another directory.
const AuditDirName = "audit"

// Audit records an event that does not originate from an HTTP request, such as a node joining the
// cluster. It does nothing on a node without an audit log. Events with the outcome audit.Refused
// are aggregated by their From field, so it is safe to record any number of them for
// unauthenticated peers.
func (s *Server) Audit(e audit.Entry) {
	if s.audit != nil {
		s.audit.Record(e)
	}
}

// AuditLog returns the node's audit log. It returns nil unless the node is secured or the settings
// name a directory for the log. The caller must not close it.
func (s *Server) AuditLog() *audit.Log { return s.audit }

// openAudit opens the audit log, if the node has one. Only a secured node stores anchors of the log
// (see audit.Anchor) in the cluster state. An anchor is a security record, and a cluster whose
// state contains any such record counts as secured (see state.State.Secured). An anchor from an
// unsecured node would therefore wrongly mark its cluster as secured.
func (s *Server) openAudit(ctx context.Context, o Options) (err error) {
	c := s.config.Audit
	options := audit.Options{
		FS: s.fs, Dir: path.Join(s.config.DataDir, AuditDirName), Retention: c.Retention, RetainedBytesMax: c.RetainedBytesMax, Now: s.now, Logger: s.log,
	}
	if c.Dir != "" {
		options.FS, options.Dir = o.FS, filepath.ToSlash(c.Dir)
	}
	if s.security != nil {
		options.Anchors = diskAwareAnchors{s.security.AuditAnchors(), s}
	} else if c.Dir == "" {
		return nil
	}
	if s.audit, err = audit.Open(options); err != nil {
		return fmt.Errorf("%w; Security.AuditLog.FolderPath sets its directory", err)
	}
	s.loops.Go(func() { s.audit.Run(ctx) })
	return nil
}

// diskAwareAnchors wraps audit.Anchors so that no anchors are stored while the disk is full. They
// would use up the last free space of the Raft log, which is needed to delete a database.
type diskAwareAnchors struct {
	audit.Anchors
	server *Server
}

// Store stores the anchor unless the disk is full. An anchor that advances Anchor.First, the number
// of the oldest entry to keep, is stored in any case, because it allows old audit files to be
// deleted.
//
// The temporary file that tests for free space has a suffix, so that it differs from the file of a
// concurrent checkDiskSpace.
func (a diskAwareAnchors) Store(ctx context.Context, next audit.Anchor, version uint64) error {
	if old, _ := a.Load(); old.First == next.First {
		if err := a.server.tryAllocate(a.server.layout.spaceCheck() + ".audit"); errors.Is(err, vfs.ErrNoSpace) {
			return err
		}
	}
	return a.Anchors.Store(ctx, next, version)
}

func (s *Server) closeAudit() error {
	if s.audit == nil {
		return nil
	}
	return s.audit.Close()
}
