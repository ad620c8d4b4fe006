package database_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// scriptedSequencer answers the calls of Append with the given errors, and accepts all later ones.
// After the first call, the log has the given entries of another node.
type scriptedSequencer struct {
	answers   []error
	entries   []database.Command
	appended  []*database.WriteSet
	usedEtags []int64 // the arguments of StartEpoch
}

func (*scriptedSequencer) IsStrict() bool                                 { return true }
func (*scriptedSequencer) LogID() string                                  { return strings.Repeat("A", 22) }
func (*scriptedSequencer) AwaitReady(context.Context) error               { return nil }
func (*scriptedSequencer) AwaitTurn(context.Context, time.Duration) error { return nil }
func (s *scriptedSequencer) StartEpoch(usedEtag int64)                    { s.usedEtags = append(s.usedEtags, usedEtag) }

func (*scriptedSequencer) NewContext() (context.Context, context.CancelFunc) {
	return context.WithCancel(context.Background())
}

func (s *scriptedSequencer) Entries(int64) ([]database.Command, bool, error) {
	if len(s.appended) == 0 {
		return nil, false, nil
	}
	return s.entries, false, nil
}

func (s *scriptedSequencer) Append(_ context.Context, set *database.WriteSet) (int64, error) {
	if s.appended = append(s.appended, set); len(s.appended) <= len(s.answers) {
		return 0, s.answers[len(s.appended)-1]
	}
	return int64(len(s.appended)), nil
}

// runOnlyOnce is a command that has no effect when it runs again, like a conditional write whose
// condition has become false.
type runOnlyOnce struct {
	database.Command
	hasRun bool
}

func (c *runOnlyOnce) Run(tx *storage.WriteTx, store *bundle.Store) error {
	if c.hasRun {
		return nil
	}
	c.hasRun = true
	return c.Command.Run(tx, store)
}

// The rejected attempt and the other node's write give the same etag to different versions.
func TestStrict_PatchForgetsWhatItReadInARejectedAttempt(t *testing.T) {
	t.Parallel()
	db := openScripted(t, memfs.New(), script.Limits{})
	if err := db.Do(t.Context(), newPut("a", `{"v":0}`)); err != nil {
		t.Fatal(err)
	}
	db.SetSequencer(&scriptedSequencer{
		answers: []error{database.ErrRejected},
		entries: []database.Command{newPut("a", `{"v":10}`)},
	})
	batch := &database.Batch{Commands: []database.Command{
		&runOnlyOnce{Command: newPut("a", `{"v":100}`)}, newPatch("a", `this.v++`),
	}}
	if err := db.Do(t.Context(), batch); err != nil {
		t.Fatal(err)
	}
	if got, want := documentJSON(t, db, "a"), `{"v":11}`; got != want {
		t.Errorf("a is %s, want %s", got, want)
	}
}

func TestStrict_OnlyAnUnknownOutcomeEndsTheEpoch(t *testing.T) {
	t.Parallel()
	f := func(answer error, wantUsedEtags []int64) {
		t.Helper()
		db, sequencer := openDB(t, memfs.New()), &scriptedSequencer{answers: []error{answer}}
		db.SetSequencer(sequencer)
		if err := db.Do(t.Context(), newPut("a", `{}`)); !errors.Is(err, answer) {
			t.Errorf("Do = %v, want %v", err, answer)
		}
		if got := documentJSON(t, db, "a"); got != "" {
			t.Errorf("a is %s, want no document", got)
		}
		if !slices.Equal(sequencer.usedEtags, wantUsedEtags) {
			t.Errorf("epochs were started after %v, want %v", sequencer.usedEtags, wantUsedEtags)
		}
		if err := db.Close(); err != nil || db.LacksProposedWrites() != (wantUsedEtags != nil) {
			t.Errorf("Close = %v, and then LacksProposedWrites = %v", err, db.LacksProposedWrites())
		}
	}
	f(&database.UnknownOutcomeError{}, []int64{1})
	f(errors.New("there is no leader"), nil)
}

func TestStrict_RefusesChangesFromOtherClusters(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	db.SetSequencer(&scriptedSequencer{})
	err := db.Do(t.Context(), &database.ReplicationBatch{External: &bundle.ExternalBatch{}})
	if err == nil || !strings.Contains(err.Error(), "is strict") {
		t.Errorf("Do = %v, want a refusal", err)
	}
}

// If the files were marked as clean, the next process would continue the previous epoch, and reuse
// the etags of a write set that the log has.
func TestStrict_EpochThatWasRolledBackDoesNotCount(t *testing.T) {
	t.Parallel()
	f := func(answers []error, want bool) {
		t.Helper()
		db := openDB(t, memfs.New())
		db.SetSequencer(&scriptedSequencer{answers: answers})
		id := changevector.NewEpochID(db.ID(), rand.New(rand.NewPCG(1, 2)))
		db.Store().Documents().StartEpoch(docstore.Epoch{ID: id, After: 10})
		if err := db.Do(t.Context(), newPut("a", `{}`)); (err != nil) != want {
			t.Fatalf("Do = %v, want an error: %v", err, want)
		}
		if err := db.Close(); err != nil || db.LacksProposedWrites() != want {
			t.Errorf("Close = %v, and then LacksProposedWrites = %v, want %v", err, db.LacksProposedWrites(), want)
		}
	}
	f([]error{errors.New("there is no leader")}, true)
	f(nil, false)
}

