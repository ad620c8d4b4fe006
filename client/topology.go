package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// topologyBody is the response to GET /topology.
type topologyBody struct {
	Etag  int64
	Nodes []struct{ URL, Database, ClusterTag, ServerRole string }

	RetryableWrites bool
}

// seedTopology returns the topology that is used until a node has sent one. It consists of the
// configured URLs.
func seedTopology(c Config) topology {
	t := topology{}
	for _, u := range c.URLs {
		t.nodes = append(t.nodes, node{url: u, database: c.Database, role: "Member"})
	}
	return t
}

// ensureTopology fetches the topology unless it is already known. It may be unknown because the
// database did not exist when the store was opened.
func (s *Store) ensureTopology(ctx context.Context) error {
	if s.config.Database == "" {
		return &UsageError{"Config.Database is empty", "set it to the name of a database"}
	}
	if s.nodes.topology().etag > 0 {
		return nil
	}
	return s.refreshTopology(ctx)
}

// refreshTopology fetches the topology, trying the known nodes first and then the configured URLs.
// It stops at the first node that returns a usable topology, denies access, or says that the
// database does not exist.
func (s *Store) refreshTopology(ctx context.Context) error {
	downErr := &NodesDownError{}
	var tried []string
	known := s.nodes.topology().nodes
	for _, n := range append(slices.Clip(known), seedTopology(s.config).nodes...) {
		if containsFold(tried, n.url) {
			continue
		}
		tried = append(tried, n.url)
		t, err := s.fetchTopology(ctx, n)
		if err == nil {
			s.nodes.update(t)
			return nil
		}
		if is[*DatabaseMissingError](err) || is[*AuthorizationError](err) || ctx.Err() != nil {
			return err
		}
		downErr.Failures = append(downErr.Failures, NodeFailure{n.url, err})
	}
	return downErr
}

func containsFold(urls []string, url string) bool {
	for _, u := range urls {
		if strings.EqualFold(u, url) {
			return true
		}
	}
	return false
}

// fetchTopology fetches the topology from one node.
func (s *Store) fetchTopology(ctx context.Context, n node) (topology, error) {
	ctx, cancel := context.WithTimeout(ctx, topologyTimeout)
	defer cancel()
	c := &call{
		method: http.MethodGet, path: "/topology", query: url.Values{"name": {s.config.Database}}, serverWide: true, effect: readOnly,
	}
	resp, err := s.watchedAttempt(ctx, n, c)
	if err != nil {
		return topology{}, err
	}
	var body topologyBody
	if err := json.Unmarshal(resp.body, &body); err != nil {
		return topology{}, &AnswerError{resp.url, err}
	}
	t := topology{etag: body.Etag, retryableWrites: body.RetryableWrites}
	for _, n := range body.Nodes {
		if s.config.requiresTLS() && !isTLS(n.URL) {
			continue // never downgrade a client that was configured for TLS to plain text
		}
		t.nodes = append(t.nodes, node{url: strings.TrimRight(n.URL, "/"), tag: n.ClusterTag, database: n.Database, role: n.ServerRole})
	}
	if t.etag < 1 || len(t.nodes) == 0 {
		return topology{}, &AnswerError{resp.url, errors.New("the topology has no etag or no usable nodes")}
	}
	return t, nil
}

// refreshInBackground starts a topology refresh, unless one is already running. If the refresh
// fails, the old topology stays in use, and the next response triggers another refresh.
func (s *Store) refreshInBackground() {
	if !s.refreshing.CompareAndSwap(false, true) {
		return
	}
	started := s.goroutines.Start(func(ctx context.Context) {
		defer s.refreshing.Store(false)
		_ = s.refreshTopology(ctx)
	})
	if !started {
		s.refreshing.Store(false)
	}
}

// markNodeFailed marks n as failed, and checks its health in the background until it recovers.
func (s *Store) markNodeFailed(n node) {
	if s.nodes.markFailed(n.url) {
		s.goroutines.Start(func(ctx context.Context) { s.watchHealth(ctx, n) })
	}
}

// watchHealth checks the health of n with exponential backoff. It returns when n is healthy, has
// left the topology, or has served some other request.
func (s *Store) watchHealth(ctx context.Context, n node) {
	delay := healthCheckDelayMin
	timer := time.NewTimer(delay)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		if !s.nodes.isFailed(n.url) {
			return
		}
		removed := !slices.ContainsFunc(s.nodes.topology().nodes, func(m node) bool { return m.url == n.url })
		if removed || s.isHealthy(ctx, n) {
			s.nodes.markHealthy(n.url)
			return
		}
		delay = min(2*delay, healthCheckDelayMax)
		timer.Reset(delay)
	}
}

func (s *Store) isHealthy(ctx context.Context, n node) bool {
	ctx, cancel := context.WithTimeout(ctx, healthCheckTimeout)
	defer cancel()
	resp, err := s.attempt(ctx, n, &call{method: http.MethodGet, path: "/healthcheck", effect: readOnly})
	return err == nil && resp.found()
}
