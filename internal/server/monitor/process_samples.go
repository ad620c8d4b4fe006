package monitor

import (
	"os"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// ProcessSample holds the memory and CPU usage of the process at one point in time.
type ProcessSample struct {
	At time.Time
	memory.Reading
	AvailableBytes int64 // available on the machine, or to the control group of the process
	CPU            CPUTimes
}

// sampleProcess returns the current memory and CPU usage of the process.
func (s *Service) sampleProcess() ProcessSample {
	sample := ProcessSample{At: s.now().UTC(), Reading: memory.TakeReading(os.DirFS("/")), AvailableBytes: s.memory.Status().AvailableBytes}
	sample.CPU, _ = s.CPUTimes()
	return sample
}

// ProcessSamples returns the samples of the last half hour, oldest first. There are none unless the
// loop that MemoryLoop returns is running.
func (s *Service) ProcessSamples() []ProcessSample {
	list, _ := s.processSamples.Since(0, processSamplesMax, nil)
	return list
}
