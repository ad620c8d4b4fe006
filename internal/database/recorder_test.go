package database_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/recording"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

const recordingFile = "db1/recordings/first.rec"

func readRecording(t *testing.T, disk vfs.FS) []byte {
	t.Helper()
	b, err := vfs.ReadFile(disk, recordingFile)
	must(t, err)
	return b
}

// withoutVectors returns m without change vectors, which differ between databases.
func (m *model) withoutVectors() *model {
	m = m.clone()
	for _, entries := range []map[string]modelEntry{m.documents, m.tombstones} {
		for key, e := range entries {
			e.vector = ""
			entries[key] = e
		}
	}
	return m
}

// Replaying a recording into an empty database with another ID produces the same documents, whether
// the commands ran alone, shared a transaction or were rejected.
func TestReplay_GivesEqualDocuments(t *testing.T) {
	t.Parallel()
	tiertest.SkipUnderRace(t)
	seeds := 6
	if testing.Short() {
		seeds = 2
	}
	for seed := range uint64(seeds) {
		h := &history{disk: memfs.New(), states: []*model{newModel()}}
		h.faults = errorfs.New(h.disk)
		random := rand.New(rand.NewPCG(seed, 8))
		db := openSmall(t, h.faults)
		must(t, db.StartRecording("first.rec"))
		for range 120 {
			if random.IntN(3) == 0 {
				h.runMerged(t, db, random, 2+random.IntN(6))
			} else {
				h.runAlone(t, db, random)
			}
		}
		must(t, db.StopRecording())
		want := h.lastState()
		h.runAlone(t, db, random) // not recorded

		opts := smallOptions(memfs.New())
		opts.DatabaseID = "abcdefghijklmnopqrstuv"
		replayed, err := database.Open(opts)
		must(t, err)
		result, err := replayed.Replay(t.Context(), bytes.NewReader(readRecording(t, h.disk)))
		must(t, err)
		if result.Commands == 0 || result.Transactions == 0 || result.Transactions >= result.Commands || result.Skipped == 0 || result.Truncated {
			t.Errorf("seed %d: Replay = %+v, want a complete recording with merged and skipped commands", seed, result)
		}
		got := readModel(t, replayed)
		if !got.withoutVectors().equal(want.withoutVectors()) {
			t.Fatalf("seed %d: the replay led to another state (-replayed +recorded):\n%s", seed,
				truncateDiff(cmp.Diff(got.withoutVectors(), want.withoutVectors(), cmp.AllowUnexported(model{}, modelEntry{}))))
		}
		must(t, replayed.Close())
	}
}

// A replay must reuse generated IDs, because a random ID cannot be generated again.
func TestReplay_ReusesGeneratedIDs(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	db := openDB(t, disk)
	must(t, db.StartRecording("first.rec"))
	guid, numbered := newPut("", `{"v":1}`), newPut("users/", `{"v":2}`)
	must(t, db.Do(t.Context(), &database.Batch{Commands: []database.Command{guid, numbered}}))
	must(t, db.StopRecording())
	opts := smallOptions(memfs.New())
	opts.Rand = rand.New(rand.NewPCG(3, 4)) // another seed generates other IDs
	replayed, err := database.Open(opts)
	must(t, err)
	defer replayed.Close()
	if _, err := replayed.Replay(t.Context(), bytes.NewReader(readRecording(t, disk))); err != nil {
		t.Fatal(err)
	}
	if documentJSON(t, replayed, guid.Out.ID) != `{"v":1}` || documentJSON(t, replayed, numbered.Out.ID) != `{"v":2}` {
		t.Errorf("the replayed database lacks document %q or %q", guid.Out.ID, numbered.Out.ID)
	}
}

