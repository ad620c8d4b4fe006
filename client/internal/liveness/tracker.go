// Package liveness remembers when each node last responded, and lets concurrent requests share one
// probe of a node that may have stopped responding. A probe is a check, supplied by the caller,
// that sends a cheap request to find out whether the node still responds. A Watcher probes in a
// goroutine of the caller's group.
package liveness

import (
	"sync"
	"time"
)

// A Tracker holds the time of the last response and the last probe of each node, by URL. It is safe
// for concurrent use.
type Tracker struct {
	mu           sync.Mutex // guards the fields below
	lastResponse map[string]time.Time
	lastProbe    map[string]*probeResult
}

// probeResult is the outcome of a probe.
type probeResult struct {
	done       chan struct{} // closed when the fields below are set
	silent     bool
	finishedAt time.Time
}

// NewTracker returns a Tracker to which no node has responded yet.
func NewTracker() *Tracker {
	return &Tracker{lastResponse: map[string]time.Time{}, lastProbe: map[string]*probeResult{}}
}

// RecordResponse records that a node has responded to any request.
func (t *Tracker) RecordResponse(url string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastResponse[url] = time.Now()
}

// RespondedSince reports whether a node has responded after the given time.
func (t *Tracker) RespondedSince(url string, since time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lastResponse[url].After(since)
}

// IsSilent reports whether a node has stopped responding. timeout is how long the caller tolerates
// a silent node (client.Config.FailoverTimeout). If the node has responded within the last eighth
// of timeout, IsSilent returns false at once. Otherwise it calls probe and returns the result.
//
// Concurrent callers share a running probe. A result of "silent" is also reused for half of
// timeout, unless the node responds in the meantime, so that requests sent just before the probe
// ended do not have to wait for another one.
func (t *Tracker) IsSilent(url string, timeout time.Duration, probe func() (silent bool)) bool {
	reuseCutoff := time.Now().Add(-timeout / 2)
	if t.RespondedSince(url, time.Now().Add(-timeout/8)) {
		return false
	}
	t.mu.Lock()
	if last := t.lastProbe[url]; last != nil {
		isRunning := last.finishedAt.IsZero()
		isReusable := last.silent && last.finishedAt.After(reuseCutoff) && last.finishedAt.After(t.lastResponse[url])
		if isRunning || isReusable {
			t.mu.Unlock()
			<-last.done
			return last.silent
		}
	}
	result := &probeResult{done: make(chan struct{})}
	t.lastProbe[url] = result
	t.mu.Unlock()
	defer close(result.done)
	silent := probe()
	t.mu.Lock()
	defer t.mu.Unlock()
	result.silent, result.finishedAt = silent, time.Now()
	return silent
}
