package backup

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

const (
	stateDir     = "backups" // relative to the database's directory
	stateVersion = 1
)

// taskState is the state that a task keeps on its node, in backups/<task>.json. It contains no key
// and no database content. If it is incomplete or outdated, for example because older files were
// copied back, the worst outcome is a full backup.
type taskState struct {
	Timeline *archive.Timeline `json:",omitempty"` // immutable; replaced as a whole
	// Kind and KeyID are the task's kind and the ID of its key when Timeline began.
	Kind    archive.Kind
	KeyID   string                  `json:",omitempty"`
	Targets map[string]*targetState // keyed by destination.holdName, which is unique for each target

	// discarded is set by Cleanup, so that the state file is not written again.
	discarded bool
}

// targetState is the task's state for one target. The values that its pointers refer to are
// immutable.
type targetState struct {
	LastFull, LastIncremental *Summary `json:",omitempty"`
	Error                     *Failure `json:",omitempty"`
	// Manifest is the name of the newest backup's manifest. No other file refers to that manifest,
	// so only this field lets Verify notice its loss.
	Manifest string `json:",omitempty"`
	// Draft describes the stored files of an unfinished snapshot, or is nil if there is none.
	Draft *draft `json:",omitempty"`

	// the safe point: the newest commit of the timeline that can be restored from the target
	Safe   storage.LogPoint `json:",omitzero"`
	SafeAt time.Time        `json:",omitzero"` // all commits before this time can be restored
	Gaps   []Gap            `json:",omitempty"`

	// Damaged holds the names of the files that were found damaged, sorted.
	Damaged   []string `json:",omitempty"`
	LastDrill *Drill   `json:",omitempty"`
	// NoRoom is set if LastDrill failed for lack of disk space, which is no fault of the backup.
	NoRoom bool `json:",omitempty"`
	// Drills is the number of drills so far. It is passed to the next drill as
	// verify.DrillOptions.Round, so that successive drills of a large database sample different
	// data.
	Drills    int  `json:",omitempty"`
	Undrilled bool `json:",omitempty"` // no drill has finished since the last full backup
	// LastProven is when a drill last compared restored data with the database and found it equal.
	LastProven       time.Time     `json:",omitzero"`
	Proven           archive.ID    `json:",omitempty"` // the backup that the drill at LastProven restored
	LastVerification *Verification `json:",omitempty"`
	// LogSince is the time before which retention may have deleted the log. It is stored because
	// the retention rule may have been changed since then, so the current rule does not imply it.
	LogSince time.Time `json:",omitzero"`
	// StoredBytes is the total size of the task's files at the last verification.
	StoredBytes int64 `json:",omitempty"`
	// VerifiedUpTo is the cursor from which the next verification continues if it may read only a
	// limited number of bytes; see Runner.Verify.
	VerifiedUpTo string `json:",omitempty"`
}

// stateFile is the format of the file; Memory holds the encoded taskState. The file has a checksum
// because a resumed snapshot copies the list of files from its draft into the manifest without
// reading those files again, so damage to the draft would go unnoticed.
type stateFile struct {
	Version int
	CRC32   uint32
	Memory  json.RawMessage
}

func (r *Runner) statePath() string {
	return path.Join(r.opts.Dir, stateDir, strconv.FormatUint(r.config.TaskID, 10)+".json")
}

// loadState reads the state file, and gives each destination its targetState. It drops the state of
// targets that the task no longer has. If the file is missing or unreadable, the task starts with
// an empty state.
func (r *Runner) loadState() {
	if r.config.TaskID != 0 {
		b, err := vfs.ReadFile(r.opts.FS, r.statePath())
		if err == nil {
			r.state, err = decodeState(b)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			r.opts.Logger.Warn("cannot read the state of a backup task; its next backup is a full one", "err", err)
		}
	}
	known := r.state.Targets
	r.state.Targets = map[string]*targetState{}
	for _, d := range r.destinations {
		d.state = cmp.Or(known[d.holdName], &targetState{})
		r.state.Targets[d.holdName] = d.state
	}
}

func decodeState(b []byte) (taskState, error) {
	var stored stateFile
	if err := json.Unmarshal(b, &stored); err != nil {
		return taskState{}, err
	}
	if stored.Version != stateVersion || stored.CRC32 != crc32.ChecksumIEEE(stored.Memory) {
		return taskState{}, fmt.Errorf("it is damaged, or not of format %d", stateVersion)
	}
	var state taskState
	if err := json.Unmarshal(stored.Memory, &state); err != nil {
		return taskState{}, err
	}
	return state, nil
}

// saveState writes the state file and only logs a failure: a full disk must not stop a backup.
func (r *Runner) saveState() {
	if err := r.writeState(); err != nil {
		r.opts.Logger.Warn("cannot save the state of a backup task", "err", err)
	}
}

// writeState writes the state file durably. It writes nothing for a one-time backup, after Cleanup,
// or before the first timeline has begun.
func (r *Runner) writeState() error {
	r.saveMu.Lock()
	defer r.saveMu.Unlock()
	r.mu.Lock()
	b, err := json.Marshal(&r.state)
	shouldWrite := r.config.TaskID != 0 && !r.state.discarded && r.state.Timeline != nil
	r.mu.Unlock()
	if err != nil || !shouldWrite {
		return err
	}
	if b, err = json.Marshal(stateFile{Version: stateVersion, CRC32: crc32.ChecksumIEEE(b), Memory: b}); err != nil {
		return err
	}
	if _, err := r.opts.FS.Stat(r.opts.Dir); err != nil {
		return err // do not recreate the directory of a deleted database
	}
	if err := r.opts.FS.MkdirAll(path.Dir(r.statePath())); err != nil {
		return err
	}
	return vfs.WriteFileDurable(r.opts.FS, r.statePath(), b)
}

func removeStateFiles(fsys vfs.FS, dir string, unwanted func(name string) bool) error {
	dir = path.Join(dir, stateDir)
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, name := range names {
		if unwanted(name) {
			err = errors.Join(err, fsys.RemoveAll(path.Join(dir, name)))
		}
	}
	return err
}

// addDamaged records a damaged file. Beyond damagedFilesMax names it keeps the last ones in sort
// order. Names begin with a timestamp, so those are the newest files, and only they can belong to
// the current chain.
func (s *targetState) addDamaged(name string) (isNew bool) {
	i, known := slices.BinarySearch(s.Damaged, name)
	if !known {
		s.Damaged = slices.Insert(s.Damaged, i, name)
		s.Damaged = s.Damaged[max(0, len(s.Damaged)-damagedFilesMax):]
	}
	return !known
}

// openGap records a new gap. If a gap is already open, it only extends that gap back to the start
// of g.
func (s *targetState) openGap(g Gap) {
	if n := len(s.Gaps); n > 0 && s.Gaps[n-1].To.IsZero() {
		if g.From.Before(s.Gaps[n-1].From) {
			s.Gaps[n-1] = g
		}
		return
	}
	s.Gaps = append(s.Gaps[max(0, len(s.Gaps)+1-gapsMax):], g)
}

func (s *targetState) closeGap(at time.Time) {
	if n := len(s.Gaps); n > 0 && s.Gaps[n-1].To.IsZero() {
		s.Gaps[n-1].To = at
	}
}
