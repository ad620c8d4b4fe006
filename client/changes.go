package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"iter"
	"strings"
	"time"

	"github.com/rookerydb/rookery/client/internal/socket"
)

// A Watch selects the changes that [Store.Changes] reports.
type Watch struct {
	command, param string
}

// Documents returns a Watch for the documents whose IDs start with prefix. An empty prefix matches
// all documents.
func Documents(prefix string) Watch { return newWatch("watch-docs", "watch-prefix", prefix) }

// Document returns a Watch for the document with the given ID.
func Document(id string) Watch { return Watch{"watch-doc", id} }

// Collection returns a Watch for the documents of the named collection.
func Collection(name string) Watch { return Watch{"watch-collection", name} }

// CountersOf returns a Watch for the counters of the given document, or of all documents if id is
// empty.
func CountersOf(id string) Watch { return newWatch("watch-counters", "watch-document-counters", id) }

// TimeSeriesOf returns a Watch for the time series of the given document, or of all documents if id
// is empty.
func TimeSeriesOf(id string) Watch {
	return newWatch("watch-all-timeseries", "watch-all-document-timeseries", id)
}

// newWatch returns a Watch that sends filteredCommand with param, or allCommand if param is empty.
func newWatch(allCommand, filteredCommand, param string) Watch {
	if param == "" {
		return Watch{allCommand, ""}
	}
	return Watch{filteredCommand, param}
}

// A Change is a notification about a write to the database.
type Change struct {
	Type         ChangeType
	ID           string // document ID
	Collection   string
	ChangeVector string
	Name         string    // name of the counter or time series
	Value        int64     // value of the counter after the change
	From, To     time.Time // range of the time series entries written or deleted; zero means unbounded
}

// A ChangeType identifies the kind of a [Change].
type ChangeType string

// The types of [Change].
//
// Watching does not describe a write. It is the first change reported, and is reported again after
// each reconnection. All writes from then on are reported, but earlier ones may have been missed. A
// program that caches data should therefore reload it whenever it receives Watching.
const (
	Watching         ChangeType = "Watching"
	DocumentPut      ChangeType = "DocumentPut"
	DocumentDelete   ChangeType = "DocumentDelete"
	CounterPut       ChangeType = "CounterPut" // the counter was created
	CounterIncrement ChangeType = "CounterIncrement"
	CounterDelete    ChangeType = "CounterDelete"
	TimeSeriesPut    ChangeType = "TimeSeriesPut"
	TimeSeriesDelete ChangeType = "TimeSeriesDelete"
)

// Changes returns an iterator over notifications of the writes that match any of the watches. It
// reports writes by all clients, shortly after they become visible.
//
//	for change, err := range store.Changes(ctx, client.Documents("users/")) {
//		...
//	}
//
// The iteration continues until the caller breaks out of the loop or the iterator yields an error.
// It yields an error when ctx is done, when the store is closed, when no node can be reached at the
// start, or when the database is deleted.
//
// Lost connections are reestablished automatically, including when the server disconnects a
// consumer that has fallen too far behind. After each reconnection, a change of type [Watching]
// signals that notifications may have been missed.
func (s *Store) Changes(ctx context.Context, watches ...Watch) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		if len(watches) == 0 {
			yield(Change{}, &UsageError{"Changes without a filter", `specify what to watch, such as Documents("users/")`})
			return
		}
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		if !s.cancelOnClose(ctx.Done(), cancel) {
			yield(Change{}, ErrClosed)
			return
		}
		if err := s.followChanges(ctx, watches, func(c Change) bool { return yield(c, nil) }); !errors.Is(err, errStopped) {
			yield(Change{}, err)
		}
	}
}

// followChanges passes changes to emit, reconnecting as needed. It returns errStopped when emit
// returns false.
func (s *Store) followChanges(ctx context.Context, watches []Watch, emit func(Change) bool) error {
	delay, everConfirmed := reconnectDelayMin, false
	for {
		allConfirmed, err := s.listen(ctx, watches, emit)
		if allConfirmed {
			delay, everConfirmed = reconnectDelayMin, true
		}
		switch {
		case errors.Is(err, errStopped):
			return err
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case !everConfirmed || !isTransient(err):
			return err
		}
		if err := sleep(ctx, delay); err != nil {
			return context.Cause(ctx)
		}
		delay = min(2*delay, reconnectDelayMax)
	}
}

// isTransient reports whether reconnecting may resolve err.
func isTransient(err error) bool {
	if e, ok := errors.AsType[*socket.ClosedError](err); ok {
		return !e.IsPolicyViolation()
	}
	return !is[*DatabaseMissingError](err) && !is[*AuthorizationError](err) && !is[*UnsupportedError](err) && !is[*AnswerError](err)
}

// listen opens one connection and passes changes to emit until the connection ends. allConfirmed
// reports whether the server confirmed all watches.
func (s *Store) listen(ctx context.Context, watches []Watch, emit func(Change) bool) (allConfirmed bool, err error) {
	conn, url, err := s.dialSocket(ctx, "/changes")
	if err != nil {
		return false, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, conn.Close)()
	for i, w := range watches {
		if err := conn.Write(ctx, w.message(i+1)); err != nil {
			return false, err
		}
	}
	for confirmed := 0; ; {
		text, err := conn.Read(ctx)
		if err != nil {
			return allConfirmed, err
		}
		var notifications []notification
		if err := json.Unmarshal(text, &notifications); err != nil {
			return allConfirmed, &AnswerError{url, err}
		}
		for _, n := range notifications {
			c, ok := n.change()
			if n.Type == "Confirm" {
				confirmed++
				c, ok = Change{Type: Watching}, confirmed == len(watches)
				allConfirmed = allConfirmed || ok
			}
			// Changes that arrive before the last confirmation are dropped. A caller that reloads
			// its data on Watching sees their effect anyway.
			if ok && allConfirmed && !emit(c) {
				return true, errStopped
			}
		}
	}
}

// message returns the command that registers w with the server.
func (w Watch) message(id int) []byte {
	return mustJSON(struct {
		CommandID int `json:"CommandId"`
		Command   string
		Param     string `json:",omitempty"`
	}{id, w.command, w.param})
}

// A notification is one element of a message from the server.
type notification struct {
	Type  string // such as "DocumentChange" or "Confirm"
	Value struct {
		Type, ID, DocumentID, CollectionName, ChangeVector, Name string
		Value                                                    int64
		From, To                                                 *time.Time
	}
}

// change converts n to a Change. ok is false if n does not describe a write. The ChangeType has two
// parts: for example, n.Type "CounterChange" and n.Value.Type "Put" give CounterPut.
func (n *notification) change() (c Change, ok bool) {
	subject, ok := strings.CutSuffix(n.Type, "Change")
	v := &n.Value
	c = Change{
		Type: ChangeType(subject + v.Type), ID: cmp.Or(v.ID, v.DocumentID), Collection: v.CollectionName,
		ChangeVector: v.ChangeVector, Name: v.Name, Value: v.Value,
	}
	if v.From != nil {
		c.From = *v.From
	}
	if v.To != nil {
		c.To = *v.To
	}
	return c, ok && (subject == "Document" || subject == "Counter" || subject == "TimeSeries")
}
