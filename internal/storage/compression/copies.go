package compression

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// ReadCopies returns the union of the two files of dictionary copies in an environment's directory.
// The error describes any file that is missing or corrupt, or is a *zdict.SealedError. Whatever
// could be read is returned even if there is an error.
func ReadCopies(fsys vfs.FS, dir string, sealer zdict.Sealer) (zdict.Copies, error) {
	var all zdict.Copies
	var errs error
	for _, name := range zdict.CopyNames() {
		c, err := readCopy(fsys, path.Join(dir, name), sealer)
		if err != nil {
			errs = errors.Join(errs, fmt.Errorf("read %q: %w", name, err))
			continue
		}
		all = zdict.MergeCopies(all, c)
	}
	return all, errs
}

func readCopy(fsys vfs.FS, name string, sealer zdict.Sealer) (zdict.Copies, error) {
	info, err := fsys.Stat(name)
	if err != nil {
		return zdict.Copies{}, err
	}
	if info.SizeBytes > zdict.CopiesBytesMax {
		return zdict.Copies{}, &zdict.CorruptError{What: "file with copies of dictionaries", Reason: "it is too long"}
	}
	file, err := vfs.ReadFile(fsys, name)
	if err != nil {
		return zdict.Copies{}, err
	}
	return zdict.DecodeCopies(file, sealer)
}

// matchesRegistry reports whether c contains every dictionary that is registered in tx, and no other
// compact one, which could hold fragments of values that a compaction has removed. It reports false if
// the registry is corrupt.
func matchesRegistry(c zdict.Copies, tx storage.Tx) bool {
	known := map[uint32]bool{}
	for _, d := range c.Dictionaries {
		known[d.ID] = true
		if _, found, _ := loadUsage(tx, d.ID); !found && zdict.IsCompactName(d.Name) {
			return false
		}
	}
	for d, err := range registeredDictionaries(tx) {
		if err != nil || !known[d.ID] {
			return false
		}
	}
	return true
}

// writeCopies durably rewrites both files with all committed dictionaries, all candidates
// (dictionaries that are trained but not committed yet), and newDictionary unless it is nil. The
// caller must hold trainMu, unless the service is still being opened.
//
// Until a transaction commits, a dictionary that it registers remains a candidate, and one that it
// drops remains in the committed registry. The files therefore contain every dictionary that values
// need, whichever transaction is the last to survive a crash.
func (s *Service) writeCopies(newDictionary *zdict.Dictionary) error {
	c, err := s.collectCopies(newDictionary)
	if err != nil {
		return err
	}
	file, err := zdict.AppendCopies(nil, c, s.opts.Sealer)
	if err != nil {
		return fmt.Errorf("seal copies of dictionaries: %w", err)
	}
	for _, name := range zdict.CopyNames() { // one after the other, so that one file is always intact
		if err := vfs.WriteFileDurable(s.opts.FS, path.Join(s.opts.Dir, name), file); err != nil {
			return fmt.Errorf("write copies of dictionaries: %w", err)
		}
	}
	return nil
}

// collectCopies gathers the dictionaries that the files must contain. It merges them with an empty
// zdict.Copies to sort them and remove duplicates, since a candidate may already be committed.
func (s *Service) collectCopies(newDictionary *zdict.Dictionary) (zdict.Copies, error) {
	s.mu.Lock()
	c := zdict.Copies{Next: s.nextID}
	for _, pending := range s.candidates {
		c.Dictionaries = append(c.Dictionaries, pending.dictionary)
	}
	s.mu.Unlock()
	if newDictionary != nil {
		c.Dictionaries = append(c.Dictionaries, *newDictionary)
	}
	err := s.opts.Env.View(func(tx *storage.ReadTx) error {
		for d, err := range registeredDictionaries(tx) {
			if err != nil {
				return err
			}
			d.Bytes = slices.Clone(d.Bytes)
			c.Dictionaries = append(c.Dictionaries, d)
		}
		return nil
	})
	return zdict.MergeCopies(c, zdict.Copies{}), err
}
