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

func TestCapGCPercent_LeavesRoomBelowLimit(t *testing.T) {
	for liveMiB, want := range map[uint64]int{0: 300, 128: 300, 140: 80, 200: 40, 380: 20, 500: 20} {
		if got := capGCPercent(300, liveMiB<<20, 384<<20); got != want {
			t.Errorf("%d MiB live: got %d, want %d", liveMiB, got, want)
		}
	}
}

func TestHeapForecast_CountsPendingAllocations(t *testing.T) {
	var forecast heapForecast
	f := func(cycle, used, n, want uint64) {
		t.Helper()
		if got := forecast.add(cycle, used, n); got != want {
			t.Errorf("got %d, want %d", got, want)
		}
	}
	f(1, 100, 40, 140)
	f(1, 100, 40, 180) // The first allocation is pending.
	f(1, 200, 40, 240) // Both have happened, and others too.
	f(2, 50, 40, 90)
}
