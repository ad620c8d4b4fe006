package writeset

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// A write set is a sequence of records, each of which starts with one of these bytes.
const (
	itemRecord    = 1 // an item, as bundle.AppendItem encodes it
	contentRecord = 2 // a hash, a length as a uvarint, and an attachment's content
	settledRecord = 3 // a length as a uvarint, and the text of the writer's settled vector
	// a hash, and a length as a uvarint, which covers the content's length (8 bytes) and its hold key
	referenceRecord = 5
)

// TooLargeError reports that a write set would exceed its limit.
type TooLargeError struct{ LimitBytes int }

func (e *TooLargeError) Kind() fault.Kind { return fault.TooLarge }

func (e *TooLargeError) Error() string {
	return fmt.Sprintf("a transaction in a strict database can write at most %d MiB, including attachments and revisions; "+
		"from cluster version 10 on, attachments of 2 MiB or more do not count while a majority of the replicas is running",
		e.LimitBytes>>20)
}

// A Builder collects a write set. The caller sets the exported fields.
type Builder struct {
	Store    *bundle.Store
	BytesMax int
	// Removed lists the attachments that were deleted since the last Add. A new revision may refer to
	// their contents, which other replicas still have.
	Removed []bundle.Attachment
	// Created lists the blobs that the changes have created from uploads.
	Created []blob.Blob
	// HoldKey returns the key under which a majority of the replicas holds an upload, or "". If it is nil,
	// the write set has no references.
	HoldKey func(blob.Number) string

	data     []byte
	contents map[blob.Hash]bool // the contents that are in data, or that other replicas have
}

// Grow reserves memory for n more bytes.
func (b *Builder) Grow(n int) { b.data = slices.Grow(b.data, n) }

// IsEmpty reports whether no change has been added.
func (b *Builder) IsEmpty() bool { return len(b.data) == 0 }

// Add adds the changes that tx has after an etag. After an error, such as a *TooLargeError, the
// Builder must not be used again.
func (b *Builder) Add(tx *storage.WriteTx, after int64) error {
	for _, a := range b.Removed {
		if a.Etag <= after {
			b.markAvailable(a.Hash)
		}
	}
	b.Removed = b.Removed[:0]
	for change, err := range b.Store.Feed(tx, after, bundle.ReplicatedKinds) {
		if err != nil {
			return err
		}
		item, ok, err := b.Store.MakeItem(tx, change)
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		if b.data = bundle.AppendItem(append(b.data, itemRecord), &item); len(b.data) > b.BytesMax {
			return &TooLargeError{LimitBytes: b.BytesMax}
		}
		if err := b.addContents(tx, &item, after); err != nil {
			return err
		}
	}
	return nil
}

// addContents adds the contents that another replica may lack for item. It has the contents of the
// attachments that the document already had.
func (b *Builder) addContents(tx *storage.WriteTx, item *bundle.Item, after int64) error {
	for _, a := range item.Attachments {
		if b.contents[a.Hash] {
			continue
		}
		if isOld, err := b.isAttachedSince(tx, item.ID, a, after); isOld || err != nil {
			if err != nil {
				return err
			}
			continue
		}
		if b.tryReference(a) {
			continue
		}
		if int64(len(b.data))+a.Length > int64(b.BytesMax) {
			return &TooLargeError{LimitBytes: b.BytesMax}
		}
		content, err := b.Store.Blobs().Open(tx, a.Hash)
		if err != nil {
			return err
		}
		header := append(append(b.data, contentRecord), a.Hash[:]...)
		buf := bytes.NewBuffer(binary.AppendUvarint(header, uint64(content.Blob().Length)))
		if _, err := content.WriteTo(buf); err != nil {
			return err
		}
		b.data = buf.Bytes()
		b.markAvailable(a.Hash)
	}
	return nil
}

func (b *Builder) markAvailable(h blob.Hash) {
	if b.contents == nil {
		b.contents = map[blob.Hash]bool{}
	}
	b.contents[h] = true
}

// isAttachedSince reports whether the document has had the attachment a since the given etag.
func (b *Builder) isAttachedSince(tx *storage.WriteTx, id string, a bundle.Attachment, etag int64) (bool, error) {
	current, ok, err := b.Store.CurrentAttachment(tx, id, a.Name)
	return ok && current.Hash == a.Hash && current.Etag <= etag, err
}

