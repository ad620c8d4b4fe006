package docapi

import (
	"io"
	"mime/multipart"
	"net/http"
	"net/textproto"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// postAttachments returns several attachments in one response, which is streamed to r.Writer. A
// request inside a multi_get has no Writer, and is rejected.
func (h *handler) postAttachments(r *web.Request) error {
	if r.Writer == nil {
		return &web.UnsupportedError{What: "attachments inside multi_get"}
	}
	refs, err := readAttachmentRefs(r)
	if err != nil {
		return err
	}
	found := make([]*bundle.Attachment, len(refs))
	if err := r.View(func(tx *storage.ReadTx) error { // Look up all attachments in one snapshot.
		for i := range refs {
			a, ok, err := refs[i].find(tx, r.DB.Store())
			if err != nil {
				return err
			}
			if ok {
				found[i] = &a
			}
		}
		return nil
	}); err != nil {
		return err
	}
	if r.FromOfficialClient() {
		return sendConcatenatedAttachments(r, refs, found)
	}
	return sendMultipartAttachments(r, refs, found)
}

// deleteAttachments deletes several attachments in one transaction. It deletes none if the
// ChangeVector of an entry does not match its attachment.
func (h *handler) deleteAttachments(r *web.Request) error {
	refs, err := readAttachmentRefs(r)
	if err != nil {
		return err
	}
	batch := &database.Batch{Commands: make([]database.Command, len(refs))}
	for i, ref := range refs {
		if ref.isRevision {
			return &web.UnsupportedError{What: "deleting an attachment of a revision", Hint: "delete the revision"}
		}
		batch.Commands[i] = &database.DeleteAttachment{DocumentID: ref.id, Name: ref.name, Expected: ref.expected}
	}
	if err := r.DB.Do(r.HTTP.Context(), batch); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// sendConcatenatedAttachments responds in the format of the official clients: a JSON object with
// the metadata of the attachments that exist, directly followed by their contents. The client
// splits the contents by their sizes. found is parallel to refs, with nil for a missing attachment.
func sendConcatenatedAttachments(r *web.Request, refs []attachmentRef, found []*bundle.Attachment) error {
	var existing []*bundle.Attachment
	manifest := web.Response{}
	manifest.Str(`{"AttachmentsMetadata":[`)
	for i, a := range found {
		if a != nil {
			manifest.Comma(len(existing))
			writeAttachmentDetails(&manifest, refs[i].id, a)
			existing = append(existing, a)
		}
	}
	manifest.Str(`]}`)

	r.ContentType = "application/octet-stream"
	r.SendHeaders(-1)
	r.HeadersSent = true
	if _, err := r.Writer.Write(manifest.Buf); err != nil {
		return err
	}
	for _, a := range existing {
		if err := copyContent(r, r.Writer, a); err != nil {
			return err
		}
	}
	return nil
}

// sendMultipartAttachments responds with a multipart form. The first part is a JSON object that
// lists the metadata of each requested attachment, or null if it does not exist. One part for each
// existing attachment follows.
func sendMultipartAttachments(r *web.Request, refs []attachmentRef, found []*bundle.Attachment) error {
	manifest := web.Response{}
	manifest.Str(`{"Attachments":[`)
	for i, a := range found {
		if i > 0 {
			manifest.Str(`,`)
		}
		if a == nil {
			manifest.Str(`null`)
			continue
		}
		writeAttachmentDetails(&manifest, refs[i].id, a)
	}
	manifest.Str(`]}`)

	parts := multipart.NewWriter(r.Writer)
	r.ContentType = parts.FormDataContentType()
	r.SendHeaders(-1)
	r.HeadersSent = true
	if err := writePart(parts, "main", "application/json; charset=utf-8", func(w io.Writer) error {
		_, err := w.Write(manifest.Buf)
		return err
	}); err != nil {
		return err
	}
	for i, a := range found {
		if a == nil {
			continue
		}
		if err := writePart(parts, "attachment"+strconv.Itoa(i), a.ContentType, func(w io.Writer) error { return copyContent(r, w, a) }); err != nil {
			return err
		}
	}
	return parts.Close()
}

// readAttachmentRefs reads the list of requested attachments from the body. The property
// AttachmentType is the default for the Type of each entry.
func readAttachmentRefs(r *web.Request) ([]attachmentRef, error) {
	body, err := r.ReadObject()
	if err != nil {
		return nil, err
	}
	list, err := web.ArrayField(body, "Attachments", "objects with DocumentId and Name")
	if err != nil {
		return nil, err
	}
	if list.Len() > attachmentsCountMax {
		return nil, &web.InvalidError{
			What: "the length of Attachments", Value: strconv.Itoa(list.Len()), Want: "at most " + strconv.Itoa(attachmentsCountMax),
		}
	}
	defaultType, err := web.StringField(body, "AttachmentType")
	if err != nil {
		return nil, err
	}
	refs := make([]attachmentRef, 0, list.Len())
	for item := range list.Items() {
		if item.Kind() != jsondoc.Object {
			return nil, &web.InvalidError{
				What: "an entry of Attachments", JSON: web.Truncate(string(item.Raw())), Want: "an object with DocumentId and Name",
			}
		}
		id, err := web.StringField(item, "DocumentId")
		if err != nil {
			return nil, err
		}
		name, err := web.StringField(item, "Name")
		if err != nil {
			return nil, err
		}
		if id == "" || name == "" {
			return nil, &web.InvalidError{
				What: "an entry of Attachments", JSON: web.Truncate(string(item.Raw())), Want: "an object with DocumentId and Name",
			}
		}
		ref, err := parseAttachmentRef(item, id, name, defaultType)
		if err != nil {
			return nil, err
		}
		if r.HTTP.Method == http.MethodDelete {
			if ref.expected, err = preconditionField(item); err != nil {
				return nil, err
			}
		}
		refs = append(refs, ref)
	}
	return refs, nil
}

func writePart(parts *multipart.Writer, name, contentType string, write func(io.Writer) error) error {
	header := textproto.MIMEHeader{"Content-Disposition": {`form-data; name="` + name + `"`}}
	if contentType != "" {
		header.Set("Content-Type", contentType)
	}
	w, err := parts.CreatePart(header)
	if err != nil {
		return err
	}
	return write(w)
}

// copyContent writes the content of a to w. If the content was deleted since the lookup, it returns
// an error, which aborts the response: its metadata has already listed the attachment.
func copyContent(r *web.Request, w io.Writer, a *bundle.Attachment) error {
	content, err := r.DB.OpenContent(a.Hash)
	if err != nil {
		return err
	}
	defer content.Close()
	_, err = io.Copy(w, content)
	return err
}
