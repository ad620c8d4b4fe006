package docapi

import (
	"cmp"
	"net/http"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// attachmentParams reads the document ID and the attachment name from the query string.
func attachmentParams(r *web.Request) (id, name string, err error) {
	if id, err = requiredID(r); err != nil {
		return "", "", err
	}
	if name = r.Params.Get("name"); name == "" {
		err = &web.InvalidError{What: "parameter name", Want: "the attachment's name"}
	}
	return id, name, err
}

// putAttachment stores the request body, of any length, as an attachment of a document. It first
// streams the body into the database (see database.Uploads), and then attaches that content with
// one command.
func (h *handler) putAttachment(r *web.Request) error {
	id, name, err := attachmentParams(r)
	if err != nil {
		return err
	}
	if err := r.Reserve(database.UploadBytes(r.ContentLength, 1)); err != nil {
		return err
	}
	body, err := r.BodyStream()
	if err != nil {
		return err
	}
	uploads := r.DB.NewUploads()
	defer uploads.Close()
	content, err := uploads.Read(r.HTTP.Context(), body)
	if err != nil {
		return err
	}
	cmd := database.PutAttachment{In: bundle.PutAttachment{
		DocumentID: id, Name: name, ContentType: r.Params.Get("contentType"), Expected: readPrecondition(r), Content: content,
	}}
	if err := r.DB.Do(r.HTTP.Context(), &cmd); err != nil {
		return err
	}
	r.Status = http.StatusCreated
	writeAttachmentDetails(r.Response, cmd.Out.DocumentID, &cmd.Out.Attachment)
	return nil
}

// writeAttachmentDetails appends the metadata of an attachment as a JSON object.
func writeAttachmentDetails(r *web.Response, documentID string, a *bundle.Attachment) {
	r.Str(`{"ChangeVector":`)
	r.Quote(a.ChangeVector)
	r.Str(`,"ContentType":`)
	r.Quote(a.ContentType)
	r.Str(`,"DocumentId":`)
	r.Quote(documentID)
	r.Str(`,"Hash":`)
	r.Quote(a.Hash.String())
	r.Str(`,"Name":`)
	r.Quote(a.Name)
	r.IntField(`,"Size":`, a.Length)
	r.Str(`}`)
}

// deleteAttachment deletes an attachment. It succeeds even if the attachment does not exist.
func (h *handler) deleteAttachment(r *web.Request) error {
	id, name, err := attachmentParams(r)
	if err != nil {
		return err
	}
	if err := r.DB.Do(r.HTTP.Context(), &database.DeleteAttachment{DocumentID: id, Name: name, Expected: readPrecondition(r)}); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// getAttachment responds with the content of an attachment, or a range of it.
func (h *handler) getAttachment(r *web.Request) error {
	id, name, err := attachmentParams(r)
	if err != nil {
		return err
	}
	return sendAttachment(r, attachmentRef{id: id, name: name})
}

// postAttachment is like getAttachment, but the body can select the attachment of a revision.
func (h *handler) postAttachment(r *web.Request) error {
	id, name, err := attachmentParams(r)
	if err != nil {
		return err
	}
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	ref, err := parseAttachmentRef(body, id, name, "Document")
	if err != nil {
		return err
	}
	return sendAttachment(r, ref)
}

// attachmentRef identifies an attachment of a document or of one of its revisions.
type attachmentRef struct {
	id, name     string
	isRevision   bool
	changeVector string            // identifies the revision, if isRevision is set
	expected     docstore.Expected // the precondition of a deletion
}

// parseAttachmentRef reads the properties Type and ChangeVector of v, which select the document or
// one of its revisions. defaultType applies if v has no Type.
func parseAttachmentRef(v jsondoc.Value, id, name, defaultType string) (attachmentRef, error) {
	ref := attachmentRef{id: id, name: name}
	typ, err := web.StringField(v, "Type")
	if err != nil {
		return ref, err
	}
	typ = cmp.Or(typ, defaultType)
	switch typ {
	case "", "Document":
		return ref, nil
	case "Revision":
		ref.isRevision = true
		ref.changeVector, err = web.StringField(v, "ChangeVector")
		return ref, err
	}
	return ref, &web.InvalidError{What: "property Type", Value: typ, Want: "Document or Revision"}
}

// find looks up the attachment. ok is false if it does not exist.
func (ref *attachmentRef) find(tx *storage.ReadTx, store *bundle.Store) (a bundle.Attachment, ok bool, err error) {
	if ref.isRevision {
		return store.RevisionAttachment(tx, ref.id, ref.name, ref.changeVector)
	}
	return store.Attachment(tx, ref.id, ref.name)
}

// An attachment can be an HTML page. These header values keep a browser from running its scripts,
// which could otherwise call the server with the viewer's credentials.
var (
	noSniff       = []string{"nosniff"}
	attachmentCSP = []string{"script-src 'none'; object-src 'none'; base-uri 'none'; form-action 'none'"}
)

// sendAttachment responds with the content of an attachment, or with 404. http.ServeContent handles
// ranges and conditional requests. It needs r.Writer, which a request inside a multi_get does not
// have, so such a request is rejected.
func sendAttachment(r *web.Request, ref attachmentRef) error {
	if r.Writer == nil {
		return &web.UnsupportedError{What: "an attachment inside multi_get", Hint: "use POST attachments/bulk to read several"}
	}
	var a bundle.Attachment
	var ok bool
	if err := r.View(func(tx *storage.ReadTx) (err error) {
		a, ok, err = ref.find(tx, r.DB.Store())
		return err
	}); err != nil {
		return err
	}
	if !ok {
		return attachmentNotFound(ref.id, ref.name)
	}
	if r.NotModified(a.ChangeVector) {
		return nil
	}
	content, err := r.DB.OpenContent(a.Hash)
	if fault.Of(err) == fault.NotFound { // deleted since the lookup
		return attachmentNotFound(ref.id, ref.name)
	}
	if err != nil {
		return err
	}
	defer content.Close()
	r.SetHeader("Attachment-Hash", a.Hash.String())
	r.SetHeader("Attachment-Size", formatInt64(a.Length))
	r.CopyHeaders()
	header := r.Writer.Header()
	header["X-Content-Type-Options"], header["Content-Security-Policy"] = noSniff, attachmentCSP
	header["Content-Type"] = nil // nil keeps net/http from guessing a type
	// The Java client fails without the header, and the others report its value as the type.
	if a.ContentType != "" || r.FromOfficialClient() {
		header["Content-Type"] = []string{a.ContentType}
	}
	rangeHeader := r.HTTP.Header.Get("Range")
	// A range in an unknown unit is ignored (RFC 9110, section 14.2).
	if !strings.HasPrefix(rangeHeader, "bytes=") {
		r.HTTP.Header.Del("Range")
	}
	r.HeadersSent = true
	w := rangeWriter{ResponseWriter: r.Writer}
	http.ServeContent(&w, r.HTTP, "", time.Time{}, content)
	if w.unsatisfiable {
		r.HeadersSent = false
		return &RangeError{header: rangeHeader, length: a.Length}
	}
	return content.Err()
}

// rangeWriter forwards a response, but suppresses the plain-text 416 response of http.ServeContent,
// so that the caller can return a JSON error instead.
type rangeWriter struct {
	http.ResponseWriter
	unsatisfiable bool
}

func (w *rangeWriter) WriteHeader(status int) {
	if w.unsatisfiable = status == http.StatusRequestedRangeNotSatisfiable; !w.unsatisfiable {
		w.ResponseWriter.WriteHeader(status)
	}
}

func (w *rangeWriter) Write(b []byte) (int, error) {
	if w.unsatisfiable {
		return len(b), nil
	}
	return w.ResponseWriter.Write(b)
}
