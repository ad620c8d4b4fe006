package iometrics_test

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
	"pgregory.net/rapid"
)

// sampleExport returns an Export that uses every field.
func sampleExport() iometrics.Export {
	at := time.Date(2026, 3, 1, 12, 0, 0, 123456789, time.UTC)
	return iometrics.Export{
		Database: "Northwind", Node: "A", Taken: at.Add(time.Minute),
		Environments: []iometrics.Environment{
			{Name: "documents", Type: "Documents", Path: "data/Databases/northwind", Lost: 3, Events: []iometrics.Event{
				{Sequence: 4, Kind: iometrics.JournalWrite, File: "journals/0000000000000000002.journal", Start: at, Duration: 123456, Bytes: 4096},
				{
					Sequence: 5, Kind: iometrics.DataWrite, File: "data", Start: at.Add(time.Second),
					Duration: 2500 * time.Millisecond, Bytes: 1 << 20, Failed: true,
				},
			}},
			{Name: "Users/\"ByName\"", Type: "Index", Path: "data/Databases/northwind/Indexes/1", Lost: 1, Events: []iometrics.Event{
				{Sequence: 1 << 60, Kind: iometrics.Sync, File: "data", Start: at.Add(2 * time.Second), Duration: iometrics.DurationMax, Bytes: 1},
			}},
		},
	}
}

// The example in docs/internals/format/iometrics.md must be exactly the encoding of sampleExport.
func TestExport_MatchesDocumentedFormat(t *testing.T) {
	page, err := os.ReadFile("../../../docs/internals/format/iometrics.md")
	if err != nil {
		t.Fatal(err)
	}
	text := strings.ReplaceAll(string(page), "\r\n", "\n")
	if written := string(appendExport(nil, sampleExport())); !strings.Contains(text, "```json\n"+written+"```\n") {
		t.Errorf("the documented example differs from the output:\n%s", written)
	}
	for _, kind := range iometrics.Kinds() {
		if !strings.Contains(text, "| `"+kind.String()+"` | "+kind.Track().String()+" |") {
			t.Errorf("the document has no row for kind %s with track %s", kind, kind.Track())
		}
	}
}

func TestExport_RoundTrips(t *testing.T) {
	check := func(t interface {
		Helper()
		Fatalf(string, ...any)
	}, export iometrics.Export,
	) {
		t.Helper()
		got, err := iometrics.ReadExport(bytes.NewReader(appendExport(nil, export)))
		if err != nil {
			t.Fatalf("ReadExport failed: %v", err)
		}
		if diff := cmp.Diff(export, got); diff != "" {
			t.Fatalf("export after a round trip (-want +got):\n%s", diff)
		}
	}
	check(t, sampleExport())
	rapid.Check(t, func(t *rapid.T) { check(t, drawExport(t)) })
}

// drawExport generates a valid Export. Its times are at most 7 billion seconds after 1970, because
// ReadExport rejects years after 2200.
func drawExport(t *rapid.T) iometrics.Export {
	instant := rapid.Custom(func(t *rapid.T) time.Time {
		return time.Unix(rapid.Int64Range(0, 7_000_000_000).Draw(t, "seconds"), rapid.Int64Range(0, 999_999_999).Draw(t, "nanoseconds")).UTC()
	})
	export := iometrics.Export{Database: rapid.String().Draw(t, "database"), Node: rapid.String().Draw(t, "node"), Taken: instant.Draw(t, "taken")}
	for range rapid.IntRange(0, 3).Draw(t, "environments") {
		env := iometrics.Environment{
			Name: rapid.String().Draw(t, "name"), Type: rapid.String().Draw(t, "type"), Path: rapid.String().Draw(t, "path"),
			Lost: rapid.Uint64().Draw(t, "lost"),
		}
		for i := range rapid.IntRange(0, 5).Draw(t, "events") {
			env.Events = append(env.Events, iometrics.Event{
				Sequence: uint64(i)*10 + rapid.Uint64Range(1, 9).Draw(t, "sequence"), Kind: rapid.SampledFrom(iometrics.Kinds()).Draw(t, "kind"),
				File: rapid.String().Draw(t, "file"), Start: instant.Draw(t, "start"), Failed: rapid.Bool().Draw(t, "failed"),
				Duration: time.Duration(rapid.Int64Range(0, int64(iometrics.DurationMax)).Draw(t, "duration")),
				Bytes:    rapid.Int64Range(0, 1<<62).Draw(t, "bytes"),
			})
		}
		export.Environments = append(export.Environments, env)
	}
	return export
}

