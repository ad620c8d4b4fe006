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

func (l *harness) open() {
	l.t.Helper()
	db, err := database.Open(l.options)
	l.must("open", err)
	l.db, l.leases, l.gen.scripts = db, nil, l.options.Scripts != nil
	db.Store().SetCompressionPolicy(&l.compress)
	l.applyPolicies()
}

// applyPolicies sets the model's revision policies on the database.
func (l *harness) applyPolicies() {
	l.db.Store().SetRevisionPolicies(&docstore.RevisionPolicies{Default: l.want.policy})
	if l.db.Store().SetConflictPolicy(nil); l.want.noConflictRevisions {
		l.db.Store().SetConflictPolicy(&docstore.RevisionPolicy{Disabled: true})
	}
}

func (l *harness) must(what string, err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatalf("%s: %v, after\n%s", what, err, strings.Join(l.actions[max(0, len(l.actions)-8):], "\n"))
	}
}

// prepare logs an action and uploads its contents.
func (l *harness) prepare(a action) (done func()) {
	l.t.Helper()
	l.actions = append(l.actions, a.what)
	uploads := l.db.NewUploads()
	for _, u := range a.uploads {
		content, err := uploads.Read(context.Background(), strings.NewReader(u.content))
		l.must("upload", err)
		u.cmd.In.Content = content
	}
	return uploads.Close
}

// applyToModel applies an action that returned err to the model, and checks that the two agree.
func (l *harness) applyToModel(a action, err error) {
	l.t.Helper()
	after := l.want.clone()
	switch wanted := a.apply(after); {
	case errors.Is(wanted, errRefused) && err != nil:
		if kind := fault.Of(err); kind == fault.Internal || kind == fault.Corrupt {
			l.must(a.what, err)
		}
	case wanted != nil || err != nil:
		l.must(a.what, fmt.Errorf("got %w, but the model says: %w", err, wanted))
	default:
		l.want = after
	}
}

func (l *harness) runAlone(a action) {
	l.t.Helper()
	defer l.prepare(a)()
	l.applyToModel(a, l.db.Do(context.Background(), a.cmd))
}

// runMerged runs actions in order in one transaction. An action that is rejected before it is
// queued is checked against the state before all of them.
func (l *harness) runMerged(actions []action) {
	l.t.Helper()
	errs := make([]error, len(actions))
	b, held := newBlocker(), make(chan error, 1)
	for _, a := range actions {
		defer l.prepare(a)()
	}
	go func() { held <- l.db.Do(context.Background(), b) }()
	<-b.started
	var all sync.WaitGroup
	var refused atomic.Int64 // actions rejected before they were queued
	for i, a := range actions {
		before := refused.Load()
		all.Go(func() {
			errs[i] = l.db.Do(context.Background(), a.cmd)
			refused.Add(1)
		})
		l.waitQueued(i+1, &refused)
		if refused.Load() > before {
			l.applyToModel(a, errs[i])
			actions[i].cmd = nil
		}
	}
	close(b.release)
	all.Wait()
	l.must("hold the writer", <-held)
	for i, a := range actions {
		if a.cmd != nil {
			l.applyToModel(a, errs[i])
		}
	}
}

// waitQueued waits until n commands are queued or rejected. The cleaner must be idle: its command
// would be counted too, and the actions could be reordered.
func (l *harness) waitQueued(n int, refused *atomic.Int64) {
	l.t.Helper()
	for deadline := time.Now().Add(20 * time.Second); ; {
		s, err := l.db.Stats()
		l.must("stats", err)
		if s.WritesQueued+int(refused.Load()) >= n {
			return
		}
		if time.Now().After(deadline) {
			l.t.Fatalf("%d commands wait, want %d", s.WritesQueued, n)
		}
	}
}

