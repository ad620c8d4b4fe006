package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// logFile identifies one file of the log. All entries in a file are from the same day.
type logFile struct {
	name        string
	firstNumber uint64    // sequence number of the file's first entry
	day         time.Time // midnight UTC of that day
}

const fileSuffix = ".ndjson"

// newLogFile returns the file that starts with e. Its name starts with the entry number rather than
// the date, because clocks can go backward.
func newLogFile(e Entry) logFile {
	return logFile{name: fmt.Sprintf("%012d-%s%s", e.Number, e.Time.Format(time.DateOnly), fileSuffix), firstNumber: e.Number, day: startOfDay(e.Time)}
}

func startOfDay(t time.Time) time.Time { return t.Truncate(24 * time.Hour) }

// listFiles returns the log files in dir, oldest first. It ignores files with other names,
// including names whose entry number is so large that the log could not continue from it.
func listFiles(disk vfs.FS, dir string) (files []logFile, err error) {
	names, err := disk.List(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list the audit log: %w", err)
	}
	for _, name := range names {
		stem, ok := strings.CutSuffix(name, fileSuffix)
		number, date, _ := strings.Cut(stem, "-")
		first, err1 := strconv.ParseUint(number, 10, 64)
		day, err2 := time.Parse(time.DateOnly, date)
		if ok && err1 == nil && err2 == nil && first > 0 && first <= numberMax/2 {
			files = append(files, logFile{name, first, day})
		}
	}
	slices.SortStableFunc(files, func(a, b logFile) int { return cmp.Compare(a.firstNumber, b.firstNumber) })
	return files, nil
}

// read returns the content of f. It reads at most fileBytesMax+1 bytes, which is enough to detect
// an oversized file.
func (f logFile) read(disk vfs.FS, dir string) ([]byte, error) {
	in, err := disk.Open(path.Join(dir, f.name), 0)
	if err != nil {
		return nil, fmt.Errorf("read the audit log: %w", err)
	}
	size, err := in.Size()
	data := make([]byte, min(max(size, 0), fileBytesMax+1))
	if err == nil && len(data) > 0 {
		_, err = in.ReadAt(data, 0)
	}
	if err := errors.Join(err, in.Close()); err != nil {
		return nil, fmt.Errorf("read the audit log: %w", err)
	}
	return data, nil
}

// writeAt truncates f to off, writes line there and syncs. If off is 0, it also creates the
// directory and makes the file's name durable.
//
// It is safe to retry after a failure. A failed sync may have lost the line, but the retry writes
// the whole line again, and everything before off was synced by earlier calls.
func (f logFile) writeAt(disk vfs.FS, dir string, line []byte, off int64) error {
	if off == 0 {
		if err := disk.MkdirAll(dir); err != nil {
			return err
		}
	}
	out, err := disk.Open(path.Join(dir, f.name), vfs.Write|vfs.Create)
	if err != nil {
		return err
	}
	size, err := out.Size()
	if err == nil && size != off {
		err = out.Truncate(off)
	}
	if err == nil && len(line) > 0 {
		_, err = out.WriteAt(line, off)
	}
	if err == nil {
		err = out.Sync()
	}
	if err = errors.Join(err, out.Close()); err == nil && off == 0 {
		err = disk.SyncDir(dir)
	}
	return err
}
