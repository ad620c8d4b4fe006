package docstore

import (
	"bytes"
	"cmp"
	"errors"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// The node that proposes a cluster-wide write decides all its effects, and puts them into the log
// entry as a ClusterVersion. Each replica then merges that version as it merges one from replication,
// so it does not matter which of the two arrives first (docs/internals/adr/0165).

// ClusterWrite is the put or delete of one document in a cluster-wide transaction.
type ClusterWrite struct {
	Tx         ClusterTx
	ID         string
	Data       jsondoc.Doc     // nil deletes the document
	SaveBefore bool            // as in Put, but the document may be missing
	Version    *ClusterVersion // nil if each replica makes the version; see legacy_cluster_tx.go
	// IsPending reports that HasClusterTx was false before the first write of the transaction.
	IsPending bool
	Verdict   *validation.Verdict // as in Put; only for ClusterPlanner
}

// ClusterVersion holds what the proposer has decided for a cluster-wide write. It is stored as JSON in
// the Raft log; see docs/internals/format/cluster-values.md.
type ClusterVersion struct {
	ID       string // in the casing of the stored document
	Replaces string `json:",omitempty"` // the change vector of the proposer's head
	Flags    Flags  `json:",omitempty"` // the flags of the new document or tombstone
	// DeletedFrom is the collection of the document that the write deletes, or moves to another one.
	DeletedFrom string `json:",omitempty"`
	// DeletedExtensions is set if the write deletes counters or time series. It is the merged change
	// vector of their rows on the node with the tag Proposer.
	DeletedExtensions string `json:",omitempty"`
	Proposer          string `json:",omitempty"`

	PurgesHistory  bool                     `json:",omitempty"`
	Previous       version.PreviousRevision `json:",omitempty"` // for the replaced document, which has no revision
	PreviousVector string                   `json:",omitempty"` // the change vector of that revision
	DeleteRevision bool                     `json:",omitempty"`
	PutRevision    Flags                    `json:",omitempty"` // the flags of the new document's revision; 0 for none
	// Lists holds the extensions as revisions store them. They are those of the replaced document,
	// and also of the new one unless it has moved.
	Lists Extensions   `json:",omitzero"`
	After revision.Key `json:",omitzero"`  // the key of the revision for Previous, or else of the newest one
	Trim  []byte       `json:",omitempty"` // see revision.TrimPlan
}

// A ClusterPlanner makes the versions of a cluster-wide transaction from a snapshot. Any goroutine may
// have one.
type ClusterPlanner struct {
	draft
	tx storage.Tx

	// The remaining fields describe the write that is being planned.
	plan                          *ClusterVersion
	deleteRetention, putRetention *docpolicy.Revisions
}

// NewClusterPlanner returns a planner that reads tx.
func NewClusterPlanner(s *Store, tx storage.Tx) *ClusterPlanner {
	return &ClusterPlanner{store: s, cfg: s.Config(), tx: tx}
}

// Plan sets in.Version, and replaces in.Data with the body to store, which is valid until the next
// call. It rejects a document as Put does, except that the collection may change.
func (p *ClusterPlanner) Plan(in *ClusterWrite) error {
	if err := p.read(p.store, p.tx, in.ID, withoutBody); err != nil {
		return err
	}
	stored := p.old
	p.plan = &ClusterVersion{ID: stored.ID, Replaces: string(stored.Vector)}
	p.deleteRetention, p.putRetention = nil, nil
	p.plan.PurgesHistory = stored.AwaitsPurge
	var err error
	if in.Data == nil {
		err = p.planDelete()
	} else {
		err = p.planPut(in)
	}
	if err == nil && (stored.IsTentative() || stored.Exists() && p.plan.DeletedFrom != "") {
		err = p.planExtensionDelete()
	}
	if err != nil {
		return err
	}
	in.Version = p.plan
	return p.planHistory(&stored)
}

// planDelete plans a delete, and makes its tombstone the head.
func (p *ClusterPlanner) planDelete() error {
	p.plan.DeletedFrom = string(p.old.Collection)
	if !p.old.Exists() {
		p.plan.Flags = docrow.Redundant
		return nil
	}
	p.request = version.Request{Source: version.ClusterWide, Operation: version.Delete}
	if err := p.decide(); err != nil {
		return err
	}
	c := &p.change
	p.plan.PurgesHistory = c.PurgesHistory
	p.plan.Previous = c.Previous
	p.plan.DeleteRevision = c.RevisionFlags != 0
	p.deleteRetention = c.Retention
	keepsRevision := p.plan.DeleteRevision && (c.Retention == nil || c.Retention.KeepsAny())
	p.old = version.Head{State: version.Tombstone, Version: c.Version, HasHistory: keepsRevision}
	return nil
}

func (p *ClusterPlanner) planPut(in *ClusterWrite) error {
	err := p.decidePut(in)
	if _, isMove := errors.AsType[*CollectionMismatchError](err); isMove {
		if err := p.planDelete(); err != nil {
			return err
		}
		err = p.decidePut(in)
	}
	if err != nil {
		return err
	}
	c := &p.change
	in.Data = c.Body
	p.plan.ID, p.plan.Flags = c.ID, c.Flags
	p.plan.Previous = cmp.Or(p.plan.Previous, c.Previous)
	p.plan.PutRevision = c.RevisionFlags
	p.putRetention = c.Retention
	return nil
}

func (p *ClusterPlanner) decidePut(in *ClusterWrite) error {
	put := Put{ID: in.ID, Data: in.Data, Source: version.ClusterWide, SaveBefore: in.SaveBefore, Verdict: in.Verdict}
	p.request = version.Request{ID: in.ID}
	if err := p.parseBody(&put); err != nil {
		return err
	}
	if err := p.requestPut(p.tx, &put); err != nil {
		return err
	}
	return p.decide()
}

func (p *ClusterPlanner) planExtensionDelete() error {
	vector, hasAny, err := p.extensionsVector(p.tx)
	if hasAny {
		p.plan.DeletedExtensions, p.plan.Proposer = vector.String(), p.store.tag
	}
	return err
}

// extensionsVector returns the merged change vector of the document's counter and time series rows.
// hasAny is false if they are all deleted.
func (d *draft) extensionsVector(tx storage.Tx) (merged changevector.Vector, hasAny bool, err error) {
	if d.store.extensionStore == nil {
		return nil, false, nil
	}
	remains, err := d.store.extensionStore.Remains(tx, d.key, func(_ int64, text []byte) (bool, error) {
		vector, err := changevector.Parse(string(text))
		merged = changevector.Merge(merged, vector)
		return true, err
	})
	return merged, remains.DeletePending, err
}

// planHistory completes the revisions of the plan. stored is the head before the write.
func (p *ClusterPlanner) planHistory(stored *version.Head) (err error) {
	plan, revisions := p.plan, p.store.revisions
	if plan.Previous != version.DiscardPrevious {
		if has, err := revisions.HasCurrent(p.tx, stored.ID, stored.Etag, stored.Vector); err != nil {
			return err
		} else if has {
			plan.Previous = version.DiscardPrevious
		}
	}
	if plan.After, err = revisions.NewestKey(p.tx, stored.ID); err != nil {
		return err
	}
	if plan.Previous != version.DiscardPrevious {
		plan.After = revision.NewKey(stored.Vector, stored.HistoryTicks(), stored.Ticks).After(plan.After)
		vector, err := revisions.RestorableVector(p.tx, revision.Revision{ID: stored.ID, Vector: stored.Vector, Ticks: stored.Ticks, Key: plan.After})
		if err != nil {
			return err
		}
		plan.PreviousVector = cmp.Or(string(vector), plan.Replaces)
	}
	if err := p.planTrim(stored.Ticks); err != nil {
		return err
	}
	lists := p.change.Lists
	if plan.Previous != version.DiscardPrevious {
		lists = stored.Lists
	} else if plan.PutRevision == 0 || plan.DeletedFrom != "" {
		return nil
	}
	if lists.Flags() != 0 {
		plan.Lists, err = p.store.extensionStore.Snapshot(p.tx, p.key, lists)
		plan.Lists.Attachments = bytes.Clone(lists.Attachments)
	}
	return err
}

// planTrim applies the retention policies, and leaves out the new revisions that they would remove.
func (p *ClusterPlanner) planTrim(previousTicks int64) error {
	plan := p.plan
	trim := p.store.revisions.PlanTrim(p.tx, plan.ID)
	if plan.Previous != version.DiscardPrevious {
		trim.Append(previousTicks, func() { plan.Previous = version.DiscardPrevious })
	}
	if plan.DeleteRevision {
		trim.Append(p.request.Now, func() { plan.DeleteRevision = false })
	}
	if err := trim.Apply(p.deleteRetention); err != nil {
		return err
	}
	if plan.PutRevision != 0 {
		trim.Append(p.request.Now, func() { plan.PutRevision = 0 })
	}
	err := trim.Apply(p.putRetention)
	if err == nil {
		plan.Trim, err = trim.Encode()
	}
	return err
}
