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

// Replicas send each other their writes. Apply stores a version from another replica under a new,
// local etag, but with the change vector that it came with.
//
// Invariant: all replicas converge, regardless of the order, the number of times and the route by
// which versions arrive. A newer version replaces an older one. Of two concurrent versions, every
// replica picks the same winner, and stores it under the merged change vector without adding an
// entry of its own.

// IncomingVersion is a document or a tombstone from another replica.
type IncomingVersion struct {
	ID                string
	ChangeVector      string
	At                time.Time
	Origin            Origin
	Flags             Flags
	Collection        string      // for a tombstone; a document has it in its metadata
	Data              jsondoc.Doc // nil for a tombstone; must not point into a page of the transaction
	Attachments       []byte      // the attachment list of this version; nil if it has none
	MergedAttachments []byte      // the attachment list that the document has after the merge, if it exists then
	// InConflict is true if the version is in conflict on the sender. A concurrent local version
	// then causes a conflict here too.
	InConflict bool
	// External is true if the version comes from outside the group. The caller has then added a new
	// entry of this replica to ChangeVector.
	External bool
	Sender   Sender // set if External is true
}

// ApplyResult describes what Apply did with an incoming version.
type ApplyResult uint8

// The results of Apply.
const (
	ApplySkipped ApplyResult = iota // this version or a newer one is stored, or was stored and has been deleted
	ApplyStored                     // the version was stored unchanged
	// ApplyMerged means that the version was concurrent with the local one, and the two were merged
	// or kept as a conflict.
	ApplyMerged
)

// verbApply is the write.verb of Apply, and also of the writes that repair epochs and etags.
const verbApply = "Apply"

// Apply stores an incoming version, unless this replica already has it. settled is this replica's
// settled vector, including what the sender has reported as settled.
//
// Replicas send their rows in order, and no tombstone is purged before it is settled. So if nothing
// is stored under the ID, the version is new, unless this replica already knows its writes. In that
// case the document was deleted, and its tombstone has been purged.
//
// The errors are the same as for Put. Errors that reject the document are returned before anything
// is written.
func (s *Store) Apply(tx *storage.WriteTx, in IncomingVersion, settled changevector.Vector) (ApplyResult, error) {
	w, vector, mergedVersions := s.startApply(tx, &in)
	decision := w.decide(in, vector, settled)
	switch {
	case w.err != nil || decision.result == ApplySkipped:
		return ApplySkipped, w.finish()
	case decision.addsConflict:
		return w.applyAsConflict(in)
	case decision.result == ApplyStored:
		// decision.vector is for an external version, or for when two replicas each received a
		// version from another group (see changevector.CompareStates). In the second case, other
		// replicas may never merge the vectors, so isMerged causes this row to be sent to them.
		if decision.vector != nil {
			vector, w.isMerged = decision.vector, !in.External
		}
		w.vector = vector.AppendText(w.vector[:0])
		w.at, w.origin = in.At, in.Origin
		if mergedVersions {
			decision.result, w.isMerged = ApplyMerged, true
		}
	default:
		w.merge(in, &decision)
	}
	if w.conflicted && !w.store.conflictPolicy.Load().Disabled {
		w.importOptions.HasRevisions = true // makes finishApply enforce retention on the saved versions
	}
	if decision.remoteWins {
		w.applyRemote(in)
	} else {
		w.keepLocal(in, decision.sameContent)
	}
	w.state.etag = max(w.state.etag, s.predecessorEtag(vector))
	return decision.result, w.finishApply(decision.deleted)
}

// ApplyPlan describes what Apply would do.
type ApplyPlan struct {
	Result         ApplyResult
	Deleted        bool                // the document would be deleted afterwards
	LocalVector    changevector.Vector // the change vector of the local document or tombstone
	AddsConflict   bool                // the version would be added as a conflicting version
	MergesVersions bool                // the version would be merged with some of the existing conflicting versions
}

// PlanApply returns what Apply would do, without writing anything.
func (s *Store) PlanApply(tx *storage.WriteTx, in IncomingVersion, settled changevector.Vector) (ApplyPlan, error) {
	w, vector, mergedVersions := s.startApply(tx, &in)
	decision := w.decide(in, vector, settled)
	if mergedVersions && decision.result == ApplyStored {
		decision.result = ApplyMerged
	}
	return ApplyPlan{
		Result: decision.result, Deleted: decision.deleted, LocalVector: decision.localVector, AddsConflict: decision.addsConflict, MergesVersions: mergedVersions,
	}, w.finish()
}

