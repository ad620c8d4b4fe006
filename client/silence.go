package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"
)

// A host that loses power or its network leaves connections open for minutes. This file tells such a node from one that works on a slow request; see ADR 0061.

// diskHeader is in the responses of a node whose disk hangs. They are no sign of life: it will not finish a write.
const diskHeader = "Rookery-Disk"

var errSilent = errors.New("the node or its disk does not respond, while other nodes do")

// watchedAttempt is attempt that ends when n turns out to be silent.
func (s *Store) watchedAttempt(ctx context.Context, n node, c *call) (*answer, error) {
	if !s.failsOver() {
		return s.attempt(ctx, n, c)
	}
	watched, cancel := context.WithCancelCause(ctx)
	patience := time.Duration(0)
	if !c.canMove() {
		patience = silenceMax
	}
	stop := s.watchSilence(n, patience, cancel)
	a, err := s.attempt(watched, n, c)
	stop()
	if err == nil && a.stream != nil {
		stop = func() {}
		if a.status != http.StatusSwitchingProtocols { // a WebSocket has pings
			stop = s.watchSilence(n, silenceMax, cancel)
		}
		a.stream = &watchedStream{a.stream, func() { stop(); cancel(nil) }}
		return a, nil
	}
	if err != nil && errors.Is(context.Cause(watched), errSilent) {
		err = errSilent
	}
	cancel(nil)
	return a, err
}

// failsOver tells whether a silent node is left for another one.
func (s *Store) failsOver() bool {
	return s.config.FailoverTimeout >= 0 && len(s.nodes.topology().nodes) > 1
}

// watchedStream ends the watch of a request with its body.
type watchedStream struct {
	io.ReadCloser
	done func()
}

func (w *watchedStream) Close() error {
	defer w.done()
	return w.ReadCloser.Close()
}

// Write is for the body of an upgraded connection.
func (w *watchedStream) Write(p []byte) (int, error) {
	if to, ok := w.ReadCloser.(io.Writer); ok {
		return to.Write(p)
	}
	return 0, errors.ErrUnsupported
}

// watchSilence calls cancel once n has been silent for FailoverTimeout, and for patience at least. It starts no goroutine for a quick request.
func (s *Store) watchSilence(n node, patience time.Duration, cancel context.CancelCauseFunc) (stop func()) {
	every, alive, over := max(s.config.FailoverTimeout, patience)/4, time.Now(), make(chan struct{})
	timer := time.AfterFunc(every, func() {
		s.tasks.start(func(ctx context.Context) {
			for {
				if !s.isSilent(ctx, n) {
					alive = time.Now()
				} else if time.Since(alive) >= patience {
					cancel(errSilent)
					return
				}
				select {
				case <-time.After(every):
				case <-over:
					return
				case <-ctx.Done():
					return
				}
			}
		})
	})
	return sync.OnceFunc(func() {
		timer.Stop()
		close(over)
	})
}

// probes is what is known about the signs of life of each node, by URL.
type probes struct {
	mu    sync.Mutex // guards what follows
	heard map[string]time.Time
	last  map[string]*verdict
}

// verdict is the outcome of a probe.
type verdict struct {
	done   chan struct{} // closed when what follows is set
	silent bool
	at     time.Time
}

// hear notes any response of a node.
func (p *probes) hear(url string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.heard[url] = time.Now()
}

func (p *probes) heardSince(url string, t time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.heard[url].After(t)
}

// isSilent probes n, unless it has just responded. Callers share a probe while it runs, and a little longer: requests sent just before its end must not wait for another one.
func (s *Store) isSilent(ctx context.Context, n node) bool {
	p, recently := &s.probes, time.Now().Add(-s.config.FailoverTimeout/2)
	if p.heardSince(n.url, time.Now().Add(-s.config.FailoverTimeout/8)) {
		return false
	}
	p.mu.Lock()
	v := p.last[n.url]
	if v != nil && (v.at.IsZero() || v.silent && v.at.After(recently) && v.at.After(p.heard[n.url])) {
		p.mu.Unlock()
		<-v.done
		return v.silent
	}
	v = &verdict{done: make(chan struct{})}
	p.last[n.url] = v
	p.mu.Unlock()
	defer close(v.done)
	silent := s.probe(ctx, n)
	p.mu.Lock()
	defer p.mu.Unlock()
	v.silent, v.at = silent, time.Now()
	return silent
}

// probe asks all nodes for a sign of life. It is true if another node gives one and the suspect does not.
func (s *Store) probe(ctx context.Context, suspect node) bool {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithTimeout(ctx, healthCheckTimeout+s.config.FailoverTimeout)
	defer cancel()
	begun := time.Now()
	asking.Go(func() {
		if s.responds(ctx, suspect) {
			cancel()
		}
	})
	others := s.nodes.topology().nodes
	witness := make(chan time.Duration, len(others)) // room for all: only the first is read
	for _, n := range others {
		if n.url != suspect.url {
			asking.Go(func() {
				if s.responds(ctx, n) {
					witness <- time.Since(begun)
				}
			})
		}
	}
	select {
	case took := <-witness:
		return sleep(ctx, max(s.config.FailoverTimeout*3/4, 4*took)-took) == nil && !s.probes.heardSince(suspect.url, begun)
	case <-ctx.Done():
		return false
	}
}

// responds tells whether n sends any response to a request that needs neither a database nor the cluster.
func (s *Store) responds(ctx context.Context, n node) bool {
	a, err := s.attempt(ctx, n, &call{method: http.MethodGet, path: "/build/version", serverWide: true, effect: reads, probe: true})
	return err == nil && a.header.Get(diskHeader) == "" || is[*ServerError](err)
}
