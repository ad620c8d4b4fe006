package logical_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// Both segments have the value 7 at 0 and 10 ms. In deadSegment, the second entry is deleted.
const (
	liveSegment = "CgAAAAoAAAACAAEA/wEBAAAAAAAAABxAAAAAAAAAHEAAAAAAAAAcQAAAAAAAABxAAAAAAAAALEACAAAAAAAAAABvAAAAAAAAAAAAAADQBwAAAAAAAApI"
	deadSegment = "CgAAAAoAAAACAAEA/wEBAAAAAAAAABxAAAAAAAAAHEAAAAAAAAAcQAAAAAAAABxAAAAAAAAAHEABAAAAAAAAAABvAAAAAAAAAAAAAADQBwAAAAAAABpI"
)

func TestRestore_AppliesRavenDBIncrements(t *testing.T) {
	t.Parallel()
	file := func(members, counters, segment string) []byte {
		raw, err := base64.StdEncoding.DecodeString(segment)
		must(t, err)
		return fmt.Appendf(nil, `{"BuildVersion":54,%s"CounterGroups":[{"DocId":"a","Values":{"@vals":{%s}}}],"TimeSeries":[{"@raven-data":`+
			`{"DocId":"a","Name":"S","Baseline":"1970-01-01T00:00:01.0000000"},"@raven-blob-size":%d}%s]}`, members, counters, len(raw), raw)
	}
	files := [][]byte{
		file(`"Docs":[{"@metadata":{"@id":"A"}}],`, `"x":[1,1],"y":[2,1]`, liveSegment),
		file("", `"x":"A:2"`, deadSegment),
		file(`"TimeSeriesDeletedRanges":[{"DocId":"a","Name":"S","From":"1970-01-01T00:00:00","To":"1971-01-01T00:00:00Z"}],`, "", "AAAA"),
	}
	for i, wants := range [][]string{
		{`{"x":1,"y":2}`, `[[1000,"",7],[1010,"",7]]`},
		{`{"y":2}`, `[[1000,"",7]]`},
		{`segments skipped because the layout is unknown: 1 ("a S")`, `"@flags":"HasCounters"`},
	} {
		var got strings.Builder
		db, err := restoreFiles(t, logical.RestoreOptions{OnNote: func(note string) { got.WriteString(note) }}, files[:i+1]...)
		must(t, err)
		o := transfer.ExportOptions{
			Form:                 dump.Dump,
			OperateOnTypes:       dump.KindsOf(dump.Documents, dump.CounterGroups, dump.TimeSeries),
			CompressionAlgorithm: dump.Plain,
		}
		_, err = transfer.Export(t.Context(), db, nil, &got, o, func(transfer.Report) {})
		must(t, err)
		for _, want := range wants {
			if !strings.Contains(got.String(), want) {
				t.Errorf("notes and export after %d files: got %s, want %s in it", i+1, &got, want)
			}
		}
	}
}
