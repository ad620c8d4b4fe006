package docstore

import (
	"bytes"
	"encoding/binary"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Copies of a database send each other what was written. Apply stores a document as another copy has it: under a new etag, which is a matter of this copy alone, and under
// the change vector that it came with. Whatever the order in which versions arrive, however often and by whatever way, all copies end with the same: a newer version takes the place of an older one, and
// of two that do not know of each other the same one wins everywhere, under the merged vector, without a new entry.

// Incoming is a document, or the tombstone of one, as another copy of the database has it.
type Incoming struct {
	ID           string
	ChangeVector string
	At           time.Time
	Origin       Origin
	Flags        Flags
	Collection   string      // of a tombstone; a document says it itself
	Data         jsondoc.Doc // nil: the document was deleted. It must not lie in a page of the transaction
	Attachments  []byte      // the list of what is attached to this version; nil: nothing is
	Joined       []byte      // the list of what was attached to the document just now, if one is there afterwards
	InConflict   bool        // it is one of several versions there, so it is kept beside a concurrent one here
	Arrives      bool        // it comes from outside the group, and its entry of this copy is new
	Sender       Sender      // of what arrives
}

// Verdict says what became of an Incoming.
type Verdict uint8

// The verdicts.
const (
	Passed Verdict = iota // this version, or a newer one, is here, or was and is deleted
	Taken                 // it was stored as it came
	Joined                // it was written without knowing of what is here: one of the two has won
)

// verbApply tells a write of Apply.
const verbApply = "Apply"

// Apply stores in, unless this copy has it. settled is that of this copy, with what the sender has said of it.
//
// Copies send their rows in order, and no tombstone goes before it is settled. So where there is nothing, what comes is new, unless this copy knows it: then it was deleted, and the tombstone is forgotten.
//
// Errors as of Put; those that refuse the document come before anything is written.
func (s *Store) Apply(tx *storage.WriteTx, in Incoming, settled changevector.Vector) (Verdict, error) {
	w, vector, folded := s.startApply(tx, &in)
	p := w.judge(in, vector, settled)
	switch {
	case w.err != nil || p.verdict == Passed:
		return Passed, w.done()
	case p.adds:
		return w.addVersionOf(in)
	case p.verdict == Taken:
		if p.vector != nil { // of two that were received apart, others may have but one
			vector, w.isJoined = p.vector, !in.Arrives
		}
		w.vector = vector.AppendText(w.vector[:0])
		w.at, w.origin = in.At, in.Origin
		if folded {
			p.verdict, w.isJoined = Joined, true
		}
	default:
		w.merge(in, &p)
	}
	if w.conflicted && !w.store.conflictPolicy.Load().Disabled {
		w.restored.HasRevisions = true // its versions become revisions, of which there may be too many then
	}
	if p.theirs {
		w.replace(in)
	} else {
		w.keepMine(in, p.same)
	}
	w.state.etag = max(w.state.etag, s.formerEtag(vector))
	return p.verdict, w.finish(p.deleted)
}

// Judgment is what Apply would do.
type Judgment struct {
	Verdict Verdict
	Deleted bool                // the document would be, afterwards
	Here    changevector.Vector // of the document that is here, or its tombstone
	Kept    bool                // it would become one of several versions
	Folded  bool                // it would merge with some of the versions of a document in conflict
}

// Judge tells what Apply would do. It writes nothing.
func (s *Store) Judge(tx *storage.WriteTx, in Incoming, settled changevector.Vector) (Judgment, error) {
	w, vector, folded := s.startApply(tx, &in)
	p := w.judge(in, vector, settled)
	if folded && p.verdict == Taken {
		p.verdict = Joined
	}
	return Judgment{Verdict: p.verdict, Deleted: p.deleted, Here: p.previous, Kept: p.adds, Folded: folded}, w.done()
}

// startApply reads in and the stored document. If folded is true, it has replaced in by the result
// of foldVersions.
func (s *Store) startApply(tx *storage.WriteTx, in *Incoming) (w *write, vector changevector.Vector, folded bool) {
	w, vector = s.readIncoming(tx, in)
	if *in, folded = w.foldVersions(*in, vector); folded {
		w, vector = s.readIncoming(tx, in)
	}
	return w, vector, folded
}

func (s *Store) readIncoming(tx *storage.WriteTx, in *Incoming) (*write, changevector.Vector) {
	w := s.startWrite(tx, verbApply, Any())
	if in.Data != nil {
		w.readGiven(Put{ID: in.ID, Data: in.Data})
	}
	if w.err == nil {
		w.err = checkID(in.ID)
	}
	vector, err := changevector.Parse(in.ChangeVector)
	if w.err == nil {
		w.err = err
	}
	if w.err == nil {
		_, w.err = changevector.Parse(in.Origin.Vector)
	}
	w.lookFor(in.ID)
	w.keepsBody = true
	w.load()
	return w, vector
}

// plan is what is to become of an Incoming.
type plan struct {
	verdict Verdict
	theirs  bool // it is stored; else what is here stays, if it is not passed over
	adds    bool // it becomes one more version of a document in conflict
	deleted bool // the document is, afterwards

	// Of two versions that do not know of each other:
	same         bool
	mine, others rank
	previous     changevector.Vector
	vector       changevector.Vector // merged
}

// judge decides, and writes nothing.
func (w *write) judge(in Incoming, vector, settled changevector.Vector) (p plan) {
	if w.err != nil {
		return p
	}
	var err error
	if p.previous, err = changevector.Parse(string(w.previous)); err != nil {
		w.err = err
		return p
	}
	taken := plan{verdict: Taken, theirs: true, deleted: in.Data == nil}
	if in.Arrives && w.judgeArrival(in.Origin, vector, p.previous) {
		return plan{}
	}
	order, isApart := changevector.CompareStates(vector, p.previous)
	if in.Arrives && changevector.CompareVersions(vector, p.previous) == changevector.Equal {
		order = changevector.After // what the versions of a conflict became elsewhere
	}
	if order == changevector.After && (isApart || in.Arrives) {
		taken.vector = mergeStates(vector, p.previous)
	}
	switch {
	case w.conflicted && order != changevector.After && order != changevector.Equal:
		if !w.compareVersions(vector).conflicts {
			return plan{}
		}
		return plan{verdict: Joined, adds: true, previous: p.previous}
	case w.conflicted, in.Arrives && order == changevector.Conflict && w.isMadeAnew(in.Sender, vector, p.previous):
		return taken
	case !w.exists && (!w.wasDeleted || !in.Arrives && Contains(settled, p.previous)): // others may have forgotten the tombstone
		if known, err := w.store.isKnown(w.tx, localOrigin(in.Origin, vector)); known && !in.Arrives || err != nil {
			w.err = err
			return plan{} // it was here, and was deleted
		}
		return taken
	case order == changevector.Equal || order == changevector.Before:
		return plan{}
	case order == changevector.After:
		return taken
	}
	p = w.compare(in, vector, p)
	if p.mine.supersedes(&p.others) || p.others.supersedes(&p.mine) {
		return p
	}
	if in.InConflict || w.keepsConflict(in, &p) {
		return plan{verdict: Joined, adds: true, previous: p.previous}
	}
	return p
}

// compare decides between in and what is here, which do not know of each other.
func (w *write) compare(in Incoming, vector changevector.Vector, p plan) plan {
	p.verdict, p.vector = Joined, mergeStates(vector, p.previous)
	here := Incoming{
		ID: w.id, ChangeVector: string(w.previous), Origin: w.oldOrigin,
		At: timeOf(int64(binary.BigEndian.Uint64(w.oldTicks[:]))),
	}
	if w.exists {
		here.Data = w.oldBody
	}
	p.mine = rankOf(&here, w.oldCollectionKey)
	p.mine.output = w.wasOutput
	p.others = rankOf(&in, append(appendFolded(nil, w.given.name()), 0))
	if in.Data == nil {
		p.others.collection = collectionKey(in.Collection)
	}
	w.store.relate(&p.mine, &p.others, p.previous, vector)
	p.same = p.mine.sameAs(&p.others)
	p.theirs = !p.same && p.mine.compare(&p.others) < 0
	if p.deleted = w.wasDeleted; p.theirs {
		p.deleted = in.Data == nil
	}
	return p
}

// Contains tells whether known has all changes of this group that are in v.
func Contains(known, v changevector.Vector) bool {
	order := changevector.Compare(v.Local(), known)
	return order == changevector.Before || order == changevector.Equal
}

// addVersionOf adds a version to a document whose conflict somebody has to decide.
func (w *write) addVersionOf(in Incoming) (Verdict, error) {
	s, tx := w.store, w.tx
	if err := w.done(); err != nil {
		return Passed, err
	}
	added, err := s.AddConflict(tx, Version{Deleted: in.Data == nil, Origin: in.Origin, Document: Document{
		ID: in.ID, ChangeVector: in.ChangeVector, LastModified: in.At, Flags: in.Flags, Collection: in.Collection, Data: in.Data,
	}})
	if !added || err != nil {
		return Passed, err
	}
	return Joined, s.listInConflict(tx, in.ID, in.Joined)
}

// listInConflict has a version tell what is attached to a document in conflict, now that the attachments of all versions have been joined: the one that tells what belongs to it, or else the first that is no deletion.
func (s *Store) listInConflict(tx *storage.WriteTx, id string, attachments []byte) error {
	var main *table.Row
	for row, err := range s.conflicts.AscendPrefix(tx, "", revisionKey(id)) {
		if err != nil {
			return err
		}
		_, lists, _ := docrow.DecodeFlags(row.Field(fieldFlags))
		if tells := lists.Flags() != 0; tells || main == nil || len(main.Field(fieldData)) == 0 {
			if main = &row; tells {
				break
			}
		}
	}
	if main == nil {
		return nil
	}
	_, lists, _ := docrow.DecodeFlags(main.Field(fieldFlags))
	if bytes.Equal(lists.Attachments, attachments) {
		return nil
	}
	fields := make([][]byte, documentFields)
	for i := range fields {
		fields[i] = bytes.Clone(main.Field(i))
	}
	flags := docrow.AllFlags(fields[fieldFlags])
	_, lists, _ = docrow.DecodeFlags(fields[fieldFlags])
	lists.Attachments = attachments
	fields[fieldFlags] = docrow.WithOrigin(docrow.AppendFlags(nil, flags, lists), docrow.OriginOf(fields[fieldFlags]))
	return s.conflicts.Put(tx, fields)
}

// merge settles vector and time of the winner, and keeps the other version as a revision. So it does with a version that has won against a deletion and lost attachments by it.
func (w *write) merge(in Incoming, p *plan) {
	w.isJoined = true
	w.vector = p.vector.AppendText(w.vector[:0])
	ticks, origin := mergeRanks(&p.mine, &p.others)
	w.at, w.origin = timeOf(ticks), origin
	// An obsolete loser has no body that a user could miss, but a delete may hide its attachments.
	savesTheirs := in.Data != nil && (!p.others.obsolete || p.deleted && in.Attachments != nil)
	savesMine := w.exists && !p.mine.output && (!p.mine.obsolete || p.deleted && w.extensions.Attachments != nil)
	switch {
	case p.same:
		return
	case p.theirs:
		savesTheirs = in.Data != nil && w.wasDeleted && !bytes.Equal(in.Attachments, in.Joined) && !p.mine.obsolete
	default:
		savesMine = w.exists && in.Data == nil && !bytes.Equal(w.extensions.Attachments, in.Joined) && !p.others.obsolete
	}
	if w.store.conflictPolicy.Load().Disabled || p.areBookkeeping() {
		return
	}
	if savesMine {
		w.saveLoser(p.previous.String(), p.mine.ticks, w.newFlags, Extensions{Attachments: w.extensions.Attachments}, w.oldBody, w.oldCollectionKey, w.collection)
	}
	if savesTheirs {
		w.saveLoser(in.ChangeVector, p.others.ticks, in.Flags, Extensions{Attachments: in.Attachments}, w.given.data, p.others.collection, w.given.name())
	}
}

func decisionIn(v changevector.Vector) (index int64) {
	for _, e := range v {
		if e.Tag == DecisionTag {
			index = max(index, e.Etag)
		}
	}
	return index
}

// hiLoOf returns the highest number that a document about numbers has given out; 0 for others.
func hiLoOf(id string, body jsondoc.Doc) int64 {
	if body == nil || !IsHiLo(id) {
		return 0
	}
	value, _ := body.Root().Field(hiLoMax)
	n, _ := value.Int64()
	return n
}

// saveLoser keeps a version that has lost as a revision, unless it is one. Of what belongs to it only attachments are kept: copies have the same of these, while counters and time series merge and lose nothing.
func (w *write) saveLoser(vector string, ticks int64, flags Flags, extensions Extensions, body jsondoc.Doc, collectionKey, collection []byte) {
	if w.err != nil {
		return
	}
	w.restored.HasRevisions = true
	if w.isKept([]byte(vector), ticks) {
		return
	}
	w.idBytes = append(w.idBytes[:0], w.id...)
	r := revision{vector: []byte(vector), flags: flags&^HasExtensions | Conflicted, extensions: extensions, body: body}
	binary.BigEndian.PutUint64(r.ticks[:], uint64(ticks))
	name := bytes.Clone(w.collection)
	w.collectionKey = append(w.collectionKey[:0], collectionKey...)
	w.collection = append(w.collection[:0], collection...)
	w.addRevision(r)
	w.collectionKey, w.collection = w.collectionKey[:0], append(w.collection[:0], name...)
}

// sayHasRevisions has the document say whether it has revisions: those that have lost here, and those that have come before it.
func (w *write) sayHasRevisions() {
	if w.restored.HasRevisions {
		w.newFlags |= HasRevisions
	}
	if w.err != nil || w.newFlags&HasRevisions != 0 {
		return
	}
	n, err := w.store.RevisionCount(w.tx, w.id)
	if w.err = err; n > 0 {
		w.newFlags |= HasRevisions
	}
}

// HasExtensions are the flags that lists go with.
const HasExtensions = docrow.HasExtensions

// replace puts in, whose vector and time are settled, in the place of what is here.
func (w *write) replace(in Incoming) {
	if in.Data == nil {
		w.bury(in.Collection)
		return
	}
	if w.err != nil {
		return
	}
	w.newFlags = in.Flags&^HasExtensions | w.newFlags&HasRevisions
	w.extensions.Attachments = in.Joined
	w.newFlags |= w.extensions.Flags()
	w.sayHasRevisions()
	w.dates = w.given.dates
	w.settleCollection()
	w.stripGiven()
	w.stampApplied()
	w.settleConflict()
	w.putRow()
	w.moveDates()
	w.clearTombstone()
	if w.err == nil && w.exists && !bytes.Equal(w.collectionKey, w.oldCollectionKey) {
		w.leave(w.oldCollectionKey, w.stamped)
	}
	w.count()
}

// bury stores a tombstone in the place of what is here, also where there is nothing: an older version may come by another way.
func (w *write) bury(collection string) {
	if w.err != nil {
		return
	}
	if !w.exists && !w.wasDeleted && !w.conflicted {
		w.oldCollectionKey = append(w.oldCollectionKey[:0], collectionKey(collection)...)
		w.collection, w.err = appendCollectionName(w.collection[:0], w.tx, w.oldCollectionKey, []byte(collection))
	}
	if w.wasDeleted && w.err == nil {
		w.collection, w.err = appendCollectionName(w.collection[:0], w.tx, w.oldCollectionKey, []byte(collection))
	}
	w.dates = dates{}
	w.stampApplied()
	w.settleConflict()
	if w.exists {
		w.dropParts()
		w.deleteRow()
		w.moveDates()
	}
	w.putTombstone()
	w.count()
}

// keepMine writes what is here once more, under the merged vector. same says that the other version is but for what belongs to it.
func (w *write) keepMine(in Incoming, same bool) {
	if w.wasDeleted {
		w.bury(string(bytes.TrimSuffix(w.oldCollectionKey, []byte{0})))
		return
	}
	w.collectionKey = append(w.collectionKey[:0], w.oldCollectionKey...)
	w.given.data, w.dates = w.oldBody, w.oldDates
	flags, _, _ := docrow.DecodeFlags(w.lists)
	if same {
		flags |= in.Flags
	}
	w.extensions.Attachments = in.Joined
	w.newFlags = flags&^HasExtensions | in.Flags&HasRevisions | w.extensions.Flags()
	w.sayHasRevisions()
	w.stampApplied()
	w.putRow()
	w.count()
}

// stampApplied gives the write its etag. Vector and time are there.
func (w *write) stampApplied() {
	if w.err != nil {
		return
	}
	if w.state.isNew() {
		if w.err = markTracked(w.tx); w.err != nil {
			return
		}
	}
	w.state.etag++
	w.stamped = w.state.etag
	binary.BigEndian.PutUint64(w.etag[:], uint64(w.state.etag))
	binary.BigEndian.PutUint64(w.ticks[:], uint64(ticksOf(w.at)))
	w.idBytes = append(w.idBytes[:0], w.id...)
}

// finish ends the write, and tells who watches.
func (w *write) finish(deleted bool) error {
	if w.restored.HasRevisions {
		w.purgeJoined()
	}
	w.putState()
	var err error
	if deleted {
		_, _, err = w.tombstone()
	} else {
		_, err = w.document()
	}
	return err
}
