package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/doublewrite"
)

// A compaction builds a complete and durable second environment in the subdirectory compact/, and
// then writes the swap marker. The marker is the commit point. Once it exists, the copy is the real
// environment: its files are renamed over the old ones, and after a crash the next Open finishes
// the renames. DESIGN.md lists the crash points.

// recoverSwap leaves exactly one environment in the directory. It finishes a swap whose marker
// exists, and removes the leftovers of a compaction that has no marker. The caller must hold the
// directory lock. It returns a *SwapPendingError if there is a marker and opts.ReadOnly is set.
func recoverSwap(opts *Options) error {
	marker, found, err := readSwapMarker(opts)
	if opts.ReadOnly {
		if found || isCorruption(err) {
			return &SwapPendingError{Dir: opts.Dir}
		}
		return err
	}
	if err != nil && !isCorruption(err) {
		return err
	}
	state, stateErr := findCopyState(opts)
	switch {
	case stateErr != nil:
		return stateErr
	case state == copyMoving && err != nil:
		return &CorruptError{File: swapName, Err: err}
	case state == copyMoving && found:
		return finishSwap(opts, marker)
	case state == copyComplete && found:
		return finishSwapIfValid(opts, marker)
	case state != copyAbsent:
		return dropCopy(opts)
	}
	return removeCompactionFiles(opts)
}

// copyState describes how many of the copy's files have been moved, given that a marker exists.
type copyState uint8

const (
	copyAbsent   copyState = iota // compact/ does not exist: everything was moved or discarded
	copyComplete                  // the data file, which moves first, is still in compact/
	copyMoving                    // the data file was moved, but other files may remain
)

func findCopyState(opts *Options) (copyState, error) {
	if found, err := fileExists(opts.FS, opts.compactPath("")); err != nil || !found {
		return copyAbsent, err
	}
	found, err := fileExists(opts.FS, opts.compactPath(dataName))
	if err != nil || !found {
		return copyMoving, err
	}
	return copyComplete, nil
}

// finishSwapIfValid swaps in a complete copy, or discards it if the marker is stale.
func finishSwapIfValid(opts *Options, marker swapMarker) error {
	valid, err := isMarkerValid(opts, marker)
	if err != nil {
		return err
	}
	if !valid {
		opts.Logger.Warn("discarded compaction because the environment was opened after it was copied", "dir", opts.Dir)
		return dropCopy(opts)
	}
	return finishSwap(opts, marker)
}

// readSwapMarker reads the swap marker, if there is one. The error has type corruption if the
// marker is invalid.
func readSwapMarker(opts *Options) (marker swapMarker, found bool, err error) {
	b, err := vfs.ReadFile(opts.FS, opts.path(swapName))
	if errors.Is(err, fs.ErrNotExist) {
		return marker, false, nil
	}
	if err != nil {
		return marker, false, fmt.Errorf("read compaction marker: %w", err)
	}
	marker, err = decodeSwapMarker(b)
	if newer, ok := errors.AsType[*NewerFormatError](err); ok {
		newer.Dir = opts.Dir
	}
	return marker, err == nil, err
}

func isCorruption(err error) bool {
	_, ok := errors.AsType[corruption](err)
	return ok
}

// isMarkerValid reports whether the marker names the two environments that are present, and the old
// one is unchanged since it was copied. No file may have been moved yet. If the headers of either
// are corrupt, it reports false, because keeping the old environment is then the safe choice.
func isMarkerValid(opts *Options, marker swapMarker) (bool, error) {
	old, oldErr := readNewestHeader(*opts, opts.Dir)
	replacement, newErr := readNewestHeader(*opts, opts.compactPath(""))
	for _, err := range []error{oldErr, newErr} {
		if _, corrupt := errors.AsType[*CorruptError](err); err != nil && !corrupt {
			return false, err
		}
	}
	return oldErr == nil && newErr == nil && old.env == marker.old && old.sequence == marker.sequence && replacement.env == marker.new, nil
}

// readNewestHeader reads the newest header of the environment in dir.
func readNewestHeader(opts Options, dir string) (header, error) {
	opts.Dir = dir
	h, err := openHeaders(&opts, 0)
	if err != nil {
		return header{}, err
	}
	return h.current(), h.close()
}

// finishSwap moves the remaining files of the copy into place and removes the marker. Every step is
// idempotent.
func finishSwap(opts *Options, marker swapMarker) error {
	for _, step := range []func(*Options) error{moveFiles, moveJournals, removeImages, syncMoves} {
		if err := step(opts); err != nil {
			return fmt.Errorf("put the compacted environment in place: %w", err)
		}
	}
	h, err := readNewestHeader(*opts, opts.Dir)
	if err != nil {
		return err
	}
	if h.env != marker.new {
		return &CorruptError{File: swapName, Err: fmt.Errorf("the marker belongs to environment %x, but the files to %x", marker.new, h.env)}
	}
	return removeCompactionFiles(opts)
}

