package bundle_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

const sensorID = "sensors/1"

// newSensorGroup returns three replicas that have the document sensorID.
func newSensorGroup(t cleanupTB) []*replica {
	t.Helper()
	replicas := newReplicas(t)
	for _, r := range replicas {
		r.setGrouped(true)
		r.store.Configure(func(cfg *docpolicy.Config) { cfg.ReplicatesRetention = true })
	}
	replicas[0].put(t, sensorID)
	converge(t, replicas)
	return replicas
}

// policyRun describes one application of policies, which roll up frames of two seconds. All fields
// are in seconds.
type policyRun struct{ now, rawRetention, rollupRetention int }

func drawPolicyRun(t *rapid.T) policyRun {
	retention := rapid.IntRange(2, 10)
	return policyRun{now: 10, rawRetention: retention.Draw(t, "raw"), rollupRetention: retention.Draw(t, "rollup")}
}

func (r *replica) runPolicies(t rapid.TB, run policyRun) {
	t.Helper()
	config, err := timeseries.ParseConfiguration(fmt.Appendf(nil, `{"Collections":{"@empty":{
		"RawPolicy":{"RetentionTime":{"Value":%d,"Unit":"Second"}},
		"Policies":[{"Name":"Two","AggregationTime":{"Value":2,"Unit":"Second"},
			"RetentionTime":{"Value":%d,"Unit":"Second"}}]}}}`, run.rawRetention, run.rollupRetention))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"HeartRate", "INC:Steps"} {
		for more := true; more; {
			r.update(t, func(tx *storage.WriteTx) (err error) {
				more, err = r.store.ApplySeriesPolicies(tx, sensorID, name, config, timeseries.Instant(run.now)*1000)
				return err
			})
		}
	}
}

func (r *replica) appendHeartRates(t rapid.TB, seconds ...timeseries.Instant) {
	t.Helper()
	change := bundle.SeriesChange{ID: sensorID, Name: "HeartRate"}
	for _, second := range seconds {
		change.Appends = append(change.Appends, timeseries.Entry{At: second * 1000, Values: []float64{1}})
	}
	r.changeSeries(t, change)
}

// wantSensorSeries lets the replicas converge, and compares their series with those of reference.
func wantSensorSeries(t rapid.TB, replicas []*replica, reference *replica) {
	t.Helper()
	converge(t, replicas)
	want := foldNames(reference.series(t, sensorID))
	ignoreRound := cmpopts.AcyclicTransformer("text", func(e timeseries.Entry) string { return fmt.Sprint(e.At, e.Values) })
	for i, r := range replicas {
		r.check(t)
		if diff := cmp.Diff(want, foldNames(r.series(t, sensorID)), ignoreRound); diff != "" {
			t.Fatalf("series of replica %d (-want +got):\n%s", i, diff)
		}
	}
}

// wantCounts checks the last value of each entry, which for a rollup is its number of raw entries.
func (r *replica) wantCounts(t rapid.TB, name string, want ...float64) {
	t.Helper()
	var got []float64
	for _, e := range r.series(t, sensorID)[name] {
		got = append(got, e.Values[len(e.Values)-1])
	}
	if !slices.Equal(got, want) {
		t.Errorf("%s has the counts %v, want %v", name, got, want)
	}
}

// Any replica writes, and applies any policy. Items arrive in any order, and repeatedly.
func TestSeriesPolicies_ReplicasConverge(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		replicas := newSensorGroup(rt)
		var inFlight []encodedItem
		drawReplica := func(t *rapid.T) *replica { return replicas[rapid.IntRange(0, 2).Draw(t, "replica")] }
		rt.Repeat(map[string]func(*rapid.T){
			"write":  func(t *rapid.T) { drawReplica(t).changeSeries(t, drawSeriesChange(t, sensorID)) },
			"policy": func(t *rapid.T) { drawReplica(t).runPolicies(t, drawPolicyRun(t)) },
			"send":   func(t *rapid.T) { inFlight = append(inFlight, drawReplica(t).feed(t, 0)...) },
			"sync":   func(t *rapid.T) { drawReplica(t).apply(t, drawReplica(t).feed(t, 0)...) },
			"deliver": func(t *rapid.T) {
				if len(inFlight) > 0 {
					drawReplica(t).apply(t, rapid.SampledFrom(inFlight).Draw(t, "item"))
				}
			},
		})
		wantSensorSeries(rt, replicas, replicas[0])
	})
}

