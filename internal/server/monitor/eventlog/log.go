package eventlog

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// Options configures a Log. All fields are required.
type Options struct {
	FS     vfs.FS
	Path   string // path of the file, in an existing directory that no other process uses
	Now    func() time.Time
	Logger *slog.Logger
}

// Log is the event log of one node. It is safe for concurrent use. Only Open and Close wait for the
// disk.
type Log struct {
	opts      Options
	added     chan struct{} // wakes the writer; capacity 1
	closing   chan struct{}
	done      chan struct{} // closed when the writer has exited
	closeOnce func()

	mu      sync.Mutex // guards the fields below
	ring    []Event    // indexed by slot
	status  Status
	repeats []*repeatCounter
}

// Status describes the progress of the log.
type Status struct {
	Last  uint64 // sequence number of the newest event
	Saved uint64 // sequence number of the newest durable event
	Err   error  // the reason that events are only kept in memory; nil while writes succeed
}

// Open loads the log from its file, or starts a new one. If the file exists but cannot be read, the
// log leaves it untouched and keeps new events only in memory.
func Open(opts Options) *Log {
	l := &Log{opts: opts, added: make(chan struct{}, 1), closing: make(chan struct{}), done: make(chan struct{})}
	l.closeOnce = sync.OnceFunc(l.shutDown)
	if err := l.load(opts.FS, opts.Path); err != nil {
		l.fail(fmt.Errorf("read the event log: %w", err))
		close(l.done)
		return l
	}
	go l.writeLoop()
	return l
}

// Read returns the events in a file, oldest first. A server may be writing the file.
func Read(fs vfs.FS, path string) ([]Event, error) {
	var l Log
	err := l.load(fs, path)
	events, _ := l.List(Query{OldestFirst: true})
	return events, err
}

// load reads the file into a log that is not shared yet.
func (l *Log) load(fs vfs.FS, path string) error {
	return ringFile(fs, path).Scan(func(number uint64, slot []byte) {
		if e, ok := decodeSlot(slot); ok {
			l.ring = storeInRing(l.ring, e)
			l.status.Last = max(l.status.Last, number)
			l.status.Saved = l.status.Last
		}
	})
}

// Close writes the remaining events, waiting at most closeTimeout. The log can still be read
// afterward.
func (l *Log) Close() { l.closeOnce() }

func (l *Log) shutDown() {
	close(l.closing)
	timer := time.NewTimer(closeTimeout)
	defer timer.Stop()
	select {
	case <-l.done:
	case <-timer.C:
	}
}

// Add logs an event. It assigns the event's number, and sets its time if that is zero.
func (l *Log) Add(e Event) {
	if e.At.IsZero() {
		e.At = l.opts.Now()
	}
	e = e.sanitized()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.addLocked(e)
}

func (l *Log) addLocked(e Event) {
	l.status.Last++
	e.Number = l.status.Last
	l.ring = storeInRing(l.ring, e)
	select {
	case l.added <- struct{}{}:
	default:
	}
}

// Status returns the current status of the log.
func (l *Log) Status() Status {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.status
}

// List returns the events that match q, and the status of the log at that moment. The newest event
// comes first unless q.OldestFirst is set.
func (l *Log) List(q Query) ([]Event, Status) {
	q.Text = unicode15.ToLower(q.Text)
	l.mu.Lock()
	defer l.mu.Unlock()
	list := []Event{}
	after, last := max(q.After, l.status.Last-min(l.status.Last, EventsMax)), l.status.Last
	if q.Before > 0 {
		last = min(last, q.Before-1)
	}
	for i := uint64(0); after+i < last && (q.Limit == 0 || len(list) < q.Limit); i++ {
		number := last - i
		if q.OldestFirst {
			number = after + i + 1
		}
		// If the slot holds an event with a different number, the wanted event was lost in a crash,
		// or its slot was corrupt. For the same reasons the ring may end before the slot; min then
		// selects another event, whose number does not match either.
		if e := &l.ring[min(slotIndex(number), len(l.ring)-1)]; e.Number == number && q.matches(e) {
			list = append(list, *e)
		}
	}
	return list, l.status
}

func (q *Query) matches(e *Event) bool {
	return !e.At.Before(q.Since) && (len(q.Kinds) == 0 || slices.Contains(q.Kinds, e.Kind)) &&
		(q.Severity == "" || q.Severity == e.Severity) &&
		(q.Node == "" || strings.EqualFold(q.Node, e.Node)) && (q.Database == "" || strings.EqualFold(q.Database, e.Database)) &&
		(q.Text == "" || strings.Contains(unicode15.ToLower(e.Text), q.Text))
}
