package compression

import "sync"

// background manages the training goroutine. The goroutine exists only while there is something to
// train, because most databases rarely need it.
type background struct {
	mu      sync.Mutex // guards the fields below, except done
	stopped bool
	running bool
	pending bool // training was requested since the goroutine last checked
	done    sync.WaitGroup
}

// scheduleTraining makes the training goroutine train a dictionary for each name that has enough
// samples, and starts the goroutine if necessary.
func (s *Service) scheduleTraining() {
	b := &s.background
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.stopped || s.opts.ManualTraining || s.opts.ReadOnly {
		return
	}
	b.pending = true
	if !b.running {
		b.running = true
		b.done.Go(s.runTrainer)
	}
}

// shouldContinue consumes the pending request for training, if any, and reports whether the
// goroutine should run another round for it. If not, it marks the goroutine as exited.
func (b *background) shouldContinue() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.running = b.pending && !b.stopped
	b.pending = false
	return b.running
}

func (b *background) isStopped() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.stopped
}

// stop waits for the goroutine, and prevents new ones from starting.
func (b *background) stop() {
	b.mu.Lock()
	b.stopped = true
	b.mu.Unlock()
	b.done.Wait()
}

func (s *Service) runTrainer() {
	for s.background.shouldContinue() {
		if _, err := s.Train(); err != nil {
			s.opts.Logger.Warn("failed to train dictionary", "dir", s.opts.Dir, "err", err)
		}
	}
}
