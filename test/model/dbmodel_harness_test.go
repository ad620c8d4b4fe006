package model_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// harness pairs a database with a model of its expected contents.
type harness struct {
	t          rapid.TB
	gen        *generator
	options    database.Options
	compress   docstore.CompressionPolicy
	db         *database.DB
	want       *dbModel
	leases     []leasedSnapshot
	migrations int
	actions    []string // descriptions of the recent actions, for failure messages
}

// leasedSnapshot is a lease, and the dump that its snapshot must keep showing.
type leasedSnapshot struct{ token, text string }

// modelOptions returns smallOptions with a clock that never repeats, because an import identifies
// the newest revision by its time.
func modelOptions(fsys vfs.FS) database.Options {
	o := smallOptions(fsys)
	begin, ticks := o.Now(), atomic.Int64{}
	o.Now = func() time.Time { return begin.Add(time.Duration(ticks.Add(1)) * 100 * time.Nanosecond) }
	return o
}

// drawOptions draws settings that must not affect any result.
func drawOptions(c randomSource, engine *script.Engine) (o database.Options, compress docstore.CompressionPolicy) {
	o = modelOptions(memfs.New(memfs.WithoutCrashes()))
	o.Scripts, o.TrainAfterDocuments = engine, 64
	o.Storage.NoMapping = c.IntN(3) == 0
	o.Storage.JournalBytesMax = int64(pick(c, 16<<10, 64<<10, 1<<20))
	if c.IntN(3) == 0 {
		o.Encryption = storagetest.Encryption(0, 1)
	}
	return o, docstore.CompressionPolicy{All: c.IntN(2) == 0, Revisions: c.IntN(2) == 0}
}

func (h *harness) open() {
	h.t.Helper()
	db, err := database.Open(h.options)
	h.must("open", err)
	h.db, h.leases, h.gen.scripts = db, nil, h.options.Scripts != nil
	db.Store().SetCompressionPolicy(&h.compress)
	h.applyPolicies()
}

// applyPolicies sets the model's revision policies on the database.
func (h *harness) applyPolicies() {
	h.db.Store().SetRevisionPolicies(&docstore.RevisionPolicies{Default: h.want.policy})
	if h.db.Store().SetConflictPolicy(nil); h.want.noConflictRevisions {
		h.db.Store().SetConflictPolicy(&docstore.RevisionPolicy{Disabled: true})
	}
}

func (h *harness) must(what string, err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatalf("%s: %v, after\n%s", what, err, strings.Join(h.actions[max(0, len(h.actions)-8):], "\n"))
	}
}

// prepare logs an action and uploads its contents.
func (h *harness) prepare(a action) (done func()) {
	h.t.Helper()
	h.actions = append(h.actions, a.what)
	uploads := h.db.NewUploads()
	for _, u := range a.uploads {
		content, err := uploads.Read(context.Background(), strings.NewReader(u.content))
		h.must("upload", err)
		u.cmd.In.Content = content
	}
	return uploads.Close
}

// applyToModel applies an action that returned err to the model, and checks that the two agree.
func (h *harness) applyToModel(a action, err error) {
	h.t.Helper()
	after := h.want.clone()
	switch wanted := a.apply(after); {
	case errors.Is(wanted, errRefused) && err != nil:
		if kind := fault.Of(err); kind == fault.Internal || kind == fault.Corrupt {
			h.must(a.what, err)
		}
	case wanted != nil || err != nil:
		h.must(a.what, fmt.Errorf("the database returned %w, but the model returned %w", err, wanted))
	default:
		h.want = after
	}
}

func (h *harness) runAlone(a action) {
	h.t.Helper()
	defer h.prepare(a)()
	h.applyToModel(a, h.db.Do(context.Background(), a.cmd))
}

