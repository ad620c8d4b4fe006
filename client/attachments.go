package client

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// Attachments provides access to the attachments of one document. An attachment is named binary
// content that is stored with the document.
//
// Methods that modify attachments only queue the change; [Session.SaveChanges] sends it, and
// returns an error if the document does not exist.
type Attachments struct {
	session *Session
	id      string
}

// Attachments returns a handle for the attachments of the document with the given ID. It does not
// contact the server.
func (s *Session) Attachments(id string) Attachments { return Attachments{s, id} }

// attachmentCommand is an AttachmentPUT, AttachmentDELETE or AttachmentCOPY command in a batch.
type attachmentCommand struct {
	Type            string
	ID              string `json:"Id"`
	Name            string
	ContentType     string `json:",omitempty"`
	DestinationID   string `json:"DestinationId,omitempty"`
	DestinationName string `json:",omitempty"`
}

// Put queues a command that stores content as the named attachment, replacing any attachment of
// that name. The content may have any length, and contentType may be empty.
//
// [Session.SaveChanges] reads content but does not close it. A failed save can be retried only if
// content implements [io.Seeker], as files do.
func (a Attachments) Put(name string, content io.Reader, contentType string) error {
	c := &attachmentCommand{Type: "AttachmentPUT", ID: a.id, Name: name, ContentType: contentType}
	return a.session.deferCommand(&deferredCommand{id: a.id, body: c, content: newAttachmentContent(content), writesDocument: true})
}

// Delete queues the deletion of the named attachment. It is not an error if the attachment does not
// exist.
func (a Attachments) Delete(name string) error {
	return a.session.deferCommand(&deferredCommand{
		id: a.id, body: &attachmentCommand{Type: "AttachmentDELETE", ID: a.id, Name: name}, writesDocument: true,
	})
}

// Copy queues a command that copies the named attachment to the document toID, under the name
// toName. The destination may be the same document. The server stores the content only once.
func (a Attachments) Copy(name, toID, toName string) error {
	c := &attachmentCommand{Type: "AttachmentCOPY", ID: a.id, Name: name, DestinationID: toID, DestinationName: toName}
	return a.session.deferCommand(&deferredCommand{id: toID, body: c, writesDocument: true})
}

// Move queues commands that move the named attachment to the document toID, under the name toName.
// To rename an attachment, pass the ID of the same document.
func (a Attachments) Move(name, toID, toName string) error {
	if err := a.Copy(name, toID, toName); err != nil || sameID(a.id, toID) && sameID(name, toName) {
		return err
	}
	return a.Delete(name) // in the same transaction; skipped above for a move onto itself
}

// AttachmentDetails describes an attachment.
type AttachmentDetails struct {
	Name        string
	ContentType string
	Hash        string // SHA-256 of the content, in base64
	Size        int64  // length of the content in bytes
}

// Attachments returns the attachments that the document had when it was loaded.
func (m Metadata) Attachments() []AttachmentDetails {
	text, err := json.Marshal(m["@attachments"])
	if err != nil {
		return nil
	}
	var list []AttachmentDetails
	_ = json.Unmarshal(text, &list) // the server generated this property, so it is valid
	return list
}

// An Attachment is an attachment that is being downloaded. The caller reads the content from it and
// must close it. ChangeVector is the version of the attachment, not of its document.
type Attachment struct {
	io.ReadCloser
	AttachmentDetails

	ChangeVector string
}

// An AttachmentOption selects the version or the part of an attachment that [Attachments.Get]
// returns.
type AttachmentOption interface{ applyAttachment(*call) }

type attachmentOptionFunc func(*call)

func (f attachmentOptionFunc) applyAttachment(c *call) { f(c) }

// FromByte returns an option that reads at most length bytes, starting at offset off, for example
// to resume a download. A length of 0 reads to the end.
func FromByte(off, length int64) AttachmentOption {
	return attachmentOptionFunc(func(c *call) {
		byteRange := "bytes=" + strconv.FormatInt(off, 10) + "-"
		if length > 0 {
			byteRange += strconv.FormatInt(off+length-1, 10)
		}
		c.header = http.Header{"Range": {byteRange}}
	})
}

// OfRevision returns an option that reads the attachment from the revision of the document with the
// given change vector, if that revision exists.
func OfRevision(changeVector string) AttachmentOption {
	return attachmentOptionFunc(func(c *call) {
		c.method = http.MethodPost
		c.body = mustJSON(struct{ Type, ChangeVector string }{"Revision", changeVector})
	})
}

// Get opens the named attachment for reading. If the attachment or the document does not exist, ok
// is false. Otherwise the caller must close the returned attachment.
//
// The content is streamed from the server as it is read. It reflects the stored state, not the
// unsaved changes of the session. Size is the size of the whole attachment, even if [FromByte]
// selects a part of it.
func (a Attachments) Get(ctx context.Context, name string, options ...AttachmentOption) (attachment *Attachment, ok bool, err error) {
	c := &call{
		method: http.MethodGet, path: "/attachments", query: url.Values{"id": {a.id}, "name": {name}}, effect: readOnly, stream: true,
	}
	for _, o := range options {
		o.applyAttachment(c)
	}
	resp, err := a.session.readExtension(ctx, c)
	if err != nil {
		return nil, false, err
	}
	if !resp.found() {
		return nil, false, closeNotFound(resp)
	}
	size, err := strconv.ParseInt(resp.header.Get("Attachment-Size"), 10, 64)
	if err != nil {
		_ = resp.stream.Close()
		return nil, false, &AnswerError{resp.url, fmt.Errorf("header Attachment-Size: %w", err)}
	}
	return &Attachment{
		ReadCloser:   resp.stream,
		ChangeVector: strings.Trim(resp.header.Get("ETag"), `"`),
		Name:         name,
		ContentType:  resp.header.Get("Content-Type"),
		Hash:         resp.header.Get("Attachment-Hash"),
		Size:         size,
	}, true, nil
}

// closeNotFound closes a streamed response with status 404. It returns nil if the response means
// that the item does not exist, and an error if the node does not support the route.
func closeNotFound(resp *response) error {
	defer func() { _ = resp.stream.Close() }()
	text, err := io.ReadAll(io.LimitReader(resp.stream, errorBytesMax))
	if err != nil {
		return &AnswerError{resp.url, err}
	}
	if err := serverError(resp.status, resp.header, text, resp.url, ""); is[*UnsupportedError](err) {
		return err
	}
	return nil
}

// mustJSON returns the JSON encoding of v, which must be encodable.
func mustJSON(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return text
}