// Finish returns the write set, or nil if it is empty.
func (b *Builder) Finish(tx *storage.WriteTx) ([]byte, error) {
	if b.IsEmpty() {
		return nil, nil
	}
	settled, err := b.Store.SettledVector(tx)
	text := settled.String()
	return append(binary.AppendUvarint(append(b.data, settledRecord), uint64(len(text))), text...), err
}

// decoded is a write set. It points into its encoding.
type decoded struct {
	items      []bundle.Item
	contents   []content
	references []reference
	settled    changevector.Vector
}

type content struct {
	hash blob.Hash
	data []byte
}

func decode(src []byte) (set decoded, err error) {
	for len(src) > 0 && err == nil {
		switch record := src[1:]; src[0] {
		case itemRecord:
			var item bundle.Item
			item, src, err = bundle.DecodeItem(record)
			set.items = append(set.items, item)
		case contentRecord:
			var c content
			c.data, src, err = decodeBytes(record[copy(c.hash[:], record):])
			set.contents = append(set.contents, c)
		case referenceRecord:
			var r reference
			r, src, err = decodeReference(record)
			set.references = append(set.references, r)
		case settledRecord:
			var text []byte
			if text, src, err = decodeBytes(record); err == nil {
				set.settled, err = changevector.Parse(string(text))
			}
		default:
			err = bundle.InvalidItem("a write set has a record of kind %d", src[0])
		}
	}
	return set, err
}

func decodeBytes(src []byte) (data, rest []byte, err error) {
	n, used := binary.Uvarint(src)
	if used <= 0 || n > uint64(len(src)-used) {
		return nil, nil, bundle.InvalidItem("a write set is truncated")
	}
	return src[used : used+int(n)], src[used+int(n):], nil
}

// Apply stores a write set. Changes that the store already has are skipped.
func Apply(tx *storage.WriteTx, store *bundle.Store, data []byte) error {
	return apply(tx, store, data, skipItem)
}

// ApplyAfterGap is like Apply for a replica that lacks earlier writes. If the write set needs the
// content of an attachment from those writes, none of it is stored, so that its transactions stay
// atomic even if replication never delivers the rest.
func ApplyAfterGap(tx *storage.WriteTx, store *bundle.Store, data []byte) error {
	return apply(tx, store, data, skipWriteSet)
}

// missingContentPolicy selects the changes that are skipped if the content of an attachment is
// missing.
type missingContentPolicy int

const (
	skipItem missingContentPolicy = iota
	skipWriteSet
)

func apply(tx *storage.WriteTx, store *bundle.Store, data []byte, policy missingContentPolicy) error {
	records, err := decompress(data)
	if err != nil {
		return err
	}
	set, err := decode(records)
	if err != nil {
		return err
	}
	held, err := findReferenced(tx, store, set.references)
	if err != nil {
		return err
	}
	uploads, err := upload(tx, store, set.contents)
	if err != nil {
		return err
	}
	maps.Copy(uploads, held)
	retained, missing, err := store.RetainContents(tx, set.items, func(h blob.Hash) (bundle.Content, bool) {
		c, ok := uploads[h]
		return c, ok
	})
	if err != nil {
		return err
	}
	if len(missing) > 0 && policy == skipWriteSet {
		return store.ReleaseContents(tx, retained)
	}
	for i := range set.items {
		// A content is missing if replication has delivered a later version without it.
		if needsAny(&set.items[i], missing) {
			continue
		}
		if err := store.Apply(tx, &set.items[i], set.settled); err != nil {
			return fmt.Errorf("change %q of a write set: %w", set.items[i].ID, err)
		}
	}
	return store.ReleaseContents(tx, retained)
}

// needsAny reports whether item has the content of any of the attachments.
func needsAny(item *bundle.Item, attachments []bundle.Attachment) bool {
	for _, a := range attachments {
		if slices.ContainsFunc(item.Attachments, func(own bundle.Attachment) bool { return own.Hash == a.Hash }) {
			return true
		}
	}
	return false
}

// upload writes the contents that the store lacks.
func upload(tx *storage.WriteTx, store *bundle.Store, contents []content) (map[blob.Hash]bundle.Content, error) {
	uploads := map[blob.Hash]bundle.Content{}
	for _, c := range contents {
		isStored, err := store.HasContent(tx, c.hash)
		if err == nil && !isStored {
			uploads[c.hash], err = store.WriteChunks(tx, bundle.Content{Hash: c.hash, Length: int64(len(c.data))}, c.data)
		}
		if err != nil {
			return nil, err
		}
	}
	return uploads, nil
}
