package memory

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// A server that only reads keeps a few megabytes alive, so Go would collect after each few megabytes of requests, hundreds of times a second, and each time look at the
// stacks of all connections. A floor under the heap lets it collect less often for as long as the heap is small, and changes nothing once it is large.

const (
	floorShare    = 64 // of the limit: 8 MiB on a board with 512 MB
	floorBytesMax = 32 << 20
	// goFloorBytes is the least heap at which Go collects, at 100 percent. It grows with the percentage.
	goFloorBytes = 4 << 20
)

// RaiseFloor keeps the collector from running before the heap has reached a share of the limit, for the life of the process. An operator's own GOGC is left alone.
func RaiseFloor(l Limit) {
	if os.Getenv("GOGC") != "" {
		return
	}
	f := &floor{bytes: floorBytesMax, percent: 100}
	if l.Bytes > 0 {
		f.bytes = min(f.bytes, uint64(l.Bytes)/floorShare)
	}
	f.adjust()
}

type floor struct {
	bytes   uint64
	percent int
}

// adjust sets the percentage for what is alive now, and has itself called after the next collection.
func (f *floor) adjust() {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"}}
	metrics.Read(sample)
	if percent := percentFor(f.bytes, sample[0].Value.Uint64()+sample[1].Value.Uint64()+sample[2].Value.Uint64()); percent != f.percent {
		f.percent = percent
		debug.SetGCPercent(percent)
	}
	runtime.AddCleanup(new(*floor), (*floor).adjust, f)
}

// percentFor returns the GOGC with which a heap of live bytes is collected at about floor, in steps of 100: setting it stops the world.
func percentFor(floor, live uint64) int {
	return 100 * int(max(1, min(floor/goFloorBytes, floor/max(live, 1)-min(1, floor/max(live, 1)))))
}
