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

// Status is stored as the position of a sink's task, so that all nodes report the same status. The
// sink's actual read position is stored in the database.
type Status struct {
	Restart    Restart   `json:",omitempty"`
	Written    string    `json:",omitempty"` // change vector of the writes that the next owner waits for
	Backlog    int64     `json:",omitempty"` // approximate number of messages waiting at the broker
	Duplicates int64     `json:",omitempty"` // messages dropped because of a duplicate ID
	Reason     string    `json:",omitempty"` // the error after which a script is waiting to retry
	NextTry    time.Time `json:",omitzero"`
	// Deliveries counts, by script name, the connections in a row on which the broker may have
	// delivered the same messages. It is saved so that it also counts crashes and changes of owner.
	Deliveries map[string]int `json:",omitempty"`
}

// StatusOf decodes the position of a sink's task.
func StatusOf(position string) (s Status) {
	_ = json.Unmarshal([]byte(position), &s) // a new task has no position
	return s
}

func (s Status) position() string {
	text, _ := json.Marshal(s) // cannot fail for these field types
	return string(text)
}

// Restart uniquely identifies a restart of a task, and includes its starting point. It is empty if
// the task was never restarted.
type Restart string

// RestartAt returns a position that makes a sink ignore its stored offsets and read from start.
func RestartAt(start consume.Start, now time.Time) string {
	return Status{Restart: Restart(string(start) + "@" + strconv.FormatInt(now.UnixNano(), 10))}.position()
}

// accepts reports whether offsets that were stored under the given Restart are still valid. A
// restored task has no Restart, and accepts any offsets in its database.
func (r Restart) follows(stored string) bool { return r == "" || string(r) == stored }

func (r Restart) start() consume.Start {
	start, _, _ := strings.Cut(string(r), "@")
	return consume.Start(start)
}

// statusTracker maintains the Status of a running sink, and reports it to the task.
type status struct {
	task Task

	mu       sync.Mutex // guards the fields below; held during calls to task, to keep updates in order
	now      Status
	backlogs map[string]int64   // by script
	troubles map[string]trouble // by the name of the failing worker
}

type trouble struct {
	err     error
	nextTry time.Time
}

func newStatus(task Task) *status {
	return &status{task: task, now: StatusOf(task.Position()), backlogs: map[string]int64{}, troubles: map[string]trouble{}}
}

// recordCommit updates the status after a commit.
func (s *status) stored(c *commit) {
	tag, id := c.DB.Store().Owner()
	s.change(func() {
		s.now.Written = changevector.Vector{{Tag: tag, Etag: c.etag, DatabaseID: id}}.String()
		s.now.Duplicates += int64(c.duplicates)
		if n := len(c.failed) + c.duplicates; n > 0 {
			s.task.Count(int64(n))
		}
	})
}

// recordSuccess records that a script has received a response from its broker and stored it.
func (s *status) works(name string, backlog int64) {
	s.change(func() {
		delete(s.troubles, name)
		s.backlogs[name] = backlog
	})
}

// deliveries returns a script's entry in Status.Deliveries.
func (s *status) deliveries(script string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.now.Deliveries[script]
}

func (s *status) setDeliveries(script string, n int) {
	if s.deliveries(script) == n {
		return
	}
	s.change(func() {
		if n == 0 {
			delete(s.now.Deliveries, script)
			return
		}
		if s.now.Deliveries == nil {
			s.now.Deliveries = map[string]int{}
		}
		s.now.Deliveries[script] = n
	})
}

// pruneDeliveries drops the counts of scripts that the sink no longer has.
func (s *status) pruneDeliveries(scripts []Script) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.now.Deliveries, func(name string, _ int) bool {
		return !slices.ContainsFunc(scripts, func(script Script) bool { return script.Name == name })
	})
}

func (s *status) fails(name string, err error, nextTry time.Time) {
	s.change(func() { s.troubles[name] = trouble{err, nextTry.UTC()} })
}

func (s *status) change(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
	s.now.Backlog, s.now.Reason, s.now.NextTry = 0, "", time.Time{}
	for _, n := range s.backlogs {
		s.now.Backlog += n
	}
	var failure error
	if len(s.troubles) > 0 {
		first := s.troubles[slices.Min(slices.Collect(maps.Keys(s.troubles)))]
		text := first.err.Error()
		s.now.Reason, s.now.NextTry = strings.ToValidUTF8(text[:min(len(text), reasonBytesMax)], ""), first.nextTry
		failure = errors.New(s.now.Reason)
	}
	s.task.Advance(s.now.position())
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
	return load.AtLeastOnce, strings.TrimSpace("A message with an ID is applied once within " + timespan.Span(d.Window()).String() + ". " + note)
}
