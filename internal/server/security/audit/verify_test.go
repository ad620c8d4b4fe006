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
	"github.com/rookerydb/rookery/internal/server/security/audit"
)

// threeDayLog returns an anchored log with three files of three entries each. The first entry has
// the given caller.
func threeDayLog(t testing.TB, caller string) *fixture {
	t.Helper()
	fx := newFixture(t, memfs.New(memfs.WithoutCrashTracking()))
	for i := range 3 {
		if i > 0 {
			fx.now = fx.now.Add(day)
		}
		fx.Record(audit.Entry{Caller: caller, Action: "act", Outcome: audit.Succeeded})
		fx.recordEntries(2)
		caller = "ann"
	}
	fx.maintain()
	return fx
}

// editFile replaces the lines of a log file with the result of change. The argument file is an
// index into f.files().
func (f *fixture) editFile(file int, change func(lines []string) []string) {
	data, err := vfs.ReadFile(f.disk, f.files()[file])
	f.must(err)
	f.must(vfs.WriteFileDurable(f.disk, f.files()[file], []byte(strings.Join(change(slices.Collect(strings.Lines(string(data)))), ""))))
}

// Verify detects damage immediately, and still does after more entries and anchors are written,
// whether or not the node restarts in between.
//
// Each call to checkDamage gives the name of the case, a part of the expected problem, whether the
// hash chain alone reveals the damage, and a function that damages a threeDayLog. Files and lines
// are counted from 0, entries from 1.
func TestVerify_DamageStaysDetectable(t *testing.T) {
	checkDamage := func(name, want string, detectedWithoutAnchor bool, damage func(fx *fixture)) {
		t.Helper()
		t.Run(name, func(t *testing.T) {
			for _, restart := range []bool{false, true} {
				fx := threeDayLog(t, "ann")
				fx.checkProblems("")
				damage(fx)
				fx.checkProblems(want)
				if r, err := audit.Verify(t.Context(), fx.disk, "audit", audit.Anchor{}); err != nil || len(r.Problems) > 0 != detectedWithoutAnchor {
					t.Errorf("Verify without an anchor = %v, %v; want problems only if the damage breaks the chain", r.Problems, err)
				}
				for range 2 {
					if restart {
						fx.reopen()
					}
					fx.now = fx.now.Add(time.Second)
					fx.recordEntries(12)
					fx.maintain()
				}
				// "entr" matches "entry" and "entries".
				if fx.checkProblems("entr"); fx.anchor.Number < 24 {
					t.Errorf("anchor = %+v, want Number at least 24, because 24 entries were recorded after the damage", fx.anchor)
				}
			}
		})
	}
	editLines := func(file int, change func([]string) []string) func(*fixture) {
		return func(fx *fixture) { fx.editFile(file, change) }
	}
	changeCaller := func(i int) func([]string) []string {
		return func(l []string) []string { l[i] = strings.Replace(l[i], "ann", "bob", 1); return l }
	}
	removeFiles := func(files ...int) func(*fixture) {
		return func(fx *fixture) {
			names := fx.files()
			for _, i := range files {
				fx.must(fx.disk.Remove(names[i]))
			}
		}
	}
	checkDamage("changed entry", "entry 6 in", true, editLines(1, changeCaller(1)))
	checkDamage("changed end of a file", "entry 4 in", true, editLines(0, changeCaller(2)))
	checkDamage("changed last entry", "entry 9 does not match its anchor", false, editLines(2, changeCaller(2)))
	checkDamage("removed entry", "entry 5 is missing", true, editLines(1, func(l []string) []string { return slices.Delete(l, 1, 2) }))
	checkDamage("removed first entry", "entry 1 is missing", true, editLines(0, func(l []string) []string { return l[1:] }))
	checkDamage("repeated entry", "comes after", true, editLines(1, func(l []string) []string { return append(l, l[2]) }))
	checkDamage("swapped entries", "comes after", true, editLines(1, func(l []string) []string { return []string{l[0], l[2], l[1]} }))
	checkDamage("garbage", "is not an entry", true, editLines(1, func(l []string) []string { return []string{l[0], "x\n", l[2]} }))
	checkDamage("garbage at the end", "is not an entry", true, editLines(2, func(l []string) []string { return append(l, strings.Repeat("x", 10_000)) }))
	checkDamage("truncated end", "cut off: entries 8 to 9", false, editLines(2, func(l []string) []string { return l[:1] }))
	checkDamage("truncated in a line", "cut off: entry 9", false, editLines(2, func(l []string) []string { l[2] = l[2][:20]; return l }))
	checkDamage("emptied first file", "entries 1 to 3 are missing", true, editLines(0, func([]string) []string { return nil }))
	checkDamage("removed first file", "entries 1 to 3 are missing", false, removeFiles(0))
	checkDamage("removed middle file", "entries 4 to 6 are missing", true, removeFiles(1))
	checkDamage("removed last file", "cut off: entries 7 to 9", false, removeFiles(2))
	checkDamage("removed all files", "cut off: entries 1 to 9", false, removeFiles(0, 1, 2))
	checkDamage("recomputed chain", "entry 9 does not match its anchor", false, func(fx *fixture) {
		for forged := threeDayLog(fx.t, "bob"); len(forged.files()) > 0; {
			name := forged.files()[0]
			data, err := vfs.ReadFile(forged.disk, name)
			fx.must(err)
			fx.must(vfs.WriteFileDurable(fx.disk, name, data))
			fx.must(forged.disk.Remove(name))
		}
	})
}