// step performs one random operation on the database.
func (l *harness) step() {
	l.t.Helper()
	switch n := l.gen.IntN(105); {
	case n >= 103:
		l.migrate()
	case n >= 100:
		l.runBackgroundJobs()
	case n < 62:
		l.runAlone(l.gen.next())
	case n < 72:
		l.db.WaitCleaned()
		actions := []action{l.gen.next(), l.gen.next(), l.gen.next()}
		l.runMerged(actions)
	case n < 78:
		l.must("flush", l.db.Env().Flush())
	case n < 82:
		l.must("sync", errors.Join(l.db.Env().Flush(), l.db.Env().Sync()))
	case n < 87:
		l.setPolicy()
	case n < 93:
		l.lease()
	case n < 97:
		l.reopen(nil)
	default:
		l.reopen(func() error {
			_, err := database.Compact(context.Background(), l.options, nil)
			return err
		})
	}
}

func (l *harness) setPolicy() {
	l.want.policy = nil
	if l.gen.IntN(4) > 0 {
		l.want.policy = &docstore.RevisionPolicy{PurgeOnDelete: l.gen.IntN(3) == 0}
		if keep := int64(l.gen.IntN(4)); keep > 0 {
			l.want.policy.Keep = &keep
		}
	}
	l.want.noConflictRevisions = l.gen.IntN(4) == 0
	l.actions = append(l.actions, fmt.Sprintf("revisions %+v, none of conflicts %v", l.want.policy, l.want.noConflictRevisions))
	l.applyPolicies()
}

// lease leases a snapshot, and ends the oldest lease if there are more than two.
func (l *harness) lease() {
	l.t.Helper()
	lease, err := l.db.BeginLease(database.LeaseMax)
	l.must("lease", err)
	if l.leases = append(l.leases, leasedSnapshot{lease.Token, l.want.text()}); len(l.leases) > 2 {
		l.must("end lease", l.db.EndLease(l.leases[0].token))
		l.leases = l.leases[1:]
	}
}

func (l *harness) reopen(between func() error) {
	l.t.Helper()
	l.actions = append(l.actions, "reopen")
	l.must("close", l.db.Close())
	if between != nil {
		l.must("compact", between())
	}
	l.open()
}

// check compares the newest state and all leased snapshots with the model.
func (l *harness) check() {
	l.t.Helper()
	at := "after\n" + strings.Join(l.actions[max(0, len(l.actions)-6):], "\n") + "\n"
	l.must("view", l.db.View(func(tx *storage.ReadTx) error {
		wantDump(l.t, at, l.db, tx, l.want.text())
		return nil
	}))
	for _, old := range l.leases {
		l.must("view a lease", l.db.ViewLease(old.token, func(tx *storage.ReadTx) error {
			wantDump(l.t, "a leased snapshot, "+at, l.db, tx, old.text)
			return nil
		}))
	}
}

// clear deletes all documents and revisions, and checks that nothing of them remains.
func (l *harness) clear() {
	l.t.Helper()
	l.want.policy = &docstore.RevisionPolicy{PurgeOnDelete: true}
	l.db.Store().SetRevisionPolicies(&docstore.RevisionPolicies{
		Default: l.want.policy, Collections: map[string]docstore.RevisionPolicy{docstore.HiLoCollection: *l.want.policy},
	})
	for _, key := range slices.Concat(sorted(l.want.documents), sorted(l.want.conflicts), sorted(l.want.revisions)) {
		if l.want.documents[key] == nil {
			l.must("put", l.db.Do(context.Background(), putCommand(key, `{"@metadata":{"@collection":"`+collectionOf(key)+`"}}`, docstore.Any())))
		}
		l.must("delete", l.db.Do(context.Background(), &database.Delete{ID: key}))
		delete(l.want.documents, key)
		delete(l.want.conflicts, key)
	}
	wantNothingLeft(l.t, l.db)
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

// revisedOrSaved matches the revision state in a dump, which depends on the policies at the time of
// the replay.
var revisedOrSaved = regexp.MustCompile(`revised \w+, saved \w+`)

// replayable returns the lines of a dump that a replay must reproduce.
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
