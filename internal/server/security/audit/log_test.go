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
	"github.com/rookerydb/rookery/internal/server/security/audit"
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
	fx := &fixture{t: t, disk: disk, now: time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC), keepBytes: 1 << 30}
	fx.reopen()
	return fx
}

func (f *fixture) options() audit.Options {
	return audit.Options{
		FS: f.disk, Dir: "audit", Retention: 30 * day, RetainedBytesMax: f.keepBytes, Anchors: f,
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

func (f *fixture) recordEntries(n int) {
	for i := range n {
		f.Record(audit.Entry{Caller: "ann", Action: "act", Target: fmt.Sprint("thing ", i), Outcome: audit.Succeeded})
	}
}

func (f *fixture) maintain() {
	f.t.Helper()
	f.must(f.Maintain(f.t.Context()))
}

// checkProblems verifies the log, and fails the test unless some problem contains substring. An
// empty substring means that there must be no problems.
func (f *fixture) checkProblems(substring string) audit.Report {
	f.t.Helper()
	r, err := f.Verify(f.t.Context())
	f.must(err)
	if got := strings.Join(r.Problems, "\n"); (substring == "") != (got == "") || !strings.Contains(got, substring) {
		f.t.Errorf("problems = %q, want one that contains %q (no problems if that is empty)", got, substring)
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

// Of four actions, "act 2" never gets an outcome, so it is the only action whose Started entry is
// listed. The test lists the log in pages of one entry.
func TestLog_ListPagesAndShowsEachActionOnce(t *testing.T) {
	fx := newFixture(t, memfs.New())
	for i := range 4 {
		e := audit.Entry{Action: fmt.Sprint("act ", i)}
		var err error
		e.Start, err = fx.Begin(e, false)
		fx.must(err)
		fx.now = fx.now.Add(day) // put the outcome in the next file
		if e.Outcome = audit.Succeeded; i != 2 {
			fx.Record(e)
		}
		fx.reopen()
	}
	var got []string
	for page := fx.list(0, 1); len(page) > 0; page = fx.list(page[0].Number, 1) {
		got = append(got, fmt.Sprint(page[0].Number, " ", page[0].Action, " ", page[0].Outcome))
	}
	if want := []string{"7 act 3 Succeeded", "5 act 2 Started", "4 act 1 Succeeded", "2 act 0 Succeeded"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	fx.checkProblems("")
}

func TestLog_SanitizesArbitraryText(t *testing.T) {
	fx := newFixture(t, memfs.New())
	key := "rk1-" + strings.Repeat("k", 80)
	for _, text := range []string{"a\n{\"Number\":9}\n\x1b[2J\xff\u2028", strings.Repeat(`"`, 1<<20), strings.Repeat("\xff", 9000), "id=" + key} {
		fx.Record(audit.Entry{Caller: text, Credential: text, Via: text, From: text, Action: text, Target: text, Reason: text, Outcome: audit.Failed})
	}
	data, err := vfs.ReadFile(fx.disk, fx.files()[0])
	if fx.must(err); fx.checkProblems("").Entries != 4 || strings.Contains(string(data), `\u001b`) || strings.Contains(string(data), key[:20]) {
		t.Errorf("file = %.2000s, want 4 entries without escape characters or the key", data)
	}
}

// Maintain and Verify run while four goroutines record entries. The test also checks that the
// directory lock keeps a second Log from writing to the same chain.
func TestLog_ConcurrentWritersFormOneChain(t *testing.T) {
	fx := newFixture(t, memfs.New(memfs.WithoutCrashTracking()))
	var writers sync.WaitGroup
	for range 4 {
		writers.Go(func() { fx.recordEntries(50) })
	}
	fx.maintain()
	fx.checkProblems("")
	if writers.Wait(); fx.checkProblems("").Entries != 200 {
		t.Error("the log does not contain the 200 recorded entries")
	}
	if _, err := audit.Open(fx.options()); err == nil {
		t.Error("a second node opened the log")
	}
}

// The test counts the disk operations of an uninterrupted run, and then repeats the run with a
// power cut at each of them. The entries are large and keepBytes is small, so that the run also
// starts new files and deletes old ones. After each cut, the log must verify and must not reuse the
// number of a confirmed entry.
func TestLog_SurvivesPowerCuts(t *testing.T) {
	tiertest.MediumUnderRace(t)
	// run writes entries, and returns the sequence number of the last entry confirmed as durable.
	run := func(fx *fixture) (confirmed uint64) {
		fx.keepBytes = 8 << 10
		var err error
		if fx.Log, err = audit.Open(fx.options()); err != nil {
			return 0
		}
		for i := range 12 {
			fx.Record(audit.Entry{Action: "act", Target: strings.Repeat("x", 700), Outcome: audit.Succeeded})
			if r, err := fx.Verify(t.Context()); err != nil || len(r.Problems) > 0 {
				break
			}
			if confirmed = fx.list(0, 1)[0].Number; i%4 == 3 && fx.Maintain(t.Context()) != nil {
				break
			}
		}
		return confirmed
	}
	uninterrupted := memfs.New(memfs.Record())
	run(&fixture{t: t, disk: uninterrupted, now: time.Unix(1e9, 0)})
	for i := range uninterrupted.OpCount() {
		disk := memfs.New(memfs.DieAtOp(i))
		crashed := fixture{t: t, disk: disk, now: time.Unix(1e9, 0)}
		confirmed := run(&crashed)
		for _, mode := range memfs.CrashModes() {
			fx := crashed
			fx.Log, fx.disk = nil, disk.AfterCrash(mode, uint64(i))
			fx.reopen()
			fx.recordEntries(1)
			if got := fx.list(0, 1)[0].Number; got <= confirmed {
				t.Errorf("the next entry has number %d, want more than the %d confirmed entries", got, confirmed)
			}
			fx.maintain()
			if fx.checkProblems(""); t.Failed() {
				t.Fatalf("failed after a power cut at operation %d in mode %v", i, mode)
			}
		}
	}
}

func TestLog_LosesNothingToOneFailedDiskOperation(t *testing.T) {
	for i := range 30 {
		disk := errorfs.New(memfs.New())
		fx := newFixture(t, disk)
		disk.Fail(errorfs.Nth(i, &errorfs.PartialError{Bytes: 10, Err: vfs.ErrNoSpace}))
		fx.recordEntries(4)
		disk.Fail(nil)
		if fx.maintain(); fx.checkProblems("").Entries != 4 {
			t.Errorf("after an injected failure of disk operation %d, the log does not contain the 4 recorded entries", i)
		}
	}
}

// While no write succeeds, refusals can fill only half of the backlog, so actions may still begin.
// Once other entries have filled the rest, only a critical action may begin. When the disk
// recovers, the backlog is written and the dropped refusals are reported as lost.
func TestLog_QueuesEntriesWhileDiskIsFull(t *testing.T) {
	disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
	fx := newFixture(t, disk)
	fx.recordEntries(1)
	disk.Fail(errorfs.From(0, vfs.ErrNoSpace, errorfs.WriteAt))
	for i := range 2 * audit.BacklogMax {
		fx.now = fx.now.Add(time.Minute)
		fx.Record(audit.Entry{From: fmt.Sprint("source ", i), Outcome: audit.Refused})
		_ = fx.Maintain(t.Context())
	}
	if _, err := fx.Begin(audit.Entry{}, false); err != nil {
		t.Fatalf("Begin after a flood of anonymous refusals = %v, want no error", err)
	}
	fx.recordEntries(audit.BacklogMax / 2)
	if _, err := fx.Begin(audit.Entry{}, false); fault.Of(err) != fault.Unavailable {
		t.Errorf("Begin with a full backlog = %v, want an Unavailable error", err)
	}
	start, err := fx.Begin(audit.Entry{Action: "delete"}, true)
	fx.must(err)
	fx.checkProblems("waiting in memory")

	disk.Fail(nil)
	fx.maintain()
	fx.checkProblems("entries were lost")
	if got := fx.list(start+1, 1)[0]; got.Action != "delete" {
		t.Errorf("entry %d = %+v, want the critical delete action", start, got)
	}
}

// The log has three files of two entries each, 15 days apart, so that only the first file is older
// than the 30 days that the fixture keeps. A file's name starts with the number of its first entry:
// "001-" identifies the first file, and "003-" the second.
func TestRetention_KeepsTheChainValid(t *testing.T) {
	fx := newFixture(t, memfs.New(memfs.WithoutCrashTracking()))
	for range 3 {
		fx.recordEntries(2)
		fx.maintain()
		fx.now = fx.now.Add(15 * day)
	}
	fx.clusterErr = errors.New("no majority")
	if err := fx.Maintain(t.Context()); err == nil || !strings.Contains(fx.files()[0], "001-") {
		t.Errorf("Maintain without the cluster = %v with files %v, want an error and no file deleted", err, fx.files())
	}
	fx.clusterErr = nil
	fx.maintain()
	if fx.checkProblems(""); fx.anchor.First != 3 || fx.list(0, 1)[0].Target != "entries 1 to 2" || !strings.Contains(fx.files()[0], "003-") {
		t.Errorf("after retention by age: anchor = %+v, files = %v; want entries 1 and 2 deleted", fx.anchor, fx.files())
	}
	version := fx.version
	if fx.maintain(); fx.version != version {
		t.Error("an idle log got another anchor")
	}

	fx.keepBytes = 8 << 10
	fx.reopen()
	fx.recordEntries(500)
	fx.maintain()
	if r := fx.checkProblems(""); r.Entries < 20 || r.Entries > 50 {
		t.Errorf("after retention by size: %d entries are left, want 20 to 50", r.Entries)
	}
}

// A listing that waits for the disk postpones the deletion of old files. It blocks neither Maintain
// nor other listings.
func TestRetention_DoesNotWaitForReader(t *testing.T) {
	disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
	fx := newFixture(t, disk)
	for range 3 {
		fx.recordEntries(2)
		fx.maintain()
		fx.now = fx.now.Add(15 * day)
	}
	oldest := fx.files()[0]
	gate := disk.BlockNext(func(op errorfs.Op) bool { return op.Kind == errorfs.ReadAt })
	listed := make(chan error)
	go func() {
		_, err := fx.List(t.Context(), 0, 100)
		listed <- err
	}()
	<-gate.Reached

	fx.maintain()
	fx.list(0, 1)
	if fx.files()[0] != oldest {
		t.Errorf("%s was deleted during a listing", oldest)
	}
	gate.Release <- nil
	fx.must(<-listed)
	fx.maintain()
	if fx.files()[0] == oldest {
		t.Errorf("%s still exists after the listing", oldest)
	}
	fx.checkProblems("")
}

func TestRefusals_AreCountedExactlyInFewEntries(t *testing.T) {
	// checkFlood records a refusal every three seconds for a whole day, from the addresses that the
	// function from returns, and one refusal of an authenticated user halfway through. The log must
	// count all of them in at most entriesMax entries. If every address is new, the log writes
	// about two entries per minute: one for a newly tracked source, and one summary of all other
	// sources.
	checkFlood := func(name string, from func(i int) string, entriesMax int) {
		t.Helper()
		fx := newFixture(t, memfs.New(memfs.WithoutCrashTracking()))
		const sent = 24 * 60 * 20
		for i := range sent {
			fx.Record(audit.Entry{From: from(i), Action: fmt.Sprint("GET /", i), Outcome: audit.Refused})
			if i == sent/2 {
				fx.Record(audit.Entry{From: from(i), Credential: "ann", Outcome: audit.Refused})
			}
			if fx.now = fx.now.Add(3 * time.Second); i%20 == 0 {
				fx.anchor = audit.Anchor{} // without an anchor, Maintain need not read the file
				fx.maintain()
			}
		}
		fx.reopen()
		var entries, counted, credentialBytes int
		for page := fx.list(0, 1000); len(page) > 0; page = fx.list(page[len(page)-1].Number, 1000) {
			for _, e := range page {
				entries, counted, credentialBytes = entries+1, counted+int(max(e.Count, 1)), credentialBytes+len(e.Credential)
			}
		}
		if t.Logf("%s: %d entries", name, entries); entries > entriesMax || counted != sent+1 || credentialBytes == 0 {
			t.Errorf("%s: %d entries count %d of %d refusals, authenticated caller listed: %t; want few entries that count all refusals and list that caller", name, entries, counted, sent+1, credentialBytes > 0)
		}
	}
	checkFlood("one address", func(int) string { return "192.0.2.1" }, 30)
	checkFlood("one IPv6 network", func(i int) string { return fmt.Sprintf("2001:db8::%x", i) }, 30)
	checkFlood("a new address each time", func(i int) string { return fmt.Sprintf("10.0.%d.%d", i>>8, i&255) }, 3100)
}
