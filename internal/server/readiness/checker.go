package readiness

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

const (
	// catchUpTimeout is how long a node may stay unready because it lags. Without it, one stuck
	// database would keep all others out of service.
	catchUpTimeout = time.Minute
	// catchUpRetryInterval is the time between attempts to catch up.
	catchUpRetryInterval = 250 * time.Millisecond
	// probeWaitMax is how long a probe waits for the node to catch up. It is below a kubelet's default
	// timeout of one second.
	probeWaitMax = 500 * time.Millisecond
)

// Node is the part of the server that a Checker examines. Only CatchUp may block.
type Node interface {
	// HasJoined reports whether the node is an accepted member of the cluster that it is meant for.
	HasJoined() bool
	// IsOpeningDatabases reports whether a database is still being opened.
	IsOpeningDatabases() bool
	// RefusesAllDatabases reports whether the node has replicas, and each one has failed to open or
	// sends its clients elsewhere.
	RefusesAllDatabases() bool
	// IsDiskStalled reports whether writes to the data directory hang.
	IsDiskStalled() bool
	// IsDraining reports whether the node is being drained or stopped.
	IsDraining() bool
	// CatchUp makes one attempt to receive the changes that the responding peers have, and reports
	// whether it succeeded. It succeeds if no peer responds. Calls are not concurrent.
	CatchUp(ctx context.Context) bool
}

// Result is the outcome of one check. An excluded check is not run, and has not failed.
type Result struct {
	Name     string
	Failed   bool
	Excluded bool
}

// Checker runs the readiness checks of one node. It is safe for concurrent use.
type Checker struct {
	node Node
	now  func() time.Time

	deadline     atomic.Pointer[time.Time] // when the node counts as caught up in any case
	startCatchUp func()                    // closes started
	started      chan struct{}
	caughtUp     chan struct{} // closed by Run
}

// New returns the Checker of a node that has just started.
func New(node Node, now func() time.Time) *Checker {
	c := &Checker{node: node, now: now, started: make(chan struct{}), caughtUp: make(chan struct{})}
	c.startCatchUp = sync.OnceFunc(func() { close(c.started) })
	c.resetDeadline()
	return c
}

func (c *Checker) resetDeadline() { c.deadline.Store(new(c.now().Add(catchUpTimeout))) }

func (c *Checker) timeLeft() time.Duration { return c.deadline.Load().Sub(c.now()) }

// Check runs all checks except the ones named in exclude. An unknown name is an error of kind
// fault.Invalid.
func (c *Checker) Check(ctx context.Context, exclude []string) ([]Result, error) {
	checks := []struct {
		name  string
		fails func() bool
	}{
		{"joined", func() bool { return !c.node.HasJoined() }},
		{"databases", func() bool { return c.node.IsOpeningDatabases() || c.node.RefusesAllDatabases() }},
		{"disk", c.node.IsDiskStalled},
		{"draining", c.node.IsDraining},
		{"caught-up", func() bool { return !c.hasCaughtUp(ctx) }},
	}
	var names []string
	for _, check := range checks {
		names = append(names, check.name)
	}
	for _, name := range exclude {
		if !slices.Contains(names, name) {
			return nil, fault.Errorf(fault.Invalid, "cannot exclude the check %.40q: expected one of %s", name, strings.Join(names, ", "))
		}
	}
	var results []Result
	for _, check := range checks {
		excluded := slices.Contains(exclude, check.name)
		results = append(results, Result{Name: check.name, Excluded: excluded, Failed: !excluded && check.fails()})
	}
	return results, nil
}

func (c *Checker) hasCaughtUp(ctx context.Context) bool {
	select {
	case <-c.caughtUp:
		return true
	default:
	}
	if !c.node.HasJoined() {
		c.resetDeadline() // a replacement node may wait for hours, and then has all data to fetch
		return false
	}
	c.startCatchUp()
	select {
	case <-c.caughtUp:
		return true
	case <-time.After(min(probeWaitMax, c.timeLeft())):
	case <-ctx.Done():
	}
	return c.timeLeft() <= 0
}

// Run waits for the first probe of a node that has joined, and then for the node to catch up. It
// returns early if ctx ends.
func (c *Checker) Run(ctx context.Context) {
	select {
	case <-c.started:
	case <-ctx.Done():
		return
	}
	defer close(c.caughtUp)
	ctx, cancel := context.WithTimeout(ctx, c.timeLeft())
	defer cancel()
	for ctx.Err() == nil && !c.node.CatchUp(ctx) {
		select {
		case <-time.After(catchUpRetryInterval):
		case <-ctx.Done():
		}
	}
}
