package cores_test

import (
	"runtime"
	"testing"

	"github.com/rookerydb/rookery/internal/base/cores"
)

func TestCount_FollowsOnlyALowerGOMAXPROCS(t *testing.T) {
	want, procs := cores.Count(), runtime.GOMAXPROCS(0)
	defer runtime.GOMAXPROCS(procs)
	runtime.GOMAXPROCS(procs + 4)
	if got := cores.Count(); got != want {
		t.Errorf("after raising GOMAXPROCS, Count() = %d, want %d", got, want)
	}
	runtime.GOMAXPROCS(1)
	if got := cores.Count(); got != 1 {
		t.Errorf("with GOMAXPROCS=1, Count() = %d, want 1", got)
	}
}
