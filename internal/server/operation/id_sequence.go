package operation

import (
	"errors"
	"io/fs"
	"strconv"
	"sync"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// idSequence issues IDs that do not repeat after a restart.
//
// Its position starts at the time in Unix milliseconds, and grows by one for each ID. While the
// position is behind the clock, the next process starts beyond it without any stored state. When
// the position overtakes the clock, the sequence saves an upper bound, at which the next process
// starts unless the clock has passed it.
type idSequence struct {
	opts Options

	mu       sync.Mutex // held during I/O, because no ID may be issued before its bound is saved
	loaded   bool
	position int64
	bound    int64
	last     ID
}

func (s *idSequence) next() ID {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.loaded { // The server creates the registry before it has locked the data directory.
		s.loaded = true
		s.position = max(0, s.position, s.loadBound())
		s.last = ID(s.position % firstIDMax)
	}
	s.position++
	if s.position > max(s.bound, s.opts.Now().UnixMilli()) {
		s.bound = s.position + idsPerSave
		// Operations must start even on a full disk, since they may free space.
		if err := vfs.WriteFileDurable(s.opts.FS, s.opts.Path, strconv.AppendInt(nil, s.bound, 10)); err != nil {
			s.opts.Logger.Warn("failed to save the upper bound of operation IDs", "err", err)
		}
	}
	s.last = s.last%idMax + 1
	return s.last
}

// loadBound returns the saved upper bound, or 0 if there is no valid one.
func (s *idSequence) loadBound() (bound int64) {
	text, err := vfs.ReadFile(s.opts.FS, s.opts.Path)
	if err == nil {
		bound, err = strconv.ParseInt(string(text), 10, 64)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.opts.Logger.Warn("failed to load the upper bound of operation IDs", "err", err)
		return 0
	}
	return bound
}
