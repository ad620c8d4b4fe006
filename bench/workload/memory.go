package workload

import (
	"sync"
	"time"
)

// memorySampler periodically samples the anonymous memory of this process, and tracks its peak.
type memoryWatch struct {
	quit    chan struct{}
	running sync.WaitGroup
	most    int64
	known   bool
}

// memorySampleInterval is the time between samples. A sample takes a few microseconds.
const memoryEvery = 20 * time.Millisecond

// startMemorySampler starts a goroutine that samples memory until stop is called.
func watchMemory() *memoryWatch {
	w := &memoryWatch{quit: make(chan struct{})}
	w.running.Go(func() {
		clock := time.NewTicker(memoryEvery)
		defer clock.Stop()
		for {
			bytes, ok := anonymousBytes()
			w.most, w.known = max(w.most, bytes), w.known || ok
			select {
			case <-w.quit:
				return
			case <-clock.C:
			}
		}
	})
	return w
}

// stop stops sampling and returns the peak, or false if the system does not report memory usage.
// The peak excludes mapped files, whose pages are cache and can be evicted.
func (w *memoryWatch) stop() (bytes int64, ok bool) {
	close(w.quit)
	w.running.Wait()
	return w.most, w.known
}
