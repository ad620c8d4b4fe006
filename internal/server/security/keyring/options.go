package keyring

import (
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// Options configures a Keyring. FS, DatabasesDir, Random and Now are required.
type Options struct {
	FS           vfs.FS
	DatabasesDir string // directory that has one subdirectory per database
	// ExtraKeys lists keys outside that directory that are also wrapped under the master key, such
	// as the cluster key. Their key files need not exist.
	ExtraKeys []Database
	Random    io.Reader // must be cryptographically secure, such as crypto/rand.Reader
	Now       func() time.Time
	Master    MasterSource
	Memory    secret.Options // how keys are protected in memory
}

// MasterSource specifies where the master key comes from: Program if it is set, otherwise Text if
// it is set, otherwise the file at Path.
type MasterSource struct {
	// FS is the file system of Path; nil means Options.FS. It is separate so that an in-memory
	// server can still read its master key from disk.
	FS vfs.FS
	// Path is a file with 32 bytes, or 44 characters of base64. Only its owner may have read
	// access.
	Path string
	// CreateIfMissing generates a new key if the file does not exist. Set it only for a path at
	// which the user is not expected to provide a key.
	CreateIfMissing bool

	Program   string        // prints the key, as 32 bytes or in base64, and exits with status 0
	Arguments string        // separated by spaces; quotes preserve spaces
	Timeout   time.Duration // timeout of Program; 0 means 30 seconds

	Text string // the key as 44 characters of base64
}

// Database identifies the database that a key belongs to.
type Database struct {
	Name string // used in error messages
	// ID is the database ID, 22 characters of base64. An empty ID matches any database.
	ID  string
	Dir string // the database's directory; the key is bound to its last path element
}

func (o *Options) validateAndSetDefaults() {
	invariant.Assert(o.FS != nil && o.DatabasesDir != "" && o.Random != nil && o.Now != nil,
		"keyring.Options needs FS, DatabasesDir, Random and Now")
	if o.Master.FS == nil {
		o.Master.FS = o.FS
	}
	if o.Master.Timeout == 0 {
		o.Master.Timeout = defaultProgramTimeout
	}
}
