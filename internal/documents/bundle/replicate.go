package bundle

import (
	"encoding/binary"
	"encoding/json"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// Item is one row of the change feed on its way to another copy of the database.
//
// As bytes it is its kind, then seven fields, each after its length as a uvarint; docs/format/cluster-connections.md says the same. Rows of counters and time series travel as they are
// stored, in Row. Beside a segment, ID is its document, and Collection the name of its time series.
type Item struct {
	Kind         Kind
	ID           string
	ChangeVector string
	Ticks        int64 // of the last change
	Origin       docstore.Origin
	Flags        docstore.Flags
	Collection   string
	Data         jsondoc.Doc // nil of a tombstone
	Attachments  []Attachment
	Row          []byte // of a document the names of its time series, as a JSON array: their rows tell them in lower case; of a revision that was removed what is gone

	arrives bool // from outside the group; see Receive
	sender  docstore.Sender
}

// DropOrigin converts the item for a database that stores no origins. The time by which the item
// ranks becomes its time, so that both databases choose the same winner of a conflict.
func (item *Item) DropOrigin() {
	if !item.Origin.IsZero() {
		item.Ticks, item.Origin = item.Origin.Ticks, docstore.Origin{}
	}
}

// Replicated are the kinds that copies send each other. Attachments travel with their documents.
const Replicated = AllKinds &^ (1 << Attachments)

// ItemOf returns a change as others get it; false for what each copy makes by itself. What it refers to lies in memory of its own.
func (s *Store) ItemOf(tx storage.Tx, c Change) (item Item, ok bool, err error) {
	item.Kind = c.Kind
	switch c.Kind {
	case Counters, TimeSeries, DeletedRanges:
		item.Row = append([]byte(nil), c.Row.Bytes()...)
		if c.Kind == TimeSeries {
			item.ID, item.Collection, err = s.seriesOfRow(tx, &c)
		}
		return item, err == nil, err
	case Attachments:
		return item, false, nil
	case Receipts:
		r, err := receipt.OfRow(&c.Row)
		item.ID, item.ChangeVector, item.Row = r.Writer, r.Position, r.AppendOutcome(nil)
		return item, err == nil, err
	case RemovedRevisions:
		r, err := docstore.RemovedRevisionOfRow(&c.Row)
		item.ID, item.ChangeVector, item.Ticks, item.Collection, item.Row = r.ID, r.ChangeVector, docrow.TicksOf(r.At), r.Collection, r.Gone
		return item, err == nil, err
	default:
	}
	d, err := s.DocumentOfRow(tx, &c.Row)
	if err != nil || d.Flags&docstore.FromIndex != 0 && c.Kind != Revisions {
		return item, false, err
	}
	item.ID, item.ChangeVector, item.Ticks, item.Flags, item.Collection = d.ID, d.ChangeVector, docrow.TicksOf(d.LastModified), d.Flags, d.Collection
	if len(d.Data) > 0 {
		item.Data = append(jsondoc.Doc(nil), d.Data...)
	}
	if c.Kind == Revisions {
		if item.Attachments, err = attachment.ParseList(d.Extensions.Attachments); err != nil {
			return item, false, err
		}
		item.Row = append([]byte(nil), c.Row.Field(docrow.FieldFlags)...)
		return item, true, nil
	}
	item.Origin = docrow.OriginOf(c.Row.Field(docrow.FieldFlags))
	for a, err := range s.attachments.Of(tx, foldID(d.ID)) {
		if err != nil {
			return item, false, err
		}
		item.Attachments = append(item.Attachments, a)
	}
	item.Row = append([]byte(nil), d.Extensions.TimeSeries...)
	return item, true, nil
}

// seriesOfRow returns whose a segment is, and the name of its series: the row has that in lower case only.
func (s *Store) seriesOfRow(tx storage.Tx, c *Change) (id, name string, err error) {
	id, name, _ = seriesrow.SplitPlace(c.Row.Field(seriesrow.FieldPlace))
	r, ok, err := s.series.Record(tx, []byte(id), name)
	if ok {
		name = r.Name
	}
	return id, name, err
}

// itemAttachment is an attachment as it travels.
type itemAttachment struct {
	Name, ContentType, Hash string
	Length                  int64
	ChangeVector            string `json:",omitempty"`
}

// AppendItem appends an item as bytes.
func AppendItem(dst []byte, item *Item) []byte {
	var attached []byte
	if len(item.Attachments) > 0 {
		list := make([]itemAttachment, len(item.Attachments))
		for i, a := range item.Attachments {
			list[i] = itemAttachment{a.Name, a.ContentType, a.Hash.String(), a.Length, a.ChangeVector}
		}
		attached, _ = json.Marshal(list) // texts and numbers have a text
	}
	numbers := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, uint64(item.Ticks)), uint32(item.Flags))
	numbers = docrow.AppendOrigin(numbers, item.Origin)
	dst = append(dst, byte(item.Kind))
	for _, field := range [...][]byte{[]byte(item.ID), []byte(item.ChangeVector), numbers, []byte(item.Collection), item.Data, attached, item.Row} {
		dst = append(binary.AppendUvarint(dst, uint64(len(field))), field...)
	}
	return dst
}

