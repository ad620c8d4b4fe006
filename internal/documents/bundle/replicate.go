package bundle

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// Item is one row of the change feed in the form in which it is sent to another replica.
//
// It is encoded as its kind, followed by seven fields that are each prefixed with their length as a
// uvarint; see docs/internals/format/cluster-connections.md. The fields are ID, ChangeVector, one
// field with Ticks, Flags and Origin, then Collection, Data, Attachments and Row.
//
// Counter and time series rows are sent in their stored form, in Row. For a segment, ID is the
// document ID and Collection is the name of the time series.
type Item struct {
	Kind         Kind
	ID           string
	ChangeVector string
	Ticks        int64 // the time of the last change, in units of 100 ns since 1970
	Origin       docstore.Origin
	Flags        docstore.Flags
	Collection   string
	Data         jsondoc.Doc // nil for a tombstone
	Attachments  []Attachment
	// Key is the position of a revision in its history. It is encoded in place of Collection, which
	// no release reads for a revision. It is zero if the sender has no keys.
	Key revision.Key
	// Row holds data that depends on the kind. For a document it is the JSON array of its time
	// series names, because their rows store the names only in lower case. For a revision it is the
	// flags field of the stored row, which includes the extension lists. For a removed revision it
	// is revision.Removal.Scope. For a receipt it is the client's sequence number for the
	// write (receipt.ID.Number) and the response.
	Row []byte

	isLocal  bool // the item is a new write of this replica; see Repairer
	external bool // the item comes from outside the group; see Receive
	// sender describes the group that an external item comes from. It is not encoded.
	sender version.Sender
}

// DropOrigin converts the item for a database that stores no origins. Conflicts are decided by the
// time of the origin if there is one, so that time becomes the item's own time, and both databases
// choose the same winner.
func (item *Item) DropOrigin() {
	if !item.Origin.IsZero() {
		item.Ticks, item.Origin = item.Origin.Ticks, docstore.Origin{}
	}
}

// ReplicatedKinds is the set of kinds that replicas send to each other. Attachments are sent with
// their documents.
const ReplicatedKinds = AllKinds &^ (1 << Attachments)

// MakeItem converts a change into the item that other replicas receive. ok is false for changes
// that are not sent: attachments, which are part of their document's item, and the output documents
// of indexes, which each replica produces itself. The item does not point into pages.
func (s *Store) MakeItem(tx storage.Tx, c Change) (item Item, ok bool, err error) {
	item.Kind = c.Kind
	switch c.Kind {
	case Counters, TimeSeries, DeletedRanges:
		item.Row = append([]byte(nil), c.Row.Bytes()...)
		if c.Kind == TimeSeries {
			item.ID, item.Collection, err = s.segmentSeriesName(tx, &c)
		}
		return item, err == nil, err
	case Attachments:
		return item, false, nil
	case Receipts:
		r, err := receipt.DecodeRow(&c.Row)
		item.ID, item.ChangeVector, item.Row = r.Writer, r.Position, r.AppendOutcome(nil)
		return item, err == nil, err
	case RemovedRevisions:
		r, err := revision.DecodeRemoval(&c.Row)
		item.ID, item.ChangeVector, item.Ticks, item.Collection, item.Row = r.ID, r.ChangeVector, docrow.TimeToTicks(r.At), r.Collection, r.Scope
		return item, err == nil, err
	default:
	}
	d, err := s.ChangeFeed().DecodeRow(tx, &c.Row)
	if err != nil || d.Flags&docstore.FromIndex != 0 && c.Kind != Revisions {
		return item, false, err
	}
	item.ID, item.ChangeVector, item.Ticks, item.Flags, item.Collection = d.ID, d.ChangeVector, docrow.TimeToTicks(d.LastModified), d.Flags, d.Collection
	if len(d.Data) > 0 {
		item.Data = append(jsondoc.Doc(nil), d.Data...)
	}
	if c.Kind == Revisions {
		if item.Attachments, err = attachment.ParseList(d.Extensions.Attachments); err != nil {
			return item, false, err
		}
		item.Row = append([]byte(nil), c.Row.Field(docrow.FieldFlags)...)
		item.Key, err = s.Revisions().KeyOf(tx, &d)
		return item, err == nil, err
	}
	item.Flags = docrow.VersionFlags(c.Row.Field(docrow.FieldFlags)).WithHistory(false)
	item.Origin = docrow.ReadOrigin(c.Row.Field(docrow.FieldFlags))
	for a, err := range s.attachments.All(tx, foldID(d.ID)) {
		if err != nil {
			return item, false, err
		}
		item.Attachments = append(item.Attachments, a)
	}
	item.Row = append([]byte(nil), d.Extensions.TimeSeries...)
	return item, true, nil
}

