package changes_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/documents/changes"
)

// naiveSubscription models a subscription. It compares every change with every watch, and its queue
// has no limit.
type naiveSubscription struct {
	watches     []changes.Watch
	queued      []changes.Change
	invalidated bool // an invalidation was queued since the last command, and not taken yet
}

func sameWatch(w, v changes.Watch) bool {
	return w.Kind == v.Kind && strings.EqualFold(w.Name, v.Name) && strings.EqualFold(w.DocumentID, v.DocumentID)
}

func (n *naiveSubscription) do(c changes.Command) {
	var kept []changes.Watch
	for _, w := range n.watches {
		if !sameWatch(w, c.Watch) {
			kept = append(kept, w)
		}
	}
	if !c.End {
		kept = append(kept, c.Watch)
	}
	n.watches = kept
	n.queued, n.invalidated = append(n.queued, changes.Confirmation{CommandID: c.ID}), false
	if c.Watch.Kind == changes.SingleOperation && !c.End {
		var id int64
		if _, err := fmt.Sscan(c.Watch.Name, &id); err == nil {
			n.queued = append(n.queued, changes.Operation{ID: id})
		}
	}
}

func (n *naiveSubscription) publish(list []changes.Change) {
	for _, c := range list {
		for _, w := range n.watches {
			if matches(w, c) {
				n.queued = append(n.queued, c)
				break
			}
		}
		_, isOperation := c.(changes.Operation)
		if !isOperation && !n.invalidated && slices.Contains(n.watches, changes.Watch{Kind: changes.CachedResponses}) {
			n.queued, n.invalidated = append(n.queued, changes.CacheInvalidation{}), true
		}
	}
}

// matches reports whether w selects c, with one explicit rule for each kind of watch.
func matches(w changes.Watch, c changes.Change) bool {
	switch c := c.(type) {
	case changes.Document:
		return w.Kind == changes.AllDocuments ||
			w.Kind == changes.SingleDocument && strings.EqualFold(w.Name, c.ID) ||
			w.Kind == changes.DocumentsInCollection && strings.EqualFold(w.Name, c.Collection) ||
			w.Kind == changes.DocumentsWithPrefix && strings.HasPrefix(strings.ToLower(c.ID), strings.ToLower(w.Name))
	case changes.Counter:
		return w.Kind == changes.AllCounters ||
			w.Kind == changes.NamedCounter && strings.EqualFold(w.Name, c.Name) ||
			w.Kind == changes.DocumentCounters && strings.EqualFold(w.DocumentID, c.DocumentID) ||
			w.Kind == changes.NamedDocumentCounter && strings.EqualFold(w.DocumentID, c.DocumentID) && strings.EqualFold(w.Name, c.Name)
	case changes.TimeSeries:
		return w.Kind == changes.AllTimeSeries ||
			w.Kind == changes.NamedTimeSeries && strings.EqualFold(w.Name, c.Name) ||
			w.Kind == changes.DocumentTimeSeries && strings.EqualFold(w.DocumentID, c.DocumentID) ||
			w.Kind == changes.NamedDocumentTimeSeries && strings.EqualFold(w.DocumentID, c.DocumentID) && strings.EqualFold(w.Name, c.Name)
	case changes.Index:
		return w.Kind == changes.AllIndexes || w.Kind == changes.SingleIndex && strings.EqualFold(w.Name, c.Name)
	case changes.Operation:
		return w.Kind == changes.AllOperations || w.Kind == changes.SingleOperation && w.Name == fmt.Sprint(c.ID)
	}
	return false
}

var (
	// nameGen draws names that differ only in casing or are prefixes of each other. "7" and "8" are
	// the IDs of the operations that drawChange uses.
	nameGen = rapid.SampledFrom([]string{"a", "A", "ab", "aB", "abc", "b", "B/1", "b/", "Ä", "ä", "ää", "7", "8"})
	// kindsByFamily lists the watch kinds of each family of changes: documents, counters, time
	// series, indexes and operations. drawChange numbers the families in the same order.
	// DocumentsWithPrefix is listed twice, so that it is drawn more often. CachedResponses and
	// Topology belong to no family, and are listed here so that they are drawn at all.
	kindsByFamily = [][]changes.WatchKind{
		{
			changes.AllDocuments, changes.SingleDocument, changes.DocumentsWithPrefix, changes.DocumentsWithPrefix,
			changes.DocumentsInCollection, changes.CachedResponses,
		},
		{changes.AllCounters, changes.NamedCounter, changes.DocumentCounters, changes.NamedDocumentCounter},
		{changes.AllTimeSeries, changes.NamedTimeSeries, changes.DocumentTimeSeries, changes.NamedDocumentTimeSeries},
		{changes.AllIndexes, changes.SingleIndex, changes.Topology, changes.CachedResponses},
		{changes.AllOperations, changes.SingleOperation},
	}
)

func drawWatch(t *rapid.T, family int) changes.Watch {
	kind := rapid.SampledFrom(kindsByFamily[family]).Draw(t, "kind")
	return changes.Watch{Kind: kind, Name: nameGen.Draw(t, "name"), DocumentID: nameGen.Draw(t, "document")}
}

