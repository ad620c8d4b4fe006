package quarantine

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// The errors of Guard.Begin.
var (
	// ErrQuarantined means that the caller must record the item as failed, and go on.
	ErrQuarantined = fault.Errorf(fault.Invalid,
		"it is quarantined, because the node crashed repeatedly while processing it: see the alert ItemQuarantined")
	// ErrPostponed means that the caller must try the item again later.
	ErrPostponed = fault.Errorf(fault.Unavailable,
		"the next item was running when the node crashed, and is postponed until the node has been stable for a while")
)

// A Guard tracks the items of one index or task, which must run one at a time. A nil Guard admits
// all items.
type Guard struct {
	registry *Registry
	work     Work
	offset   int64       // of its slot
	isOver   atomic.Bool // the Guard has nothing more to do in this process

	recordUntil   time.Time // zero before the first item
	isRecorded    bool      // the slot holds an item
	hasRunSuspect bool      // since the last call of Done or Pause
}

// Begin announces an item. The error is ErrQuarantined or ErrPostponed.
func (g *Guard) Begin(item Item) error {
	if g.IsIdle() {
		return nil
	}
	r, e := g.registry, g.entry(item)
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.Contains(r.state.Quarantined, e) {
		return ErrQuarantined
	}
	r.logError(r.releaseLocked(func(old Entry) bool { // A new version gets a new chance.
		return old.Work == e.Work && old.Item.ID == e.Item.ID && e.Item.ID != "" && old.Item.Version < e.Item.Version
	}))

	s := r.suspectLocked(g.work)
	isSuspect := s != nil && s.Entry == e
	isTest := isSuspect && s.Crashes >= crashesBeforeTest
	if isTest {
		delay := min(max(testDelayFactor*s.IntervalMax, testDelayMin), testDelayMax)
		isTaken := r.testing != nil && r.testing != g
		if isTaken || r.opts.Now().Sub(r.startedAt) < delay {
			return ErrPostponed
		}
		r.testing = g
	}
	g.hasRunSuspect = g.hasRunSuspect || isSuspect
	if g.isRecordingLocked() || isSuspect {
		text, err := json.Marshal(slot{Entry: e, BootID: r.opts.BootID, StartedAt: r.startedAt, IsTest: isTest})
		r.logError(err)
		g.writeSlotLocked(text)
		return nil
	}
	g.writeSlotLocked(nil)
	g.isOver.Store(s == nil && !r.hasQuarantinedLocked(g.work))
	return nil
}

// MustIsolate reports whether an item needs a batch of its own, so that a crash in the commit of the
// batch is attributed to the right item.
func (g *Guard) MustIsolate(item Item) bool {
	if g.IsIdle() {
		return false
	}
	g.registry.mu.Lock()
	defer g.registry.mu.Unlock()
	s := g.registry.suspectLocked(g.work)
	if s == nil {
		return false
	}
	isSearching := s.WorkCrashes >= crashesBeforeTest && g.isRecordingLocked()
	return isSearching || s.Entry == g.entry(item)
}

// Done records that the node has survived the items since the last call of Done or Pause.
func (g *Guard) Done() {
	if g.IsIdle() {
		return
	}
	r := g.registry
	r.mu.Lock()
	defer r.mu.Unlock()
	hasRunSuspect := g.hasRunSuspect
	g.pauseLocked()
	if hasRunSuspect {
		r.removeSuspectLocked(g.work)
		r.logError(r.saveLocked())
	}
}

// Pause is like Done for items that will be tried again. A suspect remains one.
func (g *Guard) Pause() {
	if g.IsIdle() {
		return
	}
	g.registry.mu.Lock()
	defer g.registry.mu.Unlock()
	g.pauseLocked()
}

// Release ends the quarantine of the items of work that is being deleted.
func (g *Guard) Release() {
	if g != nil {
		g.registry.logError(g.registry.Release(func(e Entry) bool { return e.Work == g.work }))
	}
}

// IsIdle reports whether the Guard admits all further items, which then need not run one at a time.
func (g *Guard) IsIdle() bool { return g == nil || g.isOver.Load() }

func (g *Guard) entry(item Item) Entry {
	item.ID = strings.ToValidUTF8(item.ID, "?") // It must survive JSON.
	if g.work.IsEncrypted {
		item.ID = ""
	}
	return Entry{Work: g.work, Item: item}
}

func (g *Guard) isRecordingLocked() bool {
	now := g.registry.opts.Now()
	if g.recordUntil.IsZero() {
		g.recordUntil = now.Add(recordTime)
	}
	return g.registry.running != nil && now.Before(g.recordUntil)
}

func (g *Guard) pauseLocked() {
	g.hasRunSuspect = false
	g.writeSlotLocked(nil)
	if g.registry.testing == g {
		g.registry.testing = nil
	}
}

// writeSlotLocked replaces the slot, or clears it if text is nil. It needs no sync, because the
// operating system outlives the process.
func (g *Guard) writeSlotLocked(text []byte) {
	r := g.registry
	isUnchanged := text == nil && !g.isRecorded
	if r.running == nil || isUnchanged || len(text) >= slotBytes {
		return
	}
	g.isRecorded = text != nil
	if _, err := r.running.WriteAt(append(text, '\n'), g.offset); err != nil {
		// An outdated slot would blame the wrong item.
		r.logError(errors.Join(err, r.running.Close(), r.opts.FS.Remove(r.runningPath())))
		r.running = nil
	}
}
