package client_test

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// readAttachment returns the content of an attachment, or "(none)" if it does not exist.
func readAttachment(tb testing.TB, s *client.Session, id, name string, options ...client.AttachmentOption) string {
	tb.Helper()
	a, ok, err := s.Attachments(id).Get(tb.Context(), name, options...)
	must(tb, err)
	if !ok {
		return "(none)"
	}
	text, err := io.ReadAll(a)
	must(tb, errors.Join(err, a.Close()))
	return string(text)
}

func wantEqual[T any](tb testing.TB, got, want T) {
	tb.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		tb.Errorf("got differs from want (-want +got):\n%s", diff)
	}
}

// Attachments are saved in the same transaction as their document, in the order of the calls, and
// are read back unchanged.
func TestAttachments_SavedWithTheirDocument(t *testing.T) {
	store := rookerytest.New(t)
	s := store.Session()
	must(t, s.Store(t.Context(), &user{Name: "Ada"}, "users/1"))
	must(t, s.Store(t.Context(), &user{Name: "Eve"}, "users/2"))
	large := strings.Repeat("0123456789abcdef", 200_000)
	attachments := s.Attachments("users/1")
	must(t, attachments.Put("photo.png", strings.NewReader(large), "image/png"))
	must(t, attachments.Put("note", io.MultiReader(strings.NewReader("a note")), ""))
	must(t, attachments.Copy("note", "users/2", "copied"))
	must(t, attachments.Move("note", "users/2", "moved"))
	must(t, s.SaveChanges(t.Context()))

	a, ok, err := s.Attachments("USERS/1").Get(t.Context(), "photo.png")
	must(t, err)
	got, err := io.ReadAll(a)
	must(t, errors.Join(err, a.Close()))
	if !ok || string(got) != large || a.Size != int64(len(large)) || a.ContentType != "image/png" || a.ChangeVector == "" || a.Hash == "" {
		t.Errorf("Get = %d bytes, ok %v, details %+v, want the stored photo with all details set", len(got), ok, a.AttachmentDetails)
	}
	wantEqual(t, readAttachment(t, s, "users/1", "photo.png", client.FromByte(3, 4)), "3456")
	wantEqual(t, readAttachment(t, s, "users/1", "photo.png", client.FromByte(int64(len(large))-2, 0)), "ef")
	wantEqual(t, readAttachment(t, s, "users/1", "note"), "(none)")
	wantEqual(t, readAttachment(t, s, "users/2", "copied"), "a note")
	wantEqual(t, readAttachment(t, s, "users/2", "moved"), "a note")
	wantEqual(t, readAttachment(t, s, "users/3", "x"), "(none)")

	other := store.Session()
	u := load[user](t, other, "users/2")
	metadata, err := other.Metadata(u)
	must(t, err)
	if list := metadata.Attachments(); len(list) != 2 || list[0].Name != "copied" || list[0].Size != 6 {
		t.Errorf("Attachments() = %+v, want 2, starting with copied (6 bytes)", list)
	}
}

// After adding an attachment to a tracked document, a session can still modify and save the
// document. A session with a stale version of the document cannot add an attachment.
func TestAttachments_AdvanceChangeVector(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}})
	s, stale := store.Session(), store.Session()
	u := load[user](t, s, "users/1")
	load[user](t, stale, "users/1")
	must(t, s.Attachments("users/1").Put("a", strings.NewReader("1"), ""))
	must(t, s.SaveChanges(t.Context()))
	u.Name = "Ada L."
	must(t, s.Attachments("users/1").Delete("a"))
	must(t, s.SaveChanges(t.Context()))
	u.Name = "Lovelace"
	must(t, s.SaveChanges(t.Context()))

	must(t, stale.Attachments("users/1").Put("a", strings.NewReader("2"), ""))
	wantAs[*client.ConcurrencyError](t, stale.SaveChanges(t.Context()))
	wantEqual(t, readAttachment(t, s, "users/1", "a"), "(none)")
}

// failingReader returns errReadFailed instead of io.EOF.
type failingReader struct{ io.Reader }

func (r failingReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if errors.Is(err, io.EOF) {
		return n, errReadFailed
	}
	return n, err
}

var errReadFailed = errors.New("bad disk")

