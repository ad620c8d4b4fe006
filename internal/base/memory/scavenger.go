package memory

import (
	"runtime/metrics"
	"time"
)

// A Scavenger decides when to return memory to the operating system after a peak: once, after the
// process has been idle for some time. It only decides, and neither reads the clock nor runs the
// garbage collector.
//
// The Go runtime releases memory on its own, but it retains what it expects to need again, and an
// amount of garbage that is too small to trigger a collection can stay for minutes. An idle process
// needs neither.
type Scavenger struct {
	idleTimeout       time.Duration
	busyAt            time.Time // when the allocation rate last exceeded idleBytesPerSecond
	lastStepAt        time.Time
	releasedAt        time.Time // when Step last returned true
	lastAllocated     uint64    // total bytes allocated as of the last step
	bytesSinceRelease uint64    // bytes allocated since memory was last released
	peakBytes         uint64    // the part of bytesSinceRelease that was allocated while busy
	hadPeak           bool
}

// NewScavenger returns a Scavenger that considers the process idle once its allocation rate has
// stayed at or below idleBytesPerSecond for idleTimeout.
func NewScavenger(idleTimeout time.Duration) *Scavenger { return &Scavenger{idleTimeout: idleTimeout} }

// Step takes the total number of bytes that the process has allocated, and the size of its live
// heap. It reports whether memory should be released now.
func (s *Scavenger) Step(allocated, liveBytes uint64, now time.Time) bool {
	if s.lastStepAt.IsZero() {
		s.busyAt, s.lastStepAt = now, now
	}
	grown, elapsed := allocated-s.lastAllocated, now.Sub(s.lastStepAt)
	s.lastAllocated, s.lastStepAt = allocated, now
	s.bytesSinceRelease += grown
	if float64(grown) > elapsed.Seconds()*idleBytesPerSecond {
		s.busyAt = now
		s.peakBytes += grown
	}
	if s.bytesSinceRelease < scavengeBytesMin || now.Sub(s.busyAt) < s.idleTimeout {
		return false
	}
	s.hadPeak = s.peakBytes > liveBytes/peakDivisor
	if !s.hadPeak && now.Sub(s.releasedAt).Abs() < idleScavengeInterval {
		return false // there has been no peak, only the garbage of monitoring
	}
	s.MarkReleased()
	s.releasedAt = now
	return true
}

// HadPeak reports whether the release that Step has just requested follows a peak, as opposed to
// being the periodic release of an idle process.
func (s *Scavenger) HadPeak() bool { return s.hadPeak }

// MarkReleased records that the caller has released memory without being asked to by Step, for
// example because memory was low.
func (s *Scavenger) MarkReleased() { s.bytesSinceRelease, s.peakBytes = 0, 0 }

// AllocatedBytes returns the total number of bytes that the process has allocated on the heap since
// it started.
func AllocatedBytes() uint64 { return readRuntimeBytes("/gc/heap/allocs:bytes") }

// LiveBytes returns the size of the heap objects that the last garbage collection found in use.
func LiveBytes() uint64 { return readRuntimeBytes("/gc/heap/live:bytes") }

func readRuntimeBytes(name string) uint64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
