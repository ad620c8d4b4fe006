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
// condition ends, whether it was being created or writing.
func TestIndexes_ResumeAfterFullDisk(t *testing.T) {
	tiertest.MediumUnderRace(t)
	for _, cause := range []error{vfs.ErrNoSpace, vfs.ErrExhausted} {
		synctest.Test(t, func(t *testing.T) {
			disk := errorfs.New(memfs.New(memfs.WithoutCrashes()))
			db := open(t, disk)
			store := func(id string) {
				t.Helper()
				must(t, db.Do(t.Context(), put(id, `{"name":"ada","@metadata":{"@collection":"Users"}}`)))
			}
			full := func() {
				disk.Fail(func(op errorfs.Op) error {
					if strings.Contains(op.Name, "Indexes") && op.In(errorfs.Open, errorfs.Allocate, errorfs.MkdirAll, errorfs.Rename) {
						return cause
					}
					return nil
				})
			}
			need := index.Requirements{Collection: "users", Fields: []index.RequiredField{{Path: "name"}}}
			var want []string
			wantFound := func(what string) {
				t.Helper()
				x, _ := db.Indexes().Find(need)
				if got := findFresh(t, db, x, "name", `"ada"`); !slices.Equal(got, want) {
					t.Errorf("%s: found %q, want %q", what, got, want)
				}
			}
			want = append(want, "users/0")
			store("users/0")
			full()
			x, _ := ensureAutoIndex(t, db, need)
			if _, err := x.OpenSnapshot(); !vfs.IsTransient(err) || strings.Contains(err.Error(), "reset") {
				t.Errorf("an index that could not be created: %v, want a transient error", err)
			}
			time.Sleep(time.Minute) //nolint:forbidigo // virtual time
			disk.Fail(nil)
			time.Sleep(time.Minute) //nolint:forbidigo // virtual time
			wantFound("after the delayed creation")
			full()
			for i := range 40 { // more documents than the index's journal holds
				id := fmt.Sprintf("users/1%03d", i)
				want = append(want, id)
				store(id)
				time.Sleep(time.Minute) //nolint:forbidigo // virtual time
			}
			x, _ = db.Indexes().Find(need)
			if _, stale := find(t, db, x, "name", `"ada"`); !stale {
				t.Error("the index never hit the full disk")
			}
			disk.Fail(nil)
			wantFound("after the delayed writes")
		})
	}
}
