package docapi

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"iter"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/docref"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// writeListing responds with a sequence of documents. Its ETag changes with every write to the
// database. That is coarse, but it is known before the first document is read, so the response can
// be streamed.
func writeListing(r *web.Request, tx *storage.ReadTx, docs iter.Seq2[docstore.Document, error], metadataOnly bool) error {
	stats, err := r.DB.Store().Stats(tx)
	if err != nil {
		return err
	}
	if r.NotModified(strconv.FormatInt(stats.LastEtag, 10) + "-" + r.DB.ID()) {
		return nil
	}
	r.Str(`{"Results":[`)
	if err := render.Documents(r.Response, docs, metadataOnly, web.RereadFrom(tx, r.DB.Store().Documents())); err != nil {
		return err
	}
	r.Str(`],"Includes":{}}`)
	return nil
}

// resolveIncludes loads the documents that the loaded documents reference at paths. It returns each
// document once, and omits documents that are already among the loaded ones. Values that are not
// IDs, and IDs of missing documents, are skipped. A referenced document that is in conflict does
// not fail the request: it is returned with Conflicted set and without a body.
func resolveIncludes(loader *render.Loader, loaded []render.LoadedDocument, paths []string) ([]render.LoadedDocument, error) {
	if len(paths) == 0 {
		return nil, nil
	}
	seen := make(map[string]bool, len(loaded))
	for i := range loaded {
		if loaded[i].Found {
			seen[unicode15.ToLower(loaded[i].Doc.ID)] = true
		}
	}
	var related []render.LoadedDocument
	include := func(id string) error {
		key := unicode15.ToLower(id)
		if seen[key] {
			return nil
		}
		included, err := loader.Load(id)
		if c, ok := errors.AsType[*docstore.InConflictError](err); ok {
			included = render.LoadedDocument{Doc: docstore.Document{ID: c.ID, ChangeVector: c.ChangeVector}, Found: true, Conflicted: true}
		} else if err != nil {
			return err
		}
		if included.Found {
			seen[key] = true
			related = append(related, included)
		}
		return nil
	}
	references, fields := make([]docref.Reference, len(paths)), make([]string, len(paths))
	for i, path := range paths {
		references[i] = docref.Parse(path)
		fields[i] = references[i].Path
	}
	var ids []string
	err := walkPaths(loaded, fields, func(path int, v jsondoc.Value) error {
		ids = references[path].AppendIDs(ids[:0], v)
		for _, id := range ids {
			if err := include(id); err != nil {
				return err
			}
		}
		return nil
	})
	return related, err
}

// walkPaths calls visit for each value that a loaded document has at one of the paths, with the
// position of that path. It stops at the first error.
func walkPaths(loaded []render.LoadedDocument, paths []string, visit func(path int, v jsondoc.Value) error) error {
	parsed := make([]fieldpath.Path, len(paths))
	for i, path := range paths {
		parsed[i] = fieldpath.Parse(path)
	}
	for i := range loaded {
		if !loaded[i].Found || len(paths) == 0 {
			continue
		}
		doc, err := loaded[i].WithBody()
		for k := 0; k < len(parsed) && err == nil; k++ {
			parsed[k].WalkReferences(doc.Data.Root(), func(v jsondoc.Value) bool {
				err = visit(k, v)
				return err == nil
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// combinedEtag returns a hash of the IDs and change vectors of all returned documents. Missing
// documents also affect the hash.
func combinedEtag(groups ...[]render.LoadedDocument) string { return finishEtag(xxh3.New(), groups...) }

func hashVersion(h *xxh3.Hasher, d *render.LoadedDocument) {
	if d.Found {
		_, _ = h.WriteString(d.Doc.ID)
		_, _ = h.WriteString(d.Doc.ChangeVector)
	}
	_, _ = h.WriteString("\x00")
}

// finishEtag is combinedEtag for a hash that may already have the start of the first group.
func finishEtag(h *xxh3.Hasher, groups ...[]render.LoadedDocument) string {
	for _, group := range groups {
		for i := range group {
			hashVersion(h, &group[i])
		}
		_, _ = h.WriteString("\x01")
	}
	var sum [16]byte
	s := h.Sum128()
	binary.BigEndian.PutUint64(sum[:], s.Hi)
	binary.BigEndian.PutUint64(sum[8:], s.Lo)
	return hex.EncodeToString(sum[:])
}
