package subscription

import (
	"cmp"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/storage/planted"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

// rules is what a queue needs of a definition, and its bounds.
type rules struct {
	revisions                 bool // a newer row of a document does not replace an older one
	retries                   int
	retryAfter, retryAfterMax time.Duration
	aheadMax, retryingPause   int
}

// queue has the rows that were read and are not handled yet, without their contents. It decides which may leave, and notes in its effects what the cursor and the database
// are to be told. Time is an argument.
type queue struct {
	rules
	effects

	entries  []*entry // by etag, once tidy has run
	unsorted bool
	docs     map[string]*group         // by folded ID
	keys     map[string]*group         // by ordering key
	stored   map[deadletter.Key]*entry // those that the database has as retries
	count    int                       // of the entries that are not gone
	flying   int                       // of these, in flight

	added  int   // how many rows have become entries
	oldest int   // the number of the oldest entry that holds the position, as of the last tidy; added if there is none
	readTo int64 // the feed has given all rows up to this etag
	rounds int64 // numbers each walk over the entries, so that marks on groups need no clearing
}

// row is what a queue knows of a document, a delete or a revision.
type row struct {
	etag            int64
	id, vector, key string
	deleted         bool
}

// entry is a row on its way to a worker.
type entry struct {
	row
	number int
	groups [2]*group // of its document, and of its ordering key if it has one

	open   bool // it holds the position
	stored bool // it is among the retries in the database, and so need not
	flying bool
	stale  bool // in flight, and a newer state has been read
	gone   bool

	due    time.Time // not before
	tries  int       // failures that count against it
	sends  int       // times that it went to a worker
	losses int       // of these, without an answer
	limit  int       // the largest batch that it may be in, while it is suspected; 0: any
}

// group is a document or an ordering key: what is in it leaves in order, and is with one worker at a time.
type group struct {
	name    string
	users   int    // entries
	busy    int    // of these, in flight
	batch   int64  // the round that took those
	blocked int64  // the last round in which an entry had to stay, so that later ones stay too
	newest  *entry // of a document
}

// effects is what follows from the decisions of a queue, until the dispatcher takes it.
type effects struct {
	done    []int64                              // etags of rows that are handled
	dropped []int64                              // of rows for which something else stands, once the writes are done: a newer state, a retry or a dead letter
	writes  map[deadletter.Key]*deadletter.Entry // nil: remove it
}

func newQueue(r rules) *queue {
	return &queue{rules: r, docs: map[string]*group{}, keys: map[string]*group{}, stored: map[deadletter.Key]*entry{}}
}

// takeEffects returns the effects so far, and begins anew.
func (q *queue) takeEffects() effects {
	e := q.effects
	q.effects = effects{}
	return e
}

// keyOf names the retry or dead letter of a row.
func (q *queue) keyOf(id, vector string) deadletter.Key {
	if q.revisions {
		return deadletter.Key{ID: folded(id), Revision: vector}
	}
	return deadletter.Key{ID: folded(id)}
}

// mayRead tells whether there is room for another row of the feed.
func (q *queue) mayRead() bool { return !q.isFarAhead() && !q.isPaused() }

func (q *queue) isFarAhead() bool { return q.added-q.oldest >= q.aheadMax }

// isPaused tells whether too many retries wait. The feed is read on while some of them lie ahead of it, as those cannot leave until then.
func (q *queue) isPaused() bool {
	return len(q.stored) >= q.retryingPause && !q.unsorted && q.entries[len(q.entries)-1].etag <= q.readTo
}

// add takes a row of the feed that is to be delivered.
func (q *queue) add(r row) *entry {
	q.readTo = r.etag
	q.replace(r.id)
	e := q.insert(r)
	e.open, e.number = true, q.added
	q.added++
	return e
}

// pass takes a row of the feed that is not to be delivered. It still outdates an older state of its document.
//
// Beyond an entry that holds the position, what is done takes room in that, which is better kept for what workers have handled: this row costs the next owner only another look.
func (q *queue) pass(etag int64, id string) {
	if q.replace(id); q.oldest < q.added {
		q.skip(etag)
		return
	}
	q.readTo, q.done = etag, append(q.done, etag)
}

// skip takes a row of the feed that the position need not name, such as one that is a retry or a dead letter already.
func (q *queue) skip(etag int64) {
	q.readTo, q.dropped = etag, append(q.dropped, etag)
}

// reach notes that the feed has no more rows up to an etag, and tells whether an entry has waited for that.
func (q *queue) reach(etag int64) bool {
	before := q.readTo
	q.readTo = etag
	return len(q.stored) > 0 && before < etag && slices.ContainsFunc(q.entries, func(e *entry) bool { return e.etag > before })
}

// replace gives up the older state of a document, if one is here.
func (q *queue) replace(id string) {
	if q.revisions || len(q.docs) == 0 {
		return
	}
	if l := q.docs[folded(id)]; l != nil && l.newest != nil {
		q.outdate(l.newest)
	}
}

// outdate gives up an entry whose document has changed or gone.
func (q *queue) outdate(e *entry) {
	q.unstore(e)
	if e.flying {
		e.stale = true
		return
	}
	if e.open {
		q.dropped = append(q.dropped, e.etag)
	}
	q.remove(e)
}

// complete ends an entry that is handled.
func (q *queue) complete(e *entry) {
	q.unstore(e)
	if e.open {
		q.done = append(q.done, e.etag)
	}
	q.remove(e)
}

// adopt takes a retry that the database has, of a row as it is there now.
func (q *queue) adopt(r row, tries int, due time.Time) {
	key := q.keyOf(r.id, r.vector)
	e := q.stored[key]
	if l := q.docs[key.ID]; e == nil && l != nil && !q.revisions {
		e = l.newest // the row was read before its retry arrived from another replica
	}
	if e != nil && e.vector != r.vector {
		q.forget(e)
		e = nil
	}
	if e == nil {
		e = q.insert(r)
	}
	if e.stale {
		return
	}
	e.stored, e.tries, e.sends, e.due, q.stored[key] = true, tries, max(e.sends, tries), due, e
}

// forget gives up an entry whose retry somebody else has removed or replaced.
func (q *queue) forget(e *entry) {
	if e.stored {
		delete(q.stored, q.keyOf(e.id, e.vector))
		e.stored = false
	}
	q.outdate(e)
}

func (q *queue) insert(r row) *entry {
	e := &entry{row: r}
	e.groups[0] = join(q.docs, folded(r.id))
	e.groups[0].newest = e
	if r.key != "" && !planted.Is(planted.IgnoreKey) {
		e.groups[1] = join(q.keys, r.key)
	}
	if n := len(q.entries); n > 0 && q.entries[n-1].etag > r.etag {
		q.unsorted = true
	}
	q.entries = append(q.entries, e)
	q.count++
	return e
}

func (q *queue) remove(e *entry) {
	e.gone, e.open = true, false
	q.count--
	if e.groups[0].newest == e {
		e.groups[0].newest = nil
	}
	leave(q.docs, e.groups[0])
	if e.groups[1] != nil {
		leave(q.keys, e.groups[1])
	}
}

func join(groups map[string]*group, name string) *group {
	l := groups[name]
	if l == nil {
		l = &group{name: name}
		groups[name] = l
	}
	l.users++
	return l
}

func leave(groups map[string]*group, l *group) {
	if l.users--; l.users == 0 {
		delete(groups, l.name)
	}
}

// used returns the groups that e has.
func (e *entry) used() []*group {
	if e.groups[1] == nil {
		return e.groups[:1]
	}
	return e.groups[:]
}

// block keeps what comes after e in its groups from leaving in a round.
func (e *entry) block(round int64) {
	for _, l := range e.used() {
		l.blocked = round
	}
}

func (e *entry) isBlocked(round int64) bool {
	return e.groups[0].blocked == round || e.groups[1] != nil && e.groups[1].blocked == round
}

// tidy takes out what is gone, and puts the rest in order.
func (q *queue) tidy() {
	if len(q.entries) > q.count {
		q.entries = slices.DeleteFunc(q.entries, func(e *entry) bool { return e.gone })
	}
	if q.unsorted {
		slices.SortStableFunc(q.entries, func(a, b *entry) int { return cmp.Compare(a.etag, b.etag) })
		q.unsorted = false
	}
	q.oldest = q.added
	if i := slices.IndexFunc(q.entries, func(e *entry) bool { return e.open }); i >= 0 {
		q.oldest = q.entries[i].number
	}
}

// shrink gives back the memory of an empty queue, which maps keep otherwise.
func (q *queue) shrink() {
	if q.count == 0 && cap(q.entries) > paceDocsFirst {
		q.entries, q.docs, q.keys, q.stored = nil, map[string]*group{}, map[string]*group{}, map[deadletter.Key]*entry{}
	}
}

// nextDue returns when the first retry after now is due; zero if there is none.
func (q *queue) nextDue(now time.Time) (first time.Time) {
	if len(q.stored) == 0 {
		return first
	}
	for _, e := range q.entries {
		if e.stored && e.due.After(now) && (first.IsZero() || e.due.Before(first)) {
			first = e.due
		}
	}
	return first
}
