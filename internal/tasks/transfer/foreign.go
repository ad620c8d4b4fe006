package transfer

import (
	"bytes"
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// What the files of other databases need beyond the conversions of package dump (docs/adr/0090-other-databases.md).

// foreignKeys is what became of the keys that a file's documents had.
type foreignKeys struct {
	prefix, example string // of the first key that is unique only in its table
	field           string // id or _id, if the first document without an ID has it
	looked          bool
}

func (k *foreignKeys) local(prefix, key string) {
	if k.example == "" {
		k.prefix, k.example = prefix, key
	}
}

// unused looks at a document that gets a generated ID. Plain JSON does not tell that a database wrote it, but users expect their keys to be kept.
func (k *foreignKeys) unused(doc jsondoc.Doc) {
	if k.looked {
		return
	}
	k.looked = true
	for _, name := range []string{"id", "_id"} {
		if _, err := keyOf(doc, name); err == nil {
			k.field = name
		}
	}
}

func (k *foreignKeys) tell(s *fileState) {
	switch {
	case k.example == "":
	case k.prefix == "":
		s.warnings = append(s.warnings, fmt.Sprintf("IDs such as %q have no prefix, so another table with the same keys would overwrite these documents; set a collection or an ID prefix", k.example))
	default:
		s.notes = append(s.notes, fmt.Sprintf("keys got a prefix, as other collections may use the same ones: %s became %s", k.example, k.prefix+k.example))
	}
	if k.field != "" {
		s.notes = append(s.notes, fmt.Sprintf("the documents have a field %q, but got generated IDs; to keep their keys, delete them and import the file again with %[1]q as the ID field", k.field))
	}
}

// attachInline writes the attachments that came inside of a document ahead of it. Only that document asks for them, so a file may have any number.
func (m *importer) attachInline(ctx context.Context, list []dump.Attachment, in *bundle.Restored) error {
	if len(list) == 0 {
		return nil
	}
	counts := &m.batch.counts[dump.Attachments]
	counts.ReadCount += int64(len(list))
	if !m.filter.Kinds.Has(dump.Attachments) {
		counts.SkippedCount += int64(len(list))
		return nil
	}
	for _, a := range list {
		if err := attachment.CheckNames(a.Name, a.ContentType); err != nil {
			return err
		}
	}
	if m.options.DryRun {
		counts.WrittenCount += int64(len(list))
		return nil
	}
	own := make(map[blob.Hash]*bundle.Content, len(list))
	for _, a := range list {
		content, err := m.uploads.Read(ctx, bytes.NewReader(a.Data))
		if err != nil {
			return err
		}
		own[content.Hash] = &content
		in.Attachments = append(in.Attachments, bundle.Attachment{Name: a.Name, ContentType: a.ContentType, Hash: content.Hash, Length: content.Length})
		m.contents.inline = append(m.contents.inline, &content)
		if err := m.waitsNow(ctx, &content); err != nil {
			return err
		}
	}
	in.SkipOthers = false
	in.Contents = func(h blob.Hash) (bundle.Content, bool) { return *own[h], true } // they are settled before their batch is handed over
	return nil
}

// rename gives attachments the hashes that their contents have here.
func (c *contents) rename(list []bundle.Attachment) {
	for i := range list {
		if h, ok := c.ours[list[i].Hash]; ok {
			list[i].Hash = h
		}
	}
}

// renamed does the same for the text of a list. One that is none stays, to be refused by the store.
func (c *contents) renamed(text []byte) []byte {
	if c.ours == nil {
		return text
	}
	list, err := attachment.ParseList(text)
	if err != nil {
		return text
	}
	c.rename(list)
	return attachment.AppendList(nil, list)
}
