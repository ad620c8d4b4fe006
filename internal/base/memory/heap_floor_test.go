package memory

import "testing"

func TestPercentFor_TargetsFloorOrDefault(t *testing.T) {
	const mib = 1 << 20
	f := func(floor, live uint64, want int) {
		t.Helper()
		if got := percentFor(floor, live); got != want {
			t.Errorf("gcPercent(%d, %d) = %d, want %d", floor, live, got, want)
		}
	}
	f(32*mib, 0, 800) // scales Go's minimum heap size up to the floor
	f(32*mib, 8*mib, 300)
	f(32*mib, 16*mib, 100)
	f(32*mib, 500*mib, 100)
	f(8*mib, mib, 200)
	f(2*mib, mib, 100) // never collects more often than the default
}
