package server

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Guards are the atomic guards of some documents, as they were at one index of the cluster's log.
//
// To clients a guard is a part of the change vector: the entry RAFT. It comes back with what they write, and says which state of the document they
// have seen. Read guards first and documents after them, from DatabaseAt(Index): what a document says is then never older than its guard.
type Guards struct {
	Index uint64 // at which all of them were so

	id string            // of the database's decisions in change vectors
	of map[string]uint64 // index of each guard, by its key; those that are missing are not there
}

// Guards reads the guards of the documents called ids, as this node has applied them. Sessions use ViewDecided.
func (s *Server) Guards(name string, ids []string) (Guards, error) {
	d, ok := s.cluster.State().Database(name)
	if !ok {
		return Guards{}, &state.DatabaseMissingError{Name: name}
	}
	if err := s.checkComplete(d); err != nil {
		return Guards{}, err
	}
	g := Guards{id: d.Topology.ClusterTransactionID, of: make(map[string]uint64, len(ids))}
	err := s.cluster.ViewValues(name, func(v *values.View) error {
		var err error
		if g.Index, err = v.Index(); err != nil {
			return err
		}
		for _, id := range ids {
			if id == "" {
				continue
			}
			value, ok, err := v.Get(values.GuardKey(id))
			if err != nil {
				return err
			}
			if ok {
				g.of[values.GuardKey(id)] = value.Index
			}
		}
		return nil
	})
	return g, err
}

// Vector returns the change vector of a document with its guard in it: that of the last cluster-wide transaction, which ordinary writes keep. It is
// another only where the guard was changed, or removed, by hand.
func (g *Guards) Vector(id, changeVector string) string {
	v, err := changevector.Parse(changeVector)
	guard := int64(g.of[values.GuardKey(id)])
	written := v.Etag(docstore.DecisionTag, g.id)
	if err != nil || written == guard || written > int64(g.Index) { // the last: written after the guard was read
		return changeVector
	}
	if guard != 0 {
		return v.With(docstore.DecisionTag, guard, g.id).String()
	}
	return slices.DeleteFunc(v, func(e changevector.Entry) bool { return e.Tag == docstore.DecisionTag && e.DatabaseID == g.id }).String()
}

// OfMissing returns the guard that is left of a document that is not there, as a change vector with which it can be written anew; ok is false
// when there is none.
func (g *Guards) OfMissing(id string) (index uint64, changeVector string, ok bool) {
	index, ok = g.of[values.GuardKey(id)]
	if !ok {
		return 0, "", false
	}
	return index, changevector.Vector{}.With(docstore.DecisionTag, int64(index), g.id).String(), true
}

// guard says of each document in cmd which guard its caller has seen, and refuses what an ordinary write has changed since. That is looked at
// before the decision, on this node: what is written in the moment between the two is overwritten.
func (s *Server) guard(ctx context.Context, cmd *values.Transaction, seen []string) error {
	if cmd.Unguarded || len(cmd.Documents) == 0 {
		return nil
	}
	ids := make([]string, len(cmd.Documents))
	for i := range cmd.Documents {
		ids[i] = cmd.Documents[i].ID
	}
	guards, err := s.Guards(cmd.Name, ids)
	if err != nil {
		return err
	}
	db, err := s.DatabaseAt(ctx, cmd.Name, guards.Index)
	if err != nil {
		return err
	}
	return db.View(func(tx *storage.ReadTx) error {
		for i := range cmd.Documents {
			doc, exists, err := db.Store().Get(tx, ids[i])
			if err != nil {
				return err
			}
			w := &cmd.Documents[i]
			switch {
			case seen[i] != "":
				w.Guard, err = guards.seen(ids[i], seen[i], doc.ChangeVector)
			case w.Document == nil:
				w.AnyGuard = true
			case !exists: // a guard may be left of a document that an ordinary write has deleted
				var deleted uint64
				if deleted, err = guards.writtenAt(tx, db.Store().Documents(), ids[i]); deleted <= guards.Index { // a later transaction took the guard along
					w.Guard, _, _ = guards.OfMissing(ids[i])
				}
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// seen returns the guard in the change vector in which a caller has seen a document. actual is the document's; empty when it is missing.
func (g *Guards) seen(id, seen, actual string) (uint64, error) {
	stale := &StaleDocumentError{ID: id, Seen: seen, Actual: actual}
	known, err := changevector.Parse(seen)
	if err != nil {
		return 0, stale // any text may come; what is no change vector is none that a document has
	}
	now, err := changevector.Parse(actual)
	if err != nil {
		return 0, err
	}
	guard := known.Etag(docstore.DecisionTag, g.id)
	switch changevector.Compare(g.ordinary(now), g.ordinary(known)) {
	case changevector.After, changevector.Conflict:
		return 0, stale
	case changevector.Before, changevector.Equal: // another node may have been quicker
	}
	return uint64(guard), nil
}

// ordinary returns v without the entries of cluster-wide transactions.
func (g *Guards) ordinary(v changevector.Vector) changevector.Vector {
	return slices.DeleteFunc(slices.Clone(v), func(e changevector.Entry) bool {
		return e.DatabaseID == g.id && (e.Tag == docstore.DecisionTag || e.Tag == docstore.OrderTag)
	})
}