func drawChange(t *rapid.T, family int) changes.Change {
	name, id := nameGen.Draw(t, "name"), nameGen.Draw(t, "id")
	switch family {
	case 0:
		return changes.Document{Type: changes.Put, ID: id, Collection: name, ChangeVector: "A:1"}
	case 1:
		return changes.Counter{Type: changes.Increment, Name: name, DocumentID: id, Value: 1}
	case 2:
		return changes.TimeSeries{Type: changes.Put, Name: name, DocumentID: id}
	case 3:
		return changes.Index{Type: changes.BatchCompleted, Name: name}
	}
	return changes.Operation{ID: int64(rapid.IntRange(7, 8).Draw(t, "number"))}
}

// normalizeWatch clears the names that the kind of w does not use, as ParseCommand would.
func normalizeWatch(w changes.Watch) changes.Watch {
	switch w.Kind {
	case changes.NamedDocumentCounter, changes.NamedDocumentTimeSeries:
	case changes.DocumentCounters, changes.DocumentTimeSeries:
		w.Name = ""
	case changes.AllDocuments, changes.AllIndexes, changes.AllOperations, changes.AllCounters, changes.AllTimeSeries, changes.Topology, changes.CachedResponses:
		w.Name, w.DocumentID = "", ""
	default:
		w.DocumentID = ""
	}
	return w
}

// Three subscriptions join, leave, and start and end watches. Each receives the same changes as the
// model, in the same order.
func TestHub_MatchesNaiveSubscription(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var hub changes.Hub
		var subscriptions [3]*changes.Subscription
		var models [3]*naiveSubscription // nil after leaving
		var lastTaken []changes.Change
		lastCommandID := int64(0)
		// most watches and changes of a run share a family, so that they often match
		mainFamily := rapid.IntRange(0, len(kindsByFamily)-1).Draw(t, "family")
		drawFamily := func(t *rapid.T) int {
			if rapid.IntRange(0, 9).Draw(t, "other family") == 0 {
				return rapid.IntRange(0, len(kindsByFamily)-1).Draw(t, "family")
			}
			return mainFamily
		}
		drawSubscription := func(t *rapid.T) int { return rapid.IntRange(0, 2).Draw(t, "subscription") }
		sendCommand := func(t *rapid.T, end bool) {
			i := drawSubscription(t)
			if models[i] == nil {
				t.Skip("the subscription has not joined")
			}
			lastCommandID++
			c := changes.Command{ID: lastCommandID, End: end, Watch: normalizeWatch(drawWatch(t, drawFamily(t)))}
			if err := subscriptions[i].Do(c); err != nil {
				t.Fatal(err)
			}
			models[i].do(c)
		}
		t.Repeat(map[string]func(*rapid.T){
			"join": func(t *rapid.T) {
				i := drawSubscription(t)
				if models[i] != nil {
					t.Skip("the subscription has already joined")
				}
				subscriptions[i], models[i] = changes.NewSubscription(), &naiveSubscription{}
				hub.Join(subscriptions[i])
			},
			"leave": func(t *rapid.T) {
				i := drawSubscription(t)
				if models[i] == nil || rapid.IntRange(0, 4).Draw(t, "stay") > 0 {
					t.Skip("the subscription has not joined, or was chosen to stay")
				}
				hub.Leave(subscriptions[i])
				models[i] = nil
			},
			"watch":   func(t *rapid.T) { sendCommand(t, false) },
			"unwatch": func(t *rapid.T) { sendCommand(t, true) },
			"publish": func(t *rapid.T) {
				var list []changes.Change
				for range rapid.IntRange(0, 8).Draw(t, "changes") {
					list = append(list, drawChange(t, drawFamily(t)))
				}
				hub.Publish(list)
				for _, m := range models {
					if m != nil {
						m.publish(list)
					}
				}
			},
			"take": func(t *rapid.T) {
				i := drawSubscription(t)
				if models[i] == nil {
					t.Skip("the subscription has not joined")
				}
				signaled := len(subscriptions[i].Ready()) > 0
				if signaled {
					<-subscriptions[i].Ready()
				}
				list, err := subscriptions[i].Take(lastTaken)
				if err != nil {
					t.Fatal(err)
				}
				if len(list) > 0 && !signaled {
					t.Fatalf("Ready was not signaled for %v", list)
				}
				var got []changes.Change
				got = append(got, list...)
				if diff := cmp.Diff(models[i].queued, got); diff != "" {
					t.Fatalf("subscription %d received (-want +got):\n%s", i, diff)
				}
				models[i].queued, models[i].invalidated, lastTaken = nil, false, list
			},
			"": func(t *rapid.T) {
				if want := models != [3]*naiveSubscription{}; hub.HasSubscribers() != want {
					t.Fatalf("HasSubscribers() = %v, want %v", hub.HasSubscribers(), want)
				}
			},
		})
	})
}

