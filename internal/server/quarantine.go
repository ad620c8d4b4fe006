package server

import "github.com/rookerydb/rookery/internal/base/quarantine"

// Quarantine returns the items on which background work has crashed this node. It may be nil.
func (s *Server) Quarantine() *quarantine.Registry { return s.quarantine }

// openQuarantine returns nil if the file system cannot tell a crash of the process from a power cut.
func (s *Server) openQuarantine(isAfterCrash bool) *quarantine.Registry {
	lock, err := s.fs.Stat(s.layout.lock()) // It is never written, so only a reboot changes its identity.
	if err != nil || lock.Identity == "" {
		return nil
	}
	return quarantine.Open(quarantine.Options{
		FS: s.fs, Path: s.layout.quarantine(), Now: s.now, Logger: s.log,
		IsAfterCrash: isAfterCrash,
		BootID:       lock.Identity,
	})
}
