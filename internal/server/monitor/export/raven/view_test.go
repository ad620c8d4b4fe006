package raven

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/server/monitor/export/snmp"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// newTestView returns a view of samples at the given seconds. The database Shop has two busy
// indexes, and Failed is not open.
func newTestView(seconds ...int64) *View {
	h := new(metrics.History)
	start := time.Unix(1e9, 0)
	for _, second := range seconds {
		s := &metrics.Snapshot{At: start.Add(time.Duration(second) * time.Second)}
		recorder{s, nodeID}.addTime(statStartedAt, start)
		recorder{s, databaseID("Failed")}.addInt(statRehabs, 0)
		shop := recorder{s, databaseID("Shop")}
		shop.addString(statDatabaseID, "id")
		shop.addInt(statTotalBytes, 3<<20)
		for i, indexType := range []string{"AutoMap", "MapReduce"} {
			index := recorder{s, objectID{metrics.RavenIndex, "Shop", indexType}}
			index.addString(statType, indexType)
			index.addInt(statMapped, second*int64(10+i))
		}
		s.AddValue(metrics.DatabaseUp, metrics.Labels{"Failed"}, 0)
		shop.addInt(statRequests, 1<<40+second*4)
		shop.addInt(statRequestSeconds, second)
		s.AddValue(metrics.AlertActive, metrics.Labels{"IndexStale", "warning", "Shop", "AutoMap"}, 1)
		h = h.Record(s)
	}
	return NewView(h)
}

func TestDatabases_ComputesRatesAndClampsCounts(t *testing.T) {
	want := Properties{
		"DocPutsPerSec": nil, "MapReduceIndexReducedPerSec": nil,
		"MapIndexIndexesPerSec": 10.0, "MapReduceIndexMappedPerSec": 11.0,
		"RequestsPerSec": 4.0, "RequestsCount": int64(math.MaxInt32), "RequestAverageDurationInMs": 250.0,
	}
	if diff := cmp.Diff(newTestView(0, 5, 10).Databases(nil).Results[0]["Statistics"], want); diff != "" {
		t.Errorf("-got +want:\n%s", diff)
	}
	if got := newTestView(0).Databases(nil).Results[0]["Statistics"].(Properties)["RequestsPerSec"]; got != nil {
		t.Errorf("rate of a single sample: got %v, want none", got)
	}
}

func TestTree_HasMeasuredFields(t *testing.T) {
	v := newTestView(0, 5)
	tree := v.tree(new(snmp.State).WithNames(v.indexNames()).Databases, snmp.OID{1, 9})
	for suffix, want := range map[string]any{
		"1.3": uint32(500), "1.5.1": nil, "5.1.2": uint32(1), "5.1.6": uint32(2), "5.1.10": uint32(1),
		"5.2.1.1.1": "Failed", "5.2.1.1.13": "False", "5.2.1.1.2": nil,
		"5.2.2.1.10": uint32(1), "5.2.2.2.5": uint32(3), "5.2.2.5.3": uint32(1), "5.2.2.4.2.16": "MapReduce",
	} {
		oid, _ := snmp.ParseOID(suffix)
		if got, _ := tree.Find(ravenRoot.Child(oid...)); got.Value.Data != want {
			t.Errorf("%s: got %v, want %v", suffix, got.Value.Data, want)
		}
	}
}

func TestFamilies_OmitsIndexesAboveTheLimit(t *testing.T) {
	for limit, want := range map[int]int{1000: 0, 1: 4} {
		if _, got := newTestView(0, 5).Families(Skip{}, limit); got != want {
			t.Errorf("limit %d: got %d dropped series, want %d", limit, got, want)
		}
	}
}

func TestAppendAlerts_KeepsTheRowOfAnAlert(t *testing.T) {
	nodeDown := metrics.Series{Labels: metrics.Labels{"NodeDown", "warning", "", "B"}, Note: "B is silent"}
	diskFull := metrics.Series{Labels: metrics.Labels{"DiskFull", "critical", "Shop"}}
	both := snmp.NewTree(appendAlerts(nil, nil, []metrics.Series{diskFull, nodeDown}))
	var got []any
	for _, alone := range appendAlerts(nil, nil, []metrics.Series{nodeDown}) {
		v, _ := both.Find(alone.OID)
		got = append(got, v.Value.Data)
	}
	want := []any{"NodeDown", "warning", "", "B", "B is silent", uint32(1), uint32(1), uint32(0)}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFields_HaveUniqueNames(t *testing.T) {
	for _, fields := range [][]field{serverFields(), databaseFields(), indexFields(), collectionFields()} {
		seen := map[string]bool{}
		for _, f := range fields {
			for _, name := range []string{f.oid, f.json, f.prometheus} {
				if name != "" && seen[name] {
					t.Errorf("two fields have the name %s", name)
				}
				seen[name] = true
			}
		}
	}
}

func TestStatRate_IncludesFirstBuildOfIndex(t *testing.T) {
	f := func(age time.Duration, want value) {
		t.Helper()
		h := newTestView(0, 5).history
		s := &metrics.Snapshot{At: h.Latest().At.Add(5 * time.Second)}
		index := recorder{s, objectID{metrics.RavenIndex, "Shop", "New"}}
		index.addTime(statCreatedAt, s.At.Add(-age))
		index.addInt(statMapped, 300)
		if got := statRate(statMapped)(object{objectID: index.id, view: NewView(h.Record(s))}); got != want {
			t.Errorf("rate of an index of age %v = %v, want %v", age, got, want)
		}
	}
	f(time.Second, number(30))
	f(time.Hour, value{}) // the index was only opened
}

func TestFormat_RoundsJSONLikeSNMP(t *testing.T) {
	if got := asMebibytes.toJSON(number(900 << 10)); got != int64(1) {
		t.Errorf("900 KiB = %v MiB, want 1", got)
	}
}
