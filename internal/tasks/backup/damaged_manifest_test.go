package backup

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

// A restore of the newest point is refused if a later manifest is unreadable. A backup that reports
// success must therefore sort after every unreadable manifest.
func TestBackup_SupersedesDamagedManifest(t *testing.T) {
	for name, prepare := range map[string]func(*fixture){
		"the database is unchanged": func(f *fixture) {
			f.backUp(true, MethodFull)
			f.wait(time.Second)
			f.storeDamagedManifest()
			f.wait(time.Second)
		},
		"the clock went back": func(f *fixture) {
			f.runner.opts.Now = func() time.Time { return time.Now().Add(time.Hour) }
			f.storeDamagedManifest()
			f.restart()
		},
		"a power cut brought back an older draft": func(f *fixture) {
			f.targets[0].SetFaults(faultOnPut(".ravendb-snapshot", 0, targettest.FailBefore, true))
			_, err := f.runner.Backup(f.t.Context(), true, nil)
			state := f.runner.destinations[0].state
			olderDraft := state.Draft
			if err == nil || olderDraft == nil {
				f.t.Fatalf("Backup = %v with draft %v, want an error and a draft", err, olderDraft)
			}
			f.targets[0].SetFaults(nil)
			state.Draft = nil
			f.wait(time.Second)
			f.storeDamagedManifest()
			f.wait(time.Second)
			state.Draft = olderDraft
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, 3, 1, func(f *fixture) {
				f.start()
				prepare(f)
				f.backUp(false)
				f.wantNewest()
				f.backUp(false, MethodUnchanged)
			})
		})
	}
}

// storeDamagedManifest runs a full backup whose manifest the target truncates.
func (f *fixture) storeDamagedManifest() {
	f.t.Helper()
	target := f.targets[0]
	target.SetFaults(faultOnPut(".ravendb-snapshot", 0, targettest.Shorten, false))
	defer target.SetFaults(nil)
	if _, err := f.runner.Backup(f.t.Context(), true, nil); err == nil || len(f.catalog(target).Unreadable) != 1 {
		f.t.Fatalf("Backup = %v, want an error and one unreadable manifest", err)
	}
}
