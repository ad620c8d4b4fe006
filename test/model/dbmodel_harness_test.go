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
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// harness pairs a database with a model of its expected contents.
type harness struct {
	t           rapid.TB
	gen         *generator
	options     database.Options
	compression docpolicy.Compression
	db          *database.DB
	model       *dbModel
	leases      []leasedSnapshot
	// migrations counts the calls of migrate, so that each new database gets a different ID.
	migrations int
	actionLog  []string // descriptions of the recent actions, for failure messages
}

// leasedSnapshot is the token of a lease, which keeps a snapshot of the database open, and the dump
// that this snapshot must keep showing.
type leasedSnapshot struct{ token, dump string }

// modelOptions returns smallOptions with a clock that never repeats, because an import identifies
// the newest revision by its time.
func modelOptions(fsys vfs.FS) database.Options {
	o := smallOptions(fsys)
	begin, ticks := o.Now(), atomic.Int64{}
	o.Now = func() time.Time { return begin.Add(time.Duration(ticks.Add(1)) * 100 * time.Nanosecond) }
	return o
}

// drawOptions draws settings that must not affect any result.
func drawOptions(source randomSource, engine *script.Engine) (o database.Options, compression docpolicy.Compression) {
	o = modelOptions(memfs.New(memfs.WithoutCrashTracking()))
	o.Scripts, o.TrainAfterDocuments = engine, 64
	o.Storage.NoMmap = source.IntN(3) == 0
	o.Storage.JournalBytesMax = int64(pick(source, 16<<10, 64<<10, 1<<20))
	if source.IntN(3) == 0 {
		o.Encryption = storagetest.Encryption(0, 1)
	}
	return o, docpolicy.Compression{All: source.IntN(2) == 0, Revisions: source.IntN(2) == 0}
}

func (h *harness) open() {
	h.t.Helper()
	db, err := database.Open(h.options)
	h.must("open", err)
	h.db, h.leases, h.gen.hasScriptEngine = db, nil, h.options.Scripts != nil
	db.Store().Configure(func(cfg *docpolicy.Config) { cfg.Compression, cfg.StoresCompactBodies = &h.compression, true })
	h.applyPolicies()
}

// applyPolicies sets the model's revision policies on the database.
func (h *harness) applyPolicies() {
	h.db.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: h.model.defaultRevisionPolicy}
	})
	if h.db.Store().Configure(func(cfg *docpolicy.Config) { cfg.ConflictRevisions = nil }); h.model.noConflictRevisions {
		h.db.Store().Configure(func(cfg *docpolicy.Config) {
			cfg.ConflictRevisions = &docpolicy.Revisions{Disabled: true}
		})
	}
}

func (h *harness) must(step string, err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatalf("%s: %v, after\n%s", step, err, strings.Join(h.actionLog[max(0, len(h.actionLog)-8):], "\n"))
	}
}

// prepare logs an action, and uploads the contents of its attachments. The caller must call cleanup
// after the action has run.
func (h *harness) prepare(a action) (cleanup func()) {
	h.t.Helper()
	h.actionLog = append(h.actionLog, a.description)
	uploads := h.db.NewUploads()
	for _, u := range a.uploads {
		content, err := uploads.Read(context.Background(), strings.NewReader(u.content))
		h.must("upload", err)
		u.cmd.In.Content = content
	}
	return uploads.Close
}

// applyToModel applies an action to the model. err is the database's result for the same action,
// and the model must agree on whether it fails. An internal error or corruption never counts as an
// expected failure.
func (h *harness) applyToModel(a action, err error) {
	h.t.Helper()
	after := h.model.clone()
	switch modelErr := a.apply(after); {
	case errors.Is(modelErr, errMustFail) && err != nil:
		if kind := fault.Of(err); kind == fault.Internal || kind == fault.Corrupt {
			h.must(a.description, err)
		}
	case modelErr != nil || err != nil:
		h.must(a.description, fmt.Errorf("the database returned %w, but the model returned %w", err, modelErr))
	default:
		h.model = after
	}
}

// runAlone runs an action in a transaction of its own, and applies it to the model.
func (h *harness) runAlone(a action) {
	h.t.Helper()
	defer h.prepare(a)()
	h.applyToModel(a, h.db.Do(context.Background(), a.cmd))
}

