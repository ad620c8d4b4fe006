package client

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/rookerydb/rookery/client/internal/liveness"
)

// When a host loses power or its network, connections to it stay open for minutes. The code in this
// file distinguishes such a silent node from a node that is working on a slow request. While a
// request is outstanding, the store sends cheap probes to all nodes. The node is silent if other
// nodes respond to the probe and it does not. See ADR 0061.

// diskHeader is set in the responses of a node whose disk is stalled. Such responses do not count
// as a sign of life, because the node cannot finish a write.
const diskHeader = "Rookery-Disk"

var errSilent = errors.New("the node or its disk does not respond, while other nodes do")

// watchedAttempt is like attempt but fails with errSilent if n turns out to be silent. A request
// that cannot fail over, or a response stream, is abandoned only after a silence of silenceMax.
func (s *Store) watchedAttempt(ctx context.Context, n node, c *call) (*response, error) {
	if !s.failoverEnabled() {
		return s.attempt(ctx, n, c)
	}
	attemptCtx, cancel := context.WithCancelCause(ctx)
	gracePeriod := time.Duration(0)
	if !c.canFailOver() {
		gracePeriod = silenceMax
	}
	stop := s.watchSilence(n, gracePeriod, cancel)
	resp, err := s.attempt(attemptCtx, n, c)
	stop()
	if err == nil && resp.stream != nil {
		stop = func() {}
		if resp.status != http.StatusSwitchingProtocols { // a WebSocket detects silence through its own pings
			stop = s.watchSilence(n, silenceMax, cancel)
		}
		resp.stream = &liveness.Stream{ReadCloser: resp.stream, OnClose: func() { stop(); cancel(nil) }}
		return resp, nil
	}
	if err != nil && errors.Is(context.Cause(attemptCtx), errSilent) {
		err = errSilent
	}
	cancel(nil)
	return resp, err
}

// failoverEnabled reports whether requests are moved from a silent node to another node.
func (s *Store) failoverEnabled() bool {
	return s.config.FailoverTimeout >= 0 && len(s.nodes.topology().nodes) > 1
}

// watchSilence calls cancel once n has been silent for FailoverTimeout, and for at least
// gracePeriod.
func (s *Store) watchSilence(n node, gracePeriod time.Duration, cancel context.CancelCauseFunc) (stop func()) {
	isSilent := func(ctx context.Context) bool { return s.isSilent(ctx, n) }
	watcher := liveness.Watcher{Timeout: s.config.FailoverTimeout, GracePeriod: gracePeriod, IsSilent: isSilent}
	return watcher.Start(s.goroutines, func() { cancel(errSilent) })
}

// isSilent reports whether n is silent, from a recent response or probe, or else by probing n.
func (s *Store) isSilent(ctx context.Context, n node) bool {
	return s.probes.IsSilent(n.url, s.config.FailoverTimeout, func() bool { return s.probe(ctx, n) })
}

// probe sends a liveness probe to all nodes. It reports whether suspect is silent: another node
// responds, and suspect does not within 3/4 of FailoverTimeout or four times the other node's
// latency, whichever is longer. (watchSilence has already waited for the first quarter.)
func (s *Store) probe(ctx context.Context, suspect node) bool {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithTimeout(ctx, healthCheckTimeout+s.config.FailoverTimeout)
	defer cancel()
	start := time.Now()
	wg.Go(func() {
		if s.responds(ctx, suspect) {
			cancel()
		}
	})
	nodes := s.nodes.topology().nodes
	peerLatency := make(chan time.Duration, len(nodes)) // buffered for all senders; only the first value is read
	for _, n := range nodes {
		if n.url != suspect.url {
			wg.Go(func() {
				if s.responds(ctx, n) {
					peerLatency <- time.Since(start)
				}
			})
		}
	}
	select {
	case latency := <-peerLatency:
		return sleep(ctx, max(s.config.FailoverTimeout*3/4, 4*latency)-latency) == nil && !s.probes.RespondedSince(suspect.url, start)
	case <-ctx.Done():
		return false
	}
}

// responds reports whether n sends any response to a request that needs neither a database nor the
// cluster. An error response counts, but a successful one with diskHeader does not.
func (s *Store) responds(ctx context.Context, n node) bool {
	resp, err := s.attempt(ctx, n, &call{method: http.MethodGet, path: "/build/version", serverWide: true, effect: readOnly, probe: true})
	return err == nil && resp.header.Get(diskHeader) == "" || is[*ServerError](err)
}
