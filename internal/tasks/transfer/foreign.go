package transfer

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
)

// This file supports imports from other database systems, beyond the conversions that package dump
// makes. See docs/internals/adr/0090-other-databases.md.

// originalKeys records what became of the documents' keys from the source system, so that the
// report can point out keys that got a prefix, lack one, or were not used.
type originalKeys struct {
	// exampleKey is the file's first key that is unique only within its table, such as 1. prefix is
	// the ID prefix that this key was given, and may be empty.
	prefix, exampleKey string
	unusedKeyField     string // "id" or "_id", if the first document without an ID has that field
	isUnusedKeyChecked bool
}

func (k *originalKeys) recordTableScopedKey(prefix, key string) {
	if k.exampleKey == "" {
		k.prefix, k.exampleKey = prefix, key
	}
}

// checkUnusedKey records whether the first document that gets a generated ID has a field "id" or
// "_id". Plain JSON does not reveal that a database wrote it, so that field is not used as the ID.
// Users expect their keys to be kept, though, so the report mentions it.
func (k *originalKeys) checkUnusedKey(doc jsondoc.Doc) {
	if k.isUnusedKeyChecked {
		return
	}
	k.isUnusedKeyChecked = true
	for _, name := range []string{"id", "_id"} {
		if _, err := extractKey(doc, name); err == nil {
			k.unusedKeyField = name
		}
	}
}

func (k *originalKeys) addNotes(s *fileState) {
	switch {
	case k.exampleKey == "":
	case k.prefix == "":
		s.warnings = append(s.warnings,
			fmt.Sprintf("IDs such as %q have no prefix, so another table with the same keys would overwrite these documents; set a collection or an ID prefix",
				k.exampleKey))
	default:
		s.notes = append(s.notes,
			fmt.Sprintf("keys got a prefix, as other collections may use the same ones: %s became %s", k.exampleKey, k.prefix+k.exampleKey))
	}
	if k.unusedKeyField != "" {
		s.notes = append(s.notes,
			fmt.Sprintf("the documents have a field %q, but got generated IDs; to keep their keys, delete them "+
				"and import the file again with %[1]q as the ID field",
				k.unusedKeyField))
	}
}

// foreignDelete deletes a document that the import has written earlier. Like
// database.Restore.RejectIDCollisions, it protects an unrelated document with the same ID.
type foreignDelete struct {
	id, collection string
	skipped        bool // the result: the stored document is unrelated
}

func (c *foreignDelete) Run(tx *storage.WriteTx, store *bundle.Store) error {
	existing, ok, err := store.Get(tx, c.id)
	c.skipped = ok && (existing.ID != c.id || !strings.EqualFold(existing.Collection, c.collection))
	if err != nil || !ok || c.skipped {
		return err
	}
	return (&database.Delete{ID: c.id}).Run(tx, store)
}

func (c *foreignDelete) SizeBytes() int { return len(c.id) }

func (c *foreignDelete) Traits() database.Traits { return database.FreesSpace }

// prepareForeignDelete prepares an item that has dump.Item.Deleted set.
func (imp *importer) prepareForeignDelete(doc jsondoc.Value, e *entry) {
	e.id = imp.options.IDPrefix + stringField(doc, "@metadata.@id")
	e.command = &foreignDelete{id: e.id, collection: cmp.Or(imp.options.Collection, docstore.EmptyCollection)}
	delete(imp.ids.seen, idKey(e.id))
}

// attachInline writes the attachments that are embedded in a document, ahead of the document
// itself. Only that document refers to them, so contentsMax does not apply.
func (imp *importer) attachInline(ctx context.Context, list []dump.Attachment, restored *bundle.RestoredDocument) error {
	if len(list) == 0 {
		return nil
	}
	counts := &imp.batch.counts[dump.Attachments]
	counts.ReadCount += int64(len(list))
	if !imp.filter.Kinds.Has(dump.Attachments) {
		for range list {
			imp.batch.exclude(dump.Attachments, dump.ExcludedKind)
		}
		return nil
	}
	for _, a := range list {
		if err := attachment.CheckNames(a.Name, a.ContentType); err != nil {
			return err
		}
	}
	if imp.options.DryRun {
		counts.WrittenCount += int64(len(list))
		return nil
	}
	byHash := make(map[blob.Hash]*bundle.Content, len(list))
	for _, a := range list {
		content, err := imp.uploads.Read(ctx, bytes.NewReader(a.Data))
		if err != nil {
			return err
		}
		byHash[content.Hash] = &content
		restored.Attachments = append(restored.Attachments, bundle.Attachment{
			Name: a.Name, ContentType: a.ContentType, Hash: content.Hash, Length: content.Length,
		})
		imp.contents.inline = append(imp.contents.inline, &content)
		if err := imp.countPendingAndFlushIfFull(ctx, &content); err != nil {
			return err
		}
	}
	restored.SkipAttachments = false
	// the Content values are complete by the time that this runs, because submitBatch flushes them
	// first
	restored.Contents = func(h blob.Hash) (bundle.Content, bool) { return *byHash[h], true }
	return nil
}

// translateHashes replaces the foreign hashes of attachments with the local hashes of their
// contents.
func (c *contentTracker) translateHashes(list []bundle.Attachment) {
	for i := range list {
		if h, ok := c.localHashes[list[i].Hash]; ok {
			list[i].Hash = h
		}
	}
}

// translateHashesInJSON is translateHashes for an encoded list. It returns an invalid list
// unchanged, for the store to reject.
func (c *contentTracker) translateHashesInJSON(text []byte) []byte {
	if c.localHashes == nil {
		return text
	}
	list, err := attachment.ParseList(text)
	if err != nil {
		return text
	}
	c.translateHashes(list)
	return attachment.AppendList(nil, list)
}
