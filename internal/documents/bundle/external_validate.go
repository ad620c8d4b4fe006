package bundle

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// ValidatedItem is an item from outside the group that has passed Validate.
type ValidatedItem struct {
	Item
	DocumentID string // the ID of the item's document, in any casing

	vector changevector.Vector // the item's version and the groups that hold it
	writes changevector.Vector // every write that any change vector in the item names

	// the item deletes extensions to complete a tentative delete in the sender's group; see
	// markCleanup
	isCleanup bool
}

// externalFlags are the flags that another group may set.
const externalFlags = docrow.HasRevisions | docrow.Revision | docrow.DeleteRevision | docrow.HasExtensions | docrow.Conflicted | docrow.Resolved | docrow.FromClusterTransaction |
	docrow.Reverted | docrow.Archived | docrow.FirstRevision | docrow.Forced

// ticksMax is the latest time that an item may have, in the unit of Item.Ticks. A write gets a
// later time than the version that it replaces, so an item must not use up the range of valid
// times.
var ticksMax = docrow.TimeToTicks(time.Date(9000, time.January, 1, 0, 0, 0, 0, time.UTC))

// Validate checks an untrusted item from outside the group, as far as that is possible without the
// database, and returns it in normalized form. If ignoreDeletes is true, it strips everything that
// would delete data, and the metadata @expires and @refresh.
//
// ok is false if nothing should be stored. Besides an invalid item, that applies to an item that
// only deletes data while ignoreDeletes is true, to an item in a collection that is private to a
// cluster (docpolicy.IsBookkeeping), and to any item with the ID of a HiLo document, other than that
// document itself.
func Validate(item Item, ignoreDeletes bool) (vi ValidatedItem, ok bool, err error) {
	vi = ValidatedItem{Item: item, DocumentID: item.ID}
	vi.isCleanup = item.Flags&docrow.Cleanup != 0
	if ExternalKinds&(1<<item.Kind) == 0 {
		return vi, false, InvalidItem("items of its kind are not replicated between clusters")
	}
	if vi.vector, err = vi.parseVector(item.ChangeVector); err != nil {
		return vi, false, err
	}
	if item.Kind.isExtensionRow() {
		ok, err = vi.validateExtensionRow(ignoreDeletes)
	} else {
		ok, err = vi.validateDocument(ignoreDeletes)
	}
	if err == nil {
		err = docstore.CheckID(vi.DocumentID)
	}
	return vi, ok && err == nil && (vi.Kind == Documents || !version.IsHiLo(vi.DocumentID)), err
}

// parseVector parses one of the item's change vectors and adds its writes to vi.writes. It rejects
// a vector that exceeds the limits for external changes, or that has an entry in the form that is
// used only inside a group (changevector.Entry.IsLocal).
func (vi *ValidatedItem) parseVector(text string) (changevector.Vector, error) {
	v, err := changevector.Parse(text)
	if err != nil || len(v) > ExternalEntriesMax || slices.ContainsFunc(v, changevector.Entry.IsLocal) {
		return nil, InvalidItem("its change vector is not valid for external replication")
	}
	version := v.Version()
	if slices.ContainsFunc(version, func(e changevector.Entry) bool { return e.Etag >= externalEtagMax }) {
		return nil, InvalidItem("its change vector has an etag that is out of range")
	}
	vi.writes = changevector.Merge(vi.writes, version)
	return v, nil
}

// normalizeVector reduces vi.vector to its version, plus the holder entries that refer to this
// version. In place of an etag, a holder entry stores a fingerprint of the group's version
// (changevector.Fingerprint); entries with any other fingerprint are dropped. r is the item's row
// if it is a counter or time series row, and nil otherwise.
func (vi *ValidatedItem) normalizeVector(r *row.Row) error {
	version := vi.vector.Version()
	if len(version) == 0 {
		return InvalidItem("its change vector records no write")
	}
	vi.vector = changevector.Merge(version, matchingHolders(vi.vector, versionFingerprint(version, vi.Kind, r)))
	return nil
}

// DropOtherHolders removes all holder entries except the one whose ID is sender, the ID of the
// sending group. A sender could otherwise keep a change from reaching other groups by naming them
// as holders.
func (vi *ValidatedItem) DropOtherHolders(sender string) {
	vi.vector = slices.DeleteFunc(vi.vector, func(e changevector.Entry) bool { return e.Tag == changevector.HolderTag && e.DatabaseID != sender })
}