// Each call of wantFormatError gives the expected line number, a part of the expected reason, and
// the input. In the encoding of sampleExport, line 1 is the head, lines 2 and 5 are environments,
// lines 3, 4 and 6 are events, and line 7 is the last line. The duration of 562949953.5 ms is just
// above DurationMax.
func TestReadExport_ReportsLineAndReason(t *testing.T) {
	valid := string(appendExport(nil, sampleExport()))
	wantFormatError := func(line int, reason, text string) {
		t.Helper()
		_, err := iometrics.ReadExport(strings.NewReader(text))
		formatErr, ok := errors.AsType[*iometrics.FormatError](err)
		if !ok || formatErr.Line != line || !strings.Contains(formatErr.Reason, reason) || fault.Of(err) != fault.Invalid {
			t.Errorf("got %v, want line %d: %s", err, line, reason)
		}
	}
	replace := func(from, to string) string {
		t.Helper()
		if !strings.Contains(valid, from) {
			t.Fatalf("%s is not in the sample", from)
		}
		return strings.Replace(valid, from, to, 1)
	}
	wantFormatError(1, "ends before its last line", "")
	wantFormatError(1, "must name the format", "PNG\n")
	wantFormatError(1, "must name the format", replace("rookery-io-metrics", "rookery-io-diary"))
	wantFormatError(1, "version 2", replace(`"Version":1`, `"Version":2`))
	wantFormatError(1, "version 0", replace(`"Version":1`, `"Version":0`))
	wantFormatError(1, "out of range", replace("2026-03-01T12:01:", "1926-03-01T12:01:"))
	wantFormatError(3, "unknown type", replace("JournalWrite", "JournalBurn"))
	wantFormatError(3, "must be at least 1", replace(`"Sequence":4`, `"Sequence":0`))
	wantFormatError(4, "does not increase", replace(`"Sequence":5`, `"Sequence":4`))
	wantFormatError(3, "size is negative", replace(`"Size":4096`, `"Size":-1`))
	wantFormatError(3, "duration is out of range", replace(`"Duration":0.123456`, `"Duration":-0.1`))
	wantFormatError(3, "duration is out of range", replace(`"Duration":0.123456`, `"Duration":562949953.5`))
	wantFormatError(3, "start is out of range", replace("2026-03-01T12:00:00.1", "2226-03-01T12:00:00.1"))
	wantFormatError(3, "end of JSON", replace(`"Size":4096}`, `"Size":4096`))
	wantFormatError(2, "before the first environment", replace(strings.Split(valid, "\n")[1]+"\n", ""))
	wantFormatError(3, "expected an environment", replace(strings.Split(valid, "\n")[2], "{}"))
	wantFormatError(7, "4 events are declared", replace(`"Events":3`, `"Events":4`))
	wantFormatError(8, "after the last line", valid+"{}\n")
	wantFormatError(7, "ends before", replace("{\"Events\":3}\n", ""))
	wantFormatError(2, "longer than", replace(`"Type":"Documents"`, `"Type":"`+strings.Repeat("D", 100_000)+`"`))
}

// FuzzReadExport checks that ReadExport never panics, and that every export it accepts survives a
// round trip and can be drawn by a Timeline.
func FuzzReadExport(f *testing.F) {
	f.Add(appendExport(nil, sampleExport()))
	f.Add(appendExport(nil, iometrics.Export{}))
	f.Fuzz(func(t *testing.T, text []byte) {
		export, err := iometrics.ReadExport(bytes.NewReader(text))
		if err != nil {
			return
		}
		reread, err := iometrics.ReadExport(bytes.NewReader(appendExport(nil, export)))
		if diff := cmp.Diff(export, reread); err != nil || diff != "" {
			t.Errorf("round trip: error %v, export (-want +got):\n%s", err, diff)
		}
		var timeline strings.Builder
		if err := (iometrics.Timeline{}).Draw(&timeline, export); err != nil {
			t.Error(err)
		}
	})
}

// appendExport appends the complete file encoding of export to dst.
func appendExport(dst []byte, export iometrics.Export) []byte {
	dst = iometrics.AppendHead(dst, export)
	n := 0
	for _, env := range export.Environments {
		dst = iometrics.AppendEnvironment(dst, env)
		for _, e := range env.Events {
			dst = append(iometrics.AppendEvent(dst, e), '\n')
		}
		n += len(env.Events)
	}
	return iometrics.AppendEnd(dst, n)
}