// ItemError reports bytes that are no item.
type ItemError struct{ Why string }

// Kind implements the fault package's contract.
func (e *ItemError) Kind() fault.Kind { return fault.Invalid }

func (e *ItemError) Error() string { return "received an invalid change of another replica: " + e.Why }

// DecodeItem reads what AppendItem wrote. The item lies in src.
func DecodeItem(src []byte) (item Item, rest []byte, err error) {
	if len(src) == 0 {
		return item, nil, &ItemError{Why: "it is empty"}
	}
	item.Kind, src = Kind(src[0]), src[1:]
	if item.Kind >= kindCount || Replicated&(1<<item.Kind) == 0 {
		return item, nil, &ItemError{Why: fmt.Sprintf("its kind is %d", item.Kind)}
	}
	var fields [7][]byte
	for i := range fields {
		n, used := binary.Uvarint(src)
		if used <= 0 || n > uint64(len(src)-used) {
			return item, nil, &ItemError{Why: "it is cut off"}
		}
		fields[i], src = src[used:used+int(n):used+int(n)], src[used+int(n):]
	}
	const timeAndFlagsBytes = 12
	if len(fields[2]) < timeAndFlagsBytes {
		return item, nil, &ItemError{Why: "it has no time"}
	}
	var ok bool
	if item.Origin, ok = docrow.DecodeOrigin(fields[2][timeAndFlagsBytes:]); !ok {
		return item, nil, &ItemError{Why: "its origin is invalid"}
	}
	item.ID, item.ChangeVector, item.Collection = string(fields[0]), string(fields[1]), string(fields[3])
	item.Ticks, item.Flags = int64(binary.BigEndian.Uint64(fields[2])), docstore.Flags(binary.BigEndian.Uint32(fields[2][8:]))
	if len(fields[4]) > 0 {
		if _, err := jsondoc.Check(fields[4]); err != nil {
			return item, nil, &ItemError{Why: "its body: " + err.Error()}
		}
		item.Data = jsondoc.Doc(fields[4])
	}
	if len(fields[6]) > 0 {
		item.Row = fields[6]
	}
	item.Attachments, err = decodeAttachments(fields[5])
	return item, src, err
}

func decodeAttachments(text []byte) ([]Attachment, error) {
	if len(text) == 0 {
		return nil, nil
	}
	var list []itemAttachment
	if err := json.Unmarshal(text, &list); err != nil {
		return nil, &ItemError{Why: "its attachments: " + err.Error()}
	}
	out := make([]Attachment, len(list))
	for i, a := range list {
		hash, ok := blob.ParseHash(a.Hash)
		if !ok || a.Length < 0 {
			return nil, &ItemError{Why: "an attachment without a hash"}
		}
		out[i] = Attachment{Name: a.Name, ContentType: a.ContentType, Hash: hash, Length: a.Length, ChangeVector: a.ChangeVector}
	}
	return out, nil
}

// HasContent tells whether a content is stored.
func (s *Store) HasContent(tx storage.Tx, h blob.Hash) (bool, error) {
	_, ok, err := s.blobs.Get(tx, h)
	return ok, err
}

// HoldContents takes a reference to each content that items need, so that all stay until ReleaseContents: items of one batch may attach, delete and attach again. Those that are nowhere are missing.
func (s *Store) HoldContents(tx *storage.WriteTx, items []Item, contents Contents) (held, missing []Attachment, err error) {
	seen := map[blob.Hash]bool{}
	for i := range items {
		for _, a := range items[i].Attachments {
			if seen[a.Hash] {
				continue
			}
			seen[a.Hash] = true
			if _, ok, err := s.refer(tx, a.Hash, contents); err != nil {
				return nil, nil, err
			} else if ok {
				held = append(held, a)
			} else {
				missing = append(missing, a)
			}
		}
	}
	return held, missing, nil
}

// ReleaseContents ends HoldContents.
func (s *Store) ReleaseContents(tx *storage.WriteTx, held []Attachment) error {
	return s.unrefer(tx, held)
}