// runInOneGroupCommit runs actions in order in one transaction, and applies them to the model. To
// make the database merge them, it blocks the writer, queues the actions one after another, and
// then releases the writer.
//
// The database may reject an action before queuing it. At that time none of the queued actions has
// run, so the rejection is checked against the model at once. The action's cmd is then set to nil,
// to mark it as checked.
func (h *harness) runInOneGroupCommit(actions []action) {
	h.t.Helper()
	errs := make([]error, len(actions))
	block, blockerDone := newBlocker(), make(chan error, 1)
	for _, a := range actions {
		defer h.prepare(a)()
	}
	go func() { blockerDone <- h.db.Do(context.Background(), block) }()
	<-block.started
	var wg sync.WaitGroup
	// finished counts the calls of Do that have returned. While the writer is blocked, only an
	// action that was rejected before it was queued can return.
	var finished atomic.Int64
	for i, a := range actions {
		before := finished.Load()
		wg.Go(func() {
			errs[i] = h.db.Do(context.Background(), a.cmd)
			finished.Add(1)
		})
		h.waitQueued(i+1, &finished)
		if finished.Load() > before {
			h.applyToModel(a, errs[i])
			actions[i].cmd = nil
		}
	}
	close(block.release)
	wg.Wait()
	h.must("block the writer", <-blockerDone)
	for i, a := range actions {
		if a.cmd != nil {
			h.applyToModel(a, errs[i])
		}
	}
}

// waitQueued waits until n commands are queued or finished. The background removal of unused
// attachment contents must be idle (see DB.WaitCleaned): its command would be counted too, and the
// actions could be reordered.
func (h *harness) waitQueued(n int, finished *atomic.Int64) {
	h.t.Helper()
	for deadline := time.Now().Add(20 * time.Second); ; {
		s, err := h.db.Stats()
		h.must("stats", err)
		if s.WritesQueued+int(finished.Load()) >= n {
			return
		}
		if time.Now().After(deadline) {
			h.t.Fatalf("%d commands are queued, want %d", s.WritesQueued, n)
		}
	}
}

// step performs one random operation on the database. The width of each range of n is the weight of
// its operation.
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
		h.runInOneGroupCommit(actions)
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

// setPolicy draws new revision policies, and sets them on the model and the database.
func (h *harness) setPolicy() {
	h.model.defaultRevisionPolicy = nil
	if h.gen.IntN(4) > 0 {
		h.model.defaultRevisionPolicy = &docpolicy.Revisions{PurgeOnDelete: h.gen.IntN(3) == 0}
		if keep := int64(h.gen.IntN(4)); keep > 0 {
			h.model.defaultRevisionPolicy.Keep = &keep
		}
	}
	h.model.noConflictRevisions = h.gen.IntN(4) == 0
	h.actionLog = append(h.actionLog, fmt.Sprintf("revision policy %+v, conflict revisions disabled %v", h.model.defaultRevisionPolicy, h.model.noConflictRevisions))
	h.applyPolicies()
}

// lease leases a snapshot, and ends the oldest lease if there are more than two.
func (h *harness) lease() {
	h.t.Helper()
	lease, err := h.db.BeginLease(database.LeaseDurationMax)
	h.must("lease", err)
	if h.leases = append(h.leases, leasedSnapshot{lease.Token, h.model.dump()}); len(h.leases) > 2 {
		h.must("end lease", h.db.EndLease(h.leases[0].token))
		h.leases = h.leases[1:]
	}
}

// reopen closes the database and opens it again. It calls whileClosed, if not nil, in between; the
// only use is a compaction.
func (h *harness) reopen(whileClosed func() error) {
	h.t.Helper()
	h.actionLog = append(h.actionLog, "reopen")
	h.must("close", h.db.Close())
	if whileClosed != nil {
		h.must("compact", whileClosed())
	}
	h.open()
}

// check compares the newest state and all leased snapshots with the model.
func (h *harness) check() {
	h.t.Helper()
	recent := "after\n" + strings.Join(h.actionLog[max(0, len(h.actionLog)-6):], "\n") + "\n"
	h.must("view", h.db.View(func(tx *storage.ReadTx) error {
		wantDump(h.t, recent, h.db, tx, h.model.dump())
		return nil
	}))
	for _, lease := range h.leases {
		h.must("view a lease", h.db.ViewLease(lease.token, func(tx *storage.ReadTx) error {
			wantDump(h.t, "a leased snapshot, "+recent, h.db, tx, lease.dump)
			return nil
		}))
	}
}

