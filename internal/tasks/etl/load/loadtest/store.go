package loadtest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Fault is a failure to inject into a call to Begin or Load.
type Fault int

// The faults.
const (
	NoFault    Fault = iota
	Down             // the call fails immediately
	Busy             // the call returns a *load.BusyError with RetryAfter
	Hangs            // the call blocks until its context is done
	Late             // the call ignores its context for LateBy, and then succeeds
	LostCommit       // the load takes effect, but is reported as failed
	Panics
)

// The durations that faults use.
const (
	RetryAfter = 42 * time.Second
	LateBy     = 20 * time.Second
)

// Behavior specifies the kind of system that a Store simulates. Its functions are called with the
// store's lock held.
type Behavior struct {
	Fenced bool // the store returns its position from Begin, and rejects owners with an earlier term
	// Fault chooses the fault for each call; b is nil except for loads. If Fault is nil, all calls
	// succeed.
	Fault func(b *load.Batch) Fault
	// Refuses reports whether the store refuses a change. With IdentifiesRefused, the error says
	// which changes were refused. With LoadsOthers as well, the store accepts the other changes.
	// With StopsAtFirst, only the first such change of a batch counts as refused.
	Refuses                                      func(c *load.Change) bool
	IdentifiesRefused, LoadsOthers, StopsAtFirst bool
}

// Delivery is a change that the store has accepted, with the name of its transform and the
// checkpoint of its batch.
type Delivery struct {
	load.Change
	Transform string
	At        load.Checkpoint
}

// Store simulates an external system. Any number of destinations, which Driver creates, can write
// to it. The zero value accepts everything, and returns no position from Begin.
type Store struct {
	mu       sync.Mutex // guards the fields below
	behavior Behavior
	// checkpoints holds the last checkpoint of each transform, by load.Options.Task.
	checkpoints      map[string]load.Checkpoint
	deliveries       []Delivery
	batchSizes       []int
	beginCalls       int
	openDestinations int
	violations       []string
}

// Configure calls change with the store's lock held, to modify the behavior or any state that its
// functions read.
func (s *Store) Configure(change func(*Behavior)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.behavior)
}

// Record is the history of a store.
type Record struct {
	Deliveries []Delivery
	BatchSizes []int // batch sizes of all calls to Load
	// BeginCalls is the number of calls to Begin, including failed ones.
	BeginCalls       int
	OpenDestinations int      // number of destinations that are not closed
	Violations       []string // violations of the load.Destination contract
}

// Record returns the history so far.
func (s *Store) Record() Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Record{
		Deliveries: slices.Clone(s.deliveries), BatchSizes: slices.Clone(s.batchSizes), BeginCalls: s.beginCalls, OpenDestinations: s.openDestinations,
		Violations: slices.Clone(s.violations),
	}
}

// Latest returns a transform's last delivery of each document, by lower-case ID. It omits documents
// whose last delivery is a delete.
func (r Record) Latest(transform string) map[string]Delivery {
	latest := map[string]Delivery{}
	for _, d := range r.Deliveries {
		if d.Transform == transform {
			latest[unicode15.ToLower(d.ID)] = d
		}
	}
	maps.DeleteFunc(latest, func(_ string, d Delivery) bool { return d.Deleted })
	return latest
}

// Driver returns a new destination that writes to s. The method value is a load.Driver.
func (s *Store) Driver(o load.Options) (load.Destination, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.openDestinations++
	return &destination{store: s, options: o}, nil
}

type destination struct {
	store   *Store
	options load.Options
}

type renderedBatch struct{ load.Batch }

func (r *renderedBatch) Steps() (steps []load.Step) {
	for _, c := range r.Changes {
		if c.Deleted {
			steps = append(steps, load.Step{Action: "DELETE", Text: c.ID})
		}
		for _, row := range c.Rows {
			steps = append(steps, load.Step{Action: "PUT", Target: row.Target, Text: string(row.Body.Root().Raw())})
		}
	}
	return steps
}

func (d *destination) Check(context.Context) load.Report {
	return load.Report{Reachable: true, Server: "memory", Guarantee: load.AtLeastOnce}
}

func (d *destination) Render(b *load.Batch) (load.Rendered, error) { return &renderedBatch{*b}, nil }

func (d *destination) Close() {
	d.store.mu.Lock()
	defer d.store.mu.Unlock()
	d.store.openDestinations--
}

var errDown = errors.New("the destination is down")

