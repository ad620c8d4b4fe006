package salvage_test

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage/table/row"
	"github.com/rookerydb/rookery/test/salvage/salvagetest"
)

// If some pages survive only in older versions, their rows contradict each other. The tests in this
// file construct such rows. None of the rows is in free space, so all look current, and salvage
// must choose between them by their etags.

func bigEndian(n int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }

// documentRow returns the row of the document "d", to which all rows in this file belong. counters
// and series are its lists of counters and time series, each a JSON array or "".
func documentRow(t testing.TB, etag int64, counters, series string) []byte {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(`{}`))
	must(t, err)
	var extensions docrow.Extensions
	if counters != "" {
		extensions.Counters = []byte(counters)
	}
	if series != "" {
		extensions.TimeSeries = []byte(series)
	}
	fields := salvagetest.Fields("d", etag, doc)
	fields[docrow.FieldFlags] = docrow.AppendFlags(nil, 0, extensions)
	return row.Append(nil, docrow.DocumentKind, fields...)
}

// counterGroupRow returns a row with a group of document d's counters. A document's counters are
// split into groups by name, and this group covers the names from firstName onward. names lists the
// counters, separated by spaces, and the remaining arguments are their values, in order. A negative
// value marks a deleted counter.
func counterGroupRow(firstName string, etag int64, names string, values ...int64) []byte {
	var g countrow.Group
	for i, name := range strings.Fields(names) {
		part := countrow.Part{Copy: "A-x", First: 1, Last: 2, Sum: values[i]}
		if values[i] < 0 {
			part.Removed, part.RemovedSum = part.Last, part.Sum
		}
		g.Entries = g.AppendEntry(g.Entries, name, countrow.Parts{part})
	}
	return row.Append(nil, countrow.Kind, []byte("d\x00"), []byte(firstName), bigEndian(etag), []byte("A:1"), countrow.AppendGroup(nil, &g))
}

// segmentRow returns a segment row of a series of d, with the same value at each of the times.
func segmentRow(t testing.TB, name string, etag int64, value float64, times ...timeseries.Instant) []byte {
	t.Helper()
	var b timeseries.Builder
	b.Reset()
	for _, at := range times {
		if !b.Append(timeseries.Entry{At: at, Values: []float64{value}}) {
			t.Fatal("the segment is full")
		}
	}
	return row.Append(nil, seriesrow.SegmentKind, seriesrow.AppendSeriesKey(nil, []byte("d"), name),
		timeseries.AppendKey(nil, timeseries.Key{At: times[0]}), bigEndian(etag), []byte("A:1"), b.AppendTo(nil))
}

// wantExtensions salvages rows, imports the output, and compares the facts of the given kind with
// want, which omits their common prefix; see salvagetest.Facts. The report's damaged values must
// mention wantReported, or be empty if it is "".
func wantExtensions(t *testing.T, kind string, rows [][]byte, wantReported string, want ...string) {
	t.Helper()
	disk := salvagetest.BuildRaw(t, rows...)
	report := runSalvage(t, disk).report
	var got []string
	for fact := range salvagetest.CollectFacts(t, salvagetest.Import(t, disk, outDir+"/"+salvage.DocumentsName)) {
		if rest, ok := strings.CutPrefix(fact, kind+" of d: "); ok {
			got = append(got, rest)
		}
	}
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", kind, diff)
	}
	var reasons []string
	for _, d := range report.DamagedValues {
		reasons = append(reasons, d.ID+": "+d.Reason)
	}
	if reported := strings.Join(reasons, "\n"); wantReported == "" && reported != "" || !strings.Contains(reported, wantReported) {
		t.Errorf("the report's damaged values are %q, want them to contain %q, or none if that is empty", reported, wantReported)
	}
}

