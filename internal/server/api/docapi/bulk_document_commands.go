package docapi

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// This file decodes the document commands of a batch.

// decodePut decodes a PUT. The ForceRevisionCreationStrategy "Before" saves the stored document as
// a revision before the put replaces it. A put whose ID ends in "/" or "|" is recorded in
// b.generatedPuts.
func (b *bulkRequest) decodePut(v jsondoc.Value) (bulkCommand, error) {
	strategy, err := web.StringField(v, "ForceRevisionCreationStrategy")
	if err != nil {
		return bulkCommand{}, err
	}
	if strategy != "" && strategy != "None" && strategy != "Before" {
		return bulkCommand{}, &web.InvalidError{What: "property ForceRevisionCreationStrategy", Value: strategy, Want: "None or Before"}
	}
	id, err := web.StringField(v, "Id")
	if err != nil {
		return bulkCommand{}, err
	}
	expected, err := preconditionField(v)
	if err != nil {
		return bulkCommand{}, err
	}
	doc, ok := v.Field("Document")
	if !ok || doc.Kind() == jsondoc.Null {
		return bulkCommand{}, &web.InvalidError{What: "property Document of a PUT", Want: "a JSON object"}
	}
	if doc.Kind() != jsondoc.Object {
		return bulkCommand{}, web.FieldError("Document", doc, "a JSON object")
	}
	c := &database.Put{In: docstore.Put{ID: id, Expected: expected, Data: b.buffers.document(doc), SaveBefore: strategy == "Before"}}
	if executor.MayBeIDPrefix(id) {
		b.generatedPuts[id] = c
	}
	return bulkCommand{c, func(r *web.Response) { writePutResult(r, c) }}, reserveUncompressed(b.r, c.In.Data)
}

// decodeDelete decodes a DELETE of one document, or of all documents with an ID prefix.
func (*bulkRequest) decodeDelete(v jsondoc.Value) (bulkCommand, error) {
	id, err := web.StringField(v, "Id")
	if err != nil {
		return bulkCommand{}, err
	}
	if id == "" {
		return bulkCommand{}, &web.InvalidError{What: "property Id of a DELETE", Want: "the document ID"}
	}
	expected, err := preconditionField(v)
	if err != nil {
		return bulkCommand{}, err
	}
	prefixed, err := web.BoolField(v, "IdPrefixed")
	switch {
	case err != nil:
		return bulkCommand{}, err
	case prefixed && expected != docstore.Any():
		return bulkCommand{}, &web.UnsupportedError{
			What: "a change vector with a delete by prefix", Hint: "delete the documents one by one",
		}
	case prefixed:
		c := &database.DeletePrefix{Prefix: id}
		return bulkCommand{c, func(r *web.Response) { writeDeleteResult(r, c.Prefix, c.Count > 0, "") }}, nil
	}
	return bulkCommand{cmd: &database.Delete{ID: id, Expected: expected}}, nil
}

// decodeSaveRevision decodes a ForceRevisionCreation, which saves the stored version of a document
// as a revision, regardless of the revisions configuration.
func (*bulkRequest) decodeSaveRevision(v jsondoc.Value) (bulkCommand, error) {
	id, err := web.StringField(v, "Id")
	if err == nil && id == "" {
		err = &web.InvalidError{What: "property Id of a ForceRevisionCreation", Want: "the document ID"}
	}
	c := &database.SaveRevision{ID: id}
	return bulkCommand{c, func(r *web.Response) { writeRevisionResult(r, c) }}, err
}

// preconditionField reads the property ChangeVector as a concurrency check. If it is null or
// absent, there is no check. An empty string requires that the document does not exist.
func preconditionField(v jsondoc.Value) (docstore.Expected, error) {
	cv, present, err := web.LookupStringField(v, "ChangeVector")
	return expectedFromChangeVector(cv, present), err
}

// writePutResult writes the result of a PUT. Do not add properties to it: clients would send them
// back as metadata of the document.

func writePutResult(r *web.Response, c *database.Put) {
	r.Str(`{"Type":"PUT","@id":`)
	r.Quote(c.Out.ID)
	r.Str(`,"@collection":`)
	r.Quote(c.Out.Collection)
	writeVersion(r, &c.Out)
	r.Str(`}`)
}

func writeRevisionResult(r *web.Response, c *database.SaveRevision) {
	r.Str(`{"Type":"ForceRevisionCreation","@id":`)
	r.Quote(c.Out.ID)
	writeVersion(r, &c.Out)
	r.Str(`,"RevisionCreated":`)
	r.Bool(c.Saved)
	r.Str(`}`)
}

func writeDeleteResult(r *web.Response, id string, existed bool, changeVector string) {
	r.Str(`{"Type":"DELETE","Id":`)
	r.Quote(id)
	r.Str(`,"Deleted":`)
	r.Bool(existed)
	if changeVector != "" {
		r.Str(`,"ChangeVector":`)
		r.Quote(changeVector)
	}
	r.Str(`}`)
}

// writeVersion appends the change vector, modification time and flags of a written document.
func writeVersion(r *web.Response, written *database.PutResult) {
	r.Str(`,"@change-vector":`)
	r.Quote(written.ChangeVector)
	r.Str(`,"@last-modified":"`)
	r.Buf = timestamp.Append(r.Buf, written.LastModified)
	r.Str(`"`)
	if written.Flags != 0 {
		r.Str(`,"@flags":`)
		r.Quote(written.Flags.String())
	}
}