// A failed save writes nothing. It can be retried if the attachment content can be rewound, and the
// retry is a *UsageError otherwise.
func TestAttachments_FailedSaveWritesNothing(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}})
	s := store.Session()
	must(t, s.Attachments("users/2").Put("a", bytes.NewReader([]byte("again")), ""))
	wantAs[*client.DocumentMissingError](t, s.SaveChanges(t.Context()))
	putDocuments(t, store, map[string]any{"users/2": &user{Name: "Eve"}})
	must(t, s.SaveChanges(t.Context()))
	wantEqual(t, readAttachment(t, s, "users/2", "a"), "again")

	// io.MultiReader hides the Seek method.
	must(t, s.Attachments("users/3").Put("a", io.MultiReader(strings.NewReader("x")), ""))
	wantAs[*client.DocumentMissingError](t, s.SaveChanges(t.Context()))
	wantAs[*client.UsageError](t, s.SaveChanges(t.Context()))
	s.Clear()

	must(t, s.Attachments("users/1").Put("a", failingReader{strings.NewReader(strings.Repeat("x", 1<<20))}, ""))
	if err := s.SaveChanges(t.Context()); !errors.Is(err, errReadFailed) {
		t.Errorf("got error %v, want the reader's error", err)
	}
	wantEqual(t, readAttachment(t, s, "users/1", "a"), "(none)")
	s.Clear()

	must(t, s.Attachments("users/1").Copy("none", "users/2", "b"))
	wantAs[*client.AttachmentMissingError](t, s.SaveChanges(t.Context()))
	wantAs[*client.UsageError](t, s.Attachments("users/").Delete("a"))
}

// Increments accumulate, whether they are saved with SaveChanges or applied immediately. Counter
// names are case-insensitive, a counter can be deleted, and a sum outside the range of int64 is an
// error.
func TestCounters_AddUp(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}})
	s := store.Session()
	c := s.Counters("users/1")
	must(t, errors.Join(c.Increment("Likes", 2), c.Increment("likes", 3), c.Increment("Views", 1)))
	if changed, err := s.HasChanges(); err != nil || !changed {
		t.Errorf("HasChanges = %v, %v, want true, nil", changed, err)
	}
	must(t, s.SaveChanges(t.Context()))
	n, err := c.IncrementNow(t.Context(), "LIKES", -10)
	must(t, err)
	wantEqual(t, n, -5)
	all, err := c.All(t.Context())
	must(t, err)
	if !maps.Equal(all, map[string]int64{"likes": -5, "views": 1}) {
		t.Errorf("All = %v, want likes -5 and views 1", all)
	}
	must(t, c.Delete("views"))
	must(t, s.SaveChanges(t.Context()))
	_, ok, err := c.Get(t.Context(), "views")
	must(t, err)
	wantEqual(t, ok, false)
	must(t, c.Increment("likes", -1<<62))
	must(t, c.Increment("likes", -1<<62))
	wantAs[*client.OverflowError](t, s.SaveChanges(t.Context()))
}

// Incrementing a counter of a loaded document must not let the session overwrite a concurrent
// change to that document.
func TestCounters_DoNotMaskConcurrentWrites(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}})
	s := store.Session()
	u := load[user](t, s, "users/1")
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Lovelace"}})
	must(t, s.Counters("users/1").Increment("likes", 1))
	must(t, s.SaveChanges(t.Context()))
	u.Age = 36
	wantAs[*client.ConcurrencyError](t, s.SaveChanges(t.Context()))
	wantEqual(t, loadRaw(t, store, "users/1")["Name"], any("Lovelace"))
}

