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

// Headers of retryable writes; see docs/http.md.
const (
	writeIDHeader  = "Rookery-Write-Id"
	triedHeader    = "Rookery-Tried-Nodes"
	positionHeader = "Rookery-Position"
	afterHeader    = "Rookery-After"
)

// writeID names a write, so that nodes recognise it when it is sent again.
type writeID struct {
	writer string
	number uint64
	begun  time.Time

	tried []string        // tags of the nodes that may have applied it
	doubt *UncertainError // of the first of them
}

func (w *writeID) setHeaders(h http.Header) {
	h.Set(writeIDHeader, w.writer+"/"+strconv.FormatUint(w.number, 10))
	if len(w.tried) > 0 {
		h.Set(triedHeader, strings.Join(w.tried, ","))
	}
}

// mayBeOn notes an attempt that failed and may have been applied all the same.
func (w *writeID) mayBeOn(n node, err error) {
	if w.doubt == nil {
		w.doubt = &UncertainError{URL: n.url, Err: err}
	}
	if !slices.Contains(w.tried, n.tag) {
		w.tried = append(w.tried, n.tag)
	}
}

// noteFinal notes an error after which no other node is asked.
func (w *writeID) noteFinal(n node, err error) {
	switch {
	case is[*TimeoutError](err), is[*AnswerError](err): // such as a write that is committed, and has waited for replicas in vain
		w.mayBeOn(n, err)
	case is[*ConcurrencyError](err), is[*ScriptError](err): // the node has run the write, so it has no receipt of an earlier attempt
		if w.tried = slices.DeleteFunc(w.tried, func(tag string) bool { return tag == n.tag }); len(w.tried) == 0 {
			w.doubt = nil
		}
	}
}

// expired tells whether nodes may have dropped the receipt of an earlier attempt. It goes by the wall clock, which also runs while the machine sleeps.
func (w *writeID) expired() bool {
	return w.doubt != nil && time.Since(w.begun.Round(0)) > retryWindow
}

// explain returns the error of a write that failed with err. After an attempt that may have been applied, no refusal means that nothing was written:
// a *ConcurrencyError may be the write's own doing, and Transact would run it again.
func (w *writeID) explain(err error) error {
	if is[*UncertainError](err) || !is[*NodesDownError](err) && (is[*TimeoutError](err) || is[*AnswerError](err)) { // these claim no such thing
		return err
	}
	return &UncertainError{URL: w.doubt.URL, Err: &retryError{first: w.doubt.Err, last: err}}
}

// retryError tells why the first attempt of a write has no answer, and why retries did not help.
type retryError struct{ first, last error }

func (e *retryError) Error() string { return e.first.Error() + "; retried: " + e.last.Error() }

// Unwrap hides what nodes said to the retries, as their types would claim that nothing was written.
func (e *retryError) Unwrap() []error {
	if is[*ServerError](e.last) || is[*NodesDownError](e.last) || isCallers(e.last) {
		return []error{e.first}
	}
	return []error{e.first, e.last}
}

// writers hands out write IDs. Servers keep one receipt for each writer, so writers are reused: there are as many as writes at a time.
type writers struct {
	mu   sync.Mutex // guards idle
	idle []*writeID
}

func (p *writers) take() *writeID {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) == 0 {
		return &writeID{writer: requestID(), number: 1, begun: time.Now()}
	}
	w := p.idle[len(p.idle)-1]
	p.idle = p.idle[:len(p.idle)-1]
	*w = writeID{writer: w.writer, number: w.number + 1, begun: time.Now()}
	return w
}

func (p *writers) give(w *writeID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, w)
}

// pendingSave is a SaveChanges that failed and may have been applied. The same batch is sent again under the same ID.
type pendingSave struct {
	sum       [sha256.Size]byte // of its commands
	write     *writeID
	requestID string // instead of write, if it is cluster-wide
}

// retryable makes c a write that may be sent again, if the database has other nodes to send it to, and these recognise it.
func (s *Store) retryable(c *call) {
	if t := s.nodes.topology(); c.write == nil && t.retryableWrites && len(t.nodes) > 1 {
		c.write = s.writers.take()
	}
}
