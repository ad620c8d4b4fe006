package storage

import (
	"encoding/hex"
	"errors"

	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

// Identity says whose pages and records a backup has, and what it takes to read them. A compaction changes the ID; a restore keeps it.
type Identity struct {
	ID            string // 32 hexadecimal digits
	Format        uint32
	JournalFormat uint32
	Encrypted     bool
	Algorithm     uint8 `json:",omitempty"` // of the encryption
}

// backupDir stands for the directory in errors about an environment that has none yet.
const backupDir = "backup"

// Identity never changes while the environment is open.
func (e *Env) Identity() Identity {
	h := header{version: plainVersion, env: e.id}
	if e.vault != nil {
		h.version, h.algorithm = FormatVersion, e.vault.algorithm
	}
	return h.identity()
}

func (h *header) identity() Identity {
	return Identity{
		ID: hex.EncodeToString(h.env[:]), Format: h.version, JournalFormat: journal.Version,
		Encrypted: h.algorithm != 0, Algorithm: uint8(h.algorithm),
	}
}

// Check returns a *NewerFormatError when this program cannot open such an environment.
func (i Identity) Check() error {
	switch {
	case i.Format > FormatVersion, i.Algorithm != 0 && !crypt.Algorithm(i.Algorithm).Known():
		return &NewerFormatError{Dir: backupDir, Found: i.Format, Readable: FormatVersion}
	case i.JournalFormat > journal.Version:
		return &NewerFormatError{Dir: backupDir, Part: "journal", Found: i.JournalFormat, Readable: journal.Version}
	}
	return nil
}

func decodeExported(b []byte) (header, error) {
	h, err := decodeHeader(b)
	if newer, ok := errors.AsType[*NewerFormatError](err); ok {
		newer.Dir = backupDir
	} else if err != nil {
		err = &CorruptError{File: "header", Err: err}
	}
	return h, err
}
