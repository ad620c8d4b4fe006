package storage

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/lazyfile"
)

// headerFiles manages the two header files. Each records the state that the data file holds. A sync
// writes them in turn, so after a crash one of them may still record the previous state.
type headerFiles struct {
	files    [2]*lazyfile.File
	valid    [2]bool
	decoded  [2]header
	raw      [2][]byte // file contents, until loadKeys has verified them
	newest   int       // index of the newest valid header
	keyCache *keyCache // nil unless encrypted
}

// openHeaders reads both header files. If one is missing or corrupt, the other is used, and the
// next write repairs it.
func openHeaders(opts *Options, mode vfs.Mode) (*headerFiles, error) {
	h := &headerFiles{}
	var problems error
	for i, name := range headerNames {
		if err := h.read(i, opts, mode); err != nil {
			var newerErr *NewerFormatError
			var corruptErr corruption
			switch {
			case errors.As(err, &newerErr):
				newerErr.Dir = opts.Dir
				return nil, errors.Join(newerErr, h.close())
			case errors.As(err, &corruptErr), errors.Is(err, fs.ErrNotExist):
				problems = errors.Join(problems, fmt.Errorf("%s: %w", name, err))
			default:
				return nil, errors.Join(fmt.Errorf("read %s: %w", name, err), h.close())
			}
		}
	}
	switch {
	case h.valid[0] && h.valid[1]:
		if h.decoded[1].sequence > h.decoded[0].sequence {
			h.newest = 1
		}
	case h.valid[1]:
		h.newest = 1
	case !h.valid[0]:
		return nil, errors.Join(&CorruptError{File: "header", Err: problems}, h.close())
	}
	return h, nil
}

// authenticate verifies the headers' MACs with keys, and marks a header that fails as invalid. If
// both fail, either the key is wrong or both headers were tampered with.
func (h *headerFiles) authenticate(dir string, keys *keyCache) error {
	h.keyCache = keys
	for i := range h.files {
		h.valid[i] = h.valid[i] && h.decoded[i].mac == keys.headerMAC(h.raw[i][:headerMACOff])
	}
	if !h.valid[h.newest] {
		h.newest = 1 - h.newest
	}
	if !h.valid[h.newest] {
		return &KeyError{Dir: dir, Reason: "this is not the key that the environment was encrypted with"}
	}
	return nil
}

func (h *headerFiles) read(i int, opts *Options, mode vfs.Mode) error {
	file, err := lazyfile.Open(opts.FS, opts.path(headerNames[i]), mode)
	if err != nil {
		return err
	}
	h.files[i] = file
	size, err := file.Size()
	if err != nil {
		return err
	}
	if size != headerBytes {
		return corruption(fmt.Sprintf("%d bytes long", size))
	}
	h.raw[i] = make([]byte, headerBytes)
	if _, err := file.ReadAt(h.raw[i], 0); err != nil {
		return err
	}
	h.decoded[i], err = decodeHeader(h.raw[i])
	h.valid[i] = err == nil
	return err
}

// current returns the newest valid header.
func (h *headerFiles) current() header { return h.decoded[h.newest] }

// write durably writes state to the older header file. After a transient error, the newer header
// remains current and the call may be retried.
func (h *headerFiles) write(state commitState) error {
	next := h.current()
	next.commitState = state
	next.sequence++
	i := 1 - h.newest
	b := vfs.AlignedBytes(headerBytes)
	if _, err := h.files[i].WriteAt(appendSignedHeader(b[:0], next, h.keyCache), 0); err != nil {
		return fmt.Errorf("write %s: %w", headerNames[i], err)
	}
	if mutation.Is(mutation.SkipHeaderSync) {
		h.decoded[i], h.valid[i], h.newest = next, true, i
		return nil
	}
	if err := h.files[i].Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", headerNames[i], vfs.Permanent(err))
	}
	h.decoded[i], h.valid[i], h.newest = next, true, i
	return nil
}

// firstJournal returns the number of the lowest journal that recovery from either header may read.
func (h *headerFiles) firstJournal() uint64 {
	first := h.current().end.Journal
	if other := 1 - h.newest; h.valid[other] {
		first = min(first, h.decoded[other].end.Journal)
	}
	return first
}

func (h *headerFiles) close() error {
	var err error
	for _, f := range h.files {
		if f != nil {
			err = errors.Join(err, f.Close())
		}
	}
	return err
}
