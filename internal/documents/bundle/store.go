package bundle

import (
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
)

// Options configures a Store.
type Options = docstore.Options

// Store stores the documents of one database and their extensions. The methods promoted from
// docstore.Store operate on the documents.
type Store struct {
	*docstore.Store
	cachedWriterName string // the last result of writerName
	series           *seriesstore.Store
	blobs            *blob.Store
	attachments      *attachment.Store
	mayHaveGarbage   bool // a write may have left unreferenced chunks in blobs; see TakeGarbageFlag
	counters         *counter.Store
	receipts         *receipt.Store
	largeDocuments   LargeDocumentHook
	now              func() time.Time

	createdBlobs       *[]blob.Blob   // see RecordCreatedBlobsTo
	removedAttachments *[]Attachment  // see RecordRemovedAttachmentsTo
	deferred           *deferredLists // nil outside of WithDeferredLists
}

// Documents returns the underlying document store.
func (s *Store) Documents() *docstore.Store { return s.Store }

// New returns a store. It sets o.Extensions itself, so the caller must leave that field nil.
func New(o Options) *Store {
	blobs := blob.New()
	replica := o.NodeTag + "-" + o.DatabaseID
	s := &Store{
		cachedWriterName: replica, blobs: blobs, attachments: attachment.New(blobs), counters: counter.New(replica),
		receipts: receipt.New(), now: o.Now,
	}
	o.Extensions = s
	s.Store = docstore.New(o)
	s.series = seriesstore.New(s.AllocateEtag)
	s.counters.SetReplicaIDFunc(s.writerName)
	return s
}

// writerName returns the name under which this replica's additions to counters and incremental time
// series are stored: the node tag, a hyphen, and the ID of the current epoch. The name changes when
// an epoch begins. Only the goroutine that runs the write transaction may call it.
func (s *Store) writerName() string {
	if id := s.WriterID(); !strings.HasSuffix(s.cachedWriterName, id) {
		tag, _ := s.LastWriter()
		s.cachedWriterName = tag + "-" + id
	}
	return s.cachedWriterName
}
