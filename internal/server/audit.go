package server

import (
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/audit"
)

// AuditDirName is the directory of the audit log in the data directory, unless the settings name another one.
const AuditDirName = "audit"

// Audit records an event that does not come by HTTP, such as a node that joins. It does nothing on a node without an audit log. Events with the
// outcome audit.Refused are counted by their From, so strangers may cause any number of them.
func (s *Server) Audit(e audit.Entry) {
	if s.audit != nil {
		s.audit.Record(e)
	}
}

// AuditLog returns the node's audit log; nil unless the node is secured or the settings name a directory for it. The caller does not close it.
func (s *Server) AuditLog() *audit.Log { return s.audit }

// openAudit opens the audit log. Only a secured node anchors it: an anchor would mark the state of any other cluster as secured.
func (s *Server) openAudit(ctx context.Context, o Options) (err error) {
	c := s.config.Audit
	options := audit.Options{FS: s.fs, Dir: path.Join(s.config.DataDir, AuditDirName), KeepFor: c.KeepFor, KeepBytes: c.KeepBytes, Now: s.now, Logger: s.log}
	if c.Dir != "" {
		options.FS, options.Dir = o.FS, filepath.ToSlash(c.Dir)
	}
	if s.security != nil {
		options.Anchors = sparingAnchors{s.security.AuditAnchors(), s}
	} else if c.Dir == "" {
		return nil
	}
	if s.audit, err = audit.Open(options); err != nil {
		return fmt.Errorf("%w; Security.AuditLog.FolderPath sets its directory", err)
	}
	s.follows.Go(func() { s.audit.Run(ctx) })
	return nil
}

// sparingAnchors stores no anchors on a full disk: they would use up the last room in the cluster's log, which deleting a database needs.
type sparingAnchors struct {
	audit.Anchors
	s *Server
}

// Store implements audit.Anchors. An anchor that lets old files go is stored anyway.
func (a sparingAnchors) Store(ctx context.Context, next audit.Anchor, version uint64) error {
	if old, _ := a.Load(); old.First == next.First {
		if err := a.s.probeRoom(a.s.layout.roomCheck() + ".audit"); errors.Is(err, vfs.ErrNoSpace) {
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