// validateDocument implements Validate for all kinds except counter and time series rows. It also
// clears the flags that another group may not set.
func (vi *ValidatedItem) validateDocument(ignoreDeletes bool) (ok bool, err error) {
	// Treat a conflicting version as a plain document or tombstone, because this database decides
	// for itself whether the version conflicts.
	if vi.Kind == Conflicts {
		vi.sender.InConflict = true
		if vi.Kind, vi.Flags = Documents, vi.Flags&^docrow.Conflicted; vi.Data == nil {
			vi.Kind = Tombstones
		}
	}
	hasBody := vi.Kind == Documents || vi.Kind == Revisions
	switch {
	case hasBody != (vi.Data != nil):
		return false, InvalidItem("its body does not match its kind")
	case vi.Ticks < 0 || vi.Ticks > ticksMax:
		return false, InvalidItem("its time is out of range")
	case len(vi.Collection) > docstore.CollectionBytesMax || strings.ContainsRune(vi.Collection, 0) || !utf8.ValidString(vi.Collection):
		return false, InvalidItem("its collection name is invalid")
	}
	if err := errors.Join(vi.normalizeVector(nil), vi.validateOrigin(), vi.validateAttachments(), vi.validateRow()); err != nil {
		return false, err
	}
	if vi.Kind != Revisions {
		vi.Flags &= externalFlags &^ (docrow.Revision | docrow.DeleteRevision | docrow.FirstRevision | docrow.Forced)
	}
	if !hasBody {
		vi.Collection = cmp.Or(vi.Collection, docrow.EmptyCollection)
		return !ignoreDeletes && !docpolicy.IsBookkeeping(vi.Collection), nil
	}
	if err := docstore.CheckPut(vi.ID, vi.Data); err != nil {
		return false, err
	}
	metadata, _ := vi.Data.Root().Field("@metadata")
	if collection, _ := metadata.Field(docrow.CollectionName); collection.Kind() == jsondoc.String &&
		docpolicy.IsBookkeeping(collection.Str()) {
		return false, nil
	}
	if ignoreDeletes {
		vi.Data, err = docstore.WithoutSchedules(vi.Data)
	}
	return !ignoreDeletes || vi.Kind != Revisions || vi.Flags&docrow.DeleteRevision == 0, err
}

// validateOrigin checks that the item's change vector includes the writes of its origin, and that
// its kind can have that origin. It reduces the origin's change vector to its version.
func (vi *ValidatedItem) validateOrigin() error {
	if vi.Origin.IsZero() {
		return nil
	}
	origin, err := vi.parseVector(vi.Origin.Vector)
	if err != nil {
		return err
	}
	origin = origin.Version()
	order := changevector.Compare(origin, vi.vector.Version())
	switch {
	case origin.Sum() == 0 || order == changevector.After || order == changevector.Conflict:
		return InvalidItem("its origin is not part of its change vector")
	case vi.Origin.Ticks < 0 || vi.Origin.Ticks > ticksMax:
		return InvalidItem("the time of its origin is out of range")
	case vi.Kind != Tombstones && (vi.Kind != Documents || vi.Origin.Tentative):
		return InvalidItem("its origin does not match its kind")
	}
	vi.Origin.Vector = origin.String()
	return nil
}

// validateAttachments checks that the attachments have valid change vectors and distinct names. It
// reduces each change vector to its version.
func (vi *ValidatedItem) validateAttachments() error {
	names := map[string]bool{}
	for i := range vi.Attachments {
		v, err := vi.parseVector(vi.Attachments[i].ChangeVector)
		if err != nil {
			return err
		}
		vi.Attachments[i].ChangeVector = v.Version().String()
		name := string(foldID(vi.Attachments[i].Name))
		if names[name] {
			return InvalidItem("two of its attachments have the same name")
		}
		names[name] = true
	}
	return nil
}

// validateRow checks Item.Row, whose content depends on the kind. For a revision, it also clears
// the flags that another group may not set.
//
// For a removed revision, Row is revision.Removal.Scope, which describes the revisions that
// must stay removed, and validateRow converts it to its external form. Its first field is the
// change vector of the removed revision, which ends at a zero byte and must not be empty.
func (vi *ValidatedItem) validateRow() (err error) {
	switch vi.Kind {
	case Documents:
		if !isJSONKind(vi.Row, jsondoc.Array, jsondoc.String) {
			return InvalidItem("its list of time series names is invalid")
		}
	case Revisions:
		_, lists, ok := docrow.DecodeFlags(vi.Row)
		if !ok || !isJSONKind(lists.Counters, jsondoc.Object, jsondoc.Number) && !isJSONKind(lists.Counters, jsondoc.Array, jsondoc.String) ||
			!isEmptyOrJSON(lists.TimeSeries) {
			return InvalidItem("a revision whose lists cannot be read")
		}
		vi.Flags = docrow.AllFlags(vi.Row) & externalFlags &^ docrow.HasExtensions
		vi.Row = docrow.AppendFlags(nil, vi.Flags, lists)
	case RemovedRevisions:
		if vi.Row, err = revision.ExternalScope(vi.Row); err != nil || len(vi.Row) > 4*ExternalVectorBytesMax || vi.Row[0] == 0 {
			return InvalidItem("it does not identify the removed revision")
		}
	default:
	}
	return nil
}

