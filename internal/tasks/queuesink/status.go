package queuesink

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// Status is the state of a sink that all nodes can report. It is stored as JSON in the cluster
// state, in place of the position that other tasks save there (see Task.Position). The sink's
// actual read position is stored in the database, as checkpoints.
type Status struct {
	Restart Restart `json:",omitempty"`
	// change vector of the sink's last commit, which the next owner waits for
	Written    string    `json:",omitempty"`
	Backlog    int64     `json:",omitempty"` // approximate number of messages waiting at the broker
	Duplicates int64     `json:",omitempty"` // messages dropped because of a duplicate ID
	Reason     string    `json:",omitempty"` // the error after which a worker is waiting to retry, at NextTry
	NextTry    time.Time `json:",omitzero"`
	// Deliveries counts, by script name, the consecutive connections on which the broker may have
	// delivered the same messages. It is saved so that the count survives crashes and changes of
	// owner.
	Deliveries map[string]int `json:",omitempty"`
}

// ParseStatus decodes the position of a sink's task.
func ParseStatus(position string) (s Status) {
	_ = json.Unmarshal([]byte(position), &s) // a new task has no position
	return s
}

func (s Status) position() string {
	text, _ := json.Marshal(s) // cannot fail for these field types
	return string(text)
}

// Restart identifies an operator's most recent request that the sink discard its offsets and read
// its topics from a chosen starting point. It has nothing to do with restarting a server. Its form
// is "<consume.Start>@<Unix nanoseconds>", where the time makes each restart unique. It is empty if
// the task was never restarted.
type Restart string

// RestartAt returns a task position (an encoded Status) that makes a sink ignore its stored offsets
// and read from the given starting point.
func RestartAt(start consume.Start, now time.Time) string {
	return Status{Restart: Restart(string(start) + "@" + strconv.FormatInt(now.UnixNano(), 10))}.position()
}

// accepts reports whether offsets that were stored under the given Restart are still valid. A task
// that was never restarted or that was restored from a backup has no Restart, and accepts any
// offsets in its database.
func (r Restart) accepts(stored string) bool { return r == "" || string(r) == stored }

func (r Restart) start() consume.Start {
	start, _, _ := strings.Cut(string(r), "@")
	return consume.Start(start)
}

// statusTracker maintains the Status of a running sink, and reports it to the task. A worker is one
// of the goroutines that Run starts, and is identified by the name that it passes to runWithRetry.
type statusTracker struct {
	task Task

	mu       sync.Mutex // guards the fields below; held during calls to task, to keep updates in order
	current  Status
	backlogs map[string]int64         // by worker name
	failures map[string]workerFailure // by worker name; only workers that are currently failing
}

type workerFailure struct {
	err     error
	nextTry time.Time
}

func newStatusTracker(task Task) *statusTracker {
	return &statusTracker{
		task: task, current: ParseStatus(task.Position()), backlogs: map[string]int64{}, failures: map[string]workerFailure{},
	}
}

// recordCommit updates the status after a commit.
func (s *statusTracker) recordCommit(c *commitCommand) {
	tag, id := c.DB.Store().LastWriter()
	s.update(func() {
		s.current.Written = changevector.Vector{{Tag: tag, Etag: c.etag, DatabaseID: id}}.String()
		s.current.Duplicates += int64(c.duplicates)
		if n := len(c.failed) + c.duplicates; n > 0 {
			s.task.AddProcessed(int64(n))
		}
	})
}

// recordSuccess records that the named worker has made progress. It clears the worker's failure and
// updates its backlog.
func (s *statusTracker) recordSuccess(name string, backlog int64) {
	s.update(func() {
		delete(s.failures, name)
		s.backlogs[name] = backlog
	})
}

// deliveries returns a script's entry in Status.Deliveries.
func (s *statusTracker) deliveries(script string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current.Deliveries[script]
}

func (s *statusTracker) setDeliveries(script string, n int) {
	if s.deliveries(script) == n {
		return
	}
	s.update(func() {
		if n == 0 {
			delete(s.current.Deliveries, script)
			return
		}
		if s.current.Deliveries == nil {
			s.current.Deliveries = map[string]int{}
		}
		s.current.Deliveries[script] = n
	})
}

// pruneDeliveries drops the counts of removed scripts.
func (s *statusTracker) pruneDeliveries(scripts []Script) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.current.Deliveries, func(name string, _ int) bool {
		return !slices.ContainsFunc(scripts, func(script Script) bool { return script.Name == name })
	})
}

func (s *statusTracker) recordFailure(name string, err error, nextTry time.Time) {
	s.update(func() { s.failures[name] = workerFailure{err, nextTry.UTC()} })
}

// update calls change with s.mu held, recomputes Backlog, Reason and NextTry, and passes the new
// status to the task. If several workers are failing, it reports the one whose name sorts first.
func (s *statusTracker) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.current.Backlog, s.current.Reason, s.current.NextTry = 0, "", time.Time{}
	for _, n := range s.backlogs {
		s.current.Backlog += n
	}
	var failure error
	if len(s.failures) > 0 {
		first := s.failures[slices.Min(slices.Collect(maps.Keys(s.failures)))]
		text := first.err.Error()
		s.current.Reason, s.current.NextTry = strings.ToValidUTF8(text[:min(len(text), reasonBytesMax)], ""), first.nextTry
		failure = errors.New(s.current.Reason)
	}
	s.task.Advance(s.current.position())
	s.task.Report(failure)
}

// Guarantee returns the sink's delivery guarantee, with a note for operators.
func (d *Definition) Guarantee(s Status) (_ load.Guarantee, note string) {
	if s.Duplicates > 0 {
		note = fmt.Sprintf("Duplicate messages dropped: %d.", s.Duplicates)
	}
	switch {
	case d.BrokerType == connection.Kafka:
		return load.ExactlyOnce, note
	case d.Window() == 0:
		return load.AtLeastOnce, note
	}
	return load.AtLeastOnce, strings.TrimSpace("A message with an ID is applied once within " +
		timespan.Span(d.Window()).String() + ". " + note)
}