// Apply stores an item of another copy, unless this one has it. The contents of its attachments are stored (HoldContents); those that are nowhere are left out, as their document has changed since.
func (s *Store) Apply(tx *storage.WriteTx, item *Item, settled changevector.Vector) error {
	switch item.Kind {
	case Documents, Tombstones, Conflicts:
		if err := s.applyDocument(tx, item, settled); err != nil || item.Data == nil {
			return err
		}
		if err := s.expectSeries(tx, item.ID, item.Row); err != nil {
			return err
		}
		return s.Relist(tx, item.ID) // counters and time series may have come before
	case Receipts:
		return s.applyReceipt(tx, item)
	case Revisions:
		return s.applyRevision(tx, item)
	case RemovedRevisions:
		return s.ApplyRemoved(tx, docstore.RemovedRevision{
			ID: item.ID, Collection: item.Collection, Gone: item.Row, ChangeVector: item.ChangeVector, At: docrow.TimeOf(item.Ticks),
		})
	default:
		return s.applyPart(tx, item)
	}
}

func (s *Store) applyDocument(tx *storage.WriteTx, item *Item, settled changevector.Vector) error {
	in := docstore.Incoming{
		ID: item.ID, ChangeVector: item.ChangeVector, At: docrow.TimeOf(item.Ticks), Flags: item.Flags, Collection: item.Collection, Data: item.Data, Arrives: item.arrives, Sender: item.sender,
		Origin: item.Origin,
	}
	if in.InConflict = item.Kind == Conflicts; in.InConflict {
		in.Flags &^= docstore.Conflicted // if nothing concurrent is here, it is the document until the next version comes
	}
	here := attachedTo{}
	for a, err := range s.attachments.Of(tx, foldID(item.ID)) {
		if err != nil {
			return err
		}
		here.list = append(here.list, a)
	}
	if len(here.list)+len(item.Attachments) == 0 {
		_, err := s.Store.Apply(tx, in, settled)
		return err
	}
	j, err := s.Judge(tx, in, settled)
	if err != nil || j.Verdict == docstore.Passed {
		return err
	}
	if here.knows = j.Here; j.Kept || j.Folded {
		if here.knows, err = s.knownToLiving(tx, item.ID); err != nil {
			return err
		}
	}
	return s.applyAttached(tx, item, in, settled, here, j)
}

// applyAttached applies a version of a document where it, or what is here, has attachments. Until that is done it holds the contents of both: the version that loses may be kept as a revision.
func (s *Store) applyAttached(tx *storage.WriteTx, item *Item, in docstore.Incoming, settled changevector.Vector, here attachedTo, j docstore.Judgment) (err error) {
	var there attachedTo
	if there.list, _, err = s.referAll(tx, item.Attachments, nil); err != nil {
		return err
	}
	if err := s.referAgain(tx, here.list); err != nil {
		return err
	}
	in.Attachments = attachment.AppendList(nil, there.list)
	joined := there.list
	if j.Verdict == docstore.Joined {
		if there.knows, err = changevector.Parse(item.ChangeVector); err != nil {
			return err
		}
		if (j.Kept || j.Folded) && item.Data == nil && !item.Origin.Tentative {
			there.knows = nil // see knownToLiving
		}
		joined = joinAttachments(here, there)
	}
	if err := s.referAgain(tx, joined); err != nil {
		return err
	}
	if j.Kept { // a tombstone that becomes a version drops what is attached, so that is put afterwards
		in.Joined = attachment.AppendList(nil, joined)
	} else if !j.Deleted {
		if in.Joined, err = s.putAttachments(tx, foldID(item.ID), joined, true); err != nil {
			return err
		}
	}
	if _, err := s.Store.Apply(tx, in, settled); err != nil {
		return err
	}
	if j.Deleted || j.Kept { // what the delete did not know is hidden: a version that did not know of the delete may still win, and has it
		if _, err := s.putAttachments(tx, foldID(item.ID), joined, true); err != nil {
			return err
		}
	}
	return s.unrefer(tx, append(here.list, there.list...))
}

// referAgain takes one more reference to the content of each attachment.
func (s *Store) referAgain(tx *storage.WriteTx, list []Attachment) error {
	for _, a := range list {
		if _, err := s.blobs.Reference(tx, a.Hash); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) applyRevision(tx *storage.WriteTx, item *Item) error {
	_, lists, ok := docrow.DecodeFlags(item.Row)
	if !ok || item.Data == nil {
		return &ItemError{Why: "a revision without its lists or its body"}
	}
	lists.Attachments = attachment.AppendList(nil, item.Attachments)
	if len(item.Attachments) == 0 {
		lists.Attachments = nil
	}
	stored, _, err := s.RestoreRevision(tx, docstore.RestoredRevision{
		ID: item.ID, ChangeVector: item.ChangeVector, At: docrow.TimeOf(item.Ticks), Flags: docrow.AllFlags(item.Row) &^ (docrow.Dated | docrow.Begins), Extensions: lists, Data: item.Data, SameVector: true,
	}, nil)
	if stored && err == nil {
		err = s.SayHasRevisions(tx, item.ID)
	}
	return err
}
