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
	memoryDir     = "backups" // in the database's directory
	memoryVersion = 1
)

// memory is what a task notes on its node, in backups/<task>.json. It has no key and no content of the database. Whatever it lacks, also after
// older files were put back, costs a full backup at worst.
type memory struct {
	Timeline *archive.Timeline `json:",omitempty"` // never changed, only replaced
	Kind     archive.Kind
	KeyID    string                   `json:",omitempty"`
	Targets  map[string]*targetMemory // by the name of the target's hold

	forgotten bool
}

// targetMemory is what is noted of one target. What its pointers lead to is never changed.
type targetMemory struct {
	LastFull, LastIncremental *Summary `json:",omitempty"`
	Error                     *Failure `json:",omitempty"`
	Manifest                  string   `json:",omitempty"` // of the newest backup, of which no other file tells
	Draft                     *draft   `json:",omitempty"`

	Safe   storage.LogPoint `json:",omitzero"` // the newest commit of the timeline that can be restored
	SafeAt time.Time        `json:",omitzero"` // all commits before it can be restored
	Gaps   []Gap            `json:",omitempty"`

	Damaged          []string      `json:",omitempty"`
	LastDrill        *Drill        `json:",omitempty"`
	NoRoom           bool          `json:",omitempty"` // is why LastDrill has failed, which says nothing of the backup
	Drills           int           `json:",omitempty"`
	Undrilled        bool          `json:",omitempty"` // no drill has ended since the last full backup
	LastProven       time.Time     `json:",omitzero"`
	Proven           archive.ID    `json:",omitempty"` // the backup that was restored then
	LastVerification *Verification `json:",omitempty"`
	LogSince         time.Time     `json:",omitzero"` // retention has removed log before it, perhaps by an earlier rule
	StoredBytes      int64         `json:",omitempty"`
	VerifiedUpTo     string        `json:",omitempty"`
}

// storedMemory is the file. A draft names files that no one reads again before a manifest vouches for them, hence the checksum.
type storedMemory struct {
	Version int
	CRC32   uint32
	Memory  json.RawMessage
}

func (r *Runner) memoryName() string {
	return path.Join(r.o.Dir, memoryDir, strconv.FormatUint(r.c.TaskID, 10)+".json")
}

func (r *Runner) load() {
	if r.c.TaskID != 0 {
		b, err := vfs.ReadFile(r.o.FS, r.memoryName())
		if err == nil {
			r.memory, err = decodeMemory(b)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			r.o.Logger.Warn("cannot read the state of a backup task; its next backup is a full one", "err", err)
		}
	}
	known := r.memory.Targets
	r.memory.Targets = map[string]*targetMemory{}
	for _, d := range r.destinations {
		d.memory = cmp.Or(known[d.hold], &targetMemory{})
		r.memory.Targets[d.hold] = d.memory
	}
}

func decodeMemory(b []byte) (memory, error) {
	var stored storedMemory
	if err := json.Unmarshal(b, &stored); err != nil {
		return memory{}, err
	}
	if stored.Version != memoryVersion || stored.CRC32 != crc32.ChecksumIEEE(stored.Memory) {
		return memory{}, fmt.Errorf("it is damaged, or not of format %d", memoryVersion)
	}
	var m memory
	if err := json.Unmarshal(stored.Memory, &m); err != nil {
		return memory{}, err
	}
	return m, nil
}

// save does not fail its caller: a full disk must not stop a backup.
func (r *Runner) save() {
	if err := r.write(); err != nil {
		r.o.Logger.Warn("cannot save the state of a backup task", "err", err)
	}
}

func (r *Runner) write() error {
	r.saving.Lock()
	defer r.saving.Unlock()
	r.mu.Lock()
	b, err := json.Marshal(&r.memory)
	wanted := r.c.TaskID != 0 && !r.memory.forgotten && r.memory.Timeline != nil
	r.mu.Unlock()
	if err != nil || !wanted {
		return err
	}
	if b, err = json.Marshal(storedMemory{Version: memoryVersion, CRC32: crc32.ChecksumIEEE(b), Memory: b}); err != nil {
		return err
	}
	if _, err := r.o.FS.Stat(r.o.Dir); err != nil {
		return err // a database that was deleted must not get its directory back
	}
	if err := r.o.FS.MkdirAll(path.Dir(r.memoryName())); err != nil {
		return err
	}
	return vfs.WriteFileDurable(r.o.FS, r.memoryName(), b)
}

func removeMemories(fsys vfs.FS, dir string, unwanted func(name string) bool) error {
	dir = path.Join(dir, memoryDir)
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

// noteDamage keeps the newest names: only they can be of the chain that is built on.
func (m *targetMemory) noteDamage(name string) (isNew bool) {
	at, known := slices.BinarySearch(m.Damaged, name)
	if !known {
		m.Damaged = slices.Insert(m.Damaged, at, name)
		m.Damaged = m.Damaged[max(0, len(m.Damaged)-damagedMax):]
	}
	return !known
}

// openGap does nothing but widen a gap that is open.
func (m *targetMemory) openGap(g Gap) {
	if n := len(m.Gaps); n > 0 && m.Gaps[n-1].To.IsZero() {
		if g.From.Before(m.Gaps[n-1].From) {
			m.Gaps[n-1] = g
		}
		return
	}
	m.Gaps = append(m.Gaps[max(0, len(m.Gaps)+1-gapsMax):], g)
}

func (m *targetMemory) closeGap(at time.Time) {
	if n := len(m.Gaps); n > 0 && m.Gaps[n-1].To.IsZero() {
		m.Gaps[n-1].To = at
	}
}
