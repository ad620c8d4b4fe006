package client

import (
	"context"
	"fmt"
	"reflect"
)

// A StoreOption configures [Session.Store].
type StoreOption func(*storeSettings)

type storeSettings struct {
	expectedChangeVector *string
	collection           string
	serverID             bool
}

// Overwrite returns an option that disables the concurrency check, so that the document replaces
// any existing document with the same ID.
func Overwrite() StoreOption { return func(o *storeSettings) { o.expectedChangeVector = nil } }

// ExpectChangeVector returns an option that makes the save fail unless the stored document has the
// given change vector. An empty change vector requires that the document does not exist.
//
// Use it for optimistic concurrency across sessions, for example when a change vector is sent to a
// web form and comes back with the edited data.
func ExpectChangeVector(changeVector string) StoreOption {
	return func(o *storeSettings) { o.expectedChangeVector = &changeVector }
}

// InCollection returns an option that puts a new document in the named collection, regardless of
// its Go type.
func InCollection(name string) StoreOption { return func(o *storeSettings) { o.collection = name } }

// ServerID returns an option that makes the server generate a GUID as the ID of a document that has
// none. The ID is available after [Session.SaveChanges].
func ServerID() StoreOption { return func(o *storeSettings) { o.serverID = true } }

// Store adds doc, which must be a pointer, to the session as a new document with the given ID. The
// next [Session.SaveChanges] writes it. Documents that the session already tracks do not need to be
// stored again.
//
// The final ID depends on id:
//   - If id is empty, the value of the ID field of doc is used. If that is empty too, an ID such as
//     "users/1-A" is generated immediately.
//   - If id ends in "/", the server appends a unique suffix when the document is saved.
//   - If id ends in "|", the server appends the next value of a cluster-wide identity.
//
// In the last two cases, failed saves leave gaps in the numbers.
//
// With optimistic concurrency, the save fails if a document with the same ID already exists. Use
// [Overwrite] or [ExpectChangeVector] to change that.
func (s *Session) Store(ctx context.Context, doc any, id string, options ...StoreOption) error {
	if err := checkPointer(doc); err != nil {
		return err
	}
	id, err := s.explicitID(doc, id)
	if err != nil {
		return err
	}
	if e, ok := s.byDoc[doc]; ok {
		return e.checkRepeatedStore(id)
	}
	o := s.storeSettings(options)
	e := &entity{doc: doc, isNew: true, expectedChangeVector: o.expectedChangeVector, metadata: Metadata{}, conventions: &s.store.config.Conventions}
	if name := s.collectionName(doc, o); name != "" {
		e.metadata[metaCollection] = name
	}
	if id == "" && !o.serverID {
		if id, err = s.generateID(ctx, e.metadata.Collection()); err != nil {
			return err
		}
	}
	if err := s.checkIDAvailable(id); err != nil {
		return err
	}
	e.id = id
	if s.isIDCompletedByServer(id) {
		e.expectedChangeVector = nil // an ID that the server completes is always unused
	}
	s.track(e)
	return s.store.config.Conventions.setID(doc, id)
}

// storeSettings applies options on top of the session's defaults. In the result, expected is the
// change vector that the save must find: "" for no document, or nil for no check.
func (s *Session) storeSettings(options []StoreOption) storeSettings {
	var o storeSettings
	if !s.options.LastWriteWins {
		none := ""
		o.expectedChangeVector = &none
	}
	for _, option := range options {
		option(&o)
	}
	return o
}

// explicitID returns the ID that the caller specified, either in id or in the ID field of doc.
func (s *Session) explicitID(doc any, id string) (string, error) {
	field, ok, err := s.store.config.Conventions.findIDField(doc)
	if err != nil {
		return "", err
	}
	if id == "" && ok {
		id = field.String()
	}
	if len(id) > idBytesMax {
		return "", &UsageError{"an ID of " + fmt.Sprint(len(id)) + " bytes", fmt.Sprintf("the limit is %d", idBytesMax)}
	}
	return id, nil
}

// checkRepeatedStore validates a call of Store for a document that is already tracked. A valid call
// has no effect.
func (e *entity) checkRepeatedStore(id string) error {
	if e.deleted {
		return &UsageError{"document " + e.id, "it was deleted in this session: save first"}
	}
	if id != "" && !sameID(id, e.id) {
		return &UsageError{"document " + e.id, "a document's ID cannot change: Evict it to store it as " + id}
	}
	return nil
}

func (s *Session) collectionName(doc any, o storeSettings) string {
	if o.collection != "" {
		return o.collection
	}
	return s.store.config.Conventions.Collection(reflect.TypeOf(doc).Elem())
}

// generateID generates the ID of a document that has none. It occasionally requests a new HiLo
// range. That request does not count toward MaxRequests, because ranges are shared by all sessions
// of the store.
func (s *Session) generateID(ctx context.Context, collection string) (string, error) {
	if collection == "" {
		return "", &UsageError{"a document without a collection or an ID", "pass an ID, ServerID or InCollection"}
	}
	return s.store.nextID(ctx, collection)
}

// checkIDAvailable returns an error if the session already tracks or deletes a document with this
// ID.
func (s *Session) checkIDAvailable(id string) error {
	if e, ok := s.byID[idKey(id)]; ok {
		return &UsageError{"document " + id, fmt.Sprintf("this session already tracks it as another value (%T): change that one", e.doc)}
	}
	for _, d := range s.deletes {
		if sameID(d.id, id) {
			return &UsageError{"document " + id, "it is deleted in this session: save first"}
		}
	}
	return nil
}

// Delete marks doc, which the session must track, for deletion by the next [Session.SaveChanges].
// With optimistic concurrency, the deletion requires the change vector that was loaded.
func (s *Session) Delete(doc any) error {
	e, err := s.lookupEntity(doc)
	if err != nil {
		return err
	}
	if e.isNew {
		s.untrack(e) // never saved, so there is nothing to delete on the server
		return nil
	}
	e.deleted = true
	return nil
}

// DeleteID marks the document with the given ID for deletion by the next [Session.SaveChanges]. The
// document need not exist or be loaded. [ExpectChangeVector] is the only option that has an effect.
//
// If the session tracks the document, DeleteID behaves like [Session.Delete], except that it
// returns an error if the document has unsaved changes.
func (s *Session) DeleteID(id string, options ...StoreOption) error {
	if s.isIDCompletedByServer(id) {
		return &UsageError{"id " + id, "name the document to delete"}
	}
	var o storeSettings
	for _, option := range options {
		option(&o)
	}
	e, ok := s.byID[idKey(id)]
	if !ok {
		s.deletes = append(s.deletes, deletion{id: id, expectedChangeVector: o.expectedChangeVector})
		return nil
	}
	changed, err := e.changed()
	if err != nil {
		return err
	}
	if changed {
		return &UsageError{"document " + id, "it was changed in this session: Evict it, or Delete the value"}
	}
	e.deleted = true
	if o.expectedChangeVector != nil {
		e.expectedChangeVector = o.expectedChangeVector
	}
	return nil
}
