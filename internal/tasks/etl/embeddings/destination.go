package embeddings

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

type destination struct {
	*provider
	db           *database.DB
	confirmOwner func(context.Context) error
	task         etldef.Embeddings
	quantization embedding.Type
	// Close passes the fetcher to the next destination through leftover, so that a long document makes
	// progress under a rate limit.
	fetcher  *fetcher
	leftover *atomic.Pointer[fetcher]
}

// NewDriver returns the driver for an embeddings task of db. confirmOwner must return an error if this
// node no longer owns the task. Both may be nil if nothing is loaded.
func NewDriver(db *database.DB, confirmOwner func(context.Context) error) load.Driver {
	var leftover atomic.Pointer[fetcher]
	return func(o load.Options) (load.Destination, error) {
		p, err := newProvider(o.Connection, o.Node)
		if err != nil {
			return nil, err
		}
		quantization, _ := embedding.ParseType(o.Definition.Embeddings.Quantization)
		return &destination{
			provider:     p,
			db:           db,
			confirmOwner: confirmOwner,
			task:         o.Definition.Embeddings,
			quantization: max(quantization, embedding.Single),
			fetcher:      cmp.Or(leftover.Swap(nil), newFetcher()),
			leftover:     &leftover,
		}, nil
	}
}

func (d *destination) Close() {
	d.leftover.Store(d.fetcher)
	d.provider.Close()
}

func (d *destination) Check(ctx context.Context) load.Report {
	vectors, err := d.embed(ctx, []string{probeText})
	if err != nil {
		return load.Report{Error: err.Error()}
	}
	return load.Report{Reachable: true, Server: fmt.Sprintf("%s, %d dimensions", d.Model(), vectors[0].Dimensions), Guarantee: load.Idempotent}
}

func (d *destination) Begin(context.Context, uint64) (load.Resume, error) {
	return load.Resume{Guarantee: load.Idempotent}, nil
}

// An update is a document together with its stored state.
type update struct {
	*document
	exists   bool
	expected docstore.Expected
	stored   map[string]bundle.Attachment // by name
}

// Load stores documents in groups of about one request, so that a failure wastes few vectors.
func (d *destination) Load(ctx context.Context, r load.Rendered, _ load.Checkpoint) error {
	documents := r.(rendered)
	refused := load.RefusedError{OthersLoaded: true}
	var group []update
	missing := 0
	for i := range documents {
		u, err := d.readStored(&documents[i])
		if err != nil {
			return err
		}
		n := len(u.missingChunks())
		if missing > 0 && missing+n > requestChunksMax {
			if err := d.loadGroup(ctx, group, &refused); err != nil {
				return err
			}
			group, missing = nil, 0
		}
		group = append(group, u)
		missing += n
	}
	if err := d.loadGroup(ctx, group, &refused); err != nil {
		return err
	}
	clear(d.fetcher.refused) // A retry of a dead letter asks the model again.
	if refused.Err == nil {
		return nil
	}
	return &refused
}

func (d *destination) readStored(doc *document) (update, error) {
	u := update{document: doc, expected: docstore.Missing(), stored: map[string]bundle.Attachment{}}
	err := d.db.View(func(tx *storage.ReadTx) error {
		stored, exists, err := d.db.Store().Get(tx, doc.id)
		if errors.As(err, new(*docstore.InConflictError)) {
			u.exists, u.expected = true, docstore.Any()
			return nil
		}
		if !exists {
			return err
		}
		u.exists, u.expected = true, docstore.At(stored.ChangeVector)
		attachments, err := attachment.ParseList(stored.Extensions.Attachments)
		for _, a := range attachments {
			u.stored[a.Name] = a
		}
		return err
	})
	return u, err
}

func (u *update) missingChunks() []chunk {
	return slices.DeleteFunc(slices.Clone(u.chunks), func(c chunk) bool { return u.stored[c.name].Name != "" })
}