// Creating or removing a counter or time series gives the document a new change vector. A session
// that had the previous change vector adopts the new one, so it can still save the document. A
// session that has missed another client's write does not adopt it, and its save fails.
func TestSession_TracksVersionAcrossExtensionWrites(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}})
	s := store.Session()
	u := load[user](t, s, "users/1")
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	checkSaveAfter := func(description string, change func() error) {
		t.Helper()
		must(t, change())
		must(t, s.SaveChanges(t.Context()))
		u.Age++
		if err := s.SaveChanges(t.Context()); err != nil {
			t.Errorf("SaveChanges after %s = %v, want nil", description, err)
		}
	}
	counters, rates := s.Counters("users/1"), s.TimeSeries("users/1", "HeartRate")
	checkSaveAfter("a new counter", func() error { return counters.Increment("likes", 1) })
	checkSaveAfter("an increment", func() error { return counters.Increment("likes", 1) })
	checkSaveAfter("a new series, and counters around it", func() error {
		return errors.Join(counters.Increment("views", 1), rates.Append(now, 60), counters.Delete("likes"))
	})
	checkSaveAfter("deleting a series", func() error { return rates.Delete(time.Time{}, time.Time{}) })
	checkSaveAfter("IncrementNow", func() error {
		_, err := counters.IncrementNow(t.Context(), "new", 3)
		return err
	})

	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Lovelace"}})
	must(t, counters.Increment("newer", 1))
	must(t, s.SaveChanges(t.Context()))
	u.Age++
	wantAs[*client.ConcurrencyError](t, s.SaveChanges(t.Context()))
}

// A patch runs on the server, after the session's own changes to the document (here, Company) have
// been stored. The Go value that the session tracks is then updated with the result. The last part
// tests PatchNow, which does not wait for SaveChanges.
func TestPatch_UpdatesTrackedValue(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada", Age: 36, Address: address{City: "London"}}})
	s := store.Session()
	u := load[user](t, s, "users/1")
	u.Company = "companies/1"
	must(t, s.Patch("users/1", "this.Name += args.more", client.Param("more", " L.")))
	must(t, s.Increment("users/1", "Address.Visits", 2))
	must(t, s.Increment("users/1", "Age", 0.5))
	must(t, s.Increment("users/1", "Age", 0.5))
	// The script does not run for a missing document: IfMissing creates users/2, and users/3 is
	// skipped.
	must(t, s.Patch("users/2", "throw 1", client.IfMissing("this.Name = args.name"), client.Param("name", "Eve")))
	must(t, s.Patch("users/3", "throw 1"))
	must(t, s.SaveChanges(t.Context()))
	wantEqual(t, *u, user{ID: "users/1", Name: "Ada L.", Age: 37, Address: address{City: "London"}, Company: "companies/1"})
	wantEqual(t, loadRaw(t, store, "users/1")["Address"], any(map[string]any{"City": "London", "Visits": 2.0}))
	wantEqual(t, loadRaw(t, store, "users/2")["Name"], any("Eve"))
	u.Age++
	must(t, s.SaveChanges(t.Context()))

	must(t, s.Patch("users/1", "throw 'no'"))
	wantAs[*client.ScriptError](t, s.SaveChanges(t.Context()))
	s.Clear()

	p, err := client.PatchNow[user](t.Context(), s, "users/1", "this.Age = args.age", client.Param("age", 1))
	must(t, err)
	if p.Status != client.PatchedDocument || p.Doc.Age != 1 || p.Doc.ID != "users/1" || p.ChangeVector == "" {
		t.Errorf("PatchNow = %+v, want users/1 patched to Age 1, with a change vector", p)
	}
	p, err = client.PatchNow[user](t.Context(), s, "users/9", "this.Age = 1")
	must(t, err)
	wantEqual(t, p, client.Patched[user]{Status: client.NothingToPatch})
}

// pulse is the value type of a client.Point: its fields name the two values of a time series entry.
type pulse struct{ Rate, Effort float64 }

