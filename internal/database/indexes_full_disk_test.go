package database_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
)

// An index that hit a full disk or the limit of open files resumes without a reset once the
// condition ends, whether it was being created or writing. The sleeps, in virtual time, let the
// index retry.
func TestIndexes_ResumeAfterFullDisk(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	for _, cause := range []error{vfs.ErrNoSpace, vfs.ErrExhausted} {
		synctest.Test(t, func(t *testing.T) {
			disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
			db := openDB(t, disk)
			putUser := func(id string) {
				t.Helper()
				must(t, db.Do(t.Context(), newPut(id, `{"name":"ada","@metadata":{"@collection":"Users"}}`)))
			}
			failIndexFiles := func() {
				disk.Fail(func(op errorfs.Op) error {
					if strings.Contains(op.Name, "Indexes") && op.HasKind(errorfs.Open, errorfs.Allocate, errorfs.MkdirAll, errorfs.Rename) {
						return cause
					}
					return nil
				})
			}
			requirements := index.Requirements{Collection: "users", Fields: []index.RequiredField{{Path: "name"}}}
			var want []string
			wantFound := func(stage string) {
				t.Helper()
				idx, _ := db.Indexes().Find(requirements)
				if got := waitAndQueryIndex(t, db, idx, "name", `"ada"`); !slices.Equal(got, want) {
					t.Errorf("%s: found %q, want %q", stage, got, want)
				}
			}
			want = append(want, "users/0")
			putUser("users/0")
			failIndexFiles()
			idx, _ := ensureAutoIndex(t, db, requirements)
			if _, err := idx.OpenSnapshot(); !vfs.IsTransient(err) || strings.Contains(err.Error(), "reset") {
				t.Errorf("an index that could not be created: %v, want a transient error that does not advise a reset", err)
			}
			time.Sleep(time.Minute) //nolint:forbidigo // virtual time
			disk.Fail(nil)
			time.Sleep(time.Minute) //nolint:forbidigo // virtual time
			wantFound("after the delayed creation")
			failIndexFiles()
			// more documents than the index's journal holds, so that the index needs new disk space
			for i := range 40 {
				id := fmt.Sprintf("users/1%03d", i)
				want = append(want, id)
				putUser(id)
				time.Sleep(time.Minute) //nolint:forbidigo // virtual time
			}
			idx, _ = db.Indexes().Find(requirements)
			if _, stale := queryIndex(t, db, idx, "name", `"ada"`); !stale {
				t.Error("the index never hit the full disk")
			}
			disk.Fail(nil)
			wantFound("after the delayed writes")
		})
	}
}
