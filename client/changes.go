package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"iter"
	"strings"
	"time"
)

// Watch says what Store.Changes shall tell of.
type Watch struct {
	command, param string
}

// Documents watches the documents whose ids begin with a prefix; "" stands for all.
func Documents(prefix string) Watch { return watchOne("watch-docs", "watch-prefix", prefix) }

// Document watches the document with an id.
func Document(id string) Watch { return Watch{"watch-doc", id} }

// Collection watches the documents of a collection.
func Collection(name string) Watch { return Watch{"watch-collection", name} }

// CountersOf watches the counters of a document; "" stands for those of all.
func CountersOf(id string) Watch { return watchOne("watch-counters", "watch-document-counters", id) }

// TimeSeriesOf watches the time series of a document; "" stands for those of all.
func TimeSeriesOf(id string) Watch {
	return watchOne("watch-all-timeseries", "watch-all-document-timeseries", id)
}

func watchOne(all, one, param string) Watch {
	if param == "" {
		return Watch{all, ""}
	}
	return Watch{one, param}
}

// Change is something that happened in the database.
type Change struct {
	Type         ChangeType
	ID           string // of the document
	Collection   string
	ChangeVector string
	Name         string    // of the counter or time series
	Value        int64     // of the counter, after the change
	From, To     time.Time // first and last entry that was written or deleted; zero is an open end
}

// ChangeType says what happened.
type ChangeType string

// What may happen. Watching is told first, and again after a connection was lost: from then on all is told, but what was written before may have been
// missed. So whoever keeps a copy of something reads it when they are told.
const (
	Watching         ChangeType = "Watching"
	DocumentPut      ChangeType = "DocumentPut"
	DocumentDelete   ChangeType = "DocumentDelete"
	CounterPut       ChangeType = "CounterPut" // it is new
	CounterIncrement ChangeType = "CounterIncrement"
	CounterDelete    ChangeType = "CounterDelete"
	TimeSeriesPut    ChangeType = "TimeSeriesPut"
	TimeSeriesDelete ChangeType = "TimeSeriesDelete"
)

// Changes tells of what is written, by whomever, soon after it can be read. It goes on until the loop is left, or ctx or the store ends, which is its last
// error; connections that are lost are made anew. That no node answers at the beginning, or later that the database is gone, is an error too.
//
//	for change, err := range store.Changes(ctx, client.Documents("users/")) {
//
// A loop that is slow for long loses its connection, and is told by Watching that it has missed something.
func (s *Store) Changes(ctx context.Context, watches ...Watch) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		if len(watches) == 0 {
			yield(Change{}, &UsageError{"Changes of nothing", `say what to watch, such as Documents("users/")`})
			return
		}
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		if !s.endWithStore(ctx.Done(), cancel) {
			yield(Change{}, ErrClosed)
			return
		}
		if err := s.follow(ctx, watches, func(c Change) bool { return yield(c, nil) }); !errors.Is(err, errStopped) {
			yield(Change{}, err)
		}
	}
}

// follow hands changes to tell, over one connection after another, until tell returns false, which is errStopped.
func (s *Store) follow(ctx context.Context, watches []Watch, tell func(Change) bool) error {
	wait, everWatched := reconnectFirst, false
	for {
		watched, err := s.listen(ctx, watches, tell)
		if watched {
			wait, everWatched = reconnectFirst, true
		}
		switch {
		case errors.Is(err, errStopped):
			return err
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case !everWatched || !mayPass(err):
			return err
		}
		if err := sleep(ctx, wait); err != nil {
			return context.Cause(ctx)
		}
		wait = min(2*wait, reconnectLast)
	}
}

// mayPass tells errors that another connection may not meet.
func mayPass(err error) bool {
	if e, ok := errors.AsType[*socketClosedError](err); ok {
		return !e.isPolicyViolation()
	}
	return !is[*DatabaseMissingError](err) && !is[*AuthorizationError](err) && !is[*UnsupportedError](err) && !is[*AnswerError](err)
}

// listen hands changes to tell as long as one connection lasts. watched says whether it came so far that the server had confirmed all.
func (s *Store) listen(ctx context.Context, watches []Watch, tell func(Change) bool) (watched bool, err error) {
	conn, err := s.dialSocket(ctx, "/changes")
	if err != nil {
		return false, err
	}
	defer conn.close()
	defer context.AfterFunc(ctx, conn.close)()
	for i, w := range watches {
		if err := conn.write(ctx, w.message(i+1)); err != nil {
			return false, err
		}
	}
	for confirmed := 0; ; {
		text, err := conn.read(ctx)
		if err != nil {
			return watched, err
		}
		var list []notice
		if err := json.Unmarshal(text, &list); err != nil {
			return watched, &AnswerError{conn.url, err}
		}
		for _, n := range list {
			c, ok := n.change()
			if n.Type == "Confirm" {
				confirmed++
				c, ok = Change{Type: Watching}, confirmed == len(watches)
				watched = watched || ok
			}
			// What comes before the last confirmation is passed over: who reads when told of Watching sees it.
			if ok && watched && !tell(c) {
				return true, errStopped
			}
		}
	}
}

// message is the command that begins a watch.
func (w Watch) message(id int) []byte {
	return mustJSON(struct {
		CommandID int `json:"CommandId"`
		Command   string
		Param     string `json:",omitempty"`
	}{id, w.command, w.param})
}

// notice is one entry of a message from the server.
type notice struct {
	Type  string // such as DocumentChange
	Value struct {
		Type, ID, DocumentID, CollectionName, ChangeVector, Name string
		Value                                                    int64
		From, To                                                 *time.Time
	}
}

// change is what n tells; ok is false when it is no change of data.
func (n *notice) change() (c Change, ok bool) {
	of, ok := strings.CutSuffix(n.Type, "Change")
	v := &n.Value
	c = Change{
		Type: ChangeType(of + v.Type), ID: cmp.Or(v.ID, v.DocumentID), Collection: v.CollectionName, ChangeVector: v.ChangeVector, Name: v.Name, Value: v.Value,
	}
	if v.From != nil {
		c.From = *v.From
	}
	if v.To != nil {
		c.To = *v.To
	}
	return c, ok && (of == "Document" || of == "Counter" || of == "TimeSeries")
}
