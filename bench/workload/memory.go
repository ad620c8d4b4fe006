package workload

import (
	"sync"
	"time"
)

// memorySampler periodically samples the anonymous memory of this process, and tracks its peak.
type memorySampler struct {
	quit      chan struct{}
	running   sync.WaitGroup
	peak      int64
	supported bool
}

// memorySampleInterval is the time between samples. A sample takes a few microseconds.
const memorySampleInterval = 20 * time.Millisecond

// startMemorySampler starts a goroutine that samples memory until stop is called.
func startMemorySampler() *memorySampler {
	s := &memorySampler{quit: make(chan struct{})}
	s.running.Go(func() {
		ticker := time.NewTicker(memorySampleInterval)
		defer ticker.Stop()
		for {
			bytes, ok := anonymousBytes()
			s.peak, s.supported = max(s.peak, bytes), s.supported || ok
			select {
			case <-s.quit:
				return
			case <-ticker.C:
			}
		}
	})
	return s
}

// stop stops sampling and returns the peak, or false if the system does not report memory usage.
// The peak excludes mapped files, whose pages are cache and can be evicted.
func (s *memorySampler) stop() (bytes int64, ok bool) {
	close(s.quit)
	s.running.Wait()
	return s.peak, s.supported
}
