package workload

import (
	"sync"
	"time"
)

// memorySampler periodically samples the anonymous memory of this process, and tracks its peak.
type memorySampler struct {
	quit    chan struct{}
	running sync.WaitGroup
	peak    int64
	known   bool
}

// memorySampleInterval is the time between samples. A sample takes a few microseconds.
const memorySampleInterval = 20 * time.Millisecond

// startMemorySampler starts a goroutine that samples memory until stop is called.
func startMemorySampler() *memorySampler {
	w := &memorySampler{quit: make(chan struct{})}
	w.running.Go(func() {
		ticker := time.NewTicker(memorySampleInterval)
		defer ticker.Stop()
		for {
			bytes, ok := anonymousBytes()
			w.peak, w.known = max(w.peak, bytes), w.known || ok
			select {
			case <-w.quit:
				return
			case <-ticker.C:
			}
		}
	})
	return w
}

// stop stops sampling and returns the peak, or false if the system does not report memory usage.
// The peak excludes mapped files, whose pages are cache and can be evicted.
func (s *memorySampler) stop() (bytes int64, ok bool) {
	close(s.quit)
	s.running.Wait()
	return s.peak, s.known
}
