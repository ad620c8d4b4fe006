package salvage

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// Options configures Run. FS, Dir, Out and Now are required.
type Options struct {
	FS  vfs.FS
	Dir string // the environment's directory, or a data file by itself; never modified
	Out string // created if missing; must be outside of Dir, and empty unless Force is set
	Now func() time.Time

	// Force allows an output directory that is not empty. The files of an earlier run are replaced.
	Force bool
	// IgnoreJournals reads the data file as it is. Use it if the journals' content seems to be
	// wrong.
	IgnoreJournals bool

	// Encryption returns the Opener for the environment with the given ID; see WithKey. It is nil
	// for unencrypted files. It is called at most once, before the first page is read. If the
	// Opener is an io.Closer, Run closes it.
	Encryption func(env [16]byte) (Opener, error)

	// Progress, if not nil, is called periodically with the bytes read so far and the expected
	// total. It must return quickly.
	Progress func(doneBytes, totalBytes int64)

	// OverlayBytesMax and ResolverRowsMax limit what is kept in memory before it is spilled to
	// temporary files. OverlayBytesMax applies to the pages that are replayed from the journals,
	// and 0 means 256 MiB. ResolverRowsMax applies to the entries from which the newest version of
	// each document is chosen, one for each row found, and 0 means four million.
	OverlayBytesMax int64
	ResolverRowsMax int
}

// Opener decrypts and authenticates the content of encrypted files.
type Opener interface {
	// OpenPage decrypts the page, or the entire overflow run, with the given number into dst, with
	// its MAC and nonce zeroed. src holds the bytes from the file, and is as long as dst. Any error
	// means that src differs from the content that was written as that page.
	OpenPage(dst, src []byte, no page.No) error
	// OpenRecord decrypts the journal record in src. The result is valid until the next call.
	OpenRecord(src []byte) (journal.Record, error)
	// OpenSidecar decrypts the sealed content of a sidecar file, and appends it to dst. A sidecar
	// file is a small file next to the data file, such as dictionaries.one. bound is the additional
	// data that ties the content to that file.
	OpenSidecar(dst, sealed, bound []byte) ([]byte, error)
}

func (o Options) withDefaults() Options {
	if o.OverlayBytesMax == 0 {
		o.OverlayBytesMax = overlayBytesMax
	}
	if o.ResolverRowsMax == 0 {
		o.ResolverRowsMax = resolverRowsMax
	}
	if o.Progress == nil {
		o.Progress = func(int64, int64) {}
	}
	return o
}
