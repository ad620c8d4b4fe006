package database_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/script"
)

// openScripted opens a database that can run scripts.
func openScripted(t testing.TB, disk vfs.FS, limits script.Limits) *database.DB {
	t.Helper()
	engine := script.New(script.Options{})
	t.Cleanup(engine.Close)
	db, err := database.Open(database.Options{
		Name: "db1", Dir: "db1", FS: disk, NodeTag: "A", DatabaseID: databaseID,
		Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler), Scripts: engine, ScriptLimits: limits,
	})
	if err != nil {
		t.Fatal(err)
	}
	closeOnCleanup(t, db)
	return db
}

// newPatch returns a patch that runs the script source on a document. The optional args is one JSON
// object with the script's arguments.
func newPatch(id, source string, args ...string) *database.Patch {
	c := &database.Patch{In: patch.Request{ID: id, Change: patch.Change{Script: source}}}
	if len(args) > 0 {
		doc, err := jsondoc.Parse([]byte(args[0]))
		if err != nil {
			panic(err)
		}
		c.In.Change.Args = doc
	}
	return c
}

// Concurrent clients increment document "a" with patches, in one of three ways: with a single
// patch, with two patches in one Batch, or from the patch of document "b". No increment may be
// lost.
func TestPatch_LosesNoUpdate(t *testing.T) {
	t.Parallel()
	db := openScripted(t, memfs.New(memfs.WithoutCrashTracking()), script.Limits{})
	for _, id := range []string{"a", "b"} {
		if err := db.Do(t.Context(), newPut(id, `{"v":0}`)); err != nil {
			t.Fatal(err)
		}
	}
	const clients, rounds = 32, 40
	var wg sync.WaitGroup
	for i := range clients {
		wg.Go(func() {
			for range rounds {
				var cmd database.Command = newPatch("a", `this.v++`)
				switch i % 3 {
				case 1:
					cmd = &database.Batch{Commands: []database.Command{cmd, newPatch("A", `this.v += args.n`, `{"n":1}`)}}
				case 2:
					cmd = newPatch("b", `const a = load('a'); a.v++; put('a', a); this.v++`)
				}
				if err := db.Do(t.Context(), cmd); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	singleClients, batchClients, indirectClients := (clients+2)/3, (clients+1)/3, clients/3
	if got, want := documentJSON(t, db, "a"), fmt.Sprintf(`{"v":%d}`, rounds*(singleClients+2*batchClients+indirectClients)); got != want {
		t.Errorf("a is %s, want %s", got, want)
	}
	if got, want := documentJSON(t, db, "b"), fmt.Sprintf(`{"v":%d}`, rounds*indirectClients); got != want {
		t.Errorf("b is %s, want %s", got, want)
	}
}

// slowScript runs for far longer than the writer allows. It spends its time backtracking in one
// regular expression match, so it exceeds the limits on time, and not script.Limits.Steps.
const slowScript = `/(a*)*\1b/.test('a'.repeat(29)); this.v++`

func TestPatch_SlowScriptsDoNotBlockTheWriter(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	db := openScripted(t, memfs.New(memfs.WithoutCrashTracking()), script.Limits{Steps: 100_000_000, Time: 200 * time.Millisecond})
	if err := db.Do(t.Context(), newPut("a", `{"v":0}`)); err != nil {
		t.Fatal(err)
	}
	// Do first runs a script on a snapshot, outside the writer; this is called planning. During
	// planning, the script runs into the time limit in script.Limits, and the writer's much shorter
	// limit does not apply.
	var limitErr *script.LimitError
	if err := db.Do(t.Context(), newPatch("a", slowScript)); !errors.As(err, &limitErr) || limitErr.Limit != script.Time {
		t.Errorf("alone: %v, want a *script.LimitError for the time limit", err)
	}
	batch := &database.Batch{Commands: []database.Command{newPut("new", `{"v":0}`), newPatch("new", slowScript)}}
	if err := db.Do(t.Context(), batch); !errors.As(err, &limitErr) || limitErr.Limit != script.Time {
		t.Errorf("after a put: %v, want a *script.LimitError for the time limit", err)
	}
	// Planning does not foresee that the DeletePrefix removes the document, so the slow IfMissing
	// script first runs in the writer.
	var slowErr *database.SlowPatchError
	patched := newPatch("a", `this.v++`)
	patched.In.IfMissing.Script = slowScript
	batch = &database.Batch{Commands: []database.Command{newPut("new", `{"v":0}`), &database.DeletePrefix{Prefix: "a"}, patched}}
	if err := db.Do(t.Context(), batch); !errors.As(err, &slowErr) || !strings.Contains(err.Error(), "50ms in total") {
		t.Errorf("after a delete: %v, want a SlowPatchError", err)
	}
	if got := documentJSON(t, db, "new"); got != "" {
		t.Errorf("a refused batch left %s", got)
	}
	if err := db.Do(t.Context(), newPatch("a", `this.v++`)); err != nil || documentJSON(t, db, "a") != `{"v":1}` {
		t.Errorf("fast patch after the slow ones: error %v, document %s; want nil and v = 1", err, documentJSON(t, db, "a"))
	}
}

// The earlier commands of a Batch may change the state that a script saw during planning. A failure
// during planning therefore does not reject the Batch: only a failure in the writer does.
func TestPatch_FailsOnlyOnTheStateInTheWriter(t *testing.T) {
	t.Parallel()
	// In virtual time, a busy machine cannot use up the writer's time budget.
	synctest.Test(t, testPatchFailsOnlyInWriter)
}

func testPatchFailsOnlyInWriter(t *testing.T) {
	db := openScripted(t, memfs.New(memfs.WithoutCrashTracking()), script.Limits{})
	must(t, db.Do(t.Context(), newPut("a", `{"v":0}`)))
	patchAfterDelete := newPatch("a", `throw new Error('a is there')`)
	patchAfterDelete.In.IfMissing.Script = `this.v = 2`
	must(t, db.Do(t.Context(), &database.Batch{Commands: []database.Command{&database.DeletePrefix{Prefix: "a"}, patchAfterDelete}}))
	if got := documentJSON(t, db, "a"); got != `{"v":2}` {
		t.Errorf("document = %s, want v = 2 from the IfMissing script", got)
	}

	conflicting := newPut("b", `{}`)
	conflicting.In.Expected = docstore.At("A:99-" + databaseID)
	batch := &database.Batch{Failed: -1, Commands: []database.Command{newPut("c", `{}`), conflicting, newPatch("a", `throw new Error('never')`)}}
	var conflict *docstore.ConflictError
	if err := db.Do(t.Context(), batch); !errors.As(err, &conflict) || batch.Failed != 1 {
		t.Errorf("batch error %v from command %d, want a conflict from command 1", err, batch.Failed)
	}
	batch = &database.Batch{Failed: -1, Commands: []database.Command{newPut("c", `{}`), newPatch("a", `throw new Error('always')`)}}
	var scriptErr *script.ScriptError
	if err := db.Do(t.Context(), batch); !errors.As(err, &scriptErr) || batch.Failed != 1 {
		t.Errorf("batch error %v from command %d, want a script error from command 1", err, batch.Failed)
	}
	if got := documentJSON(t, db, "c"); got != "" {
		t.Errorf("refused batches left %s", got)
	}
}

// A recording holds the puts and deletes that a patch made, not its script. The replay therefore
// reproduces even the result of Math.random, and the ID that put('x/') generated from etag 2.
func TestPatch_IsRecordedAsItsWrites(t *testing.T) {
	t.Parallel()
	disk := memfs.New(memfs.WithoutCrashTracking())
	db := openScripted(t, disk, script.Limits{})
	if err := db.StartRecording("first.rec"); err != nil {
		t.Fatal(err)
	}
	for _, cmd := range []database.Command{
		newPut("a", `{"v":1}`), newPatch("a", `this.r = Math.random(); this.made = put('x/', {})`), newPatch("a", ``), newPatch("none", `this.v = 1`),
		&database.Batch{
			Commands: []database.Command{newPut("b", `{}`), &database.Batch{Commands: []database.Command{newPatch("b", `this.c = 1; del('a'); put('a', {z: 1})`)}}},
		},
	} {
		if err := db.Do(t.Context(), cmd); err != nil {
			t.Fatal(err)
		}
	}
	if err := db.StopRecording(); err != nil {
		t.Fatal(err)
	}
	other := openScripted(t, memfs.New(memfs.WithoutCrashTracking()), script.Limits{})
	if result, err := other.Replay(t.Context(), bytes.NewReader(readRecording(t, disk))); err != nil || result.Skipped > 0 {
		t.Fatalf("Replay = %+v, %v, want nothing skipped", result, err)
	}
	for _, id := range []string{"a", "b", "x/0000000000000000002-A"} {
		if got, want := documentJSON(t, other, id), documentJSON(t, db, id); got != want || got == "" {
			t.Errorf("%s: got %s, want %s", id, got, want)
		}
	}
}

// Imported documents can have the IDs that this database would generate next.
func TestGeneratedIDs_NeverReplaceDocuments(t *testing.T) {
	t.Parallel()
	db := openScripted(t, memfs.New(memfs.WithoutCrashTracking()), script.Limits{})
	importedID := func(i int) string { return fmt.Sprintf("U/%019d-A", 22+i+i/10) }
	for i := range 20 {
		must(t, db.Do(t.Context(), newPut(importedID(i), `{"imported":true}`)))
	}
	must(t, db.Do(t.Context(), newPut("a", `{}`)))
	must(t, db.Do(t.Context(), newPatch("a", `this.distinct = new Set([1, 2, 3].map(() => put('u/', {}))).size`)))
	if got := documentJSON(t, db, "a"); got != `{"distinct":3}` {
		t.Errorf("the script stored %s, want 3 distinct IDs", got)
	}
	var previous string
	for range 40 {
		put := newPut("u/", `{}`)
		put.In.Expected = docstore.Missing()
		must(t, db.Do(t.Context(), put))
		if put.Out.ID <= previous {
			t.Errorf("ID %s follows %s, want ascending IDs", put.Out.ID, previous)
		}
		previous = put.Out.ID
	}
	for i := range 20 {
		if got := documentJSON(t, db, importedID(i)); got != `{"imported":true}` {
			t.Errorf("%s = %s, want the imported document", importedID(i), got)
		}
	}
}
