package patch

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/storage"
)

// Write is one pending write of a plan. To change a document extension or its archival, exactly one
// of the fields from Counter to Unarchive is set. If none is set, the write puts or deletes the
// document itself.
type Write struct {
	ID   string      // document ID
	Data jsondoc.Doc // the document to put; nil deletes it, unless Body is set
	// Body replaces Data if a large target was patched without decompressing it. Plans from
	// PlanScript, and plans of requests that set Show, never use it.
	Body *docstore.CompressedBody

	Counter          *counter.Op
	Series           *bundle.SeriesChange
	DeleteAttachment string                     // name of the attachment to delete
	CopyAttachment   *bundle.AttachmentTransfer // attachment to copy to the document
	ArchiveAt        *time.Time
	Unarchive        bool

	plainBytes int    // the size of Body after decompression
	compressed []byte // see docstore.Put.Compressed
	compact    []byte // the same for a small document; not pooled
	verdict    *validation.Verdict
}

// IsDocument reports whether w puts or deletes the document itself, as opposed to one of its
// extensions.
func (w *Write) IsDocument() bool {
	return w.Counter == nil && w.Series == nil && w.DeleteAttachment == "" && w.CopyAttachment == nil &&
		w.ArchiveAt == nil && !w.Unarchive
}

func (w *Write) sizeBytes() int {
	n := len(w.ID) + len(w.Data)
	if w.Body != nil {
		n += w.Body.MemoryBytes()
	}
	if w.Series != nil {
		n += seriesEntryBytes * (len(w.Series.Appends) + len(w.Series.Increments))
	}
	return n
}

// apply performs the write. For a put, it returns the stored document.
func (w *Write) apply(tx *storage.WriteTx, store *bundle.Store) (doc docstore.Document, err error) {
	switch {
	case w.Counter != nil:
		_, err = store.ChangeCounters(tx, w.ID, []counter.Op{*w.Counter})
	case w.Series != nil:
		_, err = store.ChangeSeries(tx, *w.Series)
	case w.DeleteAttachment != "":
		_, err = store.DeleteAttachment(tx, w.ID, w.DeleteAttachment, docstore.Any())
	case w.CopyAttachment != nil:
		_, err = store.CopyAttachment(tx, *w.CopyAttachment)
	case w.ArchiveAt != nil:
		err = store.ScheduleArchival(tx, w.ID, *w.ArchiveAt)
	case w.Unarchive:
		err = store.Unarchive(tx, w.ID)
	case w.Data == nil && w.Body == nil:
		_, _, err = store.Delete(tx, w.ID, docstore.Any())
	default:
		put := docstore.Put{ID: w.ID, Data: w.Data, Compressed: w.compressed, Body: w.Body, Verdict: w.verdict}
		if w.compact != nil {
			put.Compressed = w.compact
		}
		doc, err = store.Put(tx, put)
	}
	return doc, err
}
