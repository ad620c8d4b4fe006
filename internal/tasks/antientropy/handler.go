package antientropy

import (
	"context"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// An action is the kind of a Request.
type action string

const (
	summarize action = "Summarize" // returns Hash, Count and End for the range that follows After
	list      action = "List"      // also returns the ID and the hash of each digest in that range
	load      action = "Load"      // returns the digests of IDs
	deliver   action = "Deliver"   // waits until Nodes have all changes of this replica
	saveLoser action = "SaveLoser" // keeps the Expected document as a revision, and returns its Vector
	supersede action = "Supersede" // makes the Expected version the successor of Vectors
	resend    action = "Resend"    // sends the rows of the Expected part again
	finish    action = "Finish"    // stores Summary
)

// A Request is sent to a replica as JSON. Its action determines the fields that are set.
type Request struct {
	Action   action
	Part     bundle.Part   `json:",omitempty"`
	After    string        `json:",omitempty"`
	IDs      []string      `json:",omitempty"`
	Nodes    []string      `json:",omitempty"`
	Expected bundle.Digest `json:",omitzero"`
	Vectors  []string      `json:",omitempty"`
	Summary  Summary       `json:",omitzero"`
}

// A Response is the result of a Request.
type Response struct {
	Hash    uint64          `json:",omitempty"`
	Count   int64           `json:",omitempty"`
	End     string          `json:",omitempty"` // the last ID of the range; empty if the range has no end
	Digests []bundle.Digest `json:",omitempty"`
	Vector  string          `json:",omitempty"`
	// Refusal is the reason why a write was not made, such as a concurrent change.
	Refusal string `json:",omitempty"`
}

// A Handler serves the requests for one replica.
type Handler struct {
	DB *database.DB
	// AwaitDelivery waits until the given nodes have been offered all changes of the replica.
	AwaitDelivery func(ctx context.Context, tags []string) error
	// SaveSummary stores the outcome of a verification.
	SaveSummary func(Summary)
}

// Serve runs a request. It reserves memory from the account in ctx.
func (h Handler) Serve(ctx context.Context, r Request) (response Response, err error) {
	switch r.Action {
	case summarize, list:
		return h.scan(ctx, &r)
	case load:
		return h.load(ctx, &r)
	case deliver:
		ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
		defer cancel()
		return response, h.AwaitDelivery(ctx, r.Nodes)
	case finish:
		h.SaveSummary(r.Summary)
	case saveLoser, supersede:
		response.Vector, err = h.writeDocument(ctx, &r)
	case resend:
		err = h.resend(ctx, &r)
	default:
		return response, fault.Errorf(fault.Invalid, "unknown action %q", r.Action)
	}
	if kind := fault.Of(err); kind == fault.Conflict || kind == fault.TooLarge {
		return Response{Refusal: err.Error()}, nil
	}
	return response, err
}

// scan reads one range. Equal replicas end it at the same ID.
func (h Handler) scan(ctx context.Context, r *Request) (response Response, err error) {
	err = h.DB.ViewContext(ctx, func(tx *storage.ReadTx) error {
		var bytes int64
		for d, err := range bundle.NewDigester(h.DB.Store(), tx).Scan(r.Part, r.After) {
			if err != nil {
				return err
			}
			response.Hash += xxh3.HashStringSeed(d.ID, d.Hash)
			response.Count++
			if r.Action == list {
				response.Digests = append(response.Digests, bundle.Digest{ID: d.ID, Hash: d.Hash})
			}
			if bytes += d.Bytes; bytes >= rangeBytesMax || response.Count == rangeIDsMax {
				response.End = d.ID
				break
			}
		}
		return nil
	})
	return response, err
}

func (h Handler) load(ctx context.Context, r *Request) (response Response, err error) {
	response.Digests = make([]bundle.Digest, len(r.IDs))
	for i := 0; i < len(r.IDs) && err == nil; i++ {
		err = h.DB.ViewContext(ctx, func(tx *storage.ReadTx) (err error) {
			response.Digests[i], err = bundle.NewDigester(h.DB.Store(), tx).Load(r.Part, r.IDs[i])
			return err
		})
	}
	return response, err
}

func (h Handler) writeDocument(ctx context.Context, r *Request) (vector string, err error) {
	err = h.DB.Do(ctx, repairCommand(func(tx *storage.WriteTx, store *bundle.Store) error {
		d, err := bundle.NewDigester(store, tx).Load(bundle.DocumentPart, r.Expected.ID)
		switch {
		case err != nil:
			return err
		case d.Hash != r.Expected.Hash || d.ChangeVector != r.Expected.ChangeVector:
			return fault.Errorf(fault.Conflict, "the document has changed meanwhile")
		case r.Action == supersede:
			return bundle.NewRepairer(store).Supersede(tx, d.Etag, r.Vectors)
		}
		vector, err = bundle.NewRepairer(store).SaveLoser(tx, d.ID)
		return err
	}))
	return vector, err
}

func (h Handler) resend(ctx context.Context, r *Request) error {
	repairer := bundle.NewRepairer(h.DB.Store())
	var etags []int64
	err := h.DB.ViewContext(ctx, func(tx *storage.ReadTx) (err error) {
		etags, err = repairer.RowEtags(tx, r.Part, r.Expected.ID)
		return err
	})
	rowsMax := resendRowsMax
	if r.Part == bundle.RevisionsPart && r.Expected.Bytes > rangeBytesMax {
		rowsMax = 1
	}
	for batch := range slices.Chunk(etags, rowsMax) {
		if err != nil {
			break
		}
		err = h.DB.Do(ctx, repairCommand(func(tx *storage.WriteTx, _ *bundle.Store) (err error) {
			for i := 0; i < len(batch) && err == nil; i++ {
				err = repairer.Resend(tx, batch[i])
			}
			return err
		}))
	}
	return err
}

// A repairCommand is a write like a client's, so a strict database orders it through its log.
type repairCommand func(*storage.WriteTx, *bundle.Store) error

func (c repairCommand) Run(tx *storage.WriteTx, store *bundle.Store) error { return c(tx, store) }
func (repairCommand) SizeBytes() int                                       { return 0 }
func (repairCommand) Traits() database.Traits                              { return database.Housekeeping }
