package diagnosis

import (
	"bytes"
	"context"
	"runtime/pprof"
	"sync"
	"time"

	"github.com/google/pprof/profile"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// profiler lets concurrent callers share the runtime's CPU profiler, of which a process has only
// one. A profile consists of short segments. One caller records a segment, and all callers that
// arrive meanwhile get a copy. The profiler uses real time, as the runtime does.
type profiler struct {
	mu      sync.Mutex
	current *segment // nil if none is being recorded
}

type segment struct {
	done chan struct{} // closed when the other fields are set
	data bytes.Buffer  // empty if the recording caller gave up before the start
	err  error
}

// profile returns a CPU profile of about the duration d.
func (p *profiler) profile(ctx context.Context, d time.Duration) (*profile.Profile, error) {
	end := time.Now().Add(d)
	var profiles []*profile.Profile
	for len(profiles) == 0 || time.Until(end) >= segmentMin {
		seg := p.joinOrRecord(ctx, end)
		select {
		case <-seg.done:
		case <-ctx.Done():
		}
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case seg.err != nil:
			return nil, seg.err
		case seg.data.Len() == 0:
			continue
		}
		parsed, err := profile.ParseData(seg.data.Bytes())
		if err != nil {
			return nil, err
		}
		profiles = append(profiles, parsed)
	}
	return profile.Merge(profiles)
}

// joinOrRecord returns the segment that is being recorded, or else records one.
func (p *profiler) joinOrRecord(ctx context.Context, end time.Time) *segment {
	p.mu.Lock()
	if seg := p.current; seg != nil {
		p.mu.Unlock()
		return seg
	}
	seg := &segment{done: make(chan struct{})}
	p.current = seg
	p.mu.Unlock()

	seg.record(ctx, end)

	p.mu.Lock()
	defer p.mu.Unlock()
	p.current = nil
	close(seg.done)
	return seg
}

// record profiles the process until about end. It first waits while another server in the process,
// or the embedding program, holds the runtime's profiler.
func (seg *segment) record(ctx context.Context, end time.Time) {
	for start := time.Now(); pprof.StartCPUProfile(&seg.data) != nil; {
		if time.Since(start) > profilerWaitMax {
			seg.err = fault.Errorf(fault.Unavailable, "other code in this process is using the CPU profiler")
			return
		}
		if !wait(ctx, segmentMin/10) {
			return
		}
	}
	defer pprof.StopCPUProfile()
	wait(ctx, min(max(time.Until(end), segmentMin), segmentMax))
}
