package memory_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"pgregory.net/rapid"
)

// stepTime returns the time of step i. Steps are one second apart.
func stepTime(i int) time.Time { return time.Unix(1_700_000_000+int64(i), 0).UTC() }

// With a threshold of 400, memory is low below 400 and extremely low below 100. Recovery from these
// levels needs readings of 600 and 150.
//
// The expected strings have one character for the severity after each reading: "." for normal, "l"
// for low and "e" for extremely low. A change of severity is marked with "N", "L" or "E" instead.
func TestPressureMonitor_RisesImmediatelyAndFallsSlowly(t *testing.T) {
	check := func(readings []int64, want string) {
		t.Helper()
		m := memory.NewPressureMonitor(400)
		var got strings.Builder
		for i, available := range readings {
			changed := m.Step(available, stepTime(i))
			mark := string(".le"[m.Status().Severity])
			if changed {
				mark = strings.ToUpper(mark)
				if mark == "." {
					mark = "N"
				}
			}
			got.WriteString(mark)
		}
		if got.String() != want {
			t.Errorf("%v: got %s, want %s", readings, got.String(), want)
		}
	}
	check([]int64{1000, 400, 399, 399}, "..Ll")
	check([]int64{399, 401, 599, 600, 600, 600}, "LllllN")
	check([]int64{399, 600, 600, 500, 600, 600, 600}, "LlllllN")
	check([]int64{99, 399, 399, 399, 600, 600, 600}, "EeeLllN")
	check([]int64{399, 99, 1000, 1000, 1000}, "LEeeN")
	check([]int64{99, 149, 149, 149, 149}, "Eeeee")
	check([]int64{99, 600, 600, 399, 600, 600, 600}, "EeeLllN")
}

func TestPressureMonitor_RetainsLast32Changes(t *testing.T) {
	m := memory.NewPressureMonitor(400)
	// Every fifth reading makes memory low, and the third reading after it makes it normal again.
	// The last change is therefore at step 398.
	for i := range 400 {
		available := int64(1000)
		if i%5 == 0 {
			available = 100
		}
		m.Step(available, stepTime(i))
	}
	s := m.Status()
	if len(s.Changes) != 32 || s.LowBytes != 400 || s.AvailableBytes != 1000 || s.Severity != memory.Normal {
		t.Errorf("got %d changes in status %+v, want 32 changes, threshold 400, 1000 bytes available and normal severity", len(s.Changes), s)
	}
	if last := s.Changes[31]; last.Severity != memory.Normal || !last.At.Equal(stepTime(398)) || last.AvailableBytes != 1000 {
		t.Errorf("last change = %+v, want a change to normal at step 398 with 1000 bytes available", last)
	}
	for i := 1; i < len(s.Changes); i++ {
		if !s.Changes[i-1].At.Before(s.Changes[i].At) || s.Changes[i-1].Severity == s.Changes[i].Severity {
			t.Errorf("changes %d and %d = %+v, want ascending times and different severities", i-1, i, s.Changes[i-1:i+1])
		}
	}
}

func TestPressureMonitor_NeverNormalBelowThreshold(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := memory.NewPressureMonitor(400)
		for i, available := range rapid.SliceOfN(rapid.Int64Range(0, 1000), 1, 50).Draw(t, "readings") {
			before := m.Status().Severity
			changed := m.Step(available, stepTime(i))
			after := m.Status().Severity
			if available < 400 && after == memory.Normal || available < 100 && after != memory.ExtremelyLow {
				t.Fatalf("with %d bytes available, severity = %v; want at least low below 400, and extremely low below 100", available, after)
			}
			if changed != (before != after) {
				t.Fatalf("Step = %v, but the severity went from %v to %v", changed, before, after)
			}
		}
	})
}

func TestStatusHolder_ReturnsLatest(t *testing.T) {
	var h memory.StatusHolder
	if got := h.Status(); got.Severity != memory.Normal || got.Changes != nil {
		t.Errorf("Status() of the zero StatusHolder = %+v, want normal severity and no changes", got)
	}
	h.Publish(memory.Status{Severity: memory.Low})
	if got := h.Status().Severity; got != memory.Low {
		t.Errorf("severity after Publish = %v, want low", got)
	}
}

// The expected string has one character for each second, "!" for a release and "." otherwise, and a
// space after each call of run.
func TestScavenger_ReleasesOnceAfterEachPeak(t *testing.T) {
	const mib = 1 << 20
	s := memory.NewScavenger(5 * time.Second)
	var got strings.Builder
	allocated := uint64(0)
	step := func(i int, grown uint64) {
		allocated += grown
		if s.Step(allocated, 4*mib, stepTime(i)) {
			got.WriteString("!")
		} else {
			got.WriteString(".")
		}
	}
	i := 0
	run := func(seconds int, perSecond uint64) {
		for range seconds {
			step(i, perSecond)
			i++
		}
		got.WriteString(" ")
	}
	run(3, 0)
	run(4, 50*mib)
	run(10, mib/100) // idle, except for monitoring
	run(10, 0)
	run(1, 5*mib) // too little to be worth a release
	run(10, 0)
	run(1, 5*mib) // enough, together with the previous allocation
	run(8, 0)
	run(20, 5*mib) // never idle
	run(4, 0)
	s.MarkReleased() // memory was released for another reason
	run(8, 0)
	want := "... .... ....!..... .......... . .......... . ....!... .................... .... ........ "
	if got.String() != want {
		t.Errorf("\n got %s\nwant %s", got.String(), want)
	}
}

func TestAllocatedBytes_Grows(t *testing.T) {
	before := memory.AllocatedBytes()
	sink = make([]byte, 1<<20)
	if grown := memory.AllocatedBytes() - before; grown < 1<<20 {
		t.Errorf("AllocatedBytes grew by %d, want at least 1 MiB", grown)
	}
}

// sink keeps the compiler from optimizing away the allocations and reads of tests.
var sink []byte

func TestScavenger_RarelyReleasesGarbageOfMonitoring(t *testing.T) {
	s := memory.NewScavenger(5 * time.Second)
	releases := 0
	for i := range 300 {
		if s.Step(uint64(i)<<20, 4<<20, stepTime(i)) {
			releases++
		}
	}
	if releases != 3 {
		t.Errorf("%d releases in five minutes at 1 MiB/s, want 3", releases)
	}
}

// Monitoring many databases allocates in bursts, which are small compared with the heap.
func TestScavenger_IgnoresSmallPeaksOfLargeHeap(t *testing.T) {
	const liveBytes = 200 << 20
	f := func(burstBytes uint64, want int) {
		t.Helper()
		s := memory.NewScavenger(5 * time.Second)
		releases, allocated := 0, uint64(0)
		for i := range 300 {
			if i%30 == 0 {
				allocated += burstBytes
			}
			if s.Step(allocated, liveBytes, stepTime(i)) {
				releases++
			}
		}
		if releases != want {
			t.Errorf("%d releases in five minutes with %d bytes every 30 s, want %d", releases, burstBytes, want)
		}
	}
	f(10<<20, 3)
	f(60<<20, 10)
}
