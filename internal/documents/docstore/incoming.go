package docstore

import (
	"cmp"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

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
	// IsLocal is true if this replica has just made the version. It is new, although the known vector
	// already includes its writes.
	IsLocal bool
	// External is true if the version comes from outside the group. The caller has then added a new
	// entry of this replica to ChangeVector.
	External bool
	Sender   version.Sender      // set if External is true
	Seen     changevector.Vector // as in version.Incoming
}

// Apply stores an incoming version under a new, local etag, unless this replica already has it.
// settled is the sender's settled vector, or nil.
//
// The errors are the same as for Put. Errors that reject the document are returned before anything
// is written.
func (s *Store) Apply(tx *storage.WriteTx, in IncomingVersion, settled changevector.Vector) (version.Outcome, error) {
	w, outcome, err := s.resolve(tx, &in, settled)
	defer w.release()
	if err != nil || outcome == version.Skipped {
		return version.Skipped, err
	}
	if err := w.apply(); err != nil {
		return outcome, err
	}
	if w.change.Action == version.AddConflict {
		return outcome, s.setConflictAttachments(tx, in.ID, in.MergedAttachments)
	}
	if len(w.change.Losers) > 0 { // They may have been removed before, or at once.
		return outcome, w.syncRevisionsFlag()
	}
	return outcome, nil
}

// ApplyPlan describes what Apply would do.
type ApplyPlan struct {
	Outcome      version.Outcome
	Deleted      bool                // the document would be deleted afterwards
	AddsConflict bool                // the version would be added as a conflicting version
	LocalVector  changevector.Vector // the change vector of the local document or tombstone
	// ReplacesDocument is true if a live document would be replaced with another, without a merge.
	ReplacesDocument bool
}

// PlanApply returns what Apply would do, without writing anything.
func (s *Store) PlanApply(tx *storage.WriteTx, in IncomingVersion, settled changevector.Vector) (ApplyPlan, error) {
	w, outcome, err := s.resolve(tx, &in, settled)
	defer w.release()
	if err != nil {
		return ApplyPlan{}, err
	}
	plan := ApplyPlan{Outcome: outcome, AddsConflict: w.change.Action == version.AddConflict}
	plan.Deleted = w.change.Deleted && !plan.AddsConflict
	staysLive := w.old.State == version.Live && !plan.Deleted && !plan.AddsConflict
	plan.ReplacesDocument = staysLive && outcome == version.Stored
	plan.LocalVector, err = changevector.Parse(string(w.old.Vector))
	return plan, err
}

// resolve starts a write, validates the incoming version, and decides on it.
func (s *Store) resolve(tx *storage.WriteTx, in *IncomingVersion, settled changevector.Vector) (*write, version.Outcome, error) {
	incoming := version.Incoming{MergedAttachments: in.MergedAttachments, InConflict: in.InConflict, Seen: in.Seen}
	w, err := s.startIncoming(tx, in, &incoming)
	switch {
	case err != nil:
	case w.old.State == version.Live:
		err = w.readHasHistory(s, tx)
	case in.IsLocal:
	case w.old.State != version.Tombstone || !in.External:
		incoming.Known, err = s.KnownVector(tx)
	}
	if err == nil && w.old.State == version.Tombstone {
		// The sender may have purged a tombstone that this replica does not know to be settled yet.
		incoming.Settled, err = s.SettledVector(tx)
		incoming.Settled = changevector.Merge(incoming.Settled, settled)
	}
	if err != nil {
		return w, version.Skipped, err
	}
	if in.External {
		incoming.Sender = new(in.Sender)
	}
	outcome := version.Resolve(&w.change, &w.old, &incoming, w.cfg)
	w.etagMin = s.predecessorEtag(incoming.ParsedVector)
	return w, outcome, nil
}

// startIncoming starts a write, loads the head, and sets the version and the parsed vector of out.
func (s *Store) startIncoming(tx *storage.WriteTx, in *IncomingVersion, out *version.Incoming) (*write, error) {
	w, err := s.startWrite(tx)
	if err := cmp.Or(err, checkID(in.ID)); err != nil {
		return w, err
	}
	if out.ParsedVector, err = changevector.Parse(in.ChangeVector); err != nil {
		return w, err
	}
	if _, err := changevector.Parse(in.Origin.Vector); err != nil {
		return w, err
	}
	if err := w.read(s, tx, in.ID, withBody); err != nil {
		return w, err
	}
	w.vectorField = out.ParsedVector.AppendText(w.vectorField[:0])
	out.Version = version.Version{
		ID: in.ID, Vector: w.vectorField, Ticks: timeToTicks(in.At), Origin: in.Origin,
		Flags: in.Flags, Lists: Extensions{Attachments: in.Attachments},
	}
	return w, w.setContent(tx, &out.Version, in.Data, in.Collection)
}
