package database_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/changes"
)

// watchAll subscribes to all document changes of db.
func watchAll(t testing.TB, db *database.DB) *changes.Subscription {
	t.Helper()
	sub := changes.NewSubscription()
	must(t, sub.Do(changes.Command{ID: 1, Watch: changes.Watch{Kind: changes.AllDocuments}}))
	db.Changes().Join(sub)
	t.Cleanup(func() { db.Changes().Leave(sub) })
	return sub
}

// takeEvents returns the queued document events of sub in the form "Put id". If withEtags is true,
// each is followed by the node tag and the etag from its change vector, as in "Put id A:7".
func takeEvents(t testing.TB, sub *changes.Subscription, withEtags bool) (out []string) {
	t.Helper()
	list, err := sub.Take(nil)
	must(t, err)
	for _, c := range list {
		if d, ok := c.(changes.Document); ok {
			line := string(d.Type) + " " + d.ID
			if withEtags {
				etag, _, _ := strings.Cut(d.ChangeVector, "-")
				line += " " + etag
			}
			out = append(out, line)
		}
	}
	return out
}

func wantEvents(t testing.TB, sub *changes.Subscription, want ...string) {
	t.Helper()
	if diff := cmp.Diff(want, takeEvents(t, sub, false)); diff != "" {
		t.Errorf("events (-want +got):\n%s", diff)
	}
}

// A command that fails after writing rolls back its batch. The other commands run again, and their
// changes are published only once.
func TestChanges_OmitRejectedCommands(t *testing.T) {
	t.Parallel()
	for _, failingCount := range []int{1, 12} { // twelve exceed the rollback limit, so the commands run one by one
		db := openDB(t, memfs.New())
		sub := watchAll(t, db)
		cmds := []database.Command{newPut("a", `{}`)}
		for i := range failingCount {
			cmds = append(cmds, &writeThenFail{id: fmt.Sprint("bad", i), fail: func() error { return errors.New("injected command failure") }})
		}
		cmds = append(cmds, &writeThenFail{id: "defect", fail: func() error { panic("defect") }}, newPut("b", `{}`))
		runQueued(t, db, cmds)
		got := map[string]int{}
		for _, line := range takeEvents(t, sub, false) {
			got[line]++
		}
		if diff := cmp.Diff(map[string]int{"Put a": 1, "Put b": 1}, got); diff != "" {
			t.Errorf("%d failing commands: events (-want +got):\n%s", failingCount, diff)
		}
	}
}

// Changes are not published while their journal write is pending. They are then published in commit
// order, before Do returns.
func TestChanges_ArePublishedWhenDurable(t *testing.T) {
	t.Parallel()
	disk := errorfs.New(memfs.New())
	db := openDB(t, disk)
	sub := watchAll(t, db)
	release := runPipelined(t, db, disk, newPut("a", `{}`), newPut("b", `{}`), newPut("c", `{}`))
	wantEvents(t, sub)
	for _, err := range release(nil) {
		must(t, err)
	}
	wantEvents(t, sub, "Put a", "Put b", "Put c")
}

// The changes of a failed commit are not published, nor are the changes of the batch that ran on
// top of it.
func TestChanges_OmitFailedCommits(t *testing.T) {
	t.Parallel()
	disk := errorfs.New(memfs.New())
	db, err := database.Open(smallOptions(disk))
	must(t, err)
	defer db.Close()
	sub := watchAll(t, db)
	release := runPipelined(t, db, disk, newPut("a", `{}`), newPut("b", `{}`))
	for i, err := range release(vfs.ErrNoSpace) {
		if err == nil {
			t.Errorf("command %d succeeded, want an error", i)
		}
	}
	wantEvents(t, sub)
}

// Many writers update one document. Each finds that its own change has been published when Do
// returns. Run this test with the race detector.
func TestChanges_ArePublishedInCommitOrder(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()))
	sub := watchAll(t, db)
	const writers, perWriter = 16, 50
	var mu sync.Mutex // guards seen, and serializes the calls of Take
	var seen []string
	var wg sync.WaitGroup
	for range writers {
		wg.Go(func() {
			for range perWriter {
				cmd := newPut("a", `{}`)
				must(t, db.Do(context.Background(), cmd))
				mu.Lock()
				seen = append(seen, takeEvents(t, sub, true)...)
				if n := int64(len(seen)); n < cmd.Out.Etag {
					t.Errorf("etag %d was acknowledged when only %d changes were published", cmd.Out.Etag, n)
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	if len(seen) != writers*perWriter {
		t.Errorf("%d changes, want %d", len(seen), writers*perWriter)
	}
	for i, line := range seen {
		if want := fmt.Sprintf("Put a A:%d", i+1); line != want {
			t.Fatalf("change %d is %s, want %s", i, line, want)
		}
	}
}

// A subscription that joins while a batch is running sees the commands that arrive afterwards.
func TestChanges_WatchStartsDuringBatch(t *testing.T) {
	t.Parallel()
	disk := errorfs.New(memfs.New())
	db := openDB(t, disk)
	// The put of b runs before the subscription joins, in a batch that accepts more commands until
	// release is called. The put of c joins that same batch.
	release := runPipelined(t, db, disk, newPut("a", `{}`), newPut("b", `{}`))
	sub := watchAll(t, db)
	lateErr := make(chan error, 1)
	ran := make(chan struct{})
	go func() {
		lateErr <- db.Do(context.Background(), &signalingCommand{Command: newPut("c", `{}`), ran: ran})
	}()
	<-ran
	for _, err := range release(nil) {
		must(t, err)
	}
	must(t, <-lateErr)
	wantEvents(t, sub, "Put c")
}

// A replay publishes the changes of the recorded commands.
func TestChanges_ArePublishedByReplay(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	db := openDB(t, disk)
	must(t, db.StartRecording("r"))
	must(t, db.Do(t.Context(), newPut("a/1", `{}`)))
	must(t, db.Do(t.Context(), &database.Batch{Commands: []database.Command{newPut("a/2", `{}`), &database.Delete{ID: "A/1"}, &database.Delete{ID: "none"}}}))
	must(t, db.Do(t.Context(), &database.DeletePrefix{Prefix: "A"}))
	must(t, db.StopRecording())
	text, err := vfs.ReadFile(disk, "db1/recordings/r")
	must(t, err)
	other, err := database.Open(smallOptions(memfs.New()))
	must(t, err)
	defer other.Close()
	sub := watchAll(t, other)
	_, err = other.Replay(t.Context(), bytes.NewReader(text))
	must(t, err)
	wantEvents(t, sub, "Put a/1", "Put a/2", "Delete a/1", "Delete a/2")
}

// BenchmarkDo_Watched measures in-memory puts by one caller, with varying numbers of subscribers.
func BenchmarkDo_Watched(b *testing.B) {
	for _, watchers := range []int{0, 1, 100} {
		b.Run(fmt.Sprintf("watchers=%d", watchers), func(b *testing.B) {
			db := openDB(b, memfs.New(memfs.WithoutCrashTracking()))
			for i := range watchers {
				sub := changes.NewSubscription()
				must(b, sub.Do(changes.Command{Watch: changes.Watch{Kind: changes.SingleDocument, Name: fmt.Sprint("a", i)}}))
				db.Changes().Join(sub)
			}
			cmd := newPut("a", `{"name":"Ada"}`)
			b.ReportAllocs()
			for b.Loop() {
				must(b, db.Do(context.Background(), cmd))
			}
		})
	}
}
