package subscription

import (
	"cmp"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

// queueOptions holds the parts of a definition that a queue needs, and its limits. retryAfter and
// retryAfterMax are the first and the longest delay before a retry. Outside tests, readAheadMax and
// pauseThreshold are the constants readAheadMax and retriesPauseThreshold.
type queueOptions struct {
	// the subscription delivers revisions, so a newer row of a document does not supersede an older
	// one
	revisions bool
	// triesMax is the number of failed deliveries after which an entry becomes a dead letter; 0
	// means no limit. It is the subscription's option Retries.
	triesMax                     int
	retryAfter, retryAfterMax    time.Duration
	readAheadMax, pauseThreshold int
}

// queue holds the rows that were read but are not handled yet, without their contents. It decides
// which may be sent, and records in its effects what the dispatcher must pass on to the cursor and
// the database. The current time is always an argument.
//
// The queue guarantees that the entries of one document, and those of one ordering key, are
// delivered in etag order and to one worker at a time. An entry holds the position back until it is
// handled, superseded, or stored in the database as a retry or dead letter.
type queue struct {
	queueOptions
	effects

	entries       []*entry // sorted by etag after compact, which also drops the removed ones
	unsorted      bool
	docs          map[string]*orderGroup    // by folded ID
	keys          map[string]*orderGroup    // by ordering key
	storedRetries map[deadletter.Key]*entry // the entries that are stored as retries in the database
	count         int                       // number of entries that are not removed
	inFlight      int                       // number of entries in flight

	nextSeq int // sequence number for the next feed row that becomes an entry; used to measure the read-ahead
	// sequence number of the oldest open entry as of the last compact, or nextSeq if there is none
	oldestOpenSeq int
	readTo        int64 // all feed rows up to this etag have been read
	// round numbers the passes over the entries, such as the selection of one batch. A pass marks
	// an orderGroup by storing its number there, so that starting a new round invalidates all
	// marks.
	round int64
}

// row is the queue's view of a document, a delete or a revision. id is the document ID, vector the
// change vector, and key the ordering key, which is empty if there is none.
type row struct {
	etag            int64
	id, vector, key string
	deleted         bool
}

// entry is a row that is waiting for delivery or in flight.
type entry struct {
	row
	// seq is the entry's sequence number among the rows that were queued from the feed. It is used
	// only while the entry is open.
	seq int
	// groups[0] is the group of its document; groups[1] is the group of its ordering key, or nil if
	// it has none
	groups [2]*orderGroup

	open          bool // the row was read from the cursor and is not yet done or dropped, so the saved position cannot advance past it
	storedAsRetry bool // stored as a retry in the database, so it need not hold the position back
	inFlight      bool
	stale         bool // in flight, but a newer version has been read
	removed       bool

	due          time.Time // earliest time of the next delivery
	failedTries  int       // failed deliveries, which count against queueOptions.triesMax
	sends        int       // number of times it was sent to a worker
	unackedSends int       // number of those sends that were never acknowledged
	// limit on the size of its batch while it is suspected of causing batches to go unacknowledged;
	// 0 means none
	batchSizeMax int
}

// orderGroup represents a document or an ordering key. Its entries are sent in order, and to one
// worker at a time.
type orderGroup struct {
	name         string
	size         int    // number of entries
	inFlight     int    // number of entries in flight
	sentRound    int64  // the round that selected the entries in flight
	blockedRound int64  // the last round in which an entry was held back, which also holds back later ones
	newest       *entry // for a document's group, its latest entry; nil once that entry is removed
}

// effects accumulates the consequences of the queue's decisions until the dispatcher takes them.
type effects struct {
	done []int64 // etags of handled rows
	// dropped holds the etags of rows that are superseded by a newer version, a retry or a dead
	// letter. They may be passed to the cursor only after the records in effects.writes have been
	// stored.
	dropped []int64
	// retries and dead letters to store; a nil value deletes the record
	writes map[deadletter.Key]*deadletter.Entry
}

func newQueue(opts queueOptions) *queue {
	return &queue{queueOptions: opts, docs: map[string]*orderGroup{}, keys: map[string]*orderGroup{}, storedRetries: map[deadletter.Key]*entry{}}
}

// takeEffects returns the accumulated effects and resets them.
func (q *queue) takeEffects() effects {
	e := q.effects
	q.effects = effects{}
	return e
}

// recordKey returns the key of a row's retry or dead letter.
func (q *queue) recordKey(id, vector string, deleted bool) deadletter.Key {
	if q.revisions {
		return deadletter.Key{ID: foldID(id), Revision: vector, Deleted: deleted}
	}
	return deadletter.Key{ID: foldID(id)}
}

// mayRead reports whether the queue accepts another row from the feed.
func (q *queue) mayRead() bool { return !q.isReadAheadFull() && !q.isPaused() }

func (q *queue) isReadAheadFull() bool { return q.nextSeq-q.oldestOpenSeq >= q.readAheadMax }

// isPaused reports whether reading is paused because too many retries are waiting. Reading
// continues while some retries have etags beyond q.readTo, because those cannot be sent until the
// feed has been read that far (see selection.admits).
func (q *queue) isPaused() bool {
	return len(q.storedRetries) >= q.pauseThreshold && !q.unsorted && q.entries[len(q.entries)-1].etag <= q.readTo
}

// add queues a feed row for delivery. The row supersedes an older version of its document.
func (q *queue) add(r row) *entry {
	q.readTo = r.etag
	q.supersedeDocument(r.id)
	e := q.insert(r)
	e.open, e.seq = true, q.nextSeq
	q.nextSeq++
	return e
}

// addUnmatched processes a feed row that will not be delivered. The row still supersedes an older
// version of its document.
//
// The saved position includes a list of the rows that are done while an earlier entry is still
// open. The size of that list is limited, and better spent on rows that workers have handled. If an
// entry is open, the row is therefore dropped rather than marked done, which only makes the next
// owner read it again.
func (q *queue) addUnmatched(etag int64, id string) {
	if q.supersedeDocument(id); q.oldestOpenSeq < q.nextSeq {
		q.skip(etag)
		return
	}
	q.readTo, q.done = etag, append(q.done, etag)
}

// skip processes a feed row that the position need not list, such as one that is already a retry or
// a dead letter.
func (q *queue) skip(etag int64) {
	q.readTo, q.dropped = etag, append(q.dropped, etag)
}

// markCaughtUp records that the feed has no more rows up to etag. It reports whether that may have
// made a retry sendable, since a retry is held back until the feed has been read up to its own
// etag.
func (q *queue) markCaughtUp(etag int64) bool {
	prevReadTo := q.readTo
	q.readTo = etag
	return len(q.storedRetries) > 0 && prevReadTo < etag && slices.ContainsFunc(q.entries, func(e *entry) bool { return e.etag > prevReadTo })
}

// supersedeDocument supersedes the queued version of a document, if there is one.
func (q *queue) supersedeDocument(id string) {
	if q.revisions || len(q.docs) == 0 {
		return
	}
	if group := q.docs[foldID(id)]; group != nil && group.newest != nil {
		q.supersede(group.newest)
	}
}

// supersede abandons an entry whose document was changed or deleted. An entry in flight is only
// marked stale, and is removed when its batch is settled.
func (q *queue) supersede(e *entry) {
	q.deleteRetry(e)
	if e.inFlight {
		e.stale = true
		return
	}
	if e.open {
		q.dropped = append(q.dropped, e.etag)
	}
	q.remove(e)
}

// complete removes an entry that has been handled.
func (q *queue) complete(e *entry) {
	q.deleteRetry(e)
	if e.open {
		q.done = append(q.done, e.etag)
	}
	q.remove(e)
}

// loadRetry adds a retry that is stored in the database, with its number of failed deliveries and
// the time of its next one. r is the row's current state. If the same version is already queued,
// that entry becomes the retry. An entry for another version is abandoned.
func (q *queue) loadRetry(r row, tries int, due time.Time) {
	key := q.recordKey(r.id, r.vector, r.deleted)
	e := q.storedRetries[key]
	if group := q.docs[key.ID]; e == nil && group != nil && !q.revisions {
		e = group.newest // the row may have been read from the feed before its retry was replicated here
	}
	if e != nil && e.vector != r.vector {
		q.discardRetry(e)
		e = nil
	}
	if e == nil {
		e = q.insert(r)
	}
	if e.stale {
		return
	}
	e.storedAsRetry, e.failedTries, e.sends, e.due, q.storedRetries[key] = true, tries, max(e.sends, tries), due, e
}

// discardRetry abandons an entry whose retry record was removed or replaced by another writer.
func (q *queue) discardRetry(e *entry) {
	if e.storedAsRetry {
		delete(q.storedRetries, q.recordKey(e.id, e.vector, e.deleted))
		e.storedAsRetry = false
	}
	q.supersede(e)
}

// insert creates an entry for r, and adds it to the group of its document (groups[0]) and to the
// group of its ordering key (groups[1]).
//
// mutation.IgnoreOrderingKey is a deliberate bug that only mutation tests enable.
func (q *queue) insert(r row) *entry {
	e := &entry{row: r}
	e.groups[0] = joinGroup(q.docs, foldID(r.id))
	e.groups[0].newest = e
	if r.key != "" && !mutation.Is(mutation.IgnoreOrderingKey) {
		e.groups[1] = joinGroup(q.keys, r.key)
	}
	if n := len(q.entries); n > 0 && q.entries[n-1].etag > r.etag {
		q.unsorted = true
	}
	q.entries = append(q.entries, e)
	q.count++
	return e
}

func (q *queue) remove(e *entry) {
	e.removed, e.open = true, false
	q.count--
	if e.groups[0].newest == e {
		e.groups[0].newest = nil
	}
	leaveGroup(q.docs, e.groups[0])
	if e.groups[1] != nil {
		leaveGroup(q.keys, e.groups[1])
	}
}

func joinGroup(groups map[string]*orderGroup, name string) *orderGroup {
	group := groups[name]
	if group == nil {
		group = &orderGroup{name: name}
		groups[name] = group
	}
	group.size++
	return group
}

func leaveGroup(groups map[string]*orderGroup, group *orderGroup) {
	if group.size--; group.size == 0 {
		delete(groups, group.name)
	}
}

// orderGroups returns the one or two groups of e.
func (e *entry) orderGroups() []*orderGroup {
	if e.groups[1] == nil {
		return e.groups[:1]
	}
	return e.groups[:]
}

// block prevents the entries after e in its groups from being sent in the given round.
func (e *entry) block(round int64) {
	for _, group := range e.orderGroups() {
		group.blockedRound = round
	}
}

func (e *entry) isBlocked(round int64) bool {
	return e.groups[0].blockedRound == round || e.groups[1] != nil && e.groups[1].blockedRound == round
}

// compact drops the removed entries, sorts the rest, and updates q.oldestOpenSeq.
func (q *queue) compact() {
	if len(q.entries) > q.count {
		q.entries = slices.DeleteFunc(q.entries, func(e *entry) bool { return e.removed })
	}
	if q.unsorted {
		slices.SortStableFunc(q.entries, func(a, b *entry) int { return cmp.Compare(a.etag, b.etag) })
		q.unsorted = false
	}
	q.oldestOpenSeq = q.nextSeq
	if i := slices.IndexFunc(q.entries, func(e *entry) bool { return e.open }); i >= 0 {
		q.oldestOpenSeq = q.entries[i].seq
	}
}

// shrink releases the memory of an empty queue, which its maps would otherwise keep.
func (q *queue) shrink() {
	if q.count == 0 && cap(q.entries) > pacedDocsMin {
		q.entries, q.docs, q.keys, q.storedRetries = nil, map[string]*orderGroup{}, map[string]*orderGroup{}, map[deadletter.Key]*entry{}
	}
}

// nextDue returns the earliest due time of a retry after now, or the zero time if there is none.
func (q *queue) nextDue(now time.Time) (earliest time.Time) {
	if len(q.storedRetries) == 0 {
		return earliest
	}
	for _, e := range q.entries {
		if e.storedAsRetry && e.due.After(now) && (earliest.IsZero() || e.due.Before(earliest)) {
			earliest = e.due
		}
	}
	return earliest
}
