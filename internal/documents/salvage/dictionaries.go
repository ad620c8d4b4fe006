package salvage

import (
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// dictionaries decompresses document bodies. The zstd dictionaries are stored in two sidecar files
// next to the data file (dictionaries.one and dictionaries.two), and in the data file itself, where
// each has an overflow run that the first pass finds. A dictionary ID always refers to the same
// bytes, so it does not matter which copy is found first.
type dictionaries struct {
	set   *zdict.Set
	plain []byte // the most recently decompressed value
}

// readDictionaries reads the sidecar files. A missing file is not damage, because most environments
// have none.
func (sa *salvager) readDictionaries() (err error) {
	if sa.dictionaries.set, err = zdict.NewSet(); err != nil || sa.dataFileOnly {
		return err
	}
	var sealer zdict.Sealer
	if sa.opener != nil {
		sealer = unsealer{sa.opener}
	}
	for _, name := range zdict.CopyNames() {
		file, err := vfs.ReadFile(sa.opts.FS, path.Join(sa.opts.Dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		var copies zdict.Copies
		if err == nil {
			copies, err = zdict.DecodeCopies(file, sealer)
		}
		if err != nil {
			sa.report.note("dictionaries in %s cannot be read: %v", name, err)
			continue
		}
		for _, d := range copies.Dictionaries {
			if err := sa.dictionaries.set.Add(d); err != nil {
				return fmt.Errorf("dictionary %d in %s: %w", d.ID, name, err)
			}
		}
	}
	return nil
}

// addIfDictionary adds value to the set if it is a dictionary. value is a B+tree value that the
// first pass has found in an overflow run. Salvage does not follow trees, so only the content shows
// whether it is a dictionary.
func (d *dictionaries) addIfDictionary(value []byte) {
	if found, err := zdict.DecodeDictionary(value); err == nil {
		// if zstd rejects the dictionary despite its valid checksum, the documents that need it are
		// reported as damaged
		_ = d.set.Add(found)
	}
}

// decompress returns the body that is stored as value. The result is valid until the next call.
func (d *dictionaries) decompress(value []byte) (_ []byte, err error) {
	if !zdict.IsCompressed(value) {
		return value, nil
	}
	d.plain, err = d.set.Append(d.plain[:0], value)
	return d.plain, err
}

// unsealer is a read-only zdict.Sealer, which decrypts the sidecar files of an encrypted
// environment.
type unsealer struct{ Opener }

// Seal always fails, because salvage does not write to its source.
func (unsealer) Seal(dst, _, _ []byte) ([]byte, error) { return dst, errReadOnly }

// Unseal decrypts the content of a sidecar file.
func (u unsealer) Unseal(dst, sealed, bound []byte) ([]byte, error) {
	return u.OpenSidecar(dst, sealed, bound)
}