// A fork ends its epoch, and the next process must not continue it.
func TestStrict_EpochWithoutWritesIsStartedAgain(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	db.SetSequencer(&scriptedSequencer{})
	id := changevector.NewEpochID(db.ID(), rand.New(rand.NewPCG(1, 2)))
	db.Store().Documents().StartEpoch(docstore.Epoch{ID: id, After: 10})
	if err := db.Close(); err != nil || !db.LacksProposedWrites() {
		t.Errorf("Close = %v, and then LacksProposedWrites = false, want true", err)
	}
}

// switchingSequencer stops being strict with the first call of Append.
type switchingSequencer struct{ scriptedSequencer }

func (s *switchingSequencer) IsStrict() bool { return len(s.appended) == 0 }

func TestStrict_RetryIsSafeOnlyIfTheLogOrdersIt(t *testing.T) {
	t.Parallel()
	f := func(answers []error, wantUnsafe bool) {
		t.Helper()
		db := openDB(t, memfs.New())
		db.SetSequencer(&switchingSequencer{scriptedSequencer{answers: answers}})
		err := db.Do(t.Context(), &database.Batch{
			Commands: []database.Command{newPut("generated/", `{}`)},
			Idempotency: &database.Idempotency{
				ID:             receipt.ID{Writer: "client", Number: 1},
				AttemptedNodes: []string{"Z"},
				BuildResponse:  func() ([]byte, error) { return []byte("{}"), nil },
			},
		})
		if errors.As(err, new(*database.UnsafeRetryError)) != wantUnsafe || err != nil && !wantUnsafe {
			t.Errorf("Do = %v, want an *UnsafeRetryError: %v", err, wantUnsafe)
		}
	}
	f(nil, false)
	f([]error{database.ErrRejected}, true)
}

func TestStrict_WriteSetAfterAGapIsAtomic(t *testing.T) {
	t.Parallel()
	writer, sequencer := openDB(t, memfs.New()), &scriptedSequencer{}
	writer.SetSequencer(sequencer)
	uploads := writer.NewUploads()
	defer uploads.Close()
	content, err := uploads.Read(t.Context(), strings.NewReader("content"))
	must(t, err)
	for _, commands := range [][]database.Command{
		{newPut("a", `{}`), &database.PutAttachment{In: bundle.PutAttachment{DocumentID: "a", Name: "x", Content: content}}},
		{newPut("a", `{"v":1}`), newPut("b", `{"v":1}`)},
		{newPut("c", `{}`)},
	} {
		must(t, writer.Do(t.Context(), &database.Batch{Commands: commands}))
	}

	replica := openDB(t, memfs.New())
	for i, set := range sequencer.appended[1:] {
		must(t, replica.Do(t.Context(), &database.ApplyWriteSet{
			Position: docstore.ClusterTx{ID: sequencer.LogID(), Index: int64(i + 2)},
			Base:     set.Known, AllowGap: true, Written: set.Written, Changes: set.Changes,
		}))
	}
	for id, want := range map[string]string{"a": "", "b": "", "c": "{}"} {
		if got := documentJSON(t, replica, id); got != want {
			t.Errorf("%s is %q, want %q", id, got, want)
		}
	}
}

type fixedCondition bool

func (c fixedCondition) Check(storage.Tx, *docstore.Store) (bool, error) { return bool(c), nil }
func (fixedCondition) SizeBytes() int                                    { return 0 }

func TestOrderedTransaction_SharesWriteSetUnlessItOverlaps(t *testing.T) {
	t.Parallel()
	f := func(first, second *database.OrderedTransaction, wantShared bool) {
		t.Helper()
		db := openDB(t, memfs.New())
		if err := db.Do(t.Context(), first); !errors.Is(err, database.ErrNotStrict) {
			t.Errorf("Do = %v, want ErrNotStrict", err)
		}
		db.SetSequencer(&scriptedSequencer{})
		must(t, errors.Join(runQueuedWith(t, db, db.Do, []database.Command{first, second})...))
		if got := first.Out.Position == second.Out.Position; got != wantShared {
			t.Errorf("the transactions share a write set: %v, want %v", got, wantShared)
		}
	}
	put := func(requestID, key string, condition fixedCondition) *database.OrderedTransaction {
		return &database.OrderedTransaction{
			Writes: []database.Command{newPut(key, `{}`)}, Condition: condition, RequestID: requestID, Keys: []string{key},
		}
	}
	f(put("", "a", true), put("", "b", true), true)
	f(put("1", "a", false), put("2", "a", false), true)
	f(put("1", "a", true), put("2", "a", true), false)
	f(put("1", "a", false), put("1", "a", true), false)
}