// A recording lists every command with its outcome, in transaction order. Each expected line has
// the entry's Kind, Committed, Fault and Fields. Kind 1 is recording.Put, 2 is recording.Delete and
// 0 is recording.Other; those constants describe the fields. A committed entry has the zero Fault,
// which prints as "internal".
func TestRecording_ListsCommandsAndOutcomes(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	db := openSmall(t, disk)
	must(t, db.Do(t.Context(), newPut("before", `{}`)))
	must(t, db.StartRecording("first.rec"))
	must(t, db.Do(t.Context(), newPut("a", `{"v":1}`)))
	conflicting, wrongVector := newPut("a", `{}`), docstore.At(changeVectorAt(99))
	conflicting.In.Expected = wrongVector
	if err := db.Do(t.Context(), conflicting); err == nil {
		t.Fatal("a put with a wrong precondition succeeded")
	}
	must(t, db.Do(t.Context(), &database.Delete{ID: "A"}))
	// a command type without an encoding, which is recorded as recording.Other
	must(t, db.Do(t.Context(), &countingCommand{Command: newPut("c", `{}`)}))
	must(t, db.StopRecording())

	r, err := recording.NewReader(bytes.NewReader(readRecording(t, disk)))
	must(t, err)
	if h := r.Header(); h.DatabaseID != databaseID || h.Started.IsZero() {
		t.Errorf("Header() = %+v, want the database ID and a start time", h)
	}
	var got []string
	var last uint64
	for e, err := r.Next(); err == nil; e, err = r.Next() {
		got = append(got, fmt.Sprintf("%d %v %v %q", e.Kind, e.Committed, e.Fault, e.Fields))
		if e.Tx < last || e.Tx == 0 || e.At.IsZero() {
			t.Errorf("transaction %d follows %d, at %v; want ascending nonzero IDs and a nonzero time", e.Tx, last, e.At)
		}
		last = e.Tx
	}
	want := []string{
		`1 true internal ["a" "a" "any" "\x00" "{\"v\":1}"]`,
		`1 false conflict ["a" "" "` + wrongVector.String() + `" "\x00" "{}"]`,
		`2 true internal ["A" "any"]`,
		`0 true internal []`,
	}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("entries (-got +want):\n%s", diff)
	}
}

func TestStartRecording_RejectsInvalidNames(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	db := openDB(t, disk)
	for _, name := range []string{
		"", ".", "..", ".hidden", "../data", "a/b", `a\b`, "/etc/passwd", `C:\x`, "a\x00b", "ä", "a b", strings.Repeat("a", 201),
	} {
		err := db.StartRecording(name)
		if _, ok := errors.AsType[*database.RecordingNameError](err); !ok || fault.Of(err) != fault.Invalid {
			t.Errorf("%q: %v, want *RecordingNameError", name, err)
		}
	}
	if names, err := disk.List("db1/recordings"); err == nil && len(names) > 0 {
		t.Errorf("invalid names created the files %v", names)
	}
}

func TestRecording_AllowsOnlyOneAtATime(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	db := openDB(t, disk)
	wantStateError := func(label string, err error) {
		t.Helper()
		if _, ok := errors.AsType[*database.RecordingStateError](err); !ok {
			t.Errorf("%s: %v, want *RecordingStateError", label, err)
		}
	}
	wantStateError("stop before start", db.StopRecording())
	must(t, db.StartRecording("first.rec"))
	wantStateError("second start", db.StartRecording("second.rec"))
	must(t, db.StopRecording())
	wantStateError("the same file", db.StartRecording("first.rec"))
	must(t, db.StartRecording("second.rec"))
	must(t, db.Do(t.Context(), newPut("a", `{}`)))
	must(t, db.Close()) // Close ends the recording
	b, err := vfs.ReadFile(disk, "db1/recordings/second.rec")
	if err != nil || len(b) <= recording.HeaderBytes {
		t.Errorf("the recording that Close ended has %d bytes (error: %v), want more than a header", len(b), err)
	}
}

// A recording stops on a full disk and logs one warning. Commands continue unaffected. The first
// write to the file, at offset 0, succeeds. The next one fails after 100,000 bytes, in the middle
// of an entry.
func TestRecording_StopsOnAFullDisk(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	inner := memfs.New(memfs.WithoutCrashTracking())
	disk := errorfs.New(inner)
	disk.Fail(func(op errorfs.Op) error {
		if op.HasKind(errorfs.WriteAt) && strings.Contains(op.Name, "recordings") && op.Off > 0 {
			return &errorfs.PartialError{Bytes: 100_000, Err: vfs.ErrNoSpace}
		}
		return nil
	})
	var log bytes.Buffer
	opts := smallOptions(disk)
	opts.Logger = slog.New(slog.NewTextHandler(&log, nil))
	db, err := database.Open(opts)
	must(t, err)
	defer db.Close()
	must(t, db.StartRecording("first.rec"))
	const commands = 40
	for i := range commands {
		must(t, db.Do(t.Context(), newPut(fmt.Sprint("doc/", i), `{"s":"`+strings.Repeat("x", 30_000)+`"}`)))
	}
	err = db.StopRecording()
	if _, ok := errors.AsType[*database.RecordingStoppedError](err); !ok || !errors.Is(err, vfs.ErrNoSpace) {
		t.Errorf("StopRecording = %v, want *RecordingStoppedError", err)
	}
	if n := strings.Count(log.String(), "recording of commands stopped"); n != 1 {
		t.Errorf("logged %d times, want once:\n%s", n, log.String())
	}
	replayed := openDB(t, memfs.New())
	result, err := replayed.Replay(t.Context(), bytes.NewReader(readRecording(t, inner)))
	if err != nil || !result.Truncated || result.Commands == 0 || result.Commands >= commands {
		t.Errorf("Replay = %+v, %v, want a truncated recording with some of the commands", result, err)
	}
}

