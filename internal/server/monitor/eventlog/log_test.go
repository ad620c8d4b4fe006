package eventlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/monitor/ringfile"
)

func openLog(t *testing.T, disk vfs.FS) *Log {
	t.Helper()
	l := Open(Options{FS: disk, Path: "events", Now: time.Now, Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(l.Close)
	return l
}

// addEvents logs n events, each with its number as its text, and waits until the writer is idle or
// blocked.
func addEvents(l *Log, n int) {
	for range n {
		l.Add(Event{Kind: "Node", Severity: "Info", Text: fmt.Sprint(l.Status().Last + 1)})
	}
	synctest.Wait()
}

func listNumbers(l *Log, q Query) (list []uint64) {
	events, _ := l.List(q)
	for _, e := range events {
		list = append(list, e.Number)
	}
	return list
}

// The log is reopened after each of four runs, which leave the ring almost empty, just full,
// wrapped around, and overwritten twice. Each run ends with an event that uses every field and has
// a text that must be truncated.
func TestLog_KeepsNewestEventsInFixedSizeFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := memfs.New(memfs.WithoutCrashTracking())
		for _, n := range []int{1, EventsMax - 3, 5, 2*EventsMax + 7} {
			l := openLog(t, disk)
			addEvents(l, n)
			l.Add(Event{Kind: "Election", Severity: "Good", Node: "B", Database: "Shop", Term: 7, Count: 3, Text: strings.Repeat("é", 1000)})
			l.Close()
			want, status := l.List(Query{})
			got, _ := openLog(t, disk).List(Query{})
			if !slices.Equal(got, want) || len(got) != int(min(status.Last, EventsMax)) {
				t.Fatalf("after %d events: reopened log has %d events, want the same %d as before Close", status.Last, len(got), len(want))
			}
			if info, err := disk.Stat("events"); err != nil || info.SizeBytes != 1<<20 {
				t.Fatalf("file size = %d, %v, want 1 MiB", info.SizeBytes, err)
			}
		}
	})
}

// The test adds five events, and cuts the power at each disk operation in turn, until a run
// completes without an error. After every kind of crash, the five newest events that were reported
// as saved must be present, and no listed event may be garbled.
func TestLog_SurvivesPowerCuts(t *testing.T) {
	tiertest.MediumUnderRace(t)
	synctest.Test(t, func(t *testing.T) {
		// start with a new file, and near the end of the ring
		for _, existingEvents := range []int{0, EventsMax - 3} {
			base := memfs.New()
			l := openLog(t, base)
			addEvents(l, existingEvents)
			l.Close()
			for op, completed := 0, false; !completed; op++ {
				// AfterCrash only serves to copy the disk.
				disk := base.AfterCrash(memfs.CrashModes()[0], 0, memfs.DieAtOp(op))
				l := openLog(t, disk)
				for _, n := range []int{1, 4} {
					addEvents(l, n)
				}
				l.Close()
				saved := l.Status().Saved
				completed = l.Status().Err == nil
				for _, mode := range memfs.CrashModes() {
					reopened := openLog(t, disk.AfterCrash(mode, uint64(op)))
					list, _ := reopened.List(Query{Limit: 12})
					reopened.Close()
					for n := saved; n > 0 && n+5 > saved; n-- {
						if !slices.ContainsFunc(list, func(e Event) bool { return e.Number == n }) {
							t.Fatalf("power cut at operation %d, %v: saved event %d was lost", op, mode, n)
						}
					}
					if i := slices.IndexFunc(list, func(e Event) bool { return e.Text != fmt.Sprint(e.Number) }); i >= 0 {
						t.Fatalf("power cut at operation %d, %v: got event %+v, want its text to equal its number", op, mode, list[i])
					}
				}
			}
		}
	})
}

// Of four saved events, event 2 gets a flipped bit and event 4 is truncated. Events 1 and 3
// survive, and two new events get the numbers 4 and 5.
func TestLog_DropsOnlyCorruptSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := memfs.New()
		addEvents(openLog(t, disk), 4)
		disk.Corrupt("events", func(b []byte) []byte {
			b[slotBytes+textsOffset+3] ^= 1
			return b[:3*slotBytes+100]
		})
		l := openLog(t, disk)
		addEvents(l, 2)
		if got := listNumbers(openLog(t, disk), Query{}); !slices.Equal(got, []uint64{5, 4, 3, 1}) {
			t.Errorf("event numbers = %v, want [5 4 3 1]", got)
		}
	})
}

