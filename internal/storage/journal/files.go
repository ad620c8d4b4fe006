package journal

import (
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// Names of the files in a journal directory.
const (
	fileSuffix  = ".journal"
	sparePrefix = "spare-"
	tempName    = "making.new" // a file that is being filled with zeros; discarded after a crash
	// numbers are zero-padded to the length of the largest int64, so that names sort numerically
	nameDigits = 19
)

// fileInfo describes one journal file, either in use or spare.
type fileInfo struct {
	Number    uint64
	SizeBytes int64
}

// listing describes the contents of a journal directory.
type listing struct {
	journals  []fileInfo // sorted by number
	spares    []fileInfo // sorted by file name, which is not numeric order
	tempFiles []string
}

func fileName(number uint64) string { return fmt.Sprintf("%0*d%s", nameDigits, number, fileSuffix) }
func spareName(number uint64) string {
	return sparePrefix + strconv.FormatUint(number, 10) + fileSuffix
}

// listFiles reads a journal directory. It ignores files with names that this package does not use.
func listFiles(fsys vfs.FS, dir string) (listing, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return listing{}, fmt.Errorf("list journals: %w", err)
	}
	var l listing
	for _, name := range names {
		stem, isJournal := strings.CutSuffix(name, fileSuffix)
		if !isJournal {
			if name == tempName {
				l.tempFiles = append(l.tempFiles, name)
			}
			continue
		}
		digits, isSpare := strings.CutPrefix(stem, sparePrefix)
		number, err := strconv.ParseUint(digits, 10, 64)
		if err != nil {
			continue
		}
		info, err := fsys.Stat(path.Join(dir, name))
		if err != nil {
			return listing{}, fmt.Errorf("stat journal %q: %w", name, err)
		}
		if isSpare {
			l.spares = append(l.spares, fileInfo{Number: number, SizeBytes: info.SizeBytes})
		} else {
			l.journals = append(l.journals, fileInfo{Number: number, SizeBytes: info.SizeBytes})
		}
	}
	return l, nil // List sorts by name, which is numeric order for journals; the order of spares does not matter
}
