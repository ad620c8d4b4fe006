package gossip_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
)

// newRecord returns a record with one problem and the given number of databases. Every second
// database has a replication backlog of one change.
func newRecord(databases int) gossip.Record {
	cpuUsage := 0.25
	r := gossip.Record{
		Started: time.Unix(1_800_000_000, 0).UTC(), Problems: []gossip.Problem{{Kind: gossip.DiskFull, Database: "Shop", Text: "no room"}},
		Load: gossip.Load{CPU: &cpuUsage, MemoryBytes: 1 << 30, RequestsPerSecond: 12.5},
	}
	for i := range databases {
		r.Databases = append(r.Databases, gossip.Database{
			Name: fmt.Sprintf("Database %d", i), Etag: int64(i), Documents: 1_000_000, Links: []gossip.Link{{To: "B"}, {To: "C", Items: int64(i % 2)}},
		})
	}
	return r
}

func TestRecord_RoundTrip(t *testing.T) {
	r := newRecord(3)
	payload, err := r.Encode()
	if err != nil {
		t.Fatal(err)
	}
	got, err := gossip.DecodeRecord(payload)
	r.Format = got.Format
	if diff := cmp.Diff(r, got); err != nil || diff != "" {
		t.Errorf("DecodeRecord: error %v, record (-want +got):\n%s", err, diff)
	}
	if _, err := gossip.DecodeRecord([]byte(`{"Format":2}`)); !errors.As(err, new(*gossip.RecordError)) {
		t.Errorf("DecodeRecord(newer format) = %v, want a *RecordError", err)
	}
}

// Databases that do not fit are counted, and the ones with the largest replication backlog are
// kept.
func TestRecord_OmitsDatabasesThatDoNotFit(t *testing.T) {
	r := newRecord(2000)
	r.Databases[1998].Links[0] = gossip.Link{To: "B", Items: 500, Error: strings.Repeat("ü", 1000)}
	payload, err := r.Encode()
	if err != nil || len(payload) > gossip.PayloadBytesMax {
		t.Fatalf("Encode() = %d bytes, %v, want at most PayloadBytesMax", len(payload), err)
	}
	got, err := gossip.DecodeRecord(payload)
	if err != nil {
		t.Fatal(err)
	}
	if len(got.Databases) < 200 || got.Omitted != 2000-len(got.Databases) || got.Databases[0].Name != "Database 1998" {
		t.Errorf("%d databases, %d omitted, first %s; want at least 200, the rest omitted, and Database 1998 first", len(got.Databases), got.Omitted, got.Databases[0].Name)
	}
	if r.Databases[0].Name != "Database 0" {
		t.Error("Encode modified the caller's record")
	}
}

// Any payload either fails to decode, or can be encoded and decoded again.
func FuzzDecodeRecord(f *testing.F) {
	payload, _ := newRecord(2).Encode()
	f.Add(payload)
	f.Fuzz(func(t *testing.T, payload []byte) {
		r, err := gossip.DecodeRecord(payload)
		if err != nil {
			return
		}
		reencoded, err := r.Encode()
		if err != nil || len(reencoded) > gossip.PayloadBytesMax {
			t.Fatalf("Encode() = %d bytes, %v, want at most PayloadBytesMax", len(reencoded), err)
		}
		if _, err := gossip.DecodeRecord(reencoded); err != nil {
			t.Errorf("DecodeRecord(%s) failed after a round trip: %v", reencoded, err)
		}
	})
}

// One unreachable backup target causes a problem for every database. The observer must still learn
// of a stalled disk.
func TestRecord_DropsBackupProblemsFirst(t *testing.T) {
	stalledDisk := gossip.Problem{Kind: gossip.SlowDisk, Hangs: true}
	r := gossip.Record{Problems: append(slices.Repeat([]gossip.Problem{{Kind: gossip.BackupKindPrefix + "Failed", Database: "shop"}}, 100), stalledDisk)}
	payload, err := r.Encode()
	if got := gossip.DecodeProblems(payload).Problems; err != nil || !slices.Contains(got, stalledDisk) || len(got) < 2 {
		t.Errorf("error %v, problems %+v; want the stalled disk and some backup problems", err, got)
	}
}
