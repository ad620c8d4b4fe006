package client

import (
	"crypto/sha256"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Headers of retryable writes; see docs/reference/http/README.md.
const (
	writeIDHeader  = "Rookery-Write-Id"
	triedHeader    = "Rookery-Tried-Nodes"
	positionHeader = "Rookery-Position"
	afterHeader    = "Rookery-After"
)

// A writeID identifies a write, so that nodes recognize it when it is retried. A node stores the
// response to each such write as a receipt, and answers a retry from the receipt instead of
// applying the write again.
type writeID struct {
	writer  string
	number  uint64
	started time.Time

	uncertainTags []string        // tags of the nodes that may have applied the write
	uncertainErr  *UncertainError // error from the first of those nodes; nil if there is none
}

func (w *writeID) setHeaders(h http.Header) {
	h.Set(writeIDHeader, w.writer+"/"+strconv.FormatUint(w.number, 10))
	if len(w.uncertainTags) > 0 {
		h.Set(triedHeader, strings.Join(w.uncertainTags, ","))
	}
}

// recordUncertain records an attempt on n that failed but may have been applied.
func (w *writeID) recordUncertain(n node, err error) {
	if w.uncertainErr == nil {
		w.uncertainErr = &UncertainError{URL: n.url, Err: err}
	}
	if !slices.Contains(w.uncertainTags, n.tag) {
		w.uncertainTags = append(w.uncertainTags, n.tag)
	}
}

// recordFinalError records an error from n after which no other node is tried.
func (w *writeID) recordFinalError(n node, err error) {
	switch {
	case is[*TimeoutError](err), is[*AnswerError](err):
		// The write may have committed: it timed out waiting for replicas, or its response was unreadable.
		w.recordUncertain(n, err)
	case is[*ConcurrencyError](err), is[*UniqueError](err), is[*ScriptError](err):
		// The node evaluated the write instead of replaying a receipt, so no earlier attempt was
		// applied there.
		if w.uncertainTags = slices.DeleteFunc(w.uncertainTags, func(tag string) bool { return tag == n.tag }); len(w.uncertainTags) == 0 {
			w.uncertainErr = nil
		}
	}
}

// expired reports whether the nodes may have dropped the receipt of an earlier attempt. It uses the
// wall clock, which advances while the machine is suspended.
func (w *writeID) expired() bool {
	return w.uncertainErr != nil && time.Since(w.started.Round(0)) > retryWindow
}

// asUncertain returns the error to report for a write that failed with err after an earlier attempt
// may have been applied. A rejection then no longer proves that nothing was written: the earlier
// attempt may be the cause of a *ConcurrencyError, on which Transact would repeat the transaction.
// asUncertain turns such errors into an *UncertainError.
func (w *writeID) asUncertain(err error) error {
	// These errors already leave open whether the write was applied.
	if is[*UncertainError](err) || !is[*NodesDownError](err) && (is[*TimeoutError](err) || is[*AnswerError](err)) {
		return err
	}
	return &UncertainError{URL: w.uncertainErr.URL, Err: &retryError{first: w.uncertainErr.Err, last: err}}
}

// retryError holds the reason why the first attempt of a write got no response, and the error of
// the last retry.
type retryError struct{ first, last error }

func (e *retryError) Error() string { return e.first.Error() + "; retried: " + e.last.Error() }

// Unwrap omits the error of the retry if its type would suggest that nothing was written.
func (e *retryError) Unwrap() []error {
	if is[*ServerError](e.last) || is[*NodesDownError](e.last) || isCallerError(e.last) {
		return []error{e.first}
	}
	return []error{e.first, e.last}
}

// A writerPool allocates write IDs, each a random writer name plus a sequence number. The server
// keeps one receipt per writer, so writers are reused, and there are only as many as there are
// concurrent writes.
type writerPool struct {
	mu   sync.Mutex // guards idle
	idle []*writeID
}

func (p *writerPool) get() *writeID {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) == 0 {
		return &writeID{writer: newRequestID(), number: 1, started: time.Now()}
	}
	w := p.idle[len(p.idle)-1]
	p.idle = p.idle[:len(p.idle)-1]
	*w = writeID{writer: w.writer, number: w.number + 1, started: time.Now()}
	return w
}

func (p *writerPool) put(w *writeID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, w)
}

// A pendingSave records a SaveChanges that failed but may have been applied. If the session saves
// the same commands again, it reuses the write ID or request ID, so they are applied only once.
type pendingSave struct {
	bodyHash  [sha256.Size]byte
	write     *writeID
	requestID string // used instead of write for a cluster-wide save
}

// assignWriteID makes c retryable by giving it a write ID, provided that the database has more than
// one node and the nodes recognize write IDs.
func (s *Store) assignWriteID(c *call) {
	if t := s.nodes.topology(); c.write == nil && t.retryableWrites && len(t.nodes) > 1 {
		c.write = s.writers.get()
	}
}
