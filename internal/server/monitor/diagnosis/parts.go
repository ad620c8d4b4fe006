package diagnosis

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/cpulabel"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// The files of a debug package that package doctor reads.
const (
	HistoryFile      = "metrics.bin"
	SavedHistoryFile = "metrics-saved.bin"
	EventsFile       = "events.json"
	AlertsFile       = "alerts.json"
	// NodesDir has a folder for each node of a cluster package.
	NodesDir = "nodes"
	// ErrorFile explains why the folder of a node is empty or incomplete.
	ErrorFile = "error.txt"
	// ErrorPrefix starts the content of a file that could not be produced.
	ErrorPrefix = "error: "
)

// Part is one file of a debug package. It must expose no documents and no secrets.
type Part struct {
	Name        string
	Description string
	// Read returns the content. It runs concurrently with other parts, and may outlive the request.
	Read func(context.Context) ([]byte, error)
}

// Sink receives the files of a debug package, one at a time. It must not retain content.
type Sink func(name string, content []byte) error

// Collect reads the parts, and passes each to sink when it is complete. A part that fails or times
// out yields its error as content. Collect fails only if sink fails or ctx ends.
func (s *Service) Collect(ctx context.Context, parts []Part, sink Sink) error {
	defer cpulabel.Restore(ctx)
	ctx, cancel := context.WithCancelCause(cpulabel.Set(ctx, cpulabel.Operation, "", "DebugPackage"))
	defer cancel(nil)
	write := serialize(sink, cancel)
	var next, timeouts atomic.Int64
	var workers sync.WaitGroup
	for range min(len(parts), partsRunningMax) {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(parts)) && ctx.Err() == nil; i = next.Add(1) - 1 {
				_ = write(parts[i].Name, s.readPart(ctx, parts[i], &timeouts)) // an error cancels ctx
			}
		})
	}
	workers.Wait()
	return context.Cause(ctx)
}

// serialize makes sink safe for concurrent use. At the first error it calls cancel, and from then on
// only returns that error.
func serialize(sink Sink, cancel context.CancelCauseFunc) Sink {
	turn := make(chan error, 1)
	turn <- nil
	return func(name string, content []byte) error {
		err := <-turn
		if err == nil {
			if err = sink(name, content); err != nil {
				cancel(err)
			}
		}
		turn <- err
		return err
	}
}

// readPart returns the content of a part, or its error as content. It counts a timeout in timeouts.
func (s *Service) readPart(ctx context.Context, part Part, timeouts *atomic.Int64) []byte {
	defer s.acquirePartSlot(ctx)()
	if timeouts.Load() >= partsRunningMax || ctx.Err() != nil {
		return errorContent("skipped, because too many other files timed out")
	}
	ctx, cancel := context.WithTimeout(ctx, partTimeout)
	defer cancel()
	result := make(chan []byte, 1)
	go func() {
		content, err := part.Read(ctx)
		if err != nil {
			content = errorContent(err.Error())
		} else if len(content) > PartBytesMax {
			content = errorContent(fmt.Sprintf("%d bytes exceed the limit of %d", len(content), PartBytesMax))
		}
		result <- content
	}()
	select {
	case content := <-result:
		return content
	case <-ctx.Done():
		timeouts.Add(1)
		return errorContent(fmt.Sprintf("no result within %v", partTimeout))
	}
}

// acquirePartSlot waits until a part may start or ctx ends. The slot is released early if the part
// takes long, because such a part is probably blocked, and must not delay the others.
func (s *Service) acquirePartSlot(ctx context.Context) (release func()) {
	select {
	case s.partSlots <- struct{}{}:
	case <-ctx.Done():
		return func() {}
	}
	timer := time.AfterFunc(partSlotTimeMax, func() { <-s.partSlots })
	return func() {
		if timer.Stop() {
			<-s.partSlots
		}
	}
}

func errorContent(text string) []byte { return []byte(ErrorPrefix + text + "\n") }

// Parts returns the metrics and profiles for one debug package of this node.
func (s *Service) Parts() []Part {
	parts := []Part{
		{HistoryFile, "all metrics of the last 30 minutes, for rookery doctor", func(context.Context) ([]byte, error) {
			return metrics.AppendHistory(nil, s.opts.Metrics(), metrics.Selection{})
		}},
		{"goroutines.txt", "stack traces of all goroutines", func(context.Context) ([]byte, error) {
			return runtimeProfile("goroutine", 1), nil
		}},
		{"heap.pprof", "heap profile", func(context.Context) ([]byte, error) { return runtimeProfile("heap", 0), nil }},
	}
	if s.opts.RingPath != "" {
		parts = append(parts, Part{SavedHistoryFile, "older metrics, also from before a restart", s.readSavedHistory})
	}
	if s.opts.Profiling {
		parts = append(parts,
			Part{"heap-older.pprof", "heap profile from up to 40 minutes ago", s.readOlderHeap},
			Part{"cpu.pprof", "CPU profile of 2 seconds", s.readCPUProfile},
			Part{"cpu.json", "CPU time by index, task, operation and query", s.readCPUReport},
		)
	}
	return parts
}

func (s *Service) readSavedHistory(context.Context) ([]byte, error) {
	return s.ring.readNewest(packagedRecordBytesMax)
}

func (s *Service) readOlderHeap(ctx context.Context) ([]byte, error) {
	for s.baseline.Load() == nil { // The server has just started.
		if !wait(ctx, 100*time.Millisecond) {
			return nil, fault.Errorf(fault.Unavailable, "there is no earlier heap profile yet")
		}
	}
	return s.baseline.Load().profile, nil
}

func (s *Service) readCPUProfile(ctx context.Context) ([]byte, error) {
	p, err := s.profiler.profile(ctx, ProfileDefault)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	err = p.Write(&b)
	return b.Bytes(), err
}

func (s *Service) readCPUReport(ctx context.Context) ([]byte, error) {
	report, err := s.ProfileCPU(ctx, ProfileDefault)
	if err != nil {
		return nil, err
	}
	return json.Marshal(report)
}
