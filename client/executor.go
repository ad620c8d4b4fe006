package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"strconv"

	"github.com/rookerydb/rookery/client/internal/httpcache"
	"github.com/rookerydb/rookery/client/internal/requestbody"
)

// protocolVersion is the version of the wire protocol that this client speaks.
const protocolVersion = "5.4.0"

// do sends c to a node. If the node fails and repeating the request is safe, do tries the next one.
// It fails with ctx.Err() or with one of this package's errors.
//
// Every request of a Session or Store takes this path: do chooses a node (nodes.go), watchedAttempt
// detects whether that node stops responding (silence.go), and attempt consults the cache and sends
// the request.
func (s *Store) do(ctx context.Context, c *call) (*response, error) {
	if s.goroutines.IsClosed() {
		return nil, ErrClosed
	}
	if !c.serverWide {
		if err := s.ensureTopology(ctx); err != nil {
			return nil, err
		}
	}
	var triedURLs []string
	var diskFullErr error // error from the first node whose disk was full
	downErr := &NodesDownError{}
	for {
		if err := ctx.Err(); err != nil {
			return nil, err // checked before sending, so this attempt has written nothing
		}
		if c.write != nil && c.write.expired() {
			return nil, c.write.uncertainErr
		}
		n, ok := s.nodes.next(c.route, triedURLs)
		if c.node != "" {
			n, ok = node{url: c.node, database: s.config.Database}, len(triedURLs) == 0
		}
		if !ok && diskFullErr != nil {
			return nil, diskFullErr
		}
		if !ok {
			return nil, downErr
		}
		triedURLs = append(triedURLs, n.url)
		resp, err := s.watchedAttempt(ctx, n, c)
		if err == nil {
			s.nodes.markHealthy(n.url)
			return resp, nil
		}
		if c.upload != nil && len(downErr.Failures) > 0 && is[*UsageError](err) {
			return nil, downErr // the previous attempt consumed the body, which cannot be replayed
		}
		if s.canRetryDiskFull(c, err) {
			s.markNodeFailed(n)
			diskFullErr = cmp.Or(diskFullErr, err)
		} else if err := s.handleFailure(ctx, n, c, err); err != nil {
			return nil, err
		}
		downErr.Failures = append(downErr.Failures, NodeFailure{n.url, err})
	}
}

// roundTrip sends req with the store's HTTP client. If c has an upload, roundTrip uses it as the
// request body, and guarantees that the upload is not read after roundTrip returns.
func (s *Store) roundTrip(req *http.Request, c *call) (*http.Response, error) {
	if c.noRedirect {
		direct := *s.config.HTTPClient
		direct.CheckRedirect = refuseRedirect
		return direct.Do(req)
	}
	u := c.upload
	if u == nil {
		return s.config.HTTPClient.Do(req)
	}
	in, err := u.open()
	if err != nil {
		return nil, err
	}
	body := requestbody.Borrow(in, u.abort)
	req.Body, req.ContentLength = body, -1
	req.Header.Set("Content-Type", u.contentType)
	resp, err := s.config.HTTPClient.Do(req)
	if readErr := body.Release(); err != nil && readErr != nil {
		return nil, &ContentError{readErr} // the server got an incomplete body, so it applies nothing
	}
	return resp, err
}

// handleFailure returns nil if the next node should be tried after sending c to n failed with err,
// and otherwise the error to report. Status 425 (Too Early) means that n is healthy, but lacks the
// session's writes, or lacks the receipt of a retried write that another node may have applied.
func (s *Store) handleFailure(ctx context.Context, n node, c *call, err error) error {
	status := 0
	if e, ok := errors.AsType[*ServerError](err); ok {
		status = e.Status
	}
	switch {
	case status == http.StatusGone: // the database has moved away from this node
		return s.refreshTopology(ctx)
	case status == http.StatusTooEarly:
		return nil
	case status != 0 && !isNodeDownStatus(status), is[*DatabaseMissingError](err), is[*AnswerError](err), isCallerError(err):
		if c.write != nil && !is[*loginError](err) {
			c.write.recordFinalError(n, err)
		}
		return err
	case ctx.Err() == nil:
		s.markNodeFailed(n)
	}
	if c.effect == nonIdempotent && mayHaveArrived(status, err) {
		if c.write == nil {
			return &UncertainError{URL: n.url, Err: err}
		}
		c.write.recordUncertain(n, err)
	}
	return ctx.Err()
}

// canRetryDiskFull reports whether a node rejected c for lack of disk space and c can be sent to
// another node. The retry is safe because a rejected write has changed nothing, and a cluster
// command has a request ID.
func (s *Store) canRetryDiskFull(c *call, err error) bool {
	e, ok := errors.AsType[*ServerError](err)
	return ok && e.Class() == "DiskFullException" && c.node == "" && (c.upload == nil || c.upload.rewindable) &&
		len(s.nodes.topology().nodes) > 1
}

// isCallerError reports whether err occurred before anything was sent, or came from a reader that
// the caller supplied.
func isCallerError(err error) bool { return is[*UsageError](err) || is[*ContentError](err) }

