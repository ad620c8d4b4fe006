package client

import (
	"context"
	"net/http"
	"time"
)

// A TraceFunc observes the requests of a [Store], for logging, metrics or distributed tracing. It
// is called before each request is sent to a node, with a context that carries the values of the
// caller's context. If it returns a function, that function is called once with the outcome.
//
// A request that fails over is traced once for each node. The store's own requests, such as those
// for the topology, are traced too, but logins and liveness probes are not. A TraceFunc must be
// safe for concurrent use.
type TraceFunc func(ctx context.Context, request TraceRequest) (done func(TraceResult))

// A TraceRequest describes a request that is about to be sent.
type TraceRequest struct {
	Method string
	URL    string // may contain document IDs
	Query  string // the RQL of a Query, Count or Stream, without the values of its parameters
	// Header contains no credentials. A TraceFunc may add headers such as traceparent, but must not
	// use the map after it has returned.
	Header http.Header
}

// A TraceResult is the outcome of a request.
type TraceResult struct {
	Status   int           // the HTTP status, or 0 if there was no response
	Err      error         // the reason why there was no response
	Duration time.Duration // the time until the response header arrived, or the request failed
}

// sendTraced is like send, but reports the request to Config.Trace.
func (s *Store) sendTraced(req *http.Request, c *call) (*http.Response, error) {
	if s.config.Trace == nil || c.probe {
		return s.send(req, c)
	}
	done := s.config.Trace(req.Context(), TraceRequest{Method: req.Method, URL: req.URL.String(), Query: c.rql, Header: req.Header})
	start := time.Now()
	resp, err := s.send(req, c)
	result := TraceResult{Err: err, Duration: time.Since(start)}
	if err == nil {
		result.Status = resp.StatusCode
	}
	if done != nil {
		done(result)
	}
	return resp, err
}
