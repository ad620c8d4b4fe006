package audit_test

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/audit"
)

// threeDayLog returns an anchored log with three files of three entries each. The first entry has
// the given caller.
func threeDayLog(t testing.TB, caller string) *fixture {
	t.Helper()
	w := newFixture(t, memfs.New(memfs.WithoutCrashes()))
	for i := range 3 {
		if i > 0 {
			w.now = w.now.Add(day)
		}
		w.Record(audit.Entry{Caller: caller, Action: "act", Outcome: audit.Succeeded})
		w.record(2)
		caller = "ann"
	}
	w.maintain()
	return w
}

func (f *fixture) edit(file int, change func(lines []string) []string) {
	data, err := vfs.ReadFile(f.disk, f.files()[file])
	f.must(err)
	f.must(vfs.WriteFileDurable(f.disk, f.files()[file], []byte(strings.Join(change(slices.Collect(strings.Lines(string(data)))), ""))))
}

// Verify detects damage immediately, and still does after more entries and anchors are written,
// whether or not the node restarts in between.
func TestVerify_DamageStaysDetectable(t *testing.T) {
	f := func(name, want string, byChain bool, damage func(w *fixture)) {
		t.Helper()
		t.Run(name, func(t *testing.T) {
			for _, restart := range []bool{false, true} {
				w := threeDayLog(t, "ann")
				w.wantProblem("")
				damage(w)
				w.wantProblem(want)
				if r, err := audit.Verify(t.Context(), w.disk, "audit", audit.Anchor{}); err != nil || len(r.Problems) > 0 != byChain {
					t.Errorf("Verify without an anchor = %v, %v; want problems only if the damage breaks the chain", r.Problems, err)
				}
				for range 2 {
					if restart {
						w.reopen()
					}
					w.now = w.now.Add(time.Second)
					w.record(12)
					w.maintain()
				}
				if w.wantProblem("entr"); w.anchor.Number < 24 {
					t.Errorf("the anchor did not advance: %+v", w.anchor)
				}
			}
		})
	}
	lines := func(file int, change func([]string) []string) func(*fixture) {
		return func(w *fixture) { w.edit(file, change) }
	}
	rename := func(i int) func([]string) []string {
		return func(l []string) []string { l[i] = strings.Replace(l[i], "ann", "bob", 1); return l }
	}
	remove := func(files ...int) func(*fixture) {
		return func(w *fixture) {
			names := w.files()
			for _, i := range files {
				w.must(w.disk.Remove(names[i]))
			}
		}
	}
	f("changed entry", "entry 6 in", true, lines(1, rename(1)))
	f("changed end of a file", "entry 4 in", true, lines(0, rename(2)))
	f("changed last entry", "entry 9 does not match its anchor", false, lines(2, rename(2)))
	f("removed entry", "entry 5 is missing", true, lines(1, func(l []string) []string { return slices.Delete(l, 1, 2) }))
	f("removed first entry", "entry 1 is missing", true, lines(0, func(l []string) []string { return l[1:] }))
	f("repeated entry", "comes after", true, lines(1, func(l []string) []string { return append(l, l[2]) }))
	f("swapped entries", "comes after", true, lines(1, func(l []string) []string { return []string{l[0], l[2], l[1]} }))
	f("garbage", "is not an entry", true, lines(1, func(l []string) []string { return []string{l[0], "x\n", l[2]} }))
	f("garbage at the end", "is not an entry", true, lines(2, func(l []string) []string { return append(l, strings.Repeat("x", 10_000)) }))
	f("truncated end", "cut off: entries 8 to 9", false, lines(2, func(l []string) []string { return l[:1] }))
	f("truncated in a line", "cut off: entry 9", false, lines(2, func(l []string) []string { l[2] = l[2][:20]; return l }))
	f("emptied first file", "entries 1 to 3 are missing", true, lines(0, func([]string) []string { return nil }))
	f("removed first file", "entries 1 to 3 are missing", false, remove(0))
	f("removed middle file", "entries 4 to 6 are missing", true, remove(1))
	f("removed last file", "cut off: entries 7 to 9", false, remove(2))
	f("removed all files", "cut off: entries 1 to 9", false, remove(0, 1, 2))
	f("recomputed chain", "entry 9 does not match its anchor", false, func(w *fixture) {
		for forged := threeDayLog(w.t, "bob"); len(forged.files()) > 0; {
			name := forged.files()[0]
			data, err := vfs.ReadFile(forged.disk, name)
			w.must(err)
			w.must(vfs.WriteFileDurable(w.disk, name, data))
			w.must(forged.disk.Remove(name))
		}
	})
}

func TestVerify_FindsEveryChangedByte(t *testing.T) {
	w := newFixture(t, memfs.New(memfs.WithoutCrashes()))
	w.record(3)
	w.maintain()
	name := w.files()[0]
	data, err := vfs.ReadFile(w.disk, name)
	w.must(err)
	for i := range data {
		changed := bytes.Clone(data)
		changed[i] ^= 1 << (i % 8)
		w.must(vfs.WriteFileDurable(w.disk, name, changed))
		if r, err := audit.Verify(t.Context(), w.disk, "audit", w.anchor); err != nil || len(r.Problems) == 0 {
			t.Fatalf("Verify after changing byte %d: error %v, want no error and a reported problem", i, err)
		}
	}
}

func TestFormat_MatchesDocumentation(t *testing.T) {
	w := newFixture(t, memfs.New())
	e := audit.Entry{Caller: "admin", Credential: "4C1F", Via: "certificate", From: "192.0.2.7", Action: "PUT /admin/databases", Target: "name=Shop"}
	var err error
	e.Start, err = w.Begin(e, false)
	w.must(err)
	e.Outcome, e.Status = audit.Succeeded, 201
	w.Record(e)
	data, err := vfs.ReadFile(w.disk, w.files()[0])
	w.must(err)
	page, err := os.ReadFile("../../../docs/format/audit.md")
	if w.must(err); !bytes.Contains(page, data) || !bytes.Contains(page, []byte(w.files()[0])) {
		t.Errorf("docs/format/audit.md lacks the example %s:\n%s", w.files()[0], data)
	}
}

// Whatever a file contains, the log opens, accepts an entry, and lists it.
func FuzzOpen(f *testing.F) {
	w := threeDayLog(f, "ann")
	data, err := vfs.ReadFile(w.disk, w.files()[1])
	w.must(err)
	for _, seed := range []string{
		string(data), string(data[:200]), "", "\n", `{"Number":1}` + "\n", `{"Number":18446744073709551615}` + "\n", `{"Number":999999999999999999}` + "\n",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		w := newFixture(t, memfs.New(memfs.WithoutCrashes()))
		w.must(vfs.WriteFileDurable(w.disk, "audit/000000000004-2030-01-02.ndjson", data))
		w.reopen()
		w.Record(audit.Entry{Action: "after the damage", Outcome: audit.Succeeded})
		if list := w.list(0, 1); len(list) != 1 || list[0].Action != "after the damage" {
			t.Errorf("List = %+v, want the entry recorded after the damage", list)
		}
		_, err := w.Verify(t.Context())
		w.must(err)
	})
}