// isNodeDownStatus reports whether an HTTP status indicates a problem with the node rather than
// with the request.
func isNodeDownStatus(status int) bool {
	switch status {
	case http.StatusRequestTimeout, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return false
}

// mayHaveArrived reports whether a request that failed with the given status and error may have
// been executed. Status 503 means that the node refused the request, and 408 that it did not
// receive all of it (RFC 9110, section 15.5.9). After a 502 or 504 from a proxy, or a broken
// connection, the outcome is unknown.
func mayHaveArrived(status int, err error) bool {
	if is[*loginError](err) {
		return false
	}
	switch status {
	case http.StatusServiceUnavailable, http.StatusRequestTimeout:
		return false
	case 0:
		op, ok := errors.AsType[*net.OpError](err)
		return !ok || op.Op != "dial"
	}
	return true
}

func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

// attempt sends c to one node, using the cache if c is cacheable. The status of a returned response
// is below 300, or, for a read, 304 or 404.
func (s *Store) attempt(ctx context.Context, n node, c *call) (*response, error) {
	address := c.url(n)
	req, err := s.newRequest(ctx, c, address)
	if err != nil {
		return nil, err
	}
	var cached httpcache.Entry
	if c.cacheable {
		if cached, _ = s.cache.Get(c.cacheKey(address)); cached.ETag != "" {
			req.Header.Set("If-None-Match", cached.ETag)
		}
	}
	resp, err := s.sendTraced(req, c) //nolint:bodyclose // read or the reader of the stream closes the body
	if err != nil {
		return nil, err
	}
	if resp.Header.Get(diskHeader) == "" {
		s.probes.RecordResponse(n.url)
	}
	s.refreshTopologyIfAsked(resp.Header)
	result, err := s.readResponse(c, n, address, resp)
	if err != nil {
		return nil, err
	}
	if !c.cacheable {
		return result, nil
	}
	if result.status == http.StatusNotModified {
		result.status, result.body = http.StatusOK, cached.Body
		return result, nil
	}
	if etag := result.header.Get("ETag"); etag != "" && result.found() {
		s.cache.Put(c.cacheKey(address), httpcache.Entry{ETag: etag, Body: result.body})
	}
	return result, nil
}

func (s *Store) newRequest(ctx context.Context, c *call, address string) (*http.Request, error) {
	var body io.Reader
	if c.body != nil {
		body = bytes.NewReader(c.body)
	}
	req, err := http.NewRequestWithContext(ctx, c.method, address, body)
	if err != nil {
		return nil, &UsageError{"request " + address, err.Error()}
	}
	if c.body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	req.Header.Set("Raven-Client-Version", protocolVersion)
	req.Header.Set("User-Agent", "rookery-go-client/"+protocolVersion)
	if c.ifNoneMatch != "" {
		req.Header.Set("If-None-Match", `"`+c.ifNoneMatch+`"`)
	}
	if c.snapshot != "" {
		req.Header.Set(snapshotHeader, c.snapshot)
	}
	if c.write != nil {
		c.write.setHeaders(req.Header)
	}
	if c.minPosition != "" {
		req.Header.Set(afterHeader, c.minPosition)
	}
	maps.Copy(req.Header, c.header)
	if index := s.raftIndex.Load(); index > 0 && !c.probe {
		req.Header.Set("Known-Raft-Index", strconv.FormatInt(index, 10))
	}
	if !c.serverWide {
		req.Header.Set("Topology-Etag", `"`+strconv.FormatInt(s.nodes.topology().etag, 10)+`"`)
	}
	if c.effect == readOnly {
		// This header allows net/http to retry the request if a reused connection turns out to be
		// closed. A header with a nil value is not sent.
		req.Header["Idempotency-Key"] = nil
	}
	return req, nil
}

// refreshTopologyIfAsked starts a refresh if a response says that the topology is outdated.
func (s *Store) refreshTopologyIfAsked(h http.Header) {
	if h.Get("Refresh-Topology") != "" {
		s.refreshInBackground()
	}
}

// readResponse converts resp to a response or a typed error. It closes the body unless the body is
// returned as a stream.
func (s *Store) readResponse(c *call, n node, address string, resp *http.Response) (*response, error) {
	result := &response{status: resp.StatusCode, header: resp.Header, url: address, node: n.url}
	isReadResult := c.effect == readOnly && (result.status == http.StatusNotFound || result.status == http.StatusNotModified)
	failed := result.status >= 300 && !isReadResult
	if c.stream && !failed {
		result.stream = resp.Body
		return result, nil
	}
	defer func() { _ = resp.Body.Close() }()
	limit := int64(responseBytesMax)
	if failed {
		limit = errorBytesMax
	}
	body, err := readAll(resp, limit)
	switch {
	case failed:
		return nil, serverError(result.status, result.header, body, address, n.tag)
	case err != nil:
		return nil, err
	case int64(len(body)) > limit:
		return nil, &AnswerError{address, fmt.Errorf("more than %d bytes: stream it instead", limit)}
	case !result.found() && hasErrorClass(body):
		return nil, serverError(result.status, result.header, body, address, n.tag)
	}
	result.body = body
	return result, nil
}

// hasErrorClass reports whether body names an error class. That distinguishes a 404 error, such as
// for an unknown route, from a 404 for a missing item.
func hasErrorClass(body []byte) bool {
	e, ok := parseErrorBody(body)
	return ok && e.class != ""
}

// preallocBytesMax limits the memory that is allocated up front based on Content-Length.
const preallocBytesMax = 1 << 20

// readAll reads at most limit+1 bytes of the body, so that the caller can detect a longer one.
func readAll(resp *http.Response, limit int64) ([]byte, error) {
	var out bytes.Buffer
	if n := resp.ContentLength; n > 0 {
		out.Grow(int(min(n, preallocBytesMax)) + bytes.MinRead)
	}
	_, err := out.ReadFrom(io.LimitReader(resp.Body, limit+1))
	return out.Bytes(), err
}
