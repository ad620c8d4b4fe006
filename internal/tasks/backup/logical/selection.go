package logical

import (
	"context"
	"errors"
	"io"
	"maps"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// selection selects some documents of a chain. A file consists of items (dump.Item): documents,
// revisions, tombstones, counters and so on. The items of a document depend only on items of the
// same document in earlier files, so restoring all items with its ID restores it completely.
type selection struct {
	collection string
	ids        map[string]bool // lower case
	// attachmentHashes holds the hashes of each document's attachments, by lower-case ID. They are
	// collected in advance because, in a file, the contents precede the documents that use them.
	attachmentHashes map[string]map[string]bool
}

func newSelection(ids []string, collection string) *selection {
	s := &selection{collection: collection, ids: map[string]bool{}, attachmentHashes: map[string]map[string]bool{}}
	for _, id := range ids {
		s.ids[string(docstore.FoldCase(id))] = true
	}
	return s
}

// scan reads one file to find the documents of the collection, and the attachment contents that
// documents need. When a collection is selected, scan records the attachments of all documents,
// because a later item may yet add any of them to s.ids.
func (s *selection) scan(ctx context.Context, r io.Reader) error {
	input := backpressure.NewInput(ctx, func() error { return nil })
	defer input.Close()
	input.DisableRefusals()
	file, err := dump.Open(r, dump.ReadOptions{
		Memory: input,
		Format: dump.Dump, Kinds: dump.KindsOf(dump.Documents, dump.RevisionDocuments, dump.Conflicts, dump.Tombstones),
	})
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // only releases memory, and cannot fail
	inCollection := dump.Filter{
		Kinds: dump.KindsAll, Collections: []string{s.collection}, IncludeExpired: true, IncludeArtificial: true, IncludeArchived: true,
	}
	for ctx.Err() == nil {
		input.DiscardItem()
		item, err := file.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		id := documentID(&item)
		if s.collection != "" && inCollection.Keep(item.Kind, item.Doc) {
			s.ids[id] = true
		}
		if list, ok := item.Doc.Root().Path("@metadata.@attachments"); ok && list.Kind() == jsondoc.Array &&
			(s.ids[id] || s.collection != "") {
			s.addAttachments(id, list)
		}
	}
	return ctx.Err()
}

func (s *selection) addAttachments(id string, attachments jsondoc.Value) {
	if s.attachmentHashes[id] == nil {
		s.attachmentHashes[id] = map[string]bool{}
	}
	for a := range attachments.Items() {
		hash, _ := a.Field("Hash")
		s.attachmentHashes[id][hash.Str()] = true
	}
}

// filter returns a function that reports whether an item belongs to the selection.
func (s *selection) filter() func(*dump.Item) bool {
	needed := map[string]bool{}
	for id, hashes := range s.attachmentHashes {
		if s.ids[id] {
			maps.Copy(needed, hashes)
		}
	}
	return func(item *dump.Item) bool {
		if item.Kind == dump.Attachments {
			hash, _ := item.Doc.Root().Field("Hash")
			return needed[hash.Str()]
		}
		return s.ids[documentID(item)]
	}
}

// documentID returns the lower-case ID of the document that an item belongs to, or "" if there is
// none.
func documentID(item *dump.Item) string {
	path := "Id"
	if item.Kind == dump.Documents || item.Kind == dump.RevisionDocuments {
		path = "@metadata.@id"
	}
	id, _ := item.Doc.Root().Path(path)
	return string(docstore.FoldCase(id.Str()))
}