// One replica accepts the writes, another applies the policies, and the third is often absent.
func TestSeriesPolicies_ReplicasEqualSoleReplica(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		replicas, sole := newSensorGroup(rt), newReplica(rt, "A", "0123456789012345678901")
		sole.store.Configure(func(cfg *docpolicy.Config) { cfg.ReplicatesRetention = true })
		sole.put(rt, sensorID)
		run := drawPolicyRun(rt)
		run.now = 2
		rt.Repeat(map[string]func(*rapid.T){
			"write": func(t *rapid.T) {
				change := drawSeriesChange(t, sensorID)
				sole.changeSeries(t, change)
				replicas[0].changeSeries(t, change)
			},
			"policy": func(t *rapid.T) {
				run.now += rapid.IntRange(0, 2).Draw(t, "seconds")
				sole.runPolicies(t, run)
				converge(t, replicas[:2])
				replicas[1].runPolicies(t, run)
				converge(t, replicas[:2])
			},
			"return": func(t *rapid.T) { converge(t, replicas) },
		})
		wantSensorSeries(rt, replicas, sole)
	})
}

func TestSeriesPolicies_LongerRetentionKeepsRollups(t *testing.T) {
	t.Parallel()
	replicas := newSensorGroup(t)
	a, b := replicas[0], replicas[1]
	a.appendHeartRates(t, 0, 1, 2, 3, 4, 5)
	converge(t, replicas)
	a.runPolicies(t, policyRun{now: 10, rawRetention: 7, rollupRetention: 100})
	converge(t, replicas)
	longer := policyRun{now: 10, rawRetention: 100, rollupRetention: 100}
	b.runPolicies(t, longer)
	b.wantCounts(t, "HeartRate", 1, 1, 1)
	b.wantCounts(t, "HeartRate@Two", 2, 2, 2)

	// An entry that is written again stays, and is too little to replace the rollup of its frame.
	b.appendHeartRates(t, 0)
	b.runPolicies(t, longer)
	wantSensorSeries(t, replicas, b)
	a.wantCounts(t, "HeartRate", 1, 1, 1, 1)
	a.wantCounts(t, "HeartRate@Two", 2, 2, 2)

	b.changeSeries(t, bundle.SeriesChange{ID: sensorID, Name: "HeartRate", Appends: []timeseries.Entry{{At: 500, Values: []float64{1}}}})
	b.appendHeartRates(t, 1)
	b.runPolicies(t, longer)
	b.wantCounts(t, "HeartRate@Two", 3, 2, 2)
}

// The rollup of the second frame is deleted, and its dead entry disappears when the first expires.
func TestSeriesPolicies_AbsentReplicaLearnsOfDeletedRollup(t *testing.T) {
	t.Parallel()
	replicas := newSensorGroup(t)
	a := replicas[0]
	a.appendHeartRates(t, 0, 6)
	a.runPolicies(t, policyRun{now: 10, rawRetention: 10, rollupRetention: 10})
	converge(t, replicas)
	a.changeSeries(t, bundle.SeriesChange{ID: sensorID, Name: "HeartRate", Deletes: []bundle.SeriesRange{{From: 6000, To: 6000}}})
	a.runPolicies(t, policyRun{now: 14, rawRetention: 10, rollupRetention: 10})
	wantSensorSeries(t, replicas, a)
	a.wantCounts(t, "HeartRate@Two")
}

func TestSeriesPolicies_ExpiredRangesStayInTheGroup(t *testing.T) {
	t.Parallel()
	for replicates, want := range map[bool]int64{true: 1, false: 0} {
		a := newSensorGroup(t)[0]
		a.store.Configure(func(cfg *docpolicy.Config) { cfg.ReplicatesRetention = replicates })
		a.appendHeartRates(t, 0, 1, 2, 3)
		for now := range 10 {
			a.runPolicies(t, policyRun{now: now, rawRetention: 2, rollupRetention: 100})
		}
		a.view(t, func(tx *storage.ReadTx) {
			if got := a.store.SeriesStats(tx).DeletedRanges; got != want {
				t.Errorf("%d ranges are stored, want %d", got, want)
			}
			for r, err := range a.store.DeletedRanges(tx, 0) {
				t.Errorf("an export would include %+v, with the error %v", r, err)
			}
			for c, err := range a.store.Feed(tx, 0, bundle.NewKinds(bundle.DeletedRanges)) {
				if err != nil {
					t.Fatal(err)
				}
				if _, ok, err := a.store.MakeExternalItem(tx, c, "from", "to"); ok || err != nil || !c.StaysInCluster() {
					t.Errorf("the range is sent to other groups; %v", err)
				}
			}
		})
	}
}
