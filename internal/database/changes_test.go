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

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/changes"
)

// watchAll subscribes to all document changes of db.
func watchAll(t testing.TB, db *database.DB) *changes.Subscription {
	t.Helper()
	s := changes.NewSubscription()
	must(t, s.Do(changes.Command{ID: 1, Watch: changes.Watch{Kind: changes.AllDocuments}}))
	db.Changes().Join(s)
	t.Cleanup(func() { db.Changes().Leave(s) })
	return s
}

// takeEvents returns the queued document events of sub in the form "Put id", followed by the etag
// if withEtags is true.
func takeEvents(t testing.TB, s *changes.Subscription, etags bool) (out []string) {
	t.Helper()
	list, err := s.Take(nil)
	must(t, err)
	for _, c := range list {
		if d, ok := c.(changes.Document); ok {
			line := string(d.Type) + " " + d.ID
			if etags {
				etag, _, _ := strings.Cut(d.ChangeVector, "-")
				line += " " + etag
			}
			out = append(out, line)
		}
	}
	return out
}

func wantEvents(t testing.TB, s *changes.Subscription, want ...string) {
	t.Helper()
	if diff := cmp.Diff(want, takeEvents(t, s, false)); diff != "" {
		t.Errorf("events (-want +got):\n%s", diff)
	}
}

// A command that fails after writing rolls back its batch. The other commands run again, and their
// changes are published only once.
func TestChanges_OmitRejectedCommands(t *testing.T) {
	for _, failing := range []int{1, 12} { // twelve exceed the rollback limit, so the commands run one by one
		db := open(t, memfs.New())
		s := watchAll(t, db)
		cmds := []database.Command{put("a", `{}`)}
		for i := range failing {
			cmds = append(cmds, &writeThenFail{id: fmt.Sprint("bad", i), fail: func() error { return errors.New("injected command failure") }})
		}
		cmds = append(cmds, &writeThenFail{id: "defect", fail: func() error { panic("defect") }}, put("b", `{}`))
		runQueued(t, db, cmds)
		got := map[string]int{}
		for _, line := range takeEvents(t, s, false) {
			got[line]++
		}
		if diff := cmp.Diff(map[string]int{"Put a": 1, "Put b": 1}, got); diff != "" {
			t.Errorf("%d failing commands: events (-want +got):\n%s", failing, diff)
		}
	}
}

// Changes are not published while their journal write is pending. They are then published in commit
// order, before Do returns.
func TestChanges_ArePublishedWhenDurable(t *testing.T) {
	disk := errorfs.New(memfs.New())
	db := open(t, disk)
	s := watchAll(t, db)
	release := runPipelined(t, db, disk, put("a", `{}`), put("b", `{}`), put("c", `{}`))
	wantEvents(t, s)
	for _, err := range release(nil) {
		must(t, err)
	}
	wantEvents(t, s, "Put a", "Put b", "Put c")
}

// The changes of a failed commit are not published, nor are the changes of the batch that ran on
// top of it.
func TestChanges_OmitFailedCommits(t *testing.T) {
	disk := errorfs.New(memfs.New())
	db, err := database.Open(smallOptions(disk))
	must(t, err)
	defer db.Close()
	s := watchAll(t, db)
	release := runPipelined(t, db, disk, put("a", `{}`), put("b", `{}`))
	for i, err := range release(vfs.ErrNoSpace) {
		if err == nil {
			t.Errorf("command %d succeeded, want an error", i)
		}
	}
	wantEvents(t, s)
}

// Many writers update one document. Each finds that its own change has been published when Do
// returns. Run this test with the race detector.
func TestChanges_ArePublishedInCommitOrder(t *testing.T) {
	db := open(t, memfs.New(memfs.WithoutCrashes()))
	s := watchAll(t, db)
	const writers, each = 16, 50
	var mu sync.Mutex // guards seen, and serializes the calls of Take
	var seen []string
	var all sync.WaitGroup
	for range writers {
		all.Go(func() {
			for range each {
				cmd := put("a", `{}`)
				must(t, db.Do(context.Background(), cmd))
				mu.Lock()
				seen = append(seen, takeEvents(t, s, true)...)
				if n := int64(len(seen)); n < cmd.Out.Etag {
					t.Errorf("etag %d was acknowledged when only %d changes were published", cmd.Out.Etag, n)
				}
				mu.Unlock()
			}
		})
	}
	all.Wait()
	if len(seen) != writers*each {
		t.Errorf("%d changes, want %d", len(seen), writers*each)
	}
	for i, line := range seen {
		if want := fmt.Sprintf("Put a A:%d", i+1); line != want {
			t.Fatalf("change %d is %s, want %s", i, line, want)
		}
	}
}

// A subscription that joins while a batch is running sees the commands that arrive afterwards.
func TestChanges_WatchStartsDuringBatch(t *testing.T) {
	disk := errorfs.New(memfs.New())
	db := open(t, disk)
	release := runPipelined(t, db, disk, put("a", `{}`), put("b", `{}`)) // b is in a batch that is still growing
	s := watchAll(t, db)
	late := make(chan error, 1)
	ran := make(chan struct{})
	go func() { late <- db.Do(context.Background(), &signaling{Command: put("c", `{}`), ran: ran}) }()
	<-ran
	for _, err := range release(nil) {
		must(t, err)
	}
	must(t, <-late)
	wantEvents(t, s, "Put c")
}

// A replay publishes the changes of the recorded commands.
func TestChanges_OfAReplay(t *testing.T) {
	tiertest.SkipUnderRace(t)
	disk := memfs.New()
	db := open(t, disk)
	must(t, db.StartRecording("r"))
	must(t, db.Do(t.Context(), put("a/1", `{}`)))
	must(t, db.Do(t.Context(), &database.Batch{Commands: []database.Command{put("a/2", `{}`), &database.Delete{ID: "A/1"}, &database.Delete{ID: "none"}}}))
	must(t, db.Do(t.Context(), &database.DeletePrefix{Prefix: "A"}))
	must(t, db.StopRecording())
	text, err := vfs.ReadFile(disk, "db1/recordings/r")
	must(t, err)
	other, err := database.Open(smallOptions(memfs.New()))
	must(t, err)
	defer other.Close()
	s := watchAll(t, other)
	_, err = other.Replay(t.Context(), bytes.NewReader(text))
	must(t, err)
	wantEvents(t, s, "Put a/1", "Put a/2", "Delete a/1", "Delete a/2")
}

// BenchmarkDo_Watched measures in-memory puts by one caller, with varying numbers of subscribers.
func BenchmarkDo_Watched(b *testing.B) {
	for _, watchers := range []int{0, 1, 100} {
		b.Run(fmt.Sprintf("watchers=%d", watchers), func(b *testing.B) {
			db := open(b, memfs.New(memfs.WithoutCrashes()))
			for i := range watchers {
				s := changes.NewSubscription()
				must(b, s.Do(changes.Command{Watch: changes.Watch{Kind: changes.SingleDocument, Name: fmt.Sprint("a", i)}}))
				db.Changes().Join(s)
			}
			cmd := put("a", `{"name":"Ada"}`)
			b.ReportAllocs()
			for b.Loop() {
				must(b, db.Do(context.Background(), cmd))
			}
		})
	}
}
