package transform

import (
	"errors"
	"io"
	"strings"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// attachments returns the attachments of the document that is being transformed.
func (r *run) attachments() (all []load.Attachment, err error) {
	if r.feedRow.Extensions.Attachments == nil {
		return nil, nil
	}
	stored, err := attachment.ParseList(r.feedRow.Extensions.Attachments)
	db := r.db
	for _, a := range stored {
		open := func() (io.ReadCloser, error) { return openContent(db, a.Hash) }
		all = append(all, load.Attachment{Name: a.Name, ContentType: a.ContentType, Hash: a.Hash.String(), Size: a.Length, Open: open})
	}
	return all, err
}

// attachment returns the document's attachment with the given name, ignoring case, or nil if there
// is none.
func (r *run) attachment(name string) (*load.Attachment, error) {
	all, err := r.attachments()
	for i := range all {
		if strings.EqualFold(all[i].Name, name) {
			return &all[i], err
		}
	}
	return nil, err
}

// openContent opens the content of an attachment. It runs when the batch is sent, by which time the
// attachment may have been replaced or deleted; it then returns load.ErrAttachmentChanged.
func openContent(db *database.DB, hash blob.Hash) (io.ReadCloser, error) {
	c, err := db.OpenContent(hash)
	if _, isMissing := errors.AsType[*blob.MissingError](err); isMissing {
		return nil, load.ErrAttachmentChanged
	} else if err != nil {
		return nil, err
	}
	return &attachmentReader{ContentReader: c}, nil
}

// attachmentReader wraps a database.ContentReader so that Close is idempotent.
type attachmentReader struct {
	*database.ContentReader
	isClosed bool
}

func (r *attachmentReader) Close() error {
	if !r.isClosed {
		r.isClosed = true
		r.ContentReader.Close()
	}
	return nil
}
