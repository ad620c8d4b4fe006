package index

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// directory is the parsed name of an index directory. Each version of each index has its own:
//
//	orders-bycompany-1f0c98d2a3b4c5d6.77aa2e09b1c3d5e7.3
//	readable name    name hash        fingerprint hash generation
//
// The fingerprint identifies what the index contains; see spec.fingerprint. The generation
// increases with every new directory, so no directory is ever renamed over another. The directory
// with the desired fingerprint and the highest generation holds the current index, or will once
// that has caught up. Until then, an older directory with the same name hash serves queries.
type directory struct {
	name            string // the full name of the directory
	nameHash        string // hash of the index name
	fingerprintHash string // hash of the spec's fingerprint
	generation      int
}

// removedSuffix marks a directory that is being removed, so that a crash cannot leave a partial
// environment under a valid name.
const removedSuffix = ".removed"

// readableNameBytesMax is the maximum length of the readable part of a directory name.
const readableNameBytesMax = 40

// shortHash returns a hash of text as 16 hexadecimal digits.
func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8])
}

// newDirectory returns the directory for a new index.
func (s *Set) newDirectory(sp spec, generation int) directory {
	d := directory{nameHash: shortHash(foldName(sp.name())), fingerprintHash: shortHash(sp.fingerprint()), generation: generation}
	readable := ""
	// in an encrypted database, a readable index name would reveal what the documents contain
	if s.opts.Encryption == nil {
		readable = readableName(sp.name()) + "-"
	}
	d.name = fmt.Sprintf("%s%s.%s.%d", readable, d.nameHash, d.fingerprintHash, generation)
	return d
}

func readableName(name string) string {
	name = strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '-'
	}, foldName(name))
	return name[:min(len(name), readableNameBytesMax)]
}

// parseDirectory parses the name of an index directory.
func parseDirectory(name string) (directory, bool) {
	rest, number, ok1 := strings.CutLast(name, ".")
	rest, fingerprintHash, ok2 := strings.CutLast(rest, ".")
	n, err := strconv.Atoi(number)
	const hashDigits = 16
	if !ok1 || !ok2 || err != nil || len(rest) < hashDigits || len(fingerprintHash) != hashDigits {
		return directory{}, false
	}
	return directory{name: name, nameHash: rest[len(rest)-hashDigits:], fingerprintHash: fingerprintHash, generation: n}, true
}

// listDirectories lists the index directories, and finishes any interrupted removals.
func (s *Set) listDirectories() ([]directory, error) {
	names, err := s.opts.FS.List(s.opts.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var list []directory
	for _, name := range names {
		if strings.HasSuffix(name, removedSuffix) {
			if err := s.opts.FS.RemoveAll(path.Join(s.opts.Dir, name)); err != nil {
				s.opts.Logger.Warn("failed to delete files of a deleted index", "dir", name, "err", err)
			}
		} else if d, ok := parseDirectory(name); ok {
			list = append(list, d)
		}
	}
	return list, nil
}

// removeDirectory deletes the files of a closed index. Files that cannot be deleted now are deleted
// the next time the database is opened.
func (s *Set) removeDirectory(name string) {
	from := path.Join(s.opts.Dir, name)
	err := s.opts.FS.Rename(from, from+removedSuffix)
	if err == nil {
		err = s.opts.FS.SyncDir(s.opts.Dir)
	}
	if err == nil {
		err = s.opts.FS.RemoveAll(from + removedSuffix)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.opts.Logger.Warn("failed to delete index files", "dir", name, "err", err)
	}
}