// A recording contains every acknowledged command of concurrent writers, even if it is stopped
// during further writes.
func TestRecording_IncludesAllAcknowledgedCommands(t *testing.T) {
	t.Parallel()
	disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
	// This hook fails nothing. It yields at each file operation to simulate a slow disk, so that
	// batches overlap.
	disk.Fail(func(errorfs.Op) error { runtime.Gosched(); return nil })
	db := openDB(t, disk)
	must(t, db.StartRecording("first.rec"))
	const writers, perWriter = 8, 60
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() {
			for i := range perWriter {
				if err := db.Do(context.Background(), newPut(fmt.Sprintf("w/%d/%d", w, i), `{}`)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	var lateWriter sync.WaitGroup
	lateWriter.Go(func() {
		for i := range 100 {
			if err := db.Do(context.Background(), newPut(fmt.Sprint("more/", i), `{}`)); err != nil {
				t.Error(err)
			}
		}
	})
	must(t, db.StopRecording())
	lateWriter.Wait()
	r, err := recording.NewReader(bytes.NewReader(readRecording(t, disk)))
	must(t, err)
	n, last := 0, uint64(0)
	for e, err := r.Next(); err == nil; e, err = r.Next() {
		if e.Tx < last {
			t.Errorf("transaction %d follows %d, want ascending IDs", e.Tx, last)
		}
		if last = e.Tx; strings.HasPrefix(string(e.Fields[0]), "w/") {
			n++
		}
	}
	if n != writers*perWriter {
		t.Errorf("%d of %d commands are in the recording", n, writers*perWriter)
	}
}

// A batch that started before StopRecording is part of the recording.
func TestStopRecording_WaitsForRunningBatch(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	db := openDB(t, disk)
	must(t, db.StartRecording("first.rec"))
	b := newBlocker()
	blockerErr, stopErr := make(chan error, 1), make(chan error, 1)
	go func() { blockerErr <- db.Do(context.Background(), b) }()
	<-b.started
	go func() { stopErr <- db.StopRecording() }()
	// StartRecording fails while a recording is active, so its success shows that StopRecording has
	// detached the first recording.
	for i := 0; db.StartRecording(fmt.Sprint("next", i)) != nil; i++ {
		runtime.Gosched()
	}
	close(b.release)
	must(t, <-blockerErr)
	must(t, <-stopErr)
	r, err := recording.NewReader(bytes.NewReader(readRecording(t, disk)))
	must(t, err)
	if _, err := r.Next(); err != nil {
		t.Errorf("the recording lacks the command that was running at StopRecording: %v", err)
	}
	if _, err := r.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("second Next = %v, want io.EOF", err)
	}
}

// Replay rejects invalid input, and reports how far it got.
func TestReplay_RejectsInvalidRecordings(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	db := openDB(t, disk)
	must(t, db.StartRecording("first.rec"))
	must(t, db.Do(t.Context(), newPut("a", `{"v":1}`)))
	must(t, db.Do(t.Context(), newPut("b", `{"v":1}`)))
	must(t, db.StopRecording())
	valid := readRecording(t, disk)
	flipped := bytes.Clone(valid)
	flipped[len(flipped)-1]++
	for name, b := range map[string][]byte{"nothing": nil, "text": []byte("{}"), "a flipped bit": flipped} {
		other := openDB(t, memfs.New())
		result, err := other.Replay(t.Context(), bytes.NewReader(b))
		if _, ok := errors.AsType[*recording.DecodeError](err); !ok || fault.Of(err) != fault.Invalid {
			t.Errorf("%s: %v, want *recording.DecodeError", name, err)
		}
		if name == "a flipped bit" && result.Commands > 1 {
			t.Errorf("%s: Replay = %+v, want at most one command", name, result)
		}
	}
}

func TestStartRecording_RefusesEncryptedDatabases(t *testing.T) {
	t.Parallel()
	opts := smallOptions(memfs.New())
	opts.Encryption = storagetest.Encryption(0, 1)
	db, err := database.Open(opts)
	must(t, err)
	defer db.Close()
	if _, ok := errors.AsType[*database.RecordingStateError](db.StartRecording("first.rec")); !ok {
		t.Error("StartRecording on an encrypted database did not return a *RecordingStateError")
	}
}