// startApply validates the incoming version and loads the stored document. If mergedVersions is
// true, *in has been replaced by the result of mergeSupersededVersions.
func (s *Store) startApply(tx *storage.WriteTx, in *IncomingVersion) (w *write, vector changevector.Vector, mergedVersions bool) {
	w, vector = s.validateAndLoad(tx, in)
	if *in, mergedVersions = w.mergeSupersededVersions(*in, vector); mergedVersions {
		w, vector = s.validateAndLoad(tx, in)
	}
	return w, vector, mergedVersions
}

func (s *Store) validateAndLoad(tx *storage.WriteTx, in *IncomingVersion) (*write, changevector.Vector) {
	w := s.startWrite(tx, verbApply, Any())
	if in.Data != nil {
		w.parseInput(Put{ID: in.ID, Data: in.Data})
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
	w.setID(in.ID)
	w.needsOldBody = true
	w.load()
	return w, vector
}

// applyDecision is the result of decide. The zero value means that the version is skipped.
type applyDecision struct {
	result       ApplyResult
	remoteWins   bool // the incoming version is stored; otherwise the local one is kept
	addsConflict bool // the incoming version is added as a conflicting version
	deleted      bool // the document is deleted afterwards

	// The following fields are for two concurrent versions.
	sameContent   bool
	local, remote rank
	localVector   changevector.Vector
	vector        changevector.Vector // the merged change vector; sometimes set for ApplyStored too
}

// decide compares the incoming version with the local state, and decides without writing anything.
func (w *write) decide(in IncomingVersion, vector, settled changevector.Vector) (decision applyDecision) {
	if w.err != nil {
		return decision
	}
	var err error
	if decision.localVector, err = changevector.Parse(string(w.oldVector)); err != nil {
		w.err = err
		return decision
	}
	storeIncoming := applyDecision{result: ApplyStored, remoteWins: true, deleted: in.Data == nil}
	if in.External && w.isKnownExternalVersion(in.Origin, vector, decision.localVector) {
		return applyDecision{}
	}
	order, receivedSeparately := changevector.CompareStates(vector, decision.localVector)
	if in.External && changevector.CompareVersions(vector, decision.localVector) == changevector.Equal {
		order = changevector.After // same writes as the local conflict, which another group has resolved
	}
	if order == changevector.After && (receivedSeparately || in.External) {
		storeIncoming.vector = mergeStates(vector, decision.localVector)
	}
	switch {
	case w.conflicted && order != changevector.After && order != changevector.Equal:
		if !w.compareVersions(vector).addsConflict {
			return applyDecision{}
		}
		return applyDecision{result: ApplyMerged, addsConflict: true, localVector: decision.localVector}
	case w.conflicted, in.External && order == changevector.Conflict && w.isRecreatedBySender(in.Sender, vector, decision.localVector):
		return storeIncoming
	case !w.exists && (!w.wasDeleted || !in.External && ContainsLocalWrites(settled, decision.localVector)):
		// Nothing is stored, or only a settled tombstone, which other replicas may have purged.
		if known, err := w.store.isKnown(w.tx, localOrigin(in.Origin, vector)); known && !in.External || err != nil {
			w.err = err
			return applyDecision{} // this replica had the document, and deleted it
		}
		return storeIncoming
	case order == changevector.Equal || order == changevector.Before:
		return applyDecision{}
	case order == changevector.After:
		return storeIncoming
	}
	decision = w.rankVersions(in, vector, decision)
	if decision.local.supersedes(&decision.remote) || decision.remote.supersedes(&decision.local) {
		return decision
	}
	if in.InConflict || w.keepsConflict(in, &decision) {
		return applyDecision{result: ApplyMerged, addsConflict: true, localVector: decision.localVector}
	}
	return decision
}

// rankVersions picks the winner between the incoming version and the concurrent local one.
func (w *write) rankVersions(in IncomingVersion, vector changevector.Vector, decision applyDecision) applyDecision {
	decision.result, decision.vector = ApplyMerged, mergeStates(vector, decision.localVector)
	stored := IncomingVersion{
		ID: w.id, ChangeVector: string(w.oldVector), Origin: w.oldOrigin,
		At: ticksToTime(int64(binary.BigEndian.Uint64(w.oldTicks[:]))),
	}
	if w.exists {
		stored.Data = w.oldBody
	}
	decision.local = newRank(&stored, w.oldCollectionKey)
	decision.local.isIndexOutput = w.wasIndexOutput
	decision.remote = newRank(&in, append(appendFolded(nil, w.input.collectionName()), 0))
	if in.Data == nil {
		decision.remote.collection = collectionKey(in.Collection)
	}
	w.store.completeRanks(&decision.local, &decision.remote, decision.localVector, vector)
	decision.sameContent = decision.local.hasSameContent(&decision.remote)
	decision.remoteWins = !decision.sameContent && decision.local.compare(&decision.remote) < 0
	if decision.deleted = w.wasDeleted; decision.remoteWins {
		decision.deleted = in.Data == nil
	}
	return decision
}

// ContainsLocalWrites reports whether the known vector includes v.Local(), the entries made in this
// group.
func ContainsLocalWrites(known, v changevector.Vector) bool {
	order := changevector.Compare(v.Local(), known)
	return order == changevector.Before || order == changevector.Equal
}

// applyAsConflict adds the incoming version as a conflict, to be resolved later.
func (w *write) applyAsConflict(in IncomingVersion) (ApplyResult, error) {
	s, tx := w.store, w.tx
	if err := w.finish(); err != nil {
		return ApplySkipped, err
	}
	added, err := s.AddConflict(tx, Version{Deleted: in.Data == nil, Origin: in.Origin, Document: Document{
		ID: in.ID, ChangeVector: in.ChangeVector, LastModified: in.At, Flags: in.Flags, Collection: in.Collection, Data: in.Data,
	}})
	if !added || err != nil {
		return ApplySkipped, err
	}
	return ApplyMerged, s.setConflictAttachments(tx, in.ID, in.MergedAttachments)
}

// setConflictAttachments stores the merged attachment list of a document in conflict. The list goes
// to the version that carries the extension lists, or else to the first version that is not a
// delete.
func (s *Store) setConflictAttachments(tx *storage.WriteTx, id string, attachments []byte) error {
	var mainVersion *table.Row
	for row, err := range s.conflicts.AscendPrefix(tx, "", rowKeyPrefix(id)) {
		if err != nil {
			return err
		}
		_, lists, _ := docrow.DecodeFlags(row.Field(fieldFlags))
		if hasLists := lists.Flags() != 0; hasLists || mainVersion == nil || len(mainVersion.Field(fieldData)) == 0 {
			if mainVersion = &row; hasLists {
				break
			}
		}
	}
	if mainVersion == nil {
		return nil
	}
	_, lists, _ := docrow.DecodeFlags(mainVersion.Field(fieldFlags))
	if bytes.Equal(lists.Attachments, attachments) {
		return nil
	}
	fields := make([][]byte, documentFields)
	for i := range fields {
		fields[i] = bytes.Clone(mainVersion.Field(i))
	}
	flags := docrow.AllFlags(fields[fieldFlags])
	_, lists, _ = docrow.DecodeFlags(fields[fieldFlags])
	lists.Attachments = attachments
	fields[fieldFlags] = docrow.WithOrigin(docrow.AppendFlags(nil, flags, lists), docrow.ReadOrigin(fields[fieldFlags]))
	return s.conflicts.Put(tx, fields)
}

// merge sets the winner's change vector, time and origin, and saves the loser as a revision. A
// winner over a delete is saved too if the delete has removed some of the winner's attachments.
func (w *write) merge(in IncomingVersion, decision *applyDecision) {
	w.isMerged = true
	w.vector = decision.vector.AppendText(w.vector[:0])
	ticks, origin := mergeRanks(&decision.local, &decision.remote)
	w.at, w.origin = ticksToTime(ticks), origin
	// An obsolete loser (see origin.go) is saved only if a delete wins and hides its attachments.
	saveRemote := in.Data != nil && (!decision.remote.obsolete || decision.deleted && in.Attachments != nil)
	saveLocal := w.exists && !decision.local.isIndexOutput && (!decision.local.obsolete || decision.deleted && w.extensions.Attachments != nil)
	switch {
	case decision.sameContent:
		return
	case decision.remoteWins:
		saveRemote = in.Data != nil && w.wasDeleted && !bytes.Equal(in.Attachments, in.MergedAttachments) && !decision.local.obsolete
	default:
		saveLocal = w.exists && in.Data == nil && !bytes.Equal(w.extensions.Attachments, in.MergedAttachments) && !decision.remote.obsolete
	}
	if w.store.conflictPolicy.Load().Disabled || decision.areBookkeeping() {
		return
	}
	if saveLocal {
		loser := revision{
			vector: []byte(decision.localVector.String()), flags: w.newFlags, body: w.oldBody,
			extensions: Extensions{Attachments: w.extensions.Attachments},
		}
		w.saveLoser(loser, decision.local.ticks, w.oldCollectionKey, w.collection)
	}
	if saveRemote {
		loser := revision{
			vector: []byte(in.ChangeVector), flags: in.Flags, body: w.input.data,
			extensions: Extensions{Attachments: in.Attachments},
		}
		w.saveLoser(loser, decision.remote.ticks, decision.remote.collection, w.input.collectionName())
	}
}

func highestClusterTxIndex(v changevector.Vector) (index int64) {
	for _, e := range v {
		if e.Tag == ClusterTxTag {
			index = max(index, e.Etag)
		}
	}
	return index
}

// hiLoMaxIssued returns the highest number that a HiLo document has issued; 0 for other documents.
func hiLoMaxIssued(id string, body jsondoc.Doc) int64 {
	if body == nil || !IsHiLo(id) {
		return 0
	}
	value, _ := body.Root().Field(hiLoMaxProperty)
	n, _ := value.Int64()
	return n
}

// saveLoser saves one side of a merge, usually the loser, as a revision, unless that revision
// exists or was removed. The revision keeps only the attachments, which are the same on every
// replica. Counters and time series need no saving, because they merge without loss.
func (w *write) saveLoser(r revision, ticks int64, collectionKey, collection []byte) {
	if w.err != nil {
		return
	}
	w.importOptions.HasRevisions = true
	if w.isSavedOrRemoved(r.vector, ticks, putRevisions) {
		return
	}
	w.idBytes = append(w.idBytes[:0], w.id...)
	r.flags = r.flags&^HasExtensions | Conflicted
	binary.BigEndian.PutUint64(r.ticks[:], uint64(ticks))
	savedCollection := bytes.Clone(w.collection)
	w.collectionKey = append(w.collectionKey[:0], collectionKey...)
	w.collection = append(w.collection[:0], collection...)
	w.addRevision(r)
	w.collectionKey, w.collection = w.collectionKey[:0], append(w.collection[:0], savedCollection...)
}

// updateHasRevisions sets the HasRevisions flag if the document has revisions: either losers saved
// here, or revisions that arrived before the document.
func (w *write) updateHasRevisions() {
	if w.importOptions.HasRevisions {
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

// HasExtensions is the mask of the flags that indicate extension lists.
const HasExtensions = docrow.HasExtensions

// applyRemote replaces the local state with the incoming version. The write's change vector and
// time must be set.
func (w *write) applyRemote(in IncomingVersion) {
	if in.Data == nil {
		w.applyTombstone(in.Collection)
		return
	}
	if w.err != nil {
		return
	}
	w.newFlags = in.Flags&^HasExtensions | w.newFlags&HasRevisions
	w.extensions.Attachments = in.MergedAttachments
	w.newFlags |= w.extensions.Flags()
	w.updateHasRevisions()
	w.dates = w.input.dates
	w.resolveCollection()
	w.stripInput()
	w.stampApplied()
	w.resolveConflict()
	w.putRow()
	w.updateSchedules()
	w.clearTombstone()
	if w.err == nil && w.exists && !bytes.Equal(w.collectionKey, w.oldCollectionKey) {
		w.recordDeparture(w.oldCollectionKey, w.documentEtag)
	}
	w.updateCounts()
}

// applyTombstone replaces the local state with a tombstone. It stores one even if the document does
// not exist, because an older version may still arrive by another route.
func (w *write) applyTombstone(collection string) {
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
	w.resolveConflict()
	if w.exists {
		w.deleteExtensions()
		w.deleteRow()
		w.updateSchedules()
	}
	w.putTombstone()
	w.updateCounts()
}

// keepLocal stores the local document or tombstone again, under the change vector that is set in w.
// sameContent is true if the incoming version is identical except for its extensions.
func (w *write) keepLocal(in IncomingVersion, sameContent bool) {
	if w.wasDeleted {
		w.applyTombstone(string(bytes.TrimSuffix(w.oldCollectionKey, []byte{0})))
		return
	}
	w.collectionKey = append(w.collectionKey[:0], w.oldCollectionKey...)
	w.input.data, w.dates = w.oldBody, w.oldDates
	flags, _, _ := docrow.DecodeFlags(w.oldFlagsField)
	if sameContent {
		flags |= in.Flags
	}
	w.extensions.Attachments = in.MergedAttachments
	w.newFlags = flags&^HasExtensions | in.Flags&HasRevisions | w.extensions.Flags()
	w.updateHasRevisions()
	w.stampApplied()
	w.putRow()
	w.updateCounts()
}

// stampApplied assigns the write its etag. The change vector and the time must be set.
func (w *write) stampApplied() {
	if w.err != nil {
		return
	}
	if w.state.isNew() {
		if w.err = markDatesTracked(w.tx, Expiration); w.err != nil {
			return
		}
	}
	w.state.etag++
	w.documentEtag = w.state.etag
	binary.BigEndian.PutUint64(w.etagBytes[:], uint64(w.state.etag))
	binary.BigEndian.PutUint64(w.ticksBytes[:], uint64(timeToTicks(w.at)))
	w.idBytes = append(w.idBytes[:0], w.id...)
}

// finishApply completes the write and records its change event.
func (w *write) finishApply(deleted bool) error {
	if w.importOptions.HasRevisions {
		w.purgeAfterMerge()
	}
	w.putState()
	var err error
	if deleted {
		_, _, err = w.finishDelete()
	} else {
		_, err = w.finishPut()
	}
	return err
}