// moveFiles moves the data file, then the headers.
func moveFiles(opts *Options) error {
	for _, name := range [...]string{dataName, headerNames[0], headerNames[1]} {
		from := opts.compactPath(name)
		if found, err := fileExists(opts.FS, from); err != nil || !found {
			if err != nil {
				return err
			}
			continue
		}
		if err := opts.FS.Rename(from, opts.path(name)); err != nil {
			return err
		}
	}
	return nil
}

// moveJournals replaces the journal directory as a whole, because old and new journal files could
// not be distinguished in one directory.
func moveJournals(opts *Options) error {
	from := opts.compactPath(journalDirName)
	if found, err := fileExists(opts.FS, from); err != nil || !found {
		return err
	}
	if err := opts.FS.RemoveAll(opts.journalDir()); err != nil {
		return err
	}
	return opts.FS.Rename(from, opts.journalDir())
}

// removeImages removes the image files in opts.Dir. A compacted environment needs none until its
// next flush.
func removeImages(opts *Options) error {
	for _, name := range doublewrite.FileNames {
		if found, err := fileExists(opts.FS, opts.path(name)); err != nil || !found {
			if err != nil {
				return err
			}
			continue
		}
		if err := opts.FS.Remove(opts.path(name)); err != nil {
			return err
		}
	}
	return nil
}

// syncMoves makes the renames durable. It syncs the destination directory before the source
// directory, so that a crash cannot leave a file in neither.
func syncMoves(opts *Options) error {
	return errors.Join(opts.FS.SyncDir(opts.Dir), opts.FS.SyncDir(opts.compactPath("")))
}

// dropCopy removes a copy that will not be swapped in, and reallocates the disk space that
// Compaction.DiscardFreePages may have taken from the original.
func dropCopy(opts *Options) error {
	if err := removeCompactionFiles(opts); err != nil {
		return err
	}
	return fillHoles(opts)
}

// removeCompactionFiles removes the marker and the compact directory, if they exist. The directory
// is renamed before it is deleted. Otherwise a crash could leave the marker next to a half-deleted
// copy, which would look like a half-moved one.
func removeCompactionFiles(opts *Options) error {
	marked, err := fileExists(opts.FS, opts.path(swapName))
	if err == nil && marked {
		err = opts.FS.Remove(opts.path(swapName))
	}
	if err == nil {
		err = removeCompactDir(opts)
	}
	if err != nil {
		return fmt.Errorf("remove leftover compaction files: %w", err)
	}
	return nil
}

func removeCompactDir(opts *Options) error {
	dropped, err := fileExists(opts.FS, opts.path(droppedDirName))
	if err != nil {
		return err
	}
	if dropped {
		if err := opts.FS.RemoveAll(opts.path(droppedDirName)); err != nil {
			return err
		}
	}
	found, err := fileExists(opts.FS, opts.compactPath(""))
	if err != nil || !found {
		return err
	}
	if err := opts.FS.Rename(opts.compactPath(""), opts.path(droppedDirName)); err != nil {
		return err
	}
	if err := opts.FS.SyncDir(opts.Dir); err != nil {
		return err
	}
	if err := opts.FS.RemoveAll(opts.path(droppedDirName)); err != nil {
		return err
	}
	return opts.FS.SyncDir(opts.Dir)
}

// writeSwapMarker durably writes the swap marker. After an error the marker may or may not exist;
// recovery handles both cases with isMarkerValid.
func writeSwapMarker(opts *Options, marker swapMarker) error {
	if mutation.Is(mutation.UnmarkedSwap) {
		f, err := opts.FS.Open(opts.path(swapName), vfs.Write|vfs.Create)
		if err != nil {
			return err
		}
		_, err = f.WriteAt(appendSwapMarker(nil, marker), 0)
		return errors.Join(err, f.Close())
	}
	return vfs.WriteFileDurable(opts.FS, opts.path(swapName), appendSwapMarker(nil, marker))
}

func fileExists(fsys vfs.FS, name string) (bool, error) {
	_, err := fsys.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// compactPath returns the path of name in the compact directory.
func (o *Options) compactPath(name string) string { return path.Join(o.Dir, compactDirName, name) }

// envBytes returns the total size of the environment's files.
func envBytes(opts *Options) (int64, error) {
	names := []string{opts.path(dataName), opts.path(headerNames[0]), opts.path(headerNames[1])}
	for _, name := range doublewrite.FileNames {
		if found, err := fileExists(opts.FS, opts.path(name)); err != nil {
			return 0, err
		} else if found {
			names = append(names, opts.path(name))
		}
	}
	journals, err := opts.FS.List(opts.journalDir())
	if err != nil {
		return 0, err
	}
	for _, name := range journals {
		names = append(names, path.Join(opts.journalDir(), name))
	}
	var total int64
	for _, name := range names {
		info, err := opts.FS.Stat(name)
		if err != nil {
			return 0, fmt.Errorf("measure environment: %w", err)
		}
		total += info.SizeBytes
	}
	return total, nil
}