// Entries in a time range are returned in chronological order, and queued commands are applied in
// the order of the calls. In an incremental series, whose name starts with "INC:", increments for
// the same time add up.
//
// The last part writes and reads entries as structs (client.Point).
func TestTimeSeries_AppliesCommandsInOrder(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}})
	at := func(second int) time.Time { return time.Date(2026, 3, 1, 12, 0, second, 0, time.UTC) }
	s := store.Session()
	rates := s.TimeSeries("users/1", "HeartRate")
	for i := range 5 {
		must(t, rates.Append(at(i), float64(60+i), math.Inf(-1)))
	}
	must(t, rates.Delete(at(3), time.Time{}))
	must(t, rates.AppendEntries(client.Entry{At: at(9), Values: []float64{99}, Tag: "watches/1"}))
	incremental := s.TimeSeries("users/1", "INC:Steps")
	must(t, errors.Join(incremental.Increment(at(0), 2), incremental.Increment(at(0), 3)))
	must(t, s.SaveChanges(t.Context()))

	readRange := func(ts client.TimeSeries, from, to time.Time) []client.Entry {
		t.Helper()
		entries, err := client.All(ts.Range(t.Context(), from, to))
		must(t, err)
		return entries
	}
	wantEqual(t, readRange(rates, at(1), time.Time{}), []client.Entry{
		{At: at(1), Values: []float64{61, math.Inf(-1)}},
		{At: at(2), Values: []float64{62, math.Inf(-1)}},
		{At: at(9), Values: []float64{99}, Tag: "watches/1"},
	})
	wantEqual(t, len(readRange(rates, time.Time{}, at(1))), 2)
	if entries := readRange(incremental, time.Time{}, time.Time{}); len(entries) != 1 || !slices.Equal(entries[0].Values, []float64{5}) {
		t.Errorf("incremental series = %v, want one entry with the value 5", entries)
	}
	wantEqual(t, len(readRange(s.TimeSeries("users/1", "none"), at(0), at(1))), 0)

	effort := s.TimeSeries("users/1", "Effort")
	points := []client.Point[pulse]{{At: at(0), Value: pulse{61, 0.5}}, {At: at(1), Value: pulse{Rate: 62}, Tag: "x"}}
	must(t, client.AppendPoints(effort, points...))
	must(t, s.SaveChanges(t.Context()))
	got, err := client.All(client.Points[pulse](t.Context(), effort, time.Time{}, time.Time{}))
	must(t, err)
	wantEqual(t, got, points)
	// The fields of a point must all be of type float64.
	_, err = client.PointOf[user](client.Entry{Values: []float64{1}})
	wantAs[*client.UsageError](t, err)
}

// Revisions are kept according to the configuration, or on request with KeepRevision.
//
// Both documents are created before revisions are configured. The test therefore accepts the
// revisions of users/1 with or without its first version, which has Age 0. users/2 is not changed
// again, so its only revision is the requested one.
func TestRevisions_KeptByPolicyOrOnRequest(t *testing.T) {
	store := rookerytest.New(t)
	putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}, "users/2": &user{Name: "Eve"}})
	must(t, store.ConfigureRevisions(t.Context(), nil, map[string]client.RevisionsPolicy{"Users": {AtLeast: 10}}))
	s := store.Session()
	u := load[user](t, s, "users/1")
	for range 2 {
		u.Age++
		must(t, s.SaveChanges(t.Context()))
	}
	must(t, s.Delete(u))
	must(t, s.KeepRevision("users/2"))
	must(t, s.SaveChanges(t.Context()))

	list, err := client.All(client.Revisions[user](t.Context(), s, "users/1"))
	must(t, err)
	var ages []int
	for _, r := range list {
		if r.Deleted != (r.Doc == nil) || r.ID != "users/1" {
			t.Errorf("revision = %+v, want ID users/1, and a nil Doc only for the deletion", r)
		}
		if !r.Deleted {
			ages = append(ages, r.Doc.Age)
		}
	}
	wantEqual(t, ages, []int{2, 1, 0}[:len(ages)])
	if len(ages) < 2 || !list[0].Deleted {
		t.Errorf("got %d revisions, want the deletion followed by at least two versions", len(list))
	}
	r, ok, err := client.RevisionAt[user](t.Context(), s, list[1].ChangeVector)
	must(t, err)
	wantEqual(t, r, list[1])
	wantEqual(t, ok, true)
	r, ok, err = client.RevisionAsOf[user](t.Context(), s, "users/1", list[1].Modified)
	must(t, err)
	if !ok || r.Modified.After(list[1].Modified) {
		t.Errorf("RevisionAsOf = %+v, %v, want a revision no later than the given time", r, ok)
	}
	_, ok, err = client.RevisionAsOf[user](t.Context(), s, "users/1", time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC))
	must(t, err)
	wantEqual(t, ok, false)
	_, ok, err = client.RevisionAt[user](t.Context(), s, "A:999999-AAAAAAAAAAAAAAAAAAAAAA")
	must(t, err)
	wantEqual(t, ok, false)
	requestedRevisions, err := client.All(client.Revisions[user](t.Context(), s, "users/2"))
	must(t, err)
	wantEqual(t, len(requestedRevisions), 1)
}