// deleteAll deletes all documents and revisions, and checks that nothing of them remains. It sets a
// policy under which a delete purges the document's revisions. An ID that has only revisions or a
// conflict first gets a document, so that there is something to delete.
func (h *harness) deleteAll() {
	h.t.Helper()
	h.model.defaultRevisionPolicy = &docpolicy.Revisions{PurgeOnDelete: true}
	h.db.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{
			Default: h.model.defaultRevisionPolicy, Collections: map[string]docpolicy.Revisions{docpolicy.HiLoCollection: *h.model.defaultRevisionPolicy},
		}
	})
	for _, key := range slices.Concat(sortedKeys(h.model.documents), sortedKeys(h.model.conflicts), sortedKeys(h.model.revisions)) {
		if h.model.documents[key] == nil {
			h.must("put", h.db.Do(context.Background(), putCommand(key, `{"@metadata":{"@collection":"`+collectionForID(key)+`"}}`, docstore.Any())))
		}
		h.must("delete", h.db.Do(context.Background(), &database.Delete{ID: key}))
		delete(h.model.documents, key)
		delete(h.model.conflicts, key)
	}
	wantNothingLeft(h.t, h.db)
}

// All commands, run singly, in batches or in one group commit, leave the database equal to the
// model. This holds under any settings, across restarts and compactions, and for readers of old
// snapshots.
//
// On a failure, rapid prints how to reproduce it.
func TestDatabase_MatchesModel(t *testing.T) {
	tiertest.SkipUnderRace(t)
	engine := script.New(script.Options{})
	defer engine.Close()
	rapid.Check(t, func(t *rapid.T) {
		source := rapidSource{t}
		h := &harness{t: t, gen: newGenerator(source), model: newDBModel()}
		h.options, h.compression = drawOptions(source, engine)
		h.open()
		defer func() { h.must("close", h.db.Close()) }()
		h.setPolicy()
		// rapid runs the function with the key "" after every step.
		t.Repeat(map[string]func(*rapid.T){"step": func(*rapid.T) { h.step() }, "": func(*rapid.T) { h.check() }})
		h.leases = nil
		h.deleteAll()
	})
}

// Any history can be recorded and replayed. Commands that cannot be replayed, such as attachments,
// are skipped without stopping the rest. Documents, counters and time series end up equal.
func TestDatabase_ReplayReproducesRecordedHistory(t *testing.T) {
	tiertest.SkipUnderRace(t)
	engine := script.New(script.Options{})
	defer engine.Close()
	for seed := range uint64(12) {
		disk := memfs.New(memfs.WithoutCrashTracking())
		h := &harness{t: t, gen: newGenerator(rand.New(rand.NewPCG(seed, 9))), model: newDBModel(), options: smallOptions(disk)}
		h.options.Scripts, h.gen.forReplay = engine, true
		h.open()
		must(t, h.db.StartRecording("first.rec"))
		for range 120 {
			h.runAlone(h.gen.next())
		}
		must(t, h.db.StopRecording())
		must(t, h.db.Close())
		replayed := &harness{t: t, gen: newGenerator(nil), options: smallOptions(memfs.New(memfs.WithoutCrashTracking())), model: newDBModel()}
		replayed.open()
		_, err := replayed.db.Replay(t.Context(), bytes.NewReader(readRecording(t, disk)))
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if diff := cmp.Diff(replayableLines(h.model.dump()), replayableLines(replayed.dump())); diff != "" {
			t.Fatalf("seed %d (-recorded +replayed):\n%s", seed, truncate(diff))
		}
		must(t, replayed.db.Close())
	}
}

// revisionStatePattern matches the revision state in a dump, which depends on the policies at the
// time of the replay.
var revisionStatePattern = regexp.MustCompile(`revised \w+, saved \w+`)

// replayableLines returns the lines of a dump that a replay must reproduce. It omits the lines with
// etags and change vectors, in which a colon directly follows "document" or "counter".
func replayableLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		for _, kind := range []string{"document ", "  counter ", "  series "} {
			if strings.HasPrefix(line, kind) && !strings.HasPrefix(line, "document:") && !strings.HasPrefix(line, "  counter:") {
				lines = append(lines, revisionStatePattern.ReplaceAllString(line, ""))
			}
		}
	}
	return lines
}
