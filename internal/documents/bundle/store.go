package bundle

import (
	"time"

	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
)

// Options says what a store has to know.
type Options = docstore.Options

// Store is the documents of one database and what belongs to them. What it has from docstore are the documents alone.
type Store struct {
	*docstore.Store
	replica     string // tag of this node and id of the database
	series      *seriesstore.Store
	blobs       *blob.Store
	attachments *attachment.Store
	released    bool // see TakeReleased
	counters    *counter.Store
	receipts    *receipt.Store
	now         func() time.Time
}

// Documents returns the documents alone.
func (s *Store) Documents() *docstore.Store { return s.Store }

// New returns a store. o.Parts is its own to set.
func New(o Options) *Store {
	blobs := blob.New()
	replica := o.NodeTag + "-" + o.DatabaseID
	s := &Store{replica: replica, blobs: blobs, attachments: attachment.New(blobs), counters: counter.New(replica), receipts: receipt.New(), now: o.Now}
	o.Parts = s
	s.Store = docstore.New(o)
	s.series = seriesstore.New(s.TakeEtag)
	return s
}
