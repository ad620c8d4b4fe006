package audit_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/audit"
)

const day = 24 * time.Hour

// fixture is a log with its disk, a fake clock, and a fake cluster that stores the anchor.
type fixture struct {
	*audit.Log
	t         testing.TB
	disk      vfs.FS
	now       time.Time
	keepBytes int64

	anchor     audit.Anchor
	version    uint64
	clusterErr error // returned by CatchUp, to simulate an unavailable cluster
}

func newFixture(t testing.TB, disk vfs.FS) *fixture {
	t.Helper()
	w := &fixture{t: t, disk: disk, now: time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC), keepBytes: 1 << 30}
	w.reopen()
	return w
}

func (f *fixture) options() audit.Options {
	return audit.Options{
		FS: f.disk, Dir: "audit", KeepFor: 30 * day, KeepBytes: f.keepBytes, Anchors: f,
		Now: func() time.Time { return f.now }, Logger: slog.New(slog.DiscardHandler),
	}
}

func (f *fixture) reopen() {
	f.t.Helper()
	if f.Log != nil {
		_ = f.Close() // the old disk may have failed
	}
	var err error
	f.Log, err = audit.Open(f.options())
	f.must(err)
}

func (f *fixture) Load() (audit.Anchor, uint64)  { return f.anchor, f.version }
func (f *fixture) CatchUp(context.Context) error { return f.clusterErr }

func (f *fixture) Store(_ context.Context, a audit.Anchor, version uint64) error {
	if version != f.version {
		return errors.New("version mismatch")
	}
	f.anchor, f.version = a, version+1
	return nil
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) record(n int) {
	for i := range n {
		f.Record(audit.Entry{Caller: "ann", Action: "act", Target: fmt.Sprint("thing ", i), Outcome: audit.Succeeded})
	}
}

func (f *fixture) maintain() {
	f.t.Helper()
	f.must(f.Maintain(f.t.Context()))
}

// wantProblem verifies the log, and fails the test unless some problem contains substring. An empty
// substring means that there must be no problems.
func (f *fixture) wantProblem(part string) audit.Report {
	f.t.Helper()
	r, err := f.Verify(f.t.Context())
	f.must(err)
	if got := strings.Join(r.Problems, "\n"); (part == "") != (got == "") || !strings.Contains(got, part) {
		f.t.Errorf("problems: %q, want %q", got, part)
	}
	return r
}

func (f *fixture) list(before uint64, limit int) []audit.Entry {
	f.t.Helper()
	list, err := f.List(f.t.Context(), before, limit)
	f.must(err)
	return list
}

func (f *fixture) files() (names []string) {
	all, err := f.disk.List("audit")
	f.must(err)
	for _, name := range all {
		if name != "lock" {
			names = append(names, "audit/"+name)
		}
	}
	return names
}

