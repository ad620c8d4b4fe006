package memory

import "testing"

func TestGCPercent_TargetsFloorOrDefault(t *testing.T) {
	const mib = 1 << 20
	check := func(floor, live uint64, want int) {
		t.Helper()
		if got := gcPercent(floor, live); got != want {
			t.Errorf("gcPercent(%d, %d) = %d, want %d", floor, live, got, want)
		}
	}
	check(32*mib, 0, 800) // scales Go's minimum heap size up to the floor
	check(32*mib, 8*mib, 300)
	check(32*mib, 16*mib, 100)
	check(32*mib, 500*mib, 100)
	check(8*mib, mib, 200)
	check(2*mib, mib, 100) // never collects more often than the default
}
