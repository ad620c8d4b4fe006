package client

import (
	"fmt"
	"reflect"
	"slices"
)

// A Session is a unit of work: a set of documents that are loaded, modified and saved together.
// Create one with [Store.Session].
//
// A session returns the same pointer each time a document is loaded. It detects changes by
// comparing the JSON encoding of each value with the encoding that it had when it was loaded.
//
// A Session must not be used by more than one goroutine at a time. It does not need to be closed.
type Session struct {
	store        *Store
	options      SessionOptions
	requestCount int

	readRoute   route  // selects the node for reads while pinnedNode is empty
	pinnedNode  string // URL of the node of the last write, the snapshot or the subscription batch
	position    string // covers the session's writes; see Position
	pendingSave pendingSave
	hasWritten  bool // the session has sent a write, whatever its outcome

	transactionIndex int64 // Raft index of the last cluster-wide save

	entities      []*entity               // tracked documents, in the order in which they were added
	byID          map[string]*entity      // by idKey; omits documents whose ID the server will complete
	byDoc         map[any]*entity         // by pointer
	undecoded     map[string]*rawDocument // fetched but not yet decoded, by idKey; nil if known to be missing
	batchIncludes sharedIncludes          // set if the session was opened on a subscription batch
	deletes       []deletion              // deletions of untracked documents
	deferred      []*deferredCommand      // in the order in which they were queued
	snapshot      *snapshot               // nil if each read sees the latest state
}

// An entity is a document that the session tracks.
type entity struct {
	id                   string // incomplete until the save if the server completes it
	doc                  any    // pointer that was returned to the caller or passed to Store
	changeVector         string // empty if the document was never saved
	isNew                bool   // the document was never saved
	deleted              bool
	conventions          *Conventions
	expectedChangeVector *string // if not nil, overrides the change vector that a save expects

	original         []byte // JSON as loaded or last saved, without @metadata; nil if isNew
	baseline         []byte // encoding of doc at that time; nil if isNew
	metadata         Metadata
	metadataBaseline []byte
}

// A deletion is a pending deletion of a document that the session does not track.
type deletion struct {
	id                   string
	expectedChangeVector *string
}

// Clear stops tracking all documents, and discards all unsaved changes and queued commands.
func (s *Session) Clear() {
	s.entities, s.deletes, s.deferred = nil, nil, nil
	s.pendingSave, s.batchIncludes = pendingSave{}, sharedIncludes{}
	s.byID, s.byDoc = map[string]*entity{}, map[any]*entity{}
	s.undecoded = map[string]*rawDocument{}
}

// Requests returns the number of requests that the session has made.
func (s *Session) Requests() int { return s.requestCount }

// countRequest counts a request, or returns a *RequestLimitError if the session has reached its
// limit.
func (s *Session) countRequest() error {
	if limit := s.options.MaxRequests; limit >= 0 && s.requestCount >= limit {
		return &RequestLimitError{Max: limit}
	}
	s.requestCount++
	return nil
}

// lookupEntity returns the entity for doc, which must be a pointer that the session tracks.
func (s *Session) lookupEntity(doc any) (*entity, error) {
	if err := checkPointer(doc); err != nil {
		return nil, err
	}
	e, ok := s.byDoc[doc]
	if !ok {
		return nil, &UsageError{fmt.Sprintf("%T", doc), "this session has neither loaded nor stored it"}
	}
	return e, nil
}

// checkPointer returns an error unless doc is a non-nil pointer. Sessions identify tracked values
// by their pointers.
func checkPointer(doc any) error {
	v := reflect.ValueOf(doc)
	if v.Kind() != reflect.Pointer || v.IsNil() {
		return &UsageError{fmt.Sprintf("a document of type %T", doc), "pass a non-nil pointer"}
	}
	return nil
}

// ID returns the ID of a tracked document. An ID that the server completes or generates (see
// [Session.Store] and [ServerID]) is final only after the document has been saved. Until then, ID
// returns the incomplete ID, or "" for a generated one.
func (s *Session) ID(doc any) (string, error) {
	e, err := s.lookupEntity(doc)
	if err != nil {
		return "", err
	}
	return e.id, nil
}

// ChangeVector returns the change vector, or version, that a tracked document had when it was last
// loaded or saved. It is empty for a document that has never been saved.
func (s *Session) ChangeVector(doc any) (string, error) {
	e, err := s.lookupEntity(doc)
	if err != nil {
		return "", err
	}
	return e.changeVector, nil
}

// Metadata returns the metadata of a tracked document. Changes to the returned map are saved by
// [Session.SaveChanges].
func (s *Session) Metadata(doc any) (Metadata, error) {
	e, err := s.lookupEntity(doc)
	if err != nil {
		return nil, err
	}
	return e.metadata, nil
}

// Evict stops tracking doc. Changes to it are not saved, and the next load of its ID fetches the
// document from the server.
func (s *Session) Evict(doc any) error {
	e, err := s.lookupEntity(doc)
	if err == nil {
		s.untrack(e)
	}
	return err
}

func (s *Session) untrack(e *entity) {
	delete(s.byDoc, e.doc)
	if s.batchIncludes.consumed != nil {
		s.batchIncludes.consumed[idKey(e.id)] = true
	}
	if s.byID[idKey(e.id)] == e {
		delete(s.byID, idKey(e.id))
	}
	s.entities = slices.DeleteFunc(s.entities, func(other *entity) bool { return other == e })
}

// track starts tracking e. If the server is to complete its ID, e is added to byID only after the
// save.
func (s *Session) track(e *entity) {
	s.entities = append(s.entities, e)
	s.byDoc[e.doc] = e
	if !s.isIDCompletedByServer(e.id) {
		s.byID[idKey(e.id)] = e
		delete(s.undecoded, idKey(e.id))
	}
}

// isIDCompletedByServer reports whether the server determines the final ID. That is the case if id
// is empty, or ends in the separator or in "|".
func (s *Session) isIDCompletedByServer(id string) bool {
	if id == "" || id[len(id)-1] == '|' {
		return true
	}
	separator := s.store.config.Conventions.IDSeparator
	return len(id) >= len(separator) && id[len(id)-len(separator):] == separator
}

// setBaseline records the current state of e as the state on the server, against which changes are
// detected. text is the JSON that the server has.
func (e *entity) setBaseline(text []byte) error {
	baseline, err := e.conventions.marshal(e.doc)
	if err != nil {
		return &DecodeError{e.id, err}
	}
	metadata, err := e.metadata.marshalForSave()
	if err != nil {
		return &DecodeError{e.id, err}
	}
	e.original, e.baseline, e.metadataBaseline = text, baseline, metadata
	return nil
}
