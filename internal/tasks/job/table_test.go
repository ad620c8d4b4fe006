package job_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// processedByJob returns the number of items that each enabled job processed in its last pass, by
// job name.
func (f *fixture) processedByJob() map[string]int64 {
	f.t.Helper()
	all := map[string]int64{}
	for _, s := range f.States() {
		if s.LastFailedRun.Err != nil {
			f.t.Errorf("job %s failed: %v", s.Name, s.LastFailedRun.Err)
		}
		if s.Enabled {
			all[s.Name] = s.LastRun.ItemsProcessed
		}
	}
	return all
}

// Each job is enabled by its record field, or always if it has none, and runs on schedule.
//
// Three documents expire, and two are due for a refresh, after 90 seconds. Expiration and the time
// series policies have their second pass after 100 seconds, and refresh after 110. The test checks
// just before and after those times.
func TestJobs_RunOnSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, nil)
		if err := f.db.Indexes().ApplyDefinitions(nil, nil); err != nil {
			t.Fatal(err)
		}
		wantProcessed := func(want map[string]int64) {
			t.Helper()
			if diff := cmp.Diff(want, f.processedByJob()); diff != "" {
				t.Errorf("jobs (-want +got):\n%s", diff)
			}
		}
		startTime := time.Now()
		soon := startTime.Add(90 * time.Second).Format(time.RFC3339)
		for i := range 3 {
			f.db.MustPut(fmt.Sprint("old/", i), fmt.Sprintf(`{"@metadata":{"@expires":%q}}`, soon))
		}
		for i := range 2 {
			f.db.MustPut(fmt.Sprint("new/", i), fmt.Sprintf(`{"@metadata":{"@collection":"Users","@refresh":%q}}`, soon))
		}
		f.db.MustDo(&database.ChangeSeries{
			In: bundle.SeriesChange{ID: "new/1", Name: "HR", Appends: []timeseries.Entry{{At: timeseries.InstantOf(startTime), Values: []float64{7}}}},
		})

		f.Reconcile(record{}.database())
		synctest.Wait()
		wantProcessed(map[string]int64{"TombstoneCleanup": 0, "ReceiptCleanup": 0, "DeadLetterCleanup": 0, "AutoIndexCleanup": 0})

		configured := record{
			"Expiration": `{"DeleteFrequencyInSec":100}`, "Refresh": `{"RefreshFrequencyInSec":110}`,
			"TimeSeries": `{"PolicyCheckFrequency":"00:01:40","Collections":{"Users":{"Policies":[{"Name":"ByMinute","AggregationTime":{"Value":60,"Unit":"Second"},"RetentionTime":{"Value":864000,"Unit":"Second"}}]}}}`,
		}
		f.Reconcile(configured.database())
		f.sleep(99 * time.Second)
		wantProcessed(map[string]int64{
			"TimeSeriesPolicies": 0, "Expiration": 0, "Refresh": 0, "TombstoneCleanup": 0, "ReceiptCleanup": 0, "DeadLetterCleanup": 0, "AutoIndexCleanup": 0,
		})
		f.sleep(2 * time.Second)
		wantProcessed(map[string]int64{
			"TimeSeriesPolicies": 1, "Expiration": 3, "Refresh": 0, "TombstoneCleanup": 0, "ReceiptCleanup": 0, "DeadLetterCleanup": 0, "AutoIndexCleanup": 0,
		})
		f.sleep(10 * time.Second)
		wantProcessed(map[string]int64{
			"TimeSeriesPolicies": 1, "Expiration": 3, "Refresh": 2, "TombstoneCleanup": 0, "ReceiptCleanup": 0, "DeadLetterCleanup": 0, "AutoIndexCleanup": 0,
		})
		f.sleep(70 * time.Second) // tombstones are removed by the pass after the one that first sees them
		wantProcessed(map[string]int64{
			"TimeSeriesPolicies": 1, "Expiration": 3, "Refresh": 2, "TombstoneCleanup": 3, "ReceiptCleanup": 0, "DeadLetterCleanup": 0, "AutoIndexCleanup": 0,
		})
		var remaining []string
		f.db.MustView(func(tx *storage.ReadTx) error {
			for d, err := range f.db.Store().Newest(tx) {
				if err != nil {
					return err
				}
				remaining = append(remaining, d.ID)
			}
			return nil
		})
		if slices.Sort(remaining); !slices.Equal(remaining, []string{"new/0", "new/1"}) {
			t.Errorf("remaining documents = %v, want [new/0 new/1]", remaining)
		}
		f.wantLog("")
	})
}

// Each invalid configuration is logged: the first one does not keep Reconcile from reading the
// others.
func TestJobs_LogInvalidConfigurations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, nil)
		f.Reconcile(record{"Expiration": `{"DeleteFrequencyInSec":0}`, "Refresh": `[]`, "TimeSeries": `{"Collections":{"Users":null}}`}.database())
		f.wantLog(`level=ERROR msg="failed to apply the time series configuration" db=db1 err="the time series configuration of collection \"Users\" is empty"
level=ERROR msg="failed to apply the expiration configuration" db=db1 err="configuration of expiration, refresh or archival: DeleteFrequencyInSec is 0, but must be between 1 and 31622400"
level=ERROR msg="failed to apply the refresh configuration" db=db1 err="configuration of expiration, refresh or archival: it is array, expected an object"
`)
	})
}

// Job names are visible to users and programs, so they must not change. Every job has a valid
// placement.
func TestJobs_HaveStableNamesAndValidPlacements(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var names []string
		for _, s := range newFixture(t, nil).States() {
			names = append(names, s.Name)
			if s.Placement != job.EachNode && s.Placement != job.OneNode {
				t.Errorf("job %s has placement %q, want EachNode or OneNode", s.Name, s.Placement)
			}
		}
		if diff := cmp.Diff([]string{
			"TimeSeriesPolicies", "Expiration", "Refresh", "TombstoneCleanup", "ReceiptCleanup", "DeadLetterCleanup", "AutoIndexCleanup", "ConflictResolution",
		},
			names); diff != "" {
			t.Errorf("jobs (-want +got):\n%s", diff)
		}
	})
}
