package transfer_test

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// An import that is interrupted by a power cut, and resumed on the surviving files from its last
// reported marker, gives the same result as an uninterrupted one. The test records the disk
// operations of one uninterrupted import, and the number of operations before each report. It then
// simulates power cuts at evenly spaced operations.
func TestImport_SurvivesPowerCut(t *testing.T) {
	tiertest.SkipUnderRace(t)
	powerCuts := 60
	if testing.Short() {
		powerCuts = 20
	}
	emptyCluster := newEmptyCluster(t)
	// The source needs its own ID, or the etags of the target would be compared with those in the dump.
	file := bytes.ReplaceAll(sampleDump(t, emptyCluster), []byte("-0123456789012345678901"), []byte("-9876543210987654321098"))
	o := transfer.ImportOptions{}
	o.SetBatchSize(4)
	disk := memfs.New(memfs.Record())
	uninterrupted := newTarget(t, disk, emptyCluster)
	type progressReport struct {
		op   int
		mark string
	}
	reports := []progressReport{{}}
	_, err := uninterrupted.importWithReports(bytes.NewReader(file), o, func(r transfer.Report) { reports = append(reports, progressReport{disk.OpCount(), r.Mark}) })
	must(t, err)
	want := uninterrupted.contents()
	must(t, uninterrupted.Close())
	if len(reports) < 8 {
		t.Fatalf("got %d reports, want at least 8 for a meaningful test", len(reports))
	}
	random, modes, ops := rand.New(rand.NewPCG(1, 2)), memfs.CrashModes(), disk.OpCount()+1
	for i := range powerCuts {
		op, mode, seed := i*ops/powerCuts, modes[i%len(modes)], random.Uint64()
		o.ResumeFrom = dump.Mark{}
		for _, r := range reports[1:] {
			if r.op <= op {
				o.ResumeFrom, err = dump.ParseMark(r.mark)
				must(t, err)
			}
		}
		resumed := newTarget(t, disk.CrashAt(op, mode, seed, memfs.WithoutCrashTracking()), emptyCluster)
		resumed.cluster = uninterrupted.cluster // the cluster state is on another disk, and survives
		if _, err := resumed.importFile(bytes.NewReader(file), o); err != nil {
			t.Fatalf("power cut at operation %d (mode %v, seed %#x), resumed from marker %s: %v", op, mode, seed, o.ResumeFrom, err)
		}
		if diff := cmp.Diff(want, resumed.contents()); diff != "" {
			t.Errorf("power cut at operation %d (mode %v, seed %#x), resumed from marker %s (-uninterrupted +resumed)\n%s", op, mode, seed, o.ResumeFrom, diff)
		}
		must(t, resumed.Close())
	}
}

// Rows without IDs are stored once, whether the import resumes from its last marker or starts over.
// The test simulates a power cut at every disk operation from the first report on; with -short,
// only at and just before each report.
func TestImport_DuplicatesNoRowAfterPowerCut(t *testing.T) {
	file, o := "a,b\n"+strings.Repeat("1,x\n2,y\n1,x\n", 4), parseOptions(t, "source=p.csv&collection=P")
	disk := memfs.New(memfs.Record())
	uninterrupted := newTarget(t, disk, nil)
	marks := map[int]string{} // markers, by the number of the disk operation after which each was reported
	_, err := transfer.Import(t.Context(), uninterrupted.DB, nil, strings.NewReader(file), o, func(r transfer.Report) { marks[disk.OpCount()] = r.Mark })
	must(t, err)
	want := documentsByID(t, uninterrupted.DB)
	must(t, uninterrupted.Close())
	modes, mark := memfs.CrashModes(), ""
	for op := range disk.OpCount() {
		if marks[op] != "" {
			mark = marks[op]
		} else if mark == "" || testing.Short() && marks[op+1] == "" {
			continue
		}
		resumed := newTarget(t, disk.CrashAt(op, modes[op%len(modes)], uint64(op), memfs.WithoutCrashTracking()), nil)
		for _, resume := range []string{mark, ""} {
			resumed.importWithParams("source=p.csv&collection=P&resume="+resume, file)
			if diff := cmp.Diff(want, documentsByID(t, resumed.DB)); diff != "" || len(want) != 12 {
				t.Errorf("power cut at operation %d, resumed from marker %q: want the same 12 documents (-uninterrupted +resumed)\n%s", op, resume, diff)
			}
		}
		must(t, resumed.Close())
	}
}
