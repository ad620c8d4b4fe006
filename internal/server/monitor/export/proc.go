package export

import (
	"io/fs"
	"strconv"
	"strings"
)

// ProcFile is the text of a file in Linux's /proc; see proc(5).
type ProcFile string

// ReadProcFile reads a file from proc, which is the directory /proc. The result is empty if the
// file cannot be read, as on other operating systems.
func ReadProcFile(proc fs.FS, name string) ProcFile {
	text, _ := fs.ReadFile(proc, name)
	return ProcFile(text)
}

// Number returns field i, counted from 0, of the rest of the first line that starts with prefix. It
// reports whether there is such a field with a number.
func (f ProcFile) Number(prefix string, i int) (float64, bool) {
	for line := range strings.Lines(string(f)) {
		if rest, ok := strings.CutPrefix(line, prefix); ok {
			fields := strings.Fields(rest)
			if i >= len(fields) {
				return 0, false
			}
			n, err := strconv.ParseFloat(fields[i], 64)
			return n, err == nil
		}
	}
	return 0, false
}
