package eventlog

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// Options says where the log is. All are required.
type Options struct {
	FS     vfs.FS
	Path   string // of the file, in a directory that exists and that no other process uses
	Now    func() time.Time
	Logger *slog.Logger
}

// Log is the events of one node. Its methods may be called by any number of goroutines, and only Open and Close wait for the disk.
type Log struct {
	o       Options
	added   chan struct{} // capacity 1: there is something to write
	closing chan struct{}
	done    chan struct{} // closed when the writer has ended
	close   func()

	mu     sync.Mutex // guards what follows
	ring   []Event    // by slot
	status Status
	folds  []*fold
}

// Status says how far the log reaches.
type Status struct {
	Last  uint64 // number of the newest event
	Saved uint64 // number of the newest one that survives a crash
	Err   error  // why events are only in memory; nil while the file is written
}

// Open reads the log, or begins one. If the file is there but cannot be read, it is left alone, and new events stay in memory.
func Open(o Options) *Log {
	l := &Log{o: o, added: make(chan struct{}, 1), closing: make(chan struct{}), done: make(chan struct{})}
	l.close = sync.OnceFunc(l.shutDown)
	file, err := read(o.FS, o.Path)
	if err != nil {
		l.fail(fmt.Errorf("read the event log: %w", err))
		close(l.done)
		return l
	}
	l.ring, l.status.Last = decodeFile(file)
	l.status.Saved = l.status.Last
	go l.write()
	return l
}

func read(fsys vfs.FS, name string) ([]byte, error) {
	f, err := fsys.Open(name, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // it was only read
	file := make([]byte, FileBytes)
	n, err := f.ReadAt(file, 0)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return file[:n], err
}

// Close writes what is left, and gives up on that after closePatience. The log can still be read afterwards.
func (l *Log) Close() { l.close() }

func (l *Log) shutDown() {
	close(l.closing)
	timer := time.NewTimer(closePatience)
	defer timer.Stop()
	select {
	case <-l.done:
	case <-timer.C:
	}
}

// Add logs an event. It gets its number here, and the time unless it has one.
func (l *Log) Add(e Event) {
	if e.At.IsZero() {
		e.At = l.o.Now()
	}
	e = e.fitted()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.add(e)
}

func (l *Log) add(e Event) {
	l.status.Last++
	e.Number = l.status.Last
	l.ring = put(l.ring, e)
	select {
	case l.added <- struct{}{}:
	default:
	}
}

// Status says how far the log reaches now.
func (l *Log) Status() Status {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.status
}

// List returns the events that q chooses, newest first unless it says otherwise, and the status at that moment.
func (l *Log) List(q Query) ([]Event, Status) {
	q.Text = strings.ToLower(q.Text)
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
		if e := &l.ring[min(slotOf(number), len(l.ring)-1)]; e.Number == number && q.chooses(e) { // else it was lost in a crash
			list = append(list, *e)
		}
	}
	return list, l.status
}

func (q *Query) chooses(e *Event) bool {
	return !e.At.Before(q.Since) && (len(q.Kinds) == 0 || slices.Contains(q.Kinds, e.Kind)) && (q.Severity == "" || q.Severity == e.Severity) &&
		(q.Node == "" || strings.EqualFold(q.Node, e.Node)) && (q.Database == "" || strings.EqualFold(q.Database, e.Database)) &&
		(q.Text == "" || strings.Contains(strings.ToLower(e.Text), q.Text))
}