// isEmptyOrJSON reports whether text is empty or valid JSON.
func isEmptyOrJSON(text []byte) bool {
	_, err := jsondoc.Parse(text)
	return len(text) == 0 || err == nil
}

// isJSONKind reports whether text is empty or JSON of the given kind. All elements of an array, or
// all values of an object, must be of elementKind.
func isJSONKind(text []byte, kind, elementKind jsondoc.Kind) bool {
	list, err := jsondoc.Parse(text)
	if err != nil || list.Root().Kind() != kind {
		return len(text) == 0
	}
	for item := range list.Root().Items() {
		if item.Kind() != elementKind {
			return false
		}
	}
	return true
}

// validateExtensionRow implements Validate for a counter group, a time series segment or a deleted
// range. It sets vi.DocumentID from the row.
func (vi *ValidatedItem) validateExtensionRow(ignoreDeletes bool) (ok bool, err error) {
	problem := map[Kind]func(*row.Row) string{
		Counters: countrow.Problem, TimeSeries: seriesrow.SegmentProblem, DeletedRanges: seriesrow.DeletedRangeProblem,
	}[vi.Kind]
	r, err := decodeRemoteRow("counters or time series", vi.Row, problem)
	if err != nil {
		return false, InvalidItem("%v", err)
	}
	if isExpiredRange(&r) {
		return false, InvalidItem("a retention policy applies only to its own database")
	}
	vi.DocumentID, vi.Attachments, vi.Data = rowDocumentID(vi.Kind, &r), nil, nil
	if !bytes.Equal(foldID(vi.DocumentID), []byte(vi.DocumentID)) {
		return false, InvalidItem("its document ID is not lowercase")
	}
	if vi.Kind == TimeSeries && vi.ID != "" {
		if _, name, _ := seriesrow.SplitSeriesKey(r.Field(seriesrow.FieldSeriesKey)); vi.ID != vi.DocumentID || string(foldID(vi.Collection)) != name {
			return false, InvalidItem("its time series name does not match its row")
		}
	}
	if err := vi.normalizeVector(&r); err != nil || vi.Kind != Counters {
		return vi.Kind == TimeSeries || !ignoreDeletes, err
	}
	return vi.validateCounters(&r, ignoreDeletes)
}

// validateCounters adds the writes in a counter group to vi.writes. A counter consists of parts,
// each of which is one replica's contribution to the value, and each part names one write: the last
// one that added to the part. If ignoreDeletes is true, validateCounters removes the deleted
// counters from the counter group.
func (vi *ValidatedItem) validateCounters(r *row.Row, ignoreDeletes bool) (ok bool, err error) {
	var group, live countrow.Group
	group.Decode(r.Field(countrow.FieldCounters), "") // countrow.Problem has validated the group
	for rest := group.Entries; len(rest) > 0; {
		var e countrow.Entry
		e, rest, _ = countrow.NextEntry(rest)
		parts, _ := group.DecodeParts(e.Parts)
		for _, p := range parts {
			tag, id, _ := strings.Cut(p.Copy, "-")
			// Part.Copy has the form "tag-ID". If it does not make a valid change vector entry, the
			// part belongs to no replica, for example after an import.
			if v, err := changevector.Parse(fmt.Sprintf("%s:%d-%s", tag, p.Last, id)); err == nil {
				vi.writes = changevector.Merge(vi.writes, v.Version())
			}
		}
		if len(vi.writes) > ExternalEntriesMax {
			return false, InvalidItem("its counters were written by too many replicas")
		}
		if parts.Live() {
			live.Entries = live.AppendEntry(live.Entries, string(e.Name), parts)
		}
	}
	if ignoreDeletes {
		vi.Row = row.Append(nil, r.Kind(), r.Field(countrow.FieldDocument), r.Field(countrow.FieldFirst),
			r.Field(countrow.FieldEtag), r.Field(countrow.FieldVector), countrow.AppendGroup(nil, &live))
	}
	return !ignoreDeletes || len(live.Entries) > 0, nil
}