// The test covers three failures in turn: a disk that is too small for the file, a file that cannot
// be read, and a sync that hangs. None of them blocks Add, and a hanging sync does not keep Close
// from returning.
func TestLog_ToleratesDiskFailures(t *testing.T) {
	wantStatus := func(t *testing.T, l *Log, last, saved uint64, wantErr bool) {
		t.Helper()
		if s := l.Status(); s.Last != last || s.Saved != saved || (s.Err != nil) != wantErr {
			t.Fatalf("Status() = %+v, want Last %d, Saved %d, error: %v", s, last, saved, wantErr)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		disk := memfs.New(memfs.SizeBytesMax(1000))
		l := openLog(t, disk)
		addEvents(l, 3)
		wantStatus(t, l, 3, 0, true)
		disk.SetSizeBytesMax(FileBytes)
		<-time.After(retryInterval + time.Second)
		wantStatus(t, l, 3, 3, false)
		addEvents(l, 100) // the disk is full, but the file is preallocated
		wantStatus(t, l, 103, 103, false)

		faulty := errorfs.New(disk)
		faulty.Fail(errorfs.From(0, errors.New("disk on fire"), errorfs.ReadAt))
		unreadable := openLog(t, faulty)
		addEvents(unreadable, 1)
		wantStatus(t, unreadable, 1, 0, true)
		faulty.Fail(nil)

		l = openLog(t, faulty)
		gate := faulty.BlockNext(func(op errorfs.Op) bool { return op.HasKind(errorfs.Sync) })
		addEvents(l, 1)
		addEvents(l, 3*EventsMax)
		l.Close()
		wantStatus(t, l, 104+3*EventsMax, 103, false)
		faulty.Fail(nil)
		gate.Release <- nil
	})
}

func TestLog_ListFilters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := openLog(t, memfs.New())
		addEvents(l, 3)
		<-time.After(time.Second)
		l.Add(Event{Kind: "Replica", Severity: "Warning", Node: "B", Database: "Shop", Text: "In Rehab"})
		addEvents(l, 1)
		wantNumbers := func(q Query, want ...uint64) {
			t.Helper()
			if got := listNumbers(l, q); !slices.Equal(got, want) {
				t.Errorf("List(%+v) = events %v, want %v", q, got, want)
			}
		}
		wantNumbers(Query{Limit: 2}, 5, 4)
		wantNumbers(Query{Before: 4, Limit: 2}, 3, 2)
		wantNumbers(Query{After: 1, Limit: 2, OldestFirst: true}, 2, 3)
		wantNumbers(Query{After: 1<<64 - 1})
		wantNumbers(Query{Before: 1})
		wantNumbers(Query{Since: time.Now()}, 5, 4)
		for _, q := range []Query{{Kinds: []Kind{"Task", "Replica"}}, {Severity: "Warning"}, {Node: "b"}, {Database: "SHOP"}, {Text: "rEHAB"}} {
			wantNumbers(q, 4)
		}
	})
}

// One event occurs twice a minute for a day, and 1000 distinct events arrive in one burst. Every
// occurrence must be counted, but in only a few slots: at most 31 for the frequent event, and
// repeatCountersMax+1 for the burst.
func TestLog_CoalescesRepeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := openLog(t, memfs.New(memfs.WithoutCrashTracking()))
		const minutes = 24 * 60
		for i := range minutes {
			l.AddRepeated(Event{Kind: "Refusal", Text: "always the same"})
			l.AddRepeated(Event{Kind: "Refusal", Text: "always the same"})
			if i == 100 {
				for j := range 1000 {
					l.AddRepeated(Event{Kind: "Refusal", Text: fmt.Sprint("stranger ", j)})
				}
			}
			<-time.After(time.Minute)
			l.Tick()
		}
		l.FlushRepeats()
		list, _ := l.List(Query{})
		sum := 0
		for _, e := range list {
			sum += max(1, int(e.Count))
		}
		if sum != 2*minutes+1000 || len(list) > 31+repeatCountersMax+1 {
			t.Errorf("%d events summarize %d occurrences, want at most 48 events for 3880 occurrences", len(list), sum)
		}
	})
}

func TestFormat_IsAsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/internals/format/events.md")
	if err != nil {
		t.Fatal(err)
	}
	for name, offset := range map[string]int{
		"time": timeOffset, "term": termOffset, "count": countOffset, "texts": textsOffset,
	} {
		if row := fmt.Sprintf("| %d | %s |", offset, name); !strings.Contains(string(page), row) {
			t.Errorf("docs/internals/format/events.md lacks the row %q", row)
		}
	}
}

// FuzzDecodeSlot checks that decoding never panics, and that a decoded event is printable and
// survives a round trip. It gives the input a valid checksum, because random input would otherwise
// never get past that check.
func FuzzDecodeSlot(f *testing.F) {
	f.Add(appendSlot(nil, &Event{Number: 1, Kind: "Node", Text: "\x1b[2J\u009b\u202e\xff\n"}))
	f.Add(appendSlot(nil, &Event{Number: 9, Node: strings.Repeat("\xff", textsBytesMax)}))
	f.Fuzz(func(t *testing.T, data []byte) {
		slot := make([]byte, slotBytes)
		copy(slot, data)
		ringfile.Seal(slot, formatVersion, binary.LittleEndian.Uint64(slot[timeOffset-8:]))
		e, ok := decodeSlot(slot)
		if !ok {
			return
		}
		if all := string(e.Kind) + string(e.Severity) + e.Node + e.Database + e.Text; !utf8.ValidString(all) ||
			strings.ContainsAny(all, "\x00\n\r\x1b\u009b\u202e") {
			t.Errorf("decoded strings = %q, want valid UTF-8 without control characters", all)
		}
		if again, ok := decodeSlot(appendSlot(nil, &e)); !ok || again != e {
			t.Errorf("round trip = %+v, want %+v", again, e)
		}
	})
}