// runMerged runs actions in order in one transaction. An action that is rejected before it is
// queued is checked against the state before all of them.
func (h *harness) runMerged(actions []action) {
	h.t.Helper()
	errs := make([]error, len(actions))
	b, held := newBlocker(), make(chan error, 1)
	for _, a := range actions {
		defer h.prepare(a)()
	}
	go func() { held <- h.db.Do(context.Background(), b) }()
	<-b.started
	var all sync.WaitGroup
	var refused atomic.Int64 // actions rejected before they were queued
	for i, a := range actions {
		before := refused.Load()
		all.Go(func() {
			errs[i] = h.db.Do(context.Background(), a.cmd)
			refused.Add(1)
		})
		h.waitQueued(i+1, &refused)
		if refused.Load() > before {
			h.applyToModel(a, errs[i])
			actions[i].cmd = nil
		}
	}
	close(b.release)
	all.Wait()
	h.must("block the writer", <-held)
	for i, a := range actions {
		if a.cmd != nil {
			h.applyToModel(a, errs[i])
		}
	}
}

// waitQueued waits until n commands are queued or rejected. The cleaner must be idle: its command
// would be counted too, and the actions could be reordered.
func (h *harness) waitQueued(n int, refused *atomic.Int64) {
	h.t.Helper()
	for deadline := time.Now().Add(20 * time.Second); ; {
		s, err := h.db.Stats()
		h.must("stats", err)
		if s.WritesQueued+int(refused.Load()) >= n {
			return
		}
		if time.Now().After(deadline) {
			h.t.Fatalf("%d commands are queued, want %d", s.WritesQueued, n)
		}
	}
}

// step performs one random operation on the database.
func (h *harness) step() {
	h.t.Helper()
	switch n := h.gen.IntN(105); {
	case n >= 103:
		h.migrate()
	case n >= 100:
		h.runBackgroundJobs()
	case n < 62:
		h.runAlone(h.gen.next())
	case n < 72:
		h.db.WaitCleaned()
		actions := []action{h.gen.next(), h.gen.next(), h.gen.next()}
		h.runMerged(actions)
	case n < 78:
		h.must("flush", h.db.Env().Flush())
	case n < 82:
		h.must("sync", errors.Join(h.db.Env().Flush(), h.db.Env().Sync()))
	case n < 87:
		h.setPolicy()
	case n < 93:
		h.lease()
	case n < 97:
		h.reopen(nil)
	default:
		h.reopen(func() error {
			_, err := database.Compact(context.Background(), h.options, nil)
			return err
		})
	}
}

func (h *harness) setPolicy() {
	h.want.policy = nil
	if h.gen.IntN(4) > 0 {
		h.want.policy = &docstore.RevisionPolicy{PurgeOnDelete: h.gen.IntN(3) == 0}
		if keep := int64(h.gen.IntN(4)); keep > 0 {
			h.want.policy.Keep = &keep
		}
	}
	h.want.noConflictRevisions = h.gen.IntN(4) == 0
	h.actions = append(h.actions, fmt.Sprintf("revision policy %+v, conflict revisions disabled %v", h.want.policy, h.want.noConflictRevisions))
	h.applyPolicies()
}

// lease leases a snapshot, and ends the oldest lease if there are more than two.
func (h *harness) lease() {
	h.t.Helper()
	lease, err := h.db.BeginLease(database.LeaseMax)
	h.must("lease", err)
	if h.leases = append(h.leases, leasedSnapshot{lease.Token, h.want.text()}); len(h.leases) > 2 {
		h.must("end lease", h.db.EndLease(h.leases[0].token))
		h.leases = h.leases[1:]
	}
}

func (h *harness) reopen(between func() error) {
	h.t.Helper()
	h.actions = append(h.actions, "reopen")
	h.must("close", h.db.Close())
	if between != nil {
		h.must("compact", between())
	}
	h.open()
}

// check compares the newest state and all leased snapshots with the model.
func (h *harness) check() {
	h.t.Helper()
	at := "after\n" + strings.Join(h.actions[max(0, len(h.actions)-6):], "\n") + "\n"
	h.must("view", h.db.View(func(tx *storage.ReadTx) error {
		wantDump(h.t, at, h.db, tx, h.want.text())
		return nil
	}))
	for _, old := range h.leases {
		h.must("view a lease", h.db.ViewLease(old.token, func(tx *storage.ReadTx) error {
			wantDump(h.t, "a leased snapshot, "+at, h.db, tx, old.text)
			return nil
		}))
	}
}

