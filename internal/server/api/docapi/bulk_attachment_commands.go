package docapi

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// This file decodes the attachment commands of a batch.

// attachmentFields reads the properties that all attachment commands share.
func attachmentFields(v jsondoc.Value) (id, name string, expected docstore.Expected, err error) {
	if id, err = requiredStringField(v, "Id", "the document ID"); err != nil {
		return
	}
	if name, err = requiredStringField(v, "Name", "the attachment's name"); err != nil {
		return
	}
	expected, err = preconditionField(v)
	return
}

// decodePutAttachment decodes an AttachmentPUT. Its content is in a later part of the multipart
// body, which readContents reads. If its ID is the incomplete ID of an earlier put in the batch,
// such as "users/", the attachment goes to that put's document.
func (b *bulkRequest) decodePutAttachment(v jsondoc.Value) (bulkCommand, error) {
	id, name, expected, err := attachmentFields(v)
	if err != nil {
		return bulkCommand{}, err
	}
	contentType, err := web.StringField(v, "ContentType")
	if err != nil {
		return bulkCommand{}, err
	}
	if b.form == nil {
		return bulkCommand{}, &web.InvalidError{
			What: "the content of attachment " + name, Want: "a part of a multipart/form-data body, after the one with the commands",
		}
	}
	c := &database.PutAttachment{
		In:          bundle.PutAttachment{DocumentID: id, Name: name, ContentType: contentType, Expected: expected},
		DocumentPut: b.generatedPuts[id],
	}
	b.contents = append(b.contents, &c.In.Content)
	return bulkCommand{c, func(r *web.Response) { writeAttachResult(r, "AttachmentPUT", &c.Out) }}, nil
}

// decodeDeleteAttachment decodes an AttachmentDELETE.
func (*bulkRequest) decodeDeleteAttachment(v jsondoc.Value) (bulkCommand, error) {
	id, name, expected, err := attachmentFields(v)
	c := &database.DeleteAttachment{DocumentID: id, Name: name, Expected: expected}
	return bulkCommand{c, func(r *web.Response) {
		r.Str(`{"Type":"AttachmentDELETE","@id":`)
		r.Quote(id)
		r.Str(`,"Name":`)
		r.Quote(name)
		if c.DocumentVector != "" {
			r.Str(`,"DocumentChangeVector":`)
			r.Quote(c.DocumentVector)
		}
		r.Str(`}`)
	}}, err
}

// copyMoveFields reads the source and the destination of an attachment copy or move.
func copyMoveFields(v jsondoc.Value) (in bundle.AttachmentTransfer, err error) {
	if in.DocumentID, in.Name, in.Expected, err = attachmentFields(v); err != nil {
		return in, err
	}
	if in.ToID, err = requiredStringField(v, "DestinationId", "the ID of the target document"); err != nil {
		return in, err
	}
	in.ToName, err = requiredStringField(v, "DestinationName", "the name of the new attachment")
	return in, err
}

// decodeCopyAttachment decodes an AttachmentCOPY.
func (*bulkRequest) decodeCopyAttachment(v jsondoc.Value) (bulkCommand, error) {
	in, err := copyMoveFields(v)
	c := &database.CopyAttachment{In: in}
	return bulkCommand{c, func(r *web.Response) { writeAttachResult(r, "AttachmentCOPY", &c.Out) }}, err
}

// decodeMoveAttachment decodes an AttachmentMOVE.
func (*bulkRequest) decodeMoveAttachment(v jsondoc.Value) (bulkCommand, error) {
	in, err := copyMoveFields(v)
	c := &database.MoveAttachment{In: in}
	return bulkCommand{c, func(r *web.Response) {
		r.Str(`{"Type":"AttachmentMOVE","Id":`)
		r.Quote(in.DocumentID)
		r.Str(`,"Name":`)
		r.Quote(in.Name)
		r.Str(`,"DestinationId":`)
		r.Quote(c.Out.DocumentID)
		r.Str(`,"DestinationName":`)
		r.Quote(c.Out.Name)
		writeAttachResultFields(r, &c.Out)
	}}, err
}

// writeAttachResult writes the result of a put or a copy, which describes the new attachment.
func writeAttachResult(r *web.Response, typ string, a *bundle.AttachResult) {
	r.Str(`{"Type":`)
	r.Quote(typ)
	r.Str(`,"Id":`)
	r.Quote(a.DocumentID)
	r.Str(`,"Name":`)
	r.Quote(a.Name)
	writeAttachResultFields(r, a)
}

// writeAttachResultFields appends the properties that the results of put, copy and move share, and
// closes the JSON object.
func writeAttachResultFields(r *web.Response, a *bundle.AttachResult) {
	r.Str(`,"ChangeVector":`)
	r.Quote(a.ChangeVector)
	r.Str(`,"Hash":`)
	r.Quote(a.Hash.String())
	r.Str(`,"ContentType":`)
	r.Quote(a.ContentType)
	r.IntField(`,"Size":`, a.Length)
	r.Str(`,"DocumentChangeVector":`)
	r.Quote(a.DocumentVector)
	r.Str(`}`)
}
