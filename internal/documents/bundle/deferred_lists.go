package bundle

import (
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// deferredLists is the state of a call of WithDeferredLists.
type deferredLists struct {
	updates map[string]int // by the document's ID in its stored casing
	ids     []string       // the documents whose lists are outdated
}

// WithDeferredLists calls change, which must do nothing but make users' changes to attachments, counters
// and time series. A document is written for its first ListUpdatesMax changes, and once more at the end
// for all others, unless each needs a revision. The result maps the change vectors that the deferred
// changes have returned for their documents to the final ones.
//
// After an error, the caller must roll back tx if anything has changed.
func (s *Store) WithDeferredLists(tx *storage.WriteTx, change func() error) (map[string]string, error) {
	s.deferred = &deferredLists{updates: map[string]int{}}
	defer func() { s.deferred = nil }()
	if err := change(); err != nil {
		return nil, err
	}
	vectors := map[string]string{}
	for _, id := range s.deferred.ids {
		doc, err := s.requireDocument(tx, id)
		if err != nil {
			return nil, err
		}
		if vectors[doc.ChangeVector], err = s.putDerivedLists(tx, id); err != nil {
			return nil, err
		}
	}
	return vectors, nil
}

// deferListUpdate reports whether an update of a list of doc is left to WithDeferredLists.
func (s *Store) deferListUpdate(doc *docstore.Document) bool {
	d := s.deferred
	if d == nil || s.HasRevisionPolicy(doc.Collection) {
		return false
	}
	d.updates[doc.ID]++
	if d.updates[doc.ID] == ListUpdatesMax+1 {
		d.ids = append(d.ids, doc.ID)
	}
	return d.updates[doc.ID] > ListUpdatesMax
}

// putDerivedLists writes a document with the lists of its rows, and returns its new change vector.
func (s *Store) putDerivedLists(tx *storage.WriteTx, id string) (string, error) {
	var lists [seriesList + 1][]byte
	for kind := range lists {
		list, err := s.deriveList(tx, foldID(id), listKind(kind))
		if err != nil {
			return "", err
		}
		lists[kind] = list
	}
	update := docstore.ExtensionUpdate{Source: version.Extension}
	doc, err := s.UpdateExtensions(tx, id, update, func(e *docstore.Extensions) {
		for kind, list := range lists {
			*listKind(kind).in(e) = list
		}
	})
	return doc.ChangeVector, err
}