func TestVerify_FindsEveryChangedByte(t *testing.T) {
	fx := newFixture(t, memfs.New(memfs.WithoutCrashTracking()))
	fx.recordEntries(3)
	fx.maintain()
	name := fx.files()[0]
	data, err := vfs.ReadFile(fx.disk, name)
	fx.must(err)
	for i := range data {
		changed := bytes.Clone(data)
		changed[i] ^= 1 << (i % 8)
		fx.must(vfs.WriteFileDurable(fx.disk, name, changed))
		if r, err := audit.Verify(t.Context(), fx.disk, "audit", fx.anchor); err != nil || len(r.Problems) == 0 {
			t.Fatalf("Verify after changing byte %d: error %v, want no error and a reported problem", i, err)
		}
	}
}

func TestFormat_MatchesDocumentation(t *testing.T) {
	fx := newFixture(t, memfs.New())
	e := audit.Entry{Caller: "admin", Credential: "4C1F", Via: "certificate", From: "192.0.2.7", Action: "PUT /admin/databases", Target: "name=Shop"}
	var err error
	e.Start, err = fx.Begin(e, false)
	fx.must(err)
	e.Outcome, e.Status = audit.Succeeded, 201
	fx.Record(e)
	data, err := vfs.ReadFile(fx.disk, fx.files()[0])
	fx.must(err)
	page, err := os.ReadFile("../../../../docs/internals/format/audit.md")
	if fx.must(err); !bytes.Contains(page, data) || !bytes.Contains(page, []byte(fx.files()[0])) {
		t.Errorf("docs/internals/format/audit.md lacks the example %s:\n%s", fx.files()[0], data)
	}
}

// Whatever a file contains, the log opens, accepts an entry, and lists it.
func FuzzOpen(f *testing.F) {
	fx := threeDayLog(f, "ann")
	data, err := vfs.ReadFile(fx.disk, fx.files()[1])
	fx.must(err)
	for _, seed := range []string{
		string(data), string(data[:200]), "", "\n", `{"Number":1}` + "\n", `{"Number":18446744073709551615}` + "\n", `{"Number":999999999999999999}` + "\n",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		fx := newFixture(t, memfs.New(memfs.WithoutCrashTracking()))
		fx.must(vfs.WriteFileDurable(fx.disk, "audit/000000000004-2030-01-02.ndjson", data))
		fx.reopen()
		fx.Record(audit.Entry{Action: "after the damage", Outcome: audit.Succeeded})
		if list := fx.list(0, 1); len(list) != 1 || list[0].Action != "after the damage" {
			t.Errorf("List = %+v, want the entry recorded after the damage", list)
		}
		_, err := fx.Verify(t.Context())
		fx.must(err)
	})
}