func TestLog_ListPagesAndShowsEachActionOnce(t *testing.T) {
	w := newFixture(t, memfs.New())
	for i := range 4 {
		e := audit.Entry{Action: fmt.Sprint("act ", i)}
		var err error
		e.Start, err = w.Begin(e, false)
		w.must(err)
		w.now = w.now.Add(day) // put the outcome in the next file
		if e.Outcome = audit.Succeeded; i != 2 {
			w.Record(e)
		}
		w.reopen()
	}
	var got []string
	for page := w.list(0, 1); len(page) > 0; page = w.list(page[0].Number, 1) {
		got = append(got, fmt.Sprint(page[0].Number, " ", page[0].Action, " ", page[0].Outcome))
	}
	if want := []string{"7 act 3 Succeeded", "5 act 2 Started", "4 act 1 Succeeded", "2 act 0 Succeeded"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	w.wantProblem("")
}

func TestLog_SanitizesArbitraryText(t *testing.T) {
	w := newFixture(t, memfs.New())
	key := "rk1-" + strings.Repeat("k", 80)
	for _, text := range []string{"a\n{\"Number\":9}\n\x1b[2J\xff\u2028", strings.Repeat(`"`, 1<<20), strings.Repeat("\xff", 9000), "id=" + key} {
		w.Record(audit.Entry{Caller: text, Credential: text, Via: text, From: text, Action: text, Target: text, Reason: text, Outcome: audit.Failed})
	}
	data, err := vfs.ReadFile(w.disk, w.files()[0])
	if w.must(err); w.wantProblem("").Entries != 4 || strings.Contains(string(data), `\u001b`) || strings.Contains(string(data), key[:20]) {
		t.Errorf("file = %.2000s, want 4 entries without escape characters or the key", data)
	}
}

func TestLog_ConcurrentWritersFormOneChain(t *testing.T) {
	w := newFixture(t, memfs.New(memfs.WithoutCrashes()))
	var writers sync.WaitGroup
	for range 4 {
		writers.Go(func() { w.record(50) })
	}
	w.maintain()
	w.wantProblem("")
	if writers.Wait(); w.wantProblem("").Entries != 200 {
		t.Error("the log does not have the 200 entries that were recorded")
	}
	if _, err := audit.Open(w.options()); err == nil {
		t.Error("a second node opened the log")
	}
}

func TestLog_SurvivesPowerCuts(t *testing.T) {
	tiertest.SkipUnderRace(t)
	// run writes entries, and returns the number of the last entry that was confirmed as durable.
	run := func(w *fixture) (confirmed uint64) {
		w.keepBytes = 8 << 10
		var err error
		if w.Log, err = audit.Open(w.options()); err != nil {
			return 0
		}
		for i := range 12 {
			w.Record(audit.Entry{Action: "act", Target: strings.Repeat("x", 700), Outcome: audit.Succeeded})
			if r, err := w.Verify(t.Context()); err != nil || len(r.Problems) > 0 {
				break
			}
			if confirmed = w.list(0, 1)[0].Number; i%4 == 3 && w.Maintain(t.Context()) != nil {
				break
			}
		}
		return confirmed
	}
	whole := memfs.New(memfs.Record())
	run(&fixture{t: t, disk: whole, now: time.Unix(1e9, 0)})
	for i := range whole.OpCount() {
		disk := memfs.New(memfs.DieAtOp(i))
		before := fixture{t: t, disk: disk, now: time.Unix(1e9, 0)}
		confirmed := run(&before)
		for _, mode := range memfs.CrashModes() {
			w := before
			w.Log, w.disk = nil, disk.AfterCrash(mode, uint64(i))
			w.reopen()
			w.record(1)
			if got := w.list(0, 1)[0].Number; got <= confirmed {
				t.Errorf("the next entry has number %d, want more than the %d confirmed entries", got, confirmed)
			}
			w.maintain()
			if w.wantProblem(""); t.Failed() {
				t.Fatalf("failed after a power cut at operation %d in mode %v", i, mode)
			}
		}
	}
}

func TestLog_LosesNothingToOneFailedOperation(t *testing.T) {
	for i := range 30 {
		disk := errorfs.New(memfs.New())
		w := newFixture(t, disk)
		disk.Fail(errorfs.Nth(i, &errorfs.PartialError{Bytes: 10, Err: vfs.ErrNoSpace}))
		w.record(4)
		disk.Fail(nil)
		if w.maintain(); w.wantProblem("").Entries != 4 {
			t.Errorf("operation %d failed, and entries are missing", i)
		}
	}
}

func TestLog_OnAFullDisk(t *testing.T) {
	disk := errorfs.New(memfs.New(memfs.WithoutCrashes()))
	w := newFixture(t, disk)
	w.record(1)
	disk.Fail(errorfs.From(0, vfs.ErrNoSpace, errorfs.WriteAt))
	for i := range 2 * audit.BacklogMax {
		w.now = w.now.Add(time.Minute)
		w.Record(audit.Entry{From: fmt.Sprint("source ", i), Outcome: audit.Refused})
		_ = w.Maintain(t.Context())
	}
	if _, err := w.Begin(audit.Entry{}, false); err != nil {
		t.Fatalf("anonymous refusals stalled the log: %v", err)
	}
	w.record(audit.BacklogMax / 2)
	if _, err := w.Begin(audit.Entry{}, false); fault.Of(err) != fault.Unavailable {
		t.Errorf("Begin with a full backlog = %v, want an Unavailable error", err)
	}
	start, err := w.Begin(audit.Entry{Action: "delete"}, true)
	w.must(err)
	w.wantProblem("waiting in memory")

	disk.Fail(nil)
	w.maintain()
	w.wantProblem("entries were lost")
	if got := w.list(start+1, 1)[0]; got.Action != "delete" {
		t.Errorf("entry %d = %+v, want the critical delete action", start, got)
	}
}

func TestRetention_KeepsTheChainValid(t *testing.T) {
	w := newFixture(t, memfs.New(memfs.WithoutCrashes()))
	for range 3 {
		w.record(2)
		w.maintain()
		w.now = w.now.Add(15 * day)
	}
	w.clusterErr = errors.New("no majority")
	if err := w.Maintain(t.Context()); err == nil || !strings.Contains(w.files()[0], "001-") {
		t.Errorf("Maintain without the cluster = %v with files %v, want an error and no file deleted", err, w.files())
	}
	w.clusterErr = nil
	w.maintain()
	if w.wantProblem(""); w.anchor.First != 3 || w.list(0, 1)[0].Target != "entries 1 to 2" || !strings.Contains(w.files()[0], "003-") {
		t.Errorf("after retention by age: anchor = %+v, files = %v; want entries 1 and 2 deleted", w.anchor, w.files())
	}
	version := w.version
	if w.maintain(); w.version != version {
		t.Error("an idle log got another anchor")
	}

	w.keepBytes = 8 << 10
	w.reopen()
	w.record(500)
	w.maintain()
	if r := w.wantProblem(""); r.Entries < 20 || r.Entries > 50 {
		t.Errorf("after retention by size: %d entries are left, want 20 to 50", r.Entries)
	}
}

func TestRefusals_AreCountedExactlyInFewEntries(t *testing.T) {
	// checkFlood records refusals for a whole day, and one refusal of an authenticated user halfway
	// through. The log must count all of them in at most entriesMax entries.
	f := func(name string, from func(i int) string, entriesMax int) {
		t.Helper()
		w := newFixture(t, memfs.New(memfs.WithoutCrashes()))
		const sent = 24 * 60 * 20
		for i := range sent {
			w.Record(audit.Entry{From: from(i), Action: fmt.Sprint("GET /", i), Outcome: audit.Refused})
			if i == sent/2 {
				w.Record(audit.Entry{From: from(i), Credential: "ann", Outcome: audit.Refused})
			}
			if w.now = w.now.Add(3 * time.Second); i%20 == 0 {
				w.anchor = audit.Anchor{} // without an anchor, Maintain need not read the file
				w.maintain()
			}
		}
		w.reopen()
		var entries, counted, known int
		for page := w.list(0, 1000); len(page) > 0; page = w.list(page[len(page)-1].Number, 1000) {
			for _, e := range page {
				entries, counted, known = entries+1, counted+int(max(e.Count, 1)), known+len(e.Credential)
			}
		}
		if t.Logf("%s: %d entries", name, entries); entries > entriesMax || counted != sent+1 || known == 0 {
			t.Errorf("%s: %d entries count %d of %d refusals, authenticated caller listed: %t; want few entries that count all refusals and list that caller", name, entries, counted, sent+1, known > 0)
		}
	}
	f("one address", func(int) string { return "192.0.2.1" }, 30)
	f("one IPv6 network", func(i int) string { return fmt.Sprintf("2001:db8::%x", i) }, 30)
	f("a new address each time", func(i int) string { return fmt.Sprintf("10.0.%d.%d", i>>8, i&255) }, 3100)
}
