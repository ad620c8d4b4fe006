package quarantine

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// Work identifies an index or a task across restarts.
type Work struct {
	Database string
	Name     string // for operators, such as "index Orders/Totals"
	Instance string // distinguishes it from earlier work with the same names
	// IsEncrypted keeps the IDs of items out of files and alerts.
	IsEncrypted bool
}

// An Item is a version of a document or a message. The zero Item stands for a whole pass of a job.
type Item struct {
	ID      string
	Version int64 // such as the etag
}

// An Entry is a quarantined item.
type Entry struct {
	Work Work
	Item Item
}

// A suspect is the item that some work was running at its last crash.
type suspect struct {
	Entry
	Crashes     int           // on this item
	WorkCrashes int           // since the work last got past its suspect
	StartedAt   time.Time     // the last start of the node
	IntervalMax time.Duration // between two starts
}

// state is the content of the file at Options.Path.
type state struct {
	Suspects    []*suspect
	Quarantined []Entry
}

// A slot is the record of a running item.
type slot struct {
	Entry
	BootID    string
	StartedAt time.Time // of the node
	IsTest    bool
}

// Options configures a Registry. All fields are required.
type Options struct {
	FS     vfs.FS
	Path   string // of the state; the running items are in Path + ".running"
	Now    func() time.Time
	Logger *slog.Logger
	// IsAfterCrash says whether the last process has ended without a clean shutdown.
	IsAfterCrash bool
	// BootID changes when the machine restarts, for which no item is to blame.
	BootID string
}

// A Registry holds the suspects and the quarantined items of a node. It is safe for concurrent use. A
// nil Registry records nothing. Errors of its files are only logged, because work must go on.
type Registry struct {
	opts      Options
	startedAt time.Time

	// mu also guards the Guards. It is held during writes, which happen only after a crash.
	mu      sync.Mutex
	state   state
	guards  map[Work]*Guard
	running vfs.File // nil unless the node has crashed
	testing *Guard   // the Guard whose suspect is being tested
}

// Open reads what the last process has left. The caller must close the Registry after all work.
func Open(o Options) *Registry {
	r := &Registry{opts: o, startedAt: o.Now(), guards: map[Work]*Guard{}}
	if text := r.read(o.Path); len(text) > 0 {
		r.logError(json.Unmarshal(text, &r.state))
	}
	if !o.IsAfterCrash && len(r.state.Suspects) > 0 {
		r.state.Suspects = nil
		r.logError(r.saveLocked())
	}
	if !o.IsAfterCrash {
		return r
	}

	slots := r.read(r.runningPath())
	file, err := o.FS.Open(r.runningPath(), vfs.Write|vfs.Create)
	if r.logError(err); err == nil {
		r.running = file
		r.logError(file.Truncate(0))
	}
	wasIdle := true
	for text := range slices.Chunk(slots, slotBytes) {
		var s slot
		text, _, _ = bytes.Cut(text, []byte("\n"))
		if json.Unmarshal(text, &s) == nil && s.BootID == o.BootID {
			r.countCrash(&s)
			wasIdle = false
		}
	}
	for _, s := range r.state.Suspects {
		s.IntervalMax = max(s.IntervalMax, r.startedAt.Sub(s.StartedAt))
		s.StartedAt = r.startedAt
		if wasIdle {
			// The crashes have another cause, which may never leave time for a test. Allow another try.
			s.Crashes = min(s.Crashes, crashesBeforeTest-1)
		}
	}
	if len(r.state.Suspects)+len(r.state.Quarantined) > 0 {
		r.logError(r.saveLocked())
	}
	return r
}

// countCrash records that the node has crashed while an item was running.
func (r *Registry) countCrash(running *slot) {
	if running.IsTest {
		r.removeSuspectLocked(running.Work)
		r.state.Quarantined = append(r.state.Quarantined, running.Entry)
		r.opts.Logger.Warn("item quarantined after repeated crashes",
			"db", running.Work.Database, "work", running.Work.Name, "item", running.Item.ID)
		return
	}
	s := r.suspectLocked(running.Work)
	if s == nil {
		s = &suspect{StartedAt: running.StartedAt}
		r.state.Suspects = append(r.state.Suspects, s)
	}
	if s.Entry != running.Entry {
		s.Entry, s.Crashes = running.Entry, 0
	}
	s.Crashes++
	s.WorkCrashes++
}

// Guard returns the Guard of some work, which is nil if it would have nothing to do.
func (r *Registry) Guard(w Work) *Guard {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.guards[w] == nil && (r.running != nil || r.hasQuarantinedLocked(w)) {
		r.guards[w] = &Guard{registry: r, work: w, offset: int64(len(r.guards)) * slotBytes}
	}
	return r.guards[w]
}

// List returns the quarantined items, oldest first.
func (r *Registry) List() []Entry {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.state.Quarantined)
}

// Release ends the quarantine of the matching entries, so that work may try them again.
func (r *Registry) Release(matches func(Entry) bool) error {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.releaseLocked(matches)
}

// Close removes the file of running items. It is idempotent.
func (r *Registry) Close() {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.running != nil {
		r.logError(errors.Join(r.running.Close(), r.opts.FS.Remove(r.runningPath())))
		r.running = nil
	}
}

func (r *Registry) releaseLocked(matches func(Entry) bool) error {
	if !slices.ContainsFunc(r.state.Quarantined, matches) {
		return nil
	}
	r.state.Quarantined = slices.DeleteFunc(r.state.Quarantined, matches)
	return r.saveLocked()
}

func (r *Registry) hasQuarantinedLocked(w Work) bool {
	return slices.ContainsFunc(r.state.Quarantined, func(e Entry) bool { return e.Work == w })
}

func (r *Registry) suspectLocked(w Work) *suspect {
	for _, s := range r.state.Suspects {
		if s.Work == w {
			return s
		}
	}
	return nil
}

func (r *Registry) removeSuspectLocked(w Work) {
	r.state.Suspects = slices.DeleteFunc(r.state.Suspects, func(s *suspect) bool { return s.Work == w })
}

func (r *Registry) saveLocked() error {
	text, err := json.Marshal(r.state)
	if err != nil {
		return err
	}
	return vfs.WriteFileDurable(r.opts.FS, r.opts.Path, text)
}

func (r *Registry) runningPath() string { return r.opts.Path + ".running" }

func (r *Registry) read(path string) []byte {
	text, err := vfs.ReadFile(r.opts.FS, path)
	if !errors.Is(err, fs.ErrNotExist) {
		r.logError(err)
	}
	return text
}

func (r *Registry) logError(err error) {
	if err != nil {
		r.opts.Logger.Warn("failed to use the quarantine files", "err", err)
	}
}
