package index_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/storage"
)

// daysRecord defines an index that outputs a total for each day, and a reference document for each
// month.
const daysRecord = `{"Days":{"Name":"Days","OutputReduceToCollection":"Days","PatternForOutputReduceToCollectionReferences":"months/{Day:yyyy-MM}",
	"Maps":["from o in docs.Orders select new { o.Day, o.Total }"],
	"Reduce":"from r in results group r by r.Day into g select new { Day = g.Key, Total = g.Sum(x => x.Total) }"}}`

// waitForOutput calls check after each output write until check returns "", which means no problem.
func (db *testDatabase) waitForOutput(check func() string) {
	db.t.Helper()
	ctx, cancel := context.WithTimeout(db.t.Context(), time.Minute) // only a broken index takes this long
	defer cancel()
	for {
		problem := check()
		if problem == "" {
			return
		}
		select {
		case <-db.outputWrites:
		case <-ctx.Done():
			db.t.Fatal(problem)
		}
	}
}

// checkDays compares the output and reference documents of daysRecord with what the stored orders
// should produce. It returns the difference, or "" if there is none.
func (db *testDatabase) checkDays() string {
	days, months := map[string]int64{}, map[string][]string{}
	var want, got []string
	must(db.t, db.View(func(tx *storage.ReadTx) error {
		for d, err := range db.store.InCollection(tx, "Orders", 0) {
			must(db.t, err)
			day, _ := d.Data.Root().Field("Day")
			total, _ := d.Data.Root().Field("Total")
			n, _ := total.Int64()
			days[day.Str()] += n
		}
		for day, total := range days {
			want = append(want, fmt.Sprintf("%s %d", day, total))
			months["months/"+day[:7]] = append(months["months/"+day[:7]], day)
		}
		for month, days := range months {
			slices.Sort(days)
			want = append(want, month+" "+strings.Join(days, " "))
		}
		byID := map[string]string{}
		for d, err := range db.store.InCollection(tx, "Days", 0) {
			must(db.t, err)
			day, _ := d.Data.Root().Field("Day")
			total, _ := d.Data.Root().Field("Total")
			byID[d.ID] = day.Str()
			got = append(got, fmt.Sprintf("%s %s", day.Str(), total.Raw()))
		}
		for d, err := range db.store.InCollection(tx, "Days/References", 0) {
			must(db.t, err)
			outputs, _ := d.Data.Root().Field("ReduceOutputs")
			var days []string
			for id := range outputs.Items() {
				days = append(days, byID[id.Str()])
			}
			slices.Sort(days)
			got = append(got, d.ID+" "+strings.Join(days, " "))
		}
		return nil
	}))
	slices.Sort(want)
	slices.Sort(got)
	return cmp.Diff(want, got)
}

func (db *testDatabase) putOrder(id, day string, total int) {
	db.put("Orders", map[string]string{id: fmt.Sprintf(`{"Day":%q,"Total":%d}`, day, total)})
}

// Output and reference documents track the orders. After a power cut at any point they converge to
// the orders again, with none missing and none left over.
func TestOutputReferences_SurvivePowerCuts(t *testing.T) {
	tiertest.MediumUnderRace(t)
	disk := memfs.New(memfs.Record())
	db := openDatabaseOn(t, disk)
	must(t, db.indexes.ApplyDefinitions([]byte(daysRecord), nil))
	firstOp := disk.OpCount()
	for i, step := range []func(){
		func() { db.putOrder("o/1", "2024-03-08", 1); db.putOrder("o/2", "2024-03-09", 2) },
		func() { db.putOrder("o/3", "2024-04-01", 4); db.putOrder("o/2", "2024-03-08", 3) },
		func() { db.putOrder("o/3", "2024-03-08", 5) }, // April becomes empty
		func() {
			db.put("Orders", map[string]string{"o/1": "", "o/2": "", "o/3": ""})
			db.putOrder("o/4", "2025-01-01", 1)
		},
	} {
		step()
		db.waitForOutput(db.checkDays)
		if t.Failed() {
			t.Fatalf("test failed after step %d", i)
		}
	}
	db.close()
	ops := disk.OpCount()
	const crashCount = 24
	for i := range crashCount {
		crashOp := firstOp + (ops-firstOp)*i/crashCount
		recovered := openDatabaseOn(t, disk.CrashAt(crashOp, memfs.CrashModes()[i%4], uint64(i)))
		must(t, recovered.indexes.ApplyDefinitions([]byte(daysRecord), nil))
		recovered.waitForOutput(recovered.checkDays)
		recovered.close()
	}
}

// wantError cuts the bare definition out of daysRecord, and replaces its pattern for reference
// documents with the given one.
func TestOutputReferences_RejectInvalidPatterns(t *testing.T) {
	db := openDatabase(t)
	wantError := func(pattern, want string) {
		t.Helper()
		d, err := index.ParseDefinition([]byte(strings.Replace(daysRecord[len(`{"Days":`):len(daysRecord)-1], "months/{Day:yyyy-MM}", pattern, 1)))
		must(t, err)
		if err := db.indexes.Check(d); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", pattern, err, want)
		}
	}
	wantError("months/{Dy}", `results have no field "Dy"; available fields: Day, Total`)
	wantError("months/{Day", "a brace is not closed")
	wantError("months/Day}", "unmatched closing brace")
	wantError("months", "it contains no field")
}

// A map that loads its own index's output, directly or indirectly, would be remapped forever.
func TestMapReduce_CannotLoadOwnOutput(t *testing.T) {
	db := openDatabase(t)
	must(t, db.indexes.ApplyDefinitions([]byte(`{`+totalsDefinition("B", "Days", "Month", "Months")+`,"A":{"Name":"A","OutputReduceToCollection":"Days",
		"Maps":["from o in docs.Orders select new { o.Month, Total = LoadDocument(\"months/1\", \"Months\").Total + 1 }"],
		"Reduce":"from r in results group r by r.Month into g select new { Month = g.Key, Total = g.Sum(x => x.Total) }"}}`), nil))
	db.put("Orders", map[string]string{"o/1": `{"Month":1}`})
	x, err := db.indexes.Index("A")
	must(t, err)
	_ = x.Wait(t.Context()) // fails, because the failure of its only document puts the index in the Error state
	failures, err := x.Failures()
	must(t, err)
	if len(failures) != 1 || !strings.Contains(failures[0].Error, "documents in Months are derived from this index") {
		t.Errorf("Failures() = %+v, want one failure about loading the index's own output", failures)
	}
}