// segmentSeriesName returns the document ID of a segment, and the name of its time series in the
// original casing. The row stores that name only in lower case.
func (s *Store) segmentSeriesName(tx storage.Tx, c *Change) (id, name string, err error) {
	id, name, _ = seriesrow.SplitSeriesKey(c.Row.Field(seriesrow.FieldSeriesKey))
	r, ok, err := s.series.Record(tx, []byte(id), name)
	if ok {
		name = r.Name
	}
	return id, name, err
}

// itemAttachment is the JSON form of an attachment in an Item.
type itemAttachment struct {
	Name, ContentType, Hash string
	Length                  int64
	ChangeVector            string `json:",omitempty"`
}

// keyMarker precedes an encoded Item.Key. No collection name has a control character.
const keyMarker = "\x01"

// AppendItem appends the encoding of item.
func AppendItem(dst []byte, item *Item) []byte {
	var attachments []byte
	if len(item.Attachments) > 0 {
		list := make([]itemAttachment, len(item.Attachments))
		for i, a := range item.Attachments {
			list[i] = itemAttachment{a.Name, a.ContentType, a.Hash.String(), a.Length, a.ChangeVector}
		}
		attachments, _ = json.Marshal(list) // encoding strings and integers cannot fail
	}
	timeFlagsOrigin := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, uint64(item.Ticks)), uint32(item.Flags))
	timeFlagsOrigin = docrow.AppendOrigin(timeFlagsOrigin, item.Origin)
	collection := item.Collection
	if !item.Key.IsZero() {
		collection = keyMarker + item.Key.String()
	}
	dst = append(dst, byte(item.Kind))
	for _, field := range [...][]byte{
		[]byte(item.ID), []byte(item.ChangeVector), timeFlagsOrigin, []byte(collection), item.Data, attachments, item.Row,
	} {
		dst = append(binary.AppendUvarint(dst, uint64(len(field))), field...)
	}
	return dst
}

// InvalidItem returns the error for a malformed change received from another replica.
func InvalidItem(format string, args ...any) error {
	return fault.Errorf(fault.Invalid, "received an invalid change from another replica: %s", fmt.Sprintf(format, args...))
}

