package docapi

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// decodeReadSet decodes the property ReadSet of a batch, which lists the documents, ID prefixes and
// collections that the client read. The batch is applied only if none of them has changed since.
// Documents are compared by change vector; prefixes and collections need the property State, which
// identifies the snapshot that the client read. The boolean result is false if the batch has no
// read set.
func decodeReadSet(r *web.Request, body jsondoc.Value) (reads database.ReadSet, present bool, err error) {
	v, ok := body.Field("ReadSet")
	if !ok || v.Kind() == jsondoc.Null {
		return reads, false, nil
	}
	if v.Kind() != jsondoc.Object {
		return reads, true, web.FieldError("ReadSet", v, "an object")
	}
	if reads.Documents, err = decodeReadSetDocuments(v); err != nil {
		return reads, true, err
	}
	if reads.Prefixes, err = web.StringsField(v, "Prefixes"); err != nil {
		return reads, true, err
	}
	if reads.Collections, err = web.StringsField(v, "Collections"); err != nil {
		return reads, true, err
	}
	if err := checkReadSetLength("ReadSet", &reads); err != nil {
		return reads, true, err
	}
	if len(reads.Prefixes)+len(reads.Collections) > 0 {
		reads.Since, err = decodeStateEtag(r, v)
	}
	return reads, true, err
}

func checkReadSetLength(property string, reads *database.ReadSet) error {
	if n := len(reads.Documents) + len(reads.Prefixes) + len(reads.Collections); n > database.ReadSetMax {
		return &web.InvalidError{
			What: "the length of " + property, Value: strconv.Itoa(n), Want: "at most " + strconv.Itoa(database.ReadSetMax),
		}
	}
	return nil
}

// decodeTrackedReads decodes a BatchTrackChanges, which is how the official clients send a read set. It
// adds the documents to that of the batch, so they are checked before any command runs.
func (b *bulkRequest) decodeTrackedReads(v jsondoc.Value) (bulkCommand, error) {
	tracked, _ := v.Field("TrackedEntities")
	if tracked.Kind() != jsondoc.Object {
		return bulkCommand{}, web.FieldError("TrackedEntities", tracked, "an object that maps document IDs to change vectors")
	}
	for id, vector := range tracked.Fields() {
		if id == "" || vector.Kind() != jsondoc.String {
			return bulkCommand{}, web.FieldError("TrackedEntities."+web.Truncate(id), vector, "a change vector for a document ID")
		}
		b.reads.Documents = append(b.reads.Documents, database.ReadDocument{ID: id, Seen: expectedFromChangeVector(vector.Str(), true)})
		if err := checkReadSetLength("TrackedEntities", &b.reads); err != nil {
			return bulkCommand{}, err
		}
	}
	return bulkCommand{&database.Batch{}, func(r *web.Response) { r.Str(`{"Type":"BatchTrackChanges"}`) }}, nil
}

// checkSnapshotWrite rejects a write that names a snapshot but has no read set: the client would
// expect conflict detection, but nothing would be checked. It also checks that the snapshot is
// still open.
func checkSnapshotWrite(r *web.Request, hasReadSet bool) error {
	switch {
	case r.SnapshotToken == "":
		return nil
	case !hasReadSet:
		return &web.SnapshotRouteError{Method: r.Method, Path: r.Path}
	}
	return r.DB.ViewLease(r.SnapshotToken, func(*storage.ReadTx) error { return nil })
}

// decodeReadSetDocuments decodes the documents of a read set. An entry without a change vector
// means that the client found the document missing.
func decodeReadSetDocuments(v jsondoc.Value) ([]database.ReadDocument, error) {
	list, err := web.OptionalArrayField(v, "Documents")
	if err != nil {
		return nil, err
	}
	documents := make([]database.ReadDocument, 0, list.Len())
	for item := range list.Items() {
		if item.Kind() != jsondoc.Object {
			return nil, &web.InvalidError{
				What: "an entry of ReadSet.Documents", JSON: web.Truncate(string(item.Raw())), Want: "an object with Id and ChangeVector",
			}
		}
		id, err := web.StringField(item, "Id")
		if err != nil {
			return nil, err
		}
		changeVector, err := web.StringField(item, "ChangeVector")
		if err != nil {
			return nil, err
		}
		if id == "" {
			return nil, &web.InvalidError{What: "property Id of ReadSet.Documents", Want: "a document ID"}
		}
		documents = append(documents, database.ReadDocument{ID: id, Seen: expectedFromChangeVector(changeVector, true)})
	}
	return documents, nil
}

// decodeStateEtag returns the etag in the property State of a read set, which has the form
// "<etag>-<database ID>" (see formatState). Etags are local to a replica, so a state from another
// replica is reported as an expired snapshot.
func decodeStateEtag(r *web.Request, v jsondoc.Value) (etag int64, err error) {
	stateText, err := web.StringField(v, "State")
	if err != nil {
		return 0, err
	}
	etagText, databaseID, _ := strings.Cut(stateText, "-")
	etag, err = strconv.ParseInt(etagText, 10, 64)
	if err != nil || etag < 0 || databaseID == "" {
		return 0, &web.InvalidError{
			What: "property State of ReadSet", Value: stateText, Want: "the State of a snapshot, which Prefixes and Collections require",
		}
	}
	if databaseID != r.DB.ID() {
		return 0, fmt.Errorf("state %q: %w", stateText, &database.LeaseEndedError{})
	}
	return etag, nil
}

// WriteReadSetConflict appends to an error body the property Moved, which lists the parts of a read
// set that have changed.
func WriteReadSetConflict(r *web.Request, e *database.ReadSetChangedError) {
	// Repeat the first document at the top level, for clients that only understand a conflict on a
	// single document.
	if len(e.Documents) > 0 {
		first := e.Documents[0]
		writeChangedDocument(r, `,`, first)
	}
	r.Str(`,"Moved":{"Documents":[`)
	for i, d := range e.Documents {
		if i > 0 {
			r.Str(`,`)
		}
		r.Str(`{`)
		writeChangedDocument(r, ``, d)
		r.Str(`}`)
	}
	r.Str(`],"Prefixes":`)
	writeStrings(r, e.Prefixes)
	r.Str(`,"Collections":`)
	writeStrings(r, e.Collections)
	r.Str(`}`)
}

func writeChangedDocument(r *web.Request, prefix string, d database.ChangedDocument) {
	r.Str(prefix + `"Id":`)
	r.Quote(d.ID)
	r.Str(`,"ExpectedChangeVector":`)
	r.Quote(d.Seen)
	r.Str(`,"ActualChangeVector":`)
	r.Quote(d.Actual)
}

func writeStrings(r *web.Request, list []string) {
	r.Str(`[`)
	for i, s := range list {
		if i > 0 {
			r.Str(`,`)
		}
		r.Quote(s)
	}
	r.Str(`]`)
}
