package storage

import (
	"encoding/hex"
	"errors"

	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

// Identity identifies the environment that a backup's pages and records belong to, and the formats
// needed to read them. A compaction changes the ID; a restore preserves it.
type Identity struct {
	ID            string // 32 hexadecimal digits
	Format        uint32
	JournalFormat uint32
	Encrypted     bool
	Algorithm     uint8 `json:",omitempty"` // crypt.Algorithm, if encrypted
}

// backupDir is the placeholder directory name in errors about an environment that exists only as a
// backup.
const backupDir = "backup"

// Identity returns the environment's identity, which does not change while it is open.
func (e *Env) Identity() Identity {
	h := header{version: plainVersion, env: e.id}
	if e.keyCache != nil {
		h.version, h.algorithm = FormatVersion, e.keyCache.algorithm
	}
	return h.identity()
}

func (h *header) identity() Identity {
	return Identity{
		ID: hex.EncodeToString(h.env[:]), Format: h.version, JournalFormat: journal.Version,
		Encrypted: h.algorithm != 0, Algorithm: uint8(h.algorithm),
	}
}

// Check returns a *NewerFormatError if this release cannot open an environment with this identity.
func (i Identity) Check() error {
	switch {
	case i.Format > FormatVersion, i.Algorithm != 0 && !crypt.Algorithm(i.Algorithm).Known():
		return &NewerFormatError{Dir: backupDir, Found: i.Format, Readable: FormatVersion}
	case i.JournalFormat > journal.Version:
		return &NewerFormatError{Dir: backupDir, Part: "journal", Found: i.JournalFormat, Readable: journal.Version}
	}
	return nil
}

func decodeExportedHeader(b []byte) (header, error) {
	h, err := decodeHeader(b)
	if newer, ok := errors.AsType[*NewerFormatError](err); ok {
		newer.Dir = backupDir
	} else if err != nil {
		err = &CorruptError{File: "header", Err: err}
	}
	return h, err
}
