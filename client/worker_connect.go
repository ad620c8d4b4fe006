package client

import (
	"context"
	"errors"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

var errConnectTimeout = errors.New("the node has not accepted the worker in time")

// findOwner tries all nodes repeatedly until the node that owns the subscription accepts the
// worker.
func (w *worker) findOwner(ctx context.Context) (*connection, error) {
	start, lastReported := time.Now(), time.Now()
	for {
		c, err := w.tryNodes(ctx)
		switch limit := w.options.GiveUpAfter; {
		case err == nil:
			return c, nil
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case isFatal(err), limit > 0 && time.Since(start) >= limit:
			return nil, err
		}
		if time.Since(lastReported) >= workerPauseMax { // a normal failover is faster, and must not call OnRetry
			lastReported = time.Now()
			w.store.refreshInBackground()
			w.notifyRetry(err)
		}
		if sleep(ctx, min(max(time.Since(start)/10, workerPauseMin), workerPauseMax)) != nil {
			return nil, context.Cause(ctx)
		}
	}
}

// tryNodes tries each node once, starting with the presumed owner, but skips nodes that were silent
// within silentNodeBackoff. It continues even after a node redirects to a dead owner, because the
// redirecting node may be cut off from the others.
func (w *worker) tryNodes(ctx context.Context) (*connection, error) {
	if err := w.store.ensureTopology(ctx); err != nil {
		return nil, err
	}
	downErr := &NodesDownError{}
	var tried []string
	for address, at := range w.silentSince {
		if time.Since(at) < silentNodeBackoff {
			tried, downErr.Failures = append(tried, address), append(downErr.Failures, NodeFailure{address, errSilent})
		}
	}
	for ctx.Err() == nil {
		n, ok := w.store.nodes.next(route{preferredURL: w.presumedOwner}, tried)
		if !ok {
			break
		}
		tried = append(tried, n.url)
		c, err := w.connect(ctx, n)
		if err == nil {
			w.presumedOwner = n.url
			w.store.nodes.markHealthy(n.url)
			return c, nil
		}
		mayBeOwnStaleConnection := is[*SubscriptionInUseError](err) && !w.lostAt.IsZero() && time.Since(w.lostAt) < staleConnectionMax
		if ctx.Err() != nil || isFatal(err) && !mayBeOwnStaleConnection {
			return nil, err
		}
		w.recordFailure(n, err)
		downErr.Failures = append(downErr.Failures, NodeFailure{n.url, err})
	}
	return nil, downErr
}

// recordFailure uses an error from n to update the choice of the next node.
func (w *worker) recordFailure(n node, err error) {
	if redirect, ok := errors.AsType[*redirectError](err); ok {
		w.followRedirect(redirect.location)
		return
	}
	if errors.Is(err, errSilent) {
		w.silentSince[n.url] = time.Now()
	}
	if errors.Is(err, errConnectTimeout) { // the node may have accepted the worker just as the timeout expired
		w.lostAt = time.Now()
	} else if e, ok := errors.AsType[*ServerError](err); !ok {
		w.store.markNodeFailed(n)
	} else if e.Status == http.StatusGone {
		w.store.refreshInBackground()
	}
}

// followRedirect sets the presumed owner to the node of the topology that address refers to.
// Addresses outside the topology are never contacted, so they never receive credentials.
func (w *worker) followRedirect(address string) {
	if address == "" {
		return
	}
	for _, n := range w.store.nodes.topology().nodes {
		if strings.HasPrefix(strings.ToLower(address)+"/", strings.ToLower(n.url)+"/") {
			w.presumedOwner = n.url
			return
		}
	}
	w.store.refreshInBackground()
}

// connect opens the stream from one node. The stream outlives ctx, so that a batch that has been
// handled can still be acknowledged.
func (w *worker) connect(ctx context.Context, n node) (*connection, error) {
	streamCtx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, func() { cancel(context.Cause(ctx)) })()
	gracePeriod, timeout := time.Duration(0), workerConnectTimeout
	if w.options.Strategy == WaitForFree { // a standby may wait for days, so use no timeout and fewer probes
		gracePeriod, timeout = silentNodeBackoff, math.MaxInt64
	}
	// The node of the lost connection may be cut off from the cluster, and would then keep the
	// worker waiting while it tries to rejoin. Give the first attempt on that node a short timeout.
	if n.url == w.lostNodeURL && w.store.failoverEnabled() {
		w.lostNodeURL, timeout = "", w.store.config.FailoverTimeout
	}
	defer time.AfterFunc(timeout, func() { cancel(errConnectTimeout) }).Stop()
	defer w.store.watchSilenceIfFailover(n, gracePeriod, cancel)()
	resp, err := w.store.attempt(streamCtx, n, &call{
		method: http.MethodPost, path: "/subscriptions/stream", query: w.query(), effect: idempotent, stream: true, noRedirect: true,
		header: http.Header{"Accept-Encoding": {"identity"}},
	})
	if err != nil {
		if streamCtx.Err() != nil {
			err = context.Cause(streamCtx)
		}
		cancel(nil)
		return nil, err
	}
	c := &connection{store: w.store, subscription: w.name, node: n, url: resp.url, cancel: cancel}
	c.start(streamCtx, resp.stream)
	return c, nil
}

func (w *worker) query() url.Values {
	o := &w.options
	query := url.Values{"name": {w.name}, "ack": {"explicit"}, "workerId": {o.ID}}
	if o.Strategy != "" {
		query.Set("strategy", string(o.Strategy))
	}
	if o.MaxDocs != 0 {
		query.Set("maxDocs", strconv.Itoa(o.MaxDocs))
	}
	if o.CloseWhenNoDocsLeft {
		query.Set("closeWhenNoDocsLeft", "true")
	}
	return query
}

// watchSilenceIfFailover is like watchSilence but does nothing if failover is disabled.
func (s *Store) watchSilenceIfFailover(n node, gracePeriod time.Duration, cancel context.CancelCauseFunc) (stop func()) {
	if !s.failoverEnabled() {
		return func() {}
	}
	return s.watchSilence(n, gracePeriod, cancel)
}