// injectFault records a call and chooses its fault. It returns an error if the fault prevents the
// call from taking effect.
func (s *Store) injectFault(ctx context.Context, b *load.Batch) (fault Fault, err error) {
	s.mu.Lock()
	if b == nil {
		s.beginCalls++
	} else {
		s.batchSizes = append(s.batchSizes, len(b.Changes))
	}
	if s.behavior.Fault != nil {
		fault = s.behavior.Fault(b)
	}
	s.mu.Unlock()
	switch fault {
	case Down:
		err = errDown
	case Busy:
		err = &load.BusyError{RetryAfter: RetryAfter, Err: errors.New("the destination is busy")}
	case Hangs:
		<-ctx.Done()
		err = ctx.Err()
	case Late:
		<-time.After(LateBy)
	case Panics:
		panic("the driver has a bug")
	case NoFault, LostCommit:
	}
	return fault, err
}

func (d *destination) Begin(ctx context.Context, term uint64) (load.Resume, error) {
	s := d.store
	if _, err := s.injectFault(ctx, nil); err != nil {
		return load.Resume{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.checkpoints == nil {
		s.checkpoints = map[string]load.Checkpoint{}
	}
	last := s.checkpoints[d.options.Task]
	if term > last.Term {
		s.checkpoints[d.options.Task] = load.Checkpoint{Term: term, Position: last.Position}
	}
	switch {
	case !s.behavior.Fenced:
		return load.Resume{Guarantee: load.AtLeastOnce}, nil
	case term < last.Term:
		return load.Resume{}, load.ErrFenced
	}
	return load.Resume{Position: last.Position, Guarantee: load.ExactlyOnce}, nil
}

// Load accepts a batch. A fenced store rejects it if another term has begun, or if the load is Late
// and a later load has overtaken it.
func (d *destination) Load(ctx context.Context, r load.Rendered, checkpoint load.Checkpoint) error {
	s, b := d.store, &r.(*renderedBatch).Batch
	fault, err := s.injectFault(ctx, b)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	last := s.checkpoints[d.options.Task]
	if s.behavior.Fenced && (checkpoint.Term != last.Term || fault == Late && checkpoint.Number <= last.Number) {
		return load.ErrFenced
	}
	s.checkContract(b, last, checkpoint, fault)
	accepted, refused := s.applyRefusals(b)
	for _, c := range accepted {
		s.deliveries = append(s.deliveries, Delivery{Change: c, Transform: d.options.Transform.Name, At: checkpoint})
	}
	if refused != nil {
		return refused
	}
	if checkpoint.Term == last.Term {
		s.checkpoints[d.options.Task] = checkpoint
	}
	if fault == LostCommit {
		return errDown
	}
	return nil
}

// checkContract records a violation if the numbers of loads do not increase within a term, except
// for a Late load, or if a batch contains a document twice.
func (s *Store) checkContract(b *load.Batch, last, checkpoint load.Checkpoint, fault Fault) {
	if checkpoint.Term == last.Term && checkpoint.Number <= last.Number && fault != Late {
		s.violations = append(s.violations, fmt.Sprintf("load %d comes after load %d in term %d", checkpoint.Number, last.Number, checkpoint.Term))
	}
	seen := map[string]bool{}
	for _, c := range b.Changes {
		if id := unicode15.ToLower(c.ID); !c.Revision && len(c.Counters)+len(c.Series) == 0 {
			if seen[id] {
				s.violations = append(s.violations, c.ID+" occurs twice in a batch")
			}
			seen[id] = true
		}
	}
}

// applyRefusals returns the changes of b that take effect, and the error for the refused ones, if
// there are any.
func (s *Store) applyRefusals(b *load.Batch) (accepted []load.Change, refused *load.RefusedError) {
	reasons := map[int]error{}
	for i := range b.Changes {
		if c := &b.Changes[i]; s.behavior.Refuses != nil && s.behavior.Refuses(c) && (!s.behavior.StopsAtFirst || len(reasons) == 0) {
			reasons[i] = errors.New("a value is too long")
		} else {
			accepted = append(accepted, *c)
		}
	}
	if len(reasons) == 0 {
		return accepted, nil
	}
	refused = &load.RefusedError{Err: errors.New("a value is too long")}
	if s.behavior.IdentifiesRefused {
		refused.Changes, refused.OthersLoaded = reasons, s.behavior.LoadsOthers
	}
	if !refused.OthersLoaded {
		accepted = nil
	}
	return accepted, refused
}

// Snapshot returns a function that rolls the store's checkpoints and deliveries back to their
// current state.
func (s *Store) Snapshot() (restore func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	checkpoints, deliveries := maps.Clone(s.checkpoints), slices.Clone(s.deliveries)
	return func() { s.Configure(func(*Behavior) { s.checkpoints, s.deliveries = checkpoints, deliveries }) }
}