func TestExtensions_NewerCounterGroupWins(t *testing.T) {
	check := func(wantReported string, rows [][]byte, want ...string) {
		t.Helper()
		wantExtensions(t, "counter", rows, wantReported, want...)
	}
	document := documentRow(t, 20, `["a","M","z"]`, "")
	// Two groups overlap in M and z, and the one with the higher etag wins. In the first case, the
	// group with all three counters is from before a split. In the second case, it is the newer
	// one.
	check("", [][]byte{document, counterGroupRow("", 10, "a M z", 1, 1, 1), counterGroupRow("m", 12, "M z", 2, 3)}, "M is 2", "a is 1", "z is 3")
	check("", [][]byte{document, counterGroupRow("m", 12, "M z", 2, 3), counterGroupRow("", 15, "a M z", 1, 1, 1)}, "M is 1", "a is 1", "z is 1")
	// A counter is deleted in the newer group.
	check("", [][]byte{document, counterGroupRow("", 10, "a M z", 1, 1, 1), counterGroupRow("m", 12, "M z", -2, 3)}, "a is 1", "z is 3")
	// A counter that the document does not list is dropped if its group is older than the document,
	// because it was deleted. It is kept if its group is newer, because a later version of the
	// document, which is lost, has listed it.
	check("", [][]byte{document, counterGroupRow("", 10, "a M old z", 1, 1, 1, 1)}, "M is 1", "a is 1", "z is 1")
	check("", [][]byte{document, counterGroupRow("", 30, "a M new z", 1, 1, 1, 1)}, "M is 1", "a is 1", "new is 1", "z is 1")
	// Losses are reported.
	check(`d: its counter "z" is lost`, [][]byte{document, counterGroupRow("", 10, "a M", 1, 1)}, "M is 1", "a is 1")
	check("d: its counters or time series were not written, because no version of the document", [][]byte{counterGroupRow("", 10, "a", 1)})
	check("", [][]byte{counterGroupRow("", 10, "a", -1)}) // all counters were deleted, and no document lists them
}

// The numbers passed to segmentRow are the etag, the value, and then the times. An expected entry
// has the form "SERIES at TIME by TAG is [VALUES]", and all tags are empty.
func TestExtensions_NewerSegmentWins(t *testing.T) {
	check := func(wantReported string, rows [][]byte, want ...string) {
		t.Helper()
		wantExtensions(t, "entry", rows, wantReported, want...)
	}
	document := documentRow(t, 20, "", `["HR"]`)
	entry1, entry2 := "HR at 1 by  is [1]", "HR at 2 by  is [1]"
	check("", [][]byte{document, segmentRow(t, "HR", 10, 1, 1, 2)}, entry1, entry2)
	// The first segment is an old version from before a split. The second, newer one took over the
	// times 5 to 7, and the entry at 6 was deleted afterwards, so it must not return.
	check("", [][]byte{document, segmentRow(t, "HR", 10, 1, 1, 2, 5, 6, 7), segmentRow(t, "HR", 12, 9, 5, 7)}, entry1, entry2, "HR at 5 by  is [9]", "HR at 7 by  is [9]")
	// The second segment is an old one that was merged into the first. The first is newer and
	// covers its times, so the old entries at 2 and 3 are dropped.
	check("", [][]byte{document, segmentRow(t, "HR", 12, 1, 1, 2, 5), segmentRow(t, "HR", 10, 9, 2, 3)}, entry1, entry2, "HR at 5 by  is [1]")
	// Two versions of one segment.
	check("", [][]byte{document, segmentRow(t, "HR", 9, 9, 1, 2, 3), segmentRow(t, "HR", 10, 1, 1, 2)}, entry1, entry2)
	// A series that the document does not list is dropped if it is older than the document, and
	// kept if it is newer.
	check("", [][]byte{document, segmentRow(t, "HR", 10, 1, 1, 2), segmentRow(t, "old", 10, 1, 1)}, entry1, entry2)
	check("", [][]byte{document, segmentRow(t, "HR", 10, 1, 1, 2), segmentRow(t, "new", 30, 1, 1)}, entry1, entry2, "new at 1 by  is [1]")
	check(`d: its time series "HR" is lost`, [][]byte{document})
	check("d: its counters or time series were not written, because no version of the document", [][]byte{segmentRow(t, "HR", 10, 1, 1, 2)})
}