// DecodeItem decodes an item written by AppendItem. The result points into src.
func DecodeItem(src []byte) (item Item, rest []byte, err error) {
	if len(src) == 0 {
		return item, nil, InvalidItem("it is empty")
	}
	item.Kind, src = Kind(src[0]), src[1:]
	if item.Kind >= kindCount || ReplicatedKinds&(1<<item.Kind) == 0 {
		return item, nil, InvalidItem("its kind is %d", item.Kind)
	}
	var fields [7][]byte
	for i := range fields {
		n, prefixBytes := binary.Uvarint(src)
		if prefixBytes <= 0 || n > uint64(len(src)-prefixBytes) {
			return item, nil, InvalidItem("it is truncated")
		}
		fields[i], src = src[prefixBytes:prefixBytes+int(n):prefixBytes+int(n)], src[prefixBytes+int(n):]
	}
	const timeAndFlagsBytes = 12
	if len(fields[2]) < timeAndFlagsBytes {
		return item, nil, InvalidItem("it has no timestamp")
	}
	var ok bool
	if item.Origin, ok = docrow.DecodeOrigin(fields[2][timeAndFlagsBytes:]); !ok {
		return item, nil, InvalidItem("its origin is invalid")
	}
	item.ID, item.ChangeVector, item.Collection = string(fields[0]), string(fields[1]), string(fields[3])
	item.Ticks, item.Flags = int64(binary.BigEndian.Uint64(fields[2])), docstore.Flags(binary.BigEndian.Uint32(fields[2][8:]))
	if text, hasKey := strings.CutPrefix(item.Collection, keyMarker); hasKey && item.Kind == Revisions {
		item.Collection = ""
		if item.Key, err = revision.ParseKey(text); err != nil {
			return item, nil, InvalidItem("%v", err)
		}
	}
	if len(fields[4]) > 0 {
		if _, err := jsondoc.Check(fields[4]); err != nil {
			return item, nil, InvalidItem("its body: %v", err)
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
		return nil, InvalidItem("its attachments: %v", err)
	}
	out := make([]Attachment, len(list))
	for i, a := range list {
		hash, ok := blob.ParseHash(a.Hash)
		if !ok || a.Length < 0 {
			return nil, InvalidItem("an attachment without a hash")
		}
		out[i] = Attachment{Name: a.Name, ContentType: a.ContentType, Hash: hash, Length: a.Length, ChangeVector: a.ChangeVector}
	}
	return out, nil
}

// HasContent reports whether the attachment content with the given hash is stored.
func (s *Store) HasContent(tx storage.Tx, h blob.Hash) (bool, error) {
	_, ok, err := s.blobs.Get(tx, h)
	return ok, err
}

// CurrentAttachment returns a stored attachment of a document, even one that a conflict hides.
func (s *Store) CurrentAttachment(tx storage.Tx, id, name string) (Attachment, bool, error) {
	return s.attachments.Get(tx, foldID(id), name)
}

// RetainContents takes a reference to the content of each attachment in items, so that all these
// contents stay stored until ReleaseContents. This is necessary because one batch may attach,
// delete and attach the same content again. Attachments whose content is unavailable are returned
// in missing.
func (s *Store) RetainContents(tx *storage.WriteTx, items []Item, contents ContentLookup) (retained, missing []Attachment, err error) {
	seen := map[blob.Hash]bool{}
	for i := range items {
		for _, a := range items[i].Attachments {
			if seen[a.Hash] {
				continue
			}
			seen[a.Hash] = true
			if _, ok, err := s.addContentRef(tx, a.Hash, contents); err != nil {
				return nil, nil, err
			} else if ok {
				retained = append(retained, a)
			} else {
				missing = append(missing, a)
			}
		}
	}
	return retained, missing, nil
}

// ReleaseContents releases the references that RetainContents took.
func (s *Store) ReleaseContents(tx *storage.WriteTx, retained []Attachment) error {
	return s.releaseContentRefs(tx, retained)
}

// Apply stores an item from another replica, unless this replica already has it. settled is the
// settled vector that the sender had when it read the item. The caller must have stored the
// attachment contents with RetainContents. Attachments whose content is unavailable are omitted,
// since that means that the document has changed again on the sender.
func (s *Store) Apply(tx *storage.WriteTx, item *Item, settled changevector.Vector) error {
	switch item.Kind {
	case Documents, Tombstones, Conflicts:
		if err := s.applyDocument(tx, item, settled); err != nil || item.Data == nil {
			return err
		}
		if err := s.adoptSeriesNames(tx, item.ID, item.Row); err != nil {
			return err
		}
		return s.SyncExtensionLists(tx, item.ID) // counters and time series may have arrived before the document
	case Receipts:
		return s.applyReceipt(tx, item)
	case Revisions:
		return s.applyRevision(tx, item, settled)
	case RemovedRevisions:
		if err := docstore.CheckID(item.ID); err != nil {
			return err
		}
		return s.Revisions().ApplyRemoval(tx, revision.Removal{
			ID: item.ID, Collection: item.Collection, Scope: item.Row, ChangeVector: item.ChangeVector, At: docrow.TicksToTime(item.Ticks),
		})
	default:
		return s.applyExtensionRow(tx, item)
	}
}

// applyDocument applies a document, a tombstone or a conflicting version, together with its
// attachments.
func (s *Store) applyDocument(tx *storage.WriteTx, item *Item, settled changevector.Vector) error {
	in := docstore.IncomingVersion{
		ID: item.ID, ChangeVector: item.ChangeVector, At: docrow.TicksToTime(item.Ticks), Flags: item.Flags,
		Collection: item.Collection, Data: item.Data, External: item.external, Sender: item.sender,
		Origin: item.Origin, IsLocal: item.isLocal,
	}
	if in.InConflict = item.Kind == Conflicts; in.InConflict {
		// If there is no concurrent local version, this version is stored as the document until
		// another of the sender's conflicting versions arrives, so it must not have the flag
		// Conflicted.
		in.Flags &^= docstore.Conflicted
	}
	return s.applyVersion(tx, in, item.Attachments, settled)
}

// applyVersion applies a version that has the given attachments.
func (s *Store) applyVersion(tx *storage.WriteTx, in docstore.IncomingVersion, attachments []Attachment, settled changevector.Vector) error {
	local := attachmentSet{}
	for a, err := range s.attachments.All(tx, foldID(in.ID)) {
		if err != nil {
			return err
		}
		local.list = append(local.list, a)
	}
	if len(local.list)+len(attachments) == 0 {
		_, err := s.Store.Apply(tx, in, settled)
		return err
	}
	plan, err := s.PlanApply(tx, in, settled)
	if err != nil || plan.Outcome == version.Skipped {
		return err
	}
	if plan.ReplacesDocument && isSortedByName(attachments) {
		return s.applySuccessor(tx, in, settled, local.list, attachments)
	}
	if local.seen = plan.LocalVector; plan.Outcome == version.MergedIntoConflict {
		if local.seen, err = s.liveVersionsVector(tx, in.ID); err != nil {
			return err
		}
	}
	return s.applyWithAttachments(tx, in, attachments, settled, local, plan)
}

// isSortedByName reports whether the lower-case names ascend strictly, as those of stored rows do.
func isSortedByName(list []Attachment) bool {
	var previous, name []byte
	for i := range list {
		if name = docrow.AppendFolded(name[:0], list[i].Name); bytes.Compare(previous, name) >= 0 {
			return false
		}
		previous, name = name, previous
	}
	return true
}

// applySuccessor applies a document that replaces the local one without a merge. It writes only the
// attachments that differ. The others keep their etags, as they do on the replica that made the change.
func (s *Store) applySuccessor(
	tx *storage.WriteTx, in docstore.IncomingVersion, settled changevector.Vector, local, remote []Attachment,
) error {
	unmatched := make(map[string]*Attachment, len(local))
	for i := range local {
		unmatched[local[i].Name] = &local[i]
	}
	var added, removed []Attachment
	list := make([]Attachment, 0, len(remote))
	for _, a := range remote {
		if stored, ok := unmatched[a.Name]; ok {
			if a.Etag = stored.Etag; a == *stored {
				delete(unmatched, a.Name)
				list = append(list, a)
				continue
			}
		}
		found, _, err := s.addAvailableContentRefs(tx, []Attachment{a}, nil)
		if err != nil {
			return err
		}
		added = append(added, found...)
		list = append(list, found...)
	}
	for _, a := range local {
		if unmatched[a.Name] != nil {
			removed = append(removed, a)
		}
	}
	if err := s.addContentRefs(tx, removed); err != nil { // The local version may be kept as a revision.
		return err
	}
	key := foldID(in.ID)
	for _, a := range removed {
		if _, err := s.attachments.Delete(tx, key, a.Name); err != nil {
			return err
		}
	}
	if err := s.addAttachments(tx, key, added, true); err != nil {
		return err
	}
	in.Attachments = attachment.AppendList(nil, list)
	in.MergedAttachments = in.Attachments
	if _, err := s.Store.Apply(tx, in, settled); err != nil {
		return err
	}
	return s.releaseContentRefs(tx, removed)
}

// applyWithAttachments applies a version of a document when that version or the local one has
// attachments. It holds a temporary reference to each blob of both versions until it is done,
// because the losing version may be kept as a revision. It takes one more reference for each
// attachment of the result, which the stored attachment then owns.
func (s *Store) applyWithAttachments(
	tx *storage.WriteTx, in docstore.IncomingVersion, attachments []Attachment,
	settled changevector.Vector, local attachmentSet, plan docstore.ApplyPlan,
) (err error) {
	var remote attachmentSet
	if remote.list, _, err = s.addAvailableContentRefs(tx, attachments, nil); err != nil {
		return err
	}
	if err := s.addContentRefs(tx, local.list); err != nil {
		return err
	}
	in.Attachments = attachment.AppendList(nil, remote.list)
	merged := remote.list
	if plan.Outcome != version.Stored {
		if remote.seen, err = changevector.Parse(in.ChangeVector); err != nil {
			return err
		}
		if plan.Outcome == version.MergedIntoConflict && in.Data == nil && !in.Origin.Tentative {
			remote.seen = nil // a conflicting delete removes no attachments; see liveVersionsVector
		}
		merged = mergeAttachments(local, remote)
	}
	if err := s.addContentRefs(tx, merged); err != nil {
		return err
	}
	// Turning a tombstone into a conflicting version drops the stored attachments. If a conflict is
	// added, the merged attachments are therefore stored only after docstore.Store.Apply has run.
	if plan.AddsConflict {
		in.MergedAttachments = attachment.AppendList(nil, merged)
	} else if !plan.Deleted {
		if in.MergedAttachments, err = s.putAttachments(tx, foldID(in.ID), merged, true); err != nil {
			return err
		}
	}
	if _, err := s.Store.Apply(tx, in, settled); err != nil {
		return err
	}
	// Attachments that a delete has not seen are stored but hidden, because a concurrent version
	// that has them may still win.
	if plan.Deleted || plan.AddsConflict {
		if _, err := s.putAttachments(tx, foldID(in.ID), merged, true); err != nil {
			return err
		}
	}
	return s.releaseContentRefs(tx, append(local.list, remote.list...))
}

// addContentRefs takes one more reference to the content of each attachment. The contents must be
// stored already.
func (s *Store) addContentRefs(tx *storage.WriteTx, list []Attachment) error {
	for _, a := range list {
		if _, err := s.blobs.Retain(tx, a.Hash); err != nil {
			return err
		}
	}
	return nil
}

// applyRevision stores a revision from another replica.
func (s *Store) applyRevision(tx *storage.WriteTx, item *Item, settled changevector.Vector) error {
	_, lists, ok := docrow.DecodeFlags(item.Row)
	if !ok || item.Data == nil {
		return InvalidItem("a revision without its lists or its body")
	}
	lists.Attachments = attachment.AppendList(nil, item.Attachments)
	if len(item.Attachments) == 0 {
		lists.Attachments = nil
	}
	in := docstore.RestoredRevision{
		ID: item.ID, ChangeVector: item.ChangeVector, At: docrow.TicksToTime(item.Ticks), Key: item.Key,
		Flags: docrow.AllFlags(item.Row) &^ (docrow.HasSchedule | docrow.BeginsCommand), Extensions: lists, Data: item.Data,
		From: docstore.FromReplica, Settled: settled,
	}
	if item.external {
		in.From = docstore.FromOtherGroup
	}
	_, _, err := s.RestoreRevision(tx, in, nil)
	return err
}