// loadGroup fetches and stores the vectors of the documents. If that fails because of their content,
// it bisects the group to find the documents that it must refuse.
func (d *destination) loadGroup(ctx context.Context, group []update, refused *load.RefusedError) error {
	err := d.fetch(ctx, group)
	if err == nil {
		err = d.store(ctx, group)
	}
	if err != nil && !errors.As(err, new(*load.RefusedError)) && fault.Of(err) != fault.TooLarge {
		return err
	}
	if err != nil && len(group) > 1 {
		if err := d.loadGroup(ctx, group[:len(group)/2], refused); err != nil {
			return err
		}
		return d.loadGroup(ctx, group[len(group)/2:], refused)
	}
	if err != nil {
		addRefusal(refused, group[0].position, err)
	}
	for _, u := range group {
		for _, c := range u.chunks {
			delete(d.fetcher.vectors, c.name)
		}
	}
	return nil
}

// fetch requests the vectors that are neither stored nor fetched. It replaces each chunk that the model
// refuses with its halves, and returns a *load.RefusedError if that is not possible.
func (d *destination) fetch(ctx context.Context, group []update) error {
	if len(d.fetcher.vectors) > 2*documentChunksMax { // their documents have changed since a failure
		clear(d.fetcher.vectors)
	}
	for {
		var chunks []chunk
		for _, u := range group {
			if err := d.splitRefused(u.document); err != nil {
				return err
			}
			chunks = append(chunks, u.missingChunks()...)
		}
		if chunks = slices.DeleteFunc(chunks, func(c chunk) bool { return d.fetcher.vectors[c.name] != nil }); len(chunks) == 0 {
			return nil
		}
		slices.SortFunc(chunks, func(a, b chunk) int { return strings.Compare(a.text, b.text) })
		chunks = slices.CompactFunc(chunks, func(a, b chunk) bool { return a.name == b.name })
		if err := d.fetcher.fetch(ctx, d.provider, d.quantization, chunks); err != nil {
			return err
		}
	}
}

func (d *destination) splitRefused(doc *document) error {
	for i := 0; i < len(doc.chunks); {
		c := doc.chunks[i]
		reason := d.fetcher.refused[c.name]
		if reason == nil {
			i++
			continue
		}
		first, second, ok := c.options.Halve(c.text, splitBytesMin)
		if !ok || len(doc.chunks) >= documentChunksMax {
			return &load.RefusedError{Err: errors.New(reason.Error())}
		}
		doc.chunks = slices.Replace(doc.chunks, i, i+1, d.newChunk(c.path, first, c.options), d.newChunk(c.path, second, c.options))
	}
	return nil
}

// store writes the documents, unless another owner of the task has changed them meanwhile.
func (d *destination) store(ctx context.Context, group []update) error {
	var batch database.Batch
	for _, u := range group {
		switch {
		case len(u.chunks) > 0:
			cmd, err := d.newWrite(u)
			if err != nil {
				return err
			}
			batch.Commands = append(batch.Commands, cmd)
		case u.exists:
			batch.Commands = append(batch.Commands, &database.Delete{ID: u.id, Expected: u.expected})
		}
	}
	if len(batch.Commands) == 0 {
		return nil
	}
	// The task may have moved while the model was working. This replica may then lack the new owner's
	// vectors, and the outdated ones would win the conflict.
	if err := d.confirmOwner(ctx); err != nil {
		return err
	}
	return d.db.Do(ctx, &batch)
}

// newWrite returns a command that replaces a document and its attachments, if they differ.
func (d *destination) newWrite(u update) (database.Command, error) {
	body, err := d.body(u.document)
	in := bundle.RestoredDocument{Put: docstore.Put{
		ID:            u.id,
		Expected:      u.expected,
		Data:          body,
		Separator:     docstore.NoSeparator,
		SkipUnchanged: true,
		Restore:       docstore.RestoreOptions{SkipRevision: true},
	}}
	contents, isAttached := map[blob.Hash]bundle.Content{}, map[string]bool{}
	for _, c := range u.chunks {
		a, ok := u.stored[c.name]
		if !ok {
			data := d.fetcher.vectors[c.name]
			a = bundle.Attachment{Name: c.name, ContentType: "application/octet-stream", Hash: sha256.Sum256(data), Length: int64(len(data))}
			contents[a.Hash] = bundle.Content{Rest: data, Hash: a.Hash, Length: a.Length}
		}
		if !isAttached[c.name] {
			isAttached[c.name] = true
			in.Attachments = append(in.Attachments, a)
		}
	}
	in.Contents = func(h blob.Hash) (bundle.Content, bool) {
		content, ok := contents[h]
		return content, ok
	}
	return &database.Restore{In: in}, err
}