// A subscription whose queue overflows reports that on every Take, and delivers nothing more. Other
// subscriptions are not affected.
func TestSubscription_OverflowIsReportedAndFinal(t *testing.T) {
	var hub changes.Hub
	s, other := changes.NewSubscription(), changes.NewSubscription()
	hub.Join(s)
	hub.Join(other)
	must(t, s.Do(changes.Command{ID: 1, Watch: changes.Watch{Kind: changes.AllDocuments}}))
	must(t, other.Do(changes.Command{ID: 1, Watch: changes.Watch{Kind: changes.SingleDocument, Name: "last"}}))
	list := []changes.Change{changes.Document{Type: changes.Put, ID: strings.Repeat("x", 1000)}}
	for range 8 << 10 { // with the overhead of each change, this exceeds the queue's limit of 8 MiB
		hub.Publish(list)
	}
	hub.Publish([]changes.Change{changes.Document{Type: changes.Put, ID: "last"}})
	for range 2 {
		if _, err := s.Take(nil); !errors.As(err, new(*changes.OverflowError)) {
			t.Fatalf("got %v, want *OverflowError", err)
		}
	}
	got, err := other.Take(nil)
	if err != nil || len(got) != 2 {
		t.Errorf("the other subscription received %v, %v, want a confirmation and one change", got, err)
	}
}

// Publishers run while subscriptions join, read and leave. Run this test with the race detector.
func TestHub_ConcurrentUse(t *testing.T) {
	var hub changes.Hub
	const rounds = 300
	var wg sync.WaitGroup
	for p := range 3 {
		wg.Go(func() {
			for i := range rounds {
				hub.Publish([]changes.Change{changes.Index{Type: changes.BatchCompleted, Name: fmt.Sprint(p)}, changes.Operation{ID: int64(i)}})
			}
		})
	}
	for range 4 {
		wg.Go(func() {
			for i := range rounds / 10 {
				s := changes.NewSubscription()
				hub.Join(s)
				must(t, s.Do(changes.Command{ID: 1, Watch: changes.Watch{Kind: changes.AllIndexes}}))
				must(t, s.Do(changes.Command{ID: 2, Watch: changes.Watch{Kind: changes.AllOperations}}))
				must(t, s.Do(changes.Command{ID: 3, End: i%2 == 0, Watch: changes.Watch{Kind: changes.AllIndexes}}))
				<-s.Ready()
				if list, err := s.Take(nil); err != nil || len(list) < 3 {
					t.Errorf("Take = %v, %v, want at least the 3 confirmations", list, err)
				}
				s.WatchesOperation(1)
				hub.Leave(s)
			}
		})
	}
	wg.Wait()
	if hub.HasSubscribers() {
		t.Error("HasSubscribers() = true after all subscriptions left, want false")
	}
}

// must marks the test as failed if err is not nil. It does not stop the test, so any goroutine may
// call it.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Error(err)
	}
}

// Names are case-insensitive in both watches and changes.
func TestHub_NamesAreCaseInsensitive(t *testing.T) {
	wantDelivered := func(w changes.Watch, c changes.Change) {
		t.Helper()
		var hub changes.Hub
		s := changes.NewSubscription()
		hub.Join(s)
		must(t, s.Do(changes.Command{ID: 1, Watch: w}))
		hub.Publish([]changes.Change{c})
		if list, err := s.Take(nil); err != nil || len(list) != 2 {
			t.Errorf("watch %+v received %v, %v, want a confirmation and one change", w, list, err)
		}
	}
	doc := changes.Document{ID: "Users/ÄB", Collection: "Users"}
	wantDelivered(changes.Watch{Kind: changes.SingleDocument, Name: "uSERS/äb"}, doc)
	wantDelivered(changes.Watch{Kind: changes.DocumentsWithPrefix, Name: "uSERS/ä"}, doc)
	wantDelivered(changes.Watch{Kind: changes.DocumentsInCollection, Name: "uSERS"}, doc)
	counter := changes.Counter{Name: "Likes", DocumentID: "Users/1"}
	wantDelivered(changes.Watch{Kind: changes.NamedCounter, Name: "lIKES"}, counter)
	wantDelivered(changes.Watch{Kind: changes.DocumentCounters, DocumentID: "uSERS/1"}, counter)
	wantDelivered(changes.Watch{Kind: changes.NamedDocumentCounter, DocumentID: "uSERS/1", Name: "lIKES"}, counter)
	series := changes.TimeSeries{Name: "Pulse", DocumentID: "Users/1"}
	wantDelivered(changes.Watch{Kind: changes.NamedTimeSeries, Name: "pULSE"}, series)
	wantDelivered(changes.Watch{Kind: changes.DocumentTimeSeries, DocumentID: "uSERS/1"}, series)
	wantDelivered(changes.Watch{Kind: changes.NamedDocumentTimeSeries, DocumentID: "uSERS/1", Name: "pULSE"}, series)
	wantDelivered(changes.Watch{Kind: changes.SingleIndex, Name: "uSERS/ByName"}, changes.Index{Name: "Users/bYnAME"})
}