// clear deletes all documents and revisions, and checks that nothing of them remains.
func (h *harness) clear() {
	h.t.Helper()
	h.want.policy = &docstore.RevisionPolicy{PurgeOnDelete: true}
	h.db.Store().SetRevisionPolicies(&docstore.RevisionPolicies{
		Default: h.want.policy, Collections: map[string]docstore.RevisionPolicy{docstore.HiLoCollection: *h.want.policy},
	})
	for _, key := range slices.Concat(sorted(h.want.documents), sorted(h.want.conflicts), sorted(h.want.revisions)) {
		if h.want.documents[key] == nil {
			h.must("put", h.db.Do(context.Background(), putCommand(key, `{"@metadata":{"@collection":"`+collectionOf(key)+`"}}`, docstore.Any())))
		}
		h.must("delete", h.db.Do(context.Background(), &database.Delete{ID: key}))
		delete(h.want.documents, key)
		delete(h.want.conflicts, key)
	}
	wantNothingLeft(h.t, h.db)
}

// All commands, run singly, in batches or merged, leave the database equal to the model. This holds
// under any settings, across restarts and compactions, and for readers of old snapshots. rapid
// prints how to reproduce a failure.
func TestDatabase_MatchesModel(t *testing.T) {
	tiertest.SkipUnderRace(t)
	engine := script.New(script.Options{})
	defer engine.Close()
	rapid.Check(t, func(t *rapid.T) {
		c := rapidSource{t}
		l := &harness{t: t, gen: newGenerator(c), want: newDBModel()}
		l.options, l.compress = drawOptions(c, engine)
		l.open()
		defer func() { l.must("close", l.db.Close()) }()
		l.setPolicy()
		t.Repeat(map[string]func(*rapid.T){"step": func(*rapid.T) { l.step() }, "": func(*rapid.T) { l.check() }})
		l.leases = nil
		l.clear()
	})
}

// Any history can be recorded and replayed. Commands that cannot be replayed, such as attachments,
// are skipped without stopping the rest. Documents, counters and time series end up equal.
func TestDatabase_IsReplayed(t *testing.T) {
	tiertest.SkipUnderRace(t)
	engine := script.New(script.Options{})
	defer engine.Close()
	for seed := range uint64(12) {
		disk := memfs.New(memfs.WithoutCrashes())
		l := &harness{t: t, gen: newGenerator(rand.New(rand.NewPCG(seed, 9))), want: newDBModel(), options: smallOptions(disk)}
		l.options.Scripts, l.gen.replayed = engine, true
		l.open()
		must(t, l.db.StartRecording("first.rec"))
		for range 120 {
			l.runAlone(l.gen.next())
		}
		must(t, l.db.StopRecording())
		must(t, l.db.Close())
		again := &harness{t: t, gen: newGenerator(nil), options: smallOptions(memfs.New(memfs.WithoutCrashes())), want: newDBModel()}
		again.open()
		_, err := again.db.Replay(t.Context(), bytes.NewReader(fileOf(t, disk)))
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if diff := cmp.Diff(replayable(l.want.text()), replayable(again.dump())); diff != "" {
			t.Fatalf("seed %d (-recorded +replayed):\n%s", seed, clip(diff))
		}
		must(t, again.db.Close())
	}
}

// revisionStatePattern matches the revision state in a dump, which depends on the policies at the
// time of the replay.
var revisedOrSaved = regexp.MustCompile(`revised \w+, saved \w+`)

// replayableLines returns the lines of a dump that a replay must reproduce.
func replayable(text string) (lines []string) {
	for line := range strings.Lines(text) {
		for _, kind := range []string{"document ", "  counter ", "  series "} {
			if strings.HasPrefix(line, kind) && !strings.HasPrefix(line, "document:") && !strings.HasPrefix(line, "  counter:") {
				lines = append(lines, revisedOrSaved.ReplaceAllString(line, ""))
			}
		}
	}
	return lines
}
