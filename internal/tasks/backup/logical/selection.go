package logical

import (
	"context"
	"errors"
	"io"
	"maps"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// selection is some documents of a chain. A file relies on those before it only for what the same document had, so whoever takes all items of an ID gets it whole.
type selection struct {
	collection string
	ids        map[string]bool            // lower case
	contents   map[string]map[string]bool // hashes of attachments, by those IDs: they come before the documents that name them
}

func newSelection(ids []string, collection string) *selection {
	s := &selection{collection: collection, ids: map[string]bool{}, contents: map[string]map[string]bool{}}
	for _, id := range ids {
		s.ids[string(docstore.Folded(id))] = true
	}
	return s
}

// survey finds the documents of the collection, and the contents that documents need.
func (s *selection) survey(ctx context.Context, r io.Reader) error {
	file, err := dump.Open(r, dump.ReadOptions{Form: dump.Dump, Kinds: dump.KindsOf(dump.Documents, dump.RevisionDocuments, dump.Conflicts, dump.Tombstones)})
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it gives memory back, and has no errors
	inCollection := dump.Filter{Kinds: dump.KindsAll, Collections: []string{s.collection}, IncludeExpired: true, IncludeArtificial: true, IncludeArchived: true}
	for ctx.Err() == nil {
		item, err := file.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		id := idOf(&item)
		if s.collection != "" && inCollection.Keep(item.Kind, item.Doc) {
			s.ids[id] = true
		}
		if list, ok := item.Doc.Root().Path("@metadata.@attachments"); ok && list.Kind() == jsondoc.Array && (s.ids[id] || s.collection != "") {
			s.need(id, list)
		}
	}
	return ctx.Err()
}

func (s *selection) need(id string, attachments jsondoc.Value) {
	if s.contents[id] == nil {
		s.contents[id] = map[string]bool{}
	}
	for a := range attachments.Items() {
		hash, _ := a.Field("Hash")
		s.contents[id][hash.Str()] = true
	}
}

// keeper returns what tells the items that belong to the selection.
func (s *selection) keeper() func(*dump.Item) bool {
	needed := map[string]bool{}
	for id, hashes := range s.contents {
		if s.ids[id] {
			maps.Copy(needed, hashes)
		}
	}
	return func(item *dump.Item) bool {
		if item.Kind == dump.Attachments {
			hash, _ := item.Doc.Root().Field("Hash")
			return needed[hash.Str()]
		}
		return s.ids[idOf(item)]
	}
}

// idOf returns the lower-case ID of the document that an item belongs to; empty for none.
func idOf(item *dump.Item) string {
	path := "Id"
	if item.Kind == dump.Documents || item.Kind == dump.RevisionDocuments {
		path = "@metadata.@id"
	}
	id, _ := item.Doc.Root().Path(path)
	return string(docstore.Folded(id.Str()))
}
