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
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// ValidatedItem is an item from outside the group that has passed Validate.
type ValidatedItem struct {
	Item
	DocumentID string // the ID of the item's document, in any casing

	vector changevector.Vector // the item's version and the groups that hold it
	writes changevector.Vector // every write that any change vector in the item names

	isCleanup bool // the item completes a tentative delete in the sender's group
}

// externalFlags are the flags that another group may set.
const externalFlags = docrow.HasRevisions | docrow.Revision | docrow.DeleteRevision | docrow.HasExtensions | docrow.Conflicted | docrow.Resolved | docrow.FromClusterTransaction |
	docrow.Reverted | docrow.First | docrow.Forced

// ticksMax is the latest time that an item may have. It leaves room for the times of later writes.
var ticksMax = docrow.TicksOf(time.Date(9000, time.January, 1, 0, 0, 0, 0, time.UTC))

// Validate checks an untrusted item from outside the group, as far as that is possible without the
// database. If ignoreDeletes is true, it strips everything that would delete data. ok is false if
// nothing should be stored.
func Validate(item Item, ignoreDeletes bool) (a ValidatedItem, ok bool, err error) {
	a = ValidatedItem{Item: item, DocumentID: item.ID}
	a.isCleanup = item.Flags&docrow.Cleanup != 0
	if External&(1<<item.Kind) == 0 {
		return a, false, &ItemError{Why: "its kind does not leave a cluster"}
	}
	if a.vector, err = a.parseVector(item.ChangeVector); err != nil {
		return a, false, err
	}
	if item.Kind.isExtensionRow() {
		ok, err = a.validateExtensionRow(ignoreDeletes)
	} else {
		ok, err = a.validateDocument(ignoreDeletes)
	}
	if err == nil {
		err = docstore.CheckID(a.DocumentID)
	}
	return a, ok && err == nil && (a.Kind == Documents || !docstore.IsHiLo(a.DocumentID)), err
}

// parseVector parses one of the item's change vectors and adds its writes to a.writes.
func (a *ValidatedItem) parseVector(text string) (changevector.Vector, error) {
	v, err := changevector.Parse(text)
	if err != nil || len(v) > ExternalEntriesMax || slices.ContainsFunc(v, changevector.Entry.IsLocal) {
		return nil, &ItemError{Why: "it has no change vector that may come from another cluster"}
	}
	version := v.Version()
	if slices.ContainsFunc(version, func(e changevector.Entry) bool { return e.Etag >= externalEtagMax }) {
		return nil, &ItemError{Why: "its change vector has an etag that no database reaches"}
	}
	a.writes = changevector.Merge(a.writes, version)
	return v, nil
}

// normalizeVector reduces a.vector to its version and the holders whose fingerprint matches this
// exact state.
func (a *ValidatedItem) normalizeVector(r *row.Row) error {
	version := a.vector.Version()
	if len(version) == 0 {
		return &ItemError{Why: "its change vector has no write"}
	}
	a.vector = changevector.Merge(version, holdersIn(a.vector, fingerprintOf(version, a.Kind, r)))
	return nil
}

// DropOtherHolders removes all holder entries except the sender's. A sender could otherwise keep a
// change from reaching other groups by naming them as holders.
func (a *ValidatedItem) DropOtherHolders(sender string) {
	a.vector = slices.DeleteFunc(a.vector, func(e changevector.Entry) bool { return e.Tag == changevector.HolderTag && e.DatabaseID != sender })
}

func (a *ValidatedItem) validateDocument(ignoreDeletes bool) (ok bool, err error) {
	if a.Kind == Conflicts { // this database decides for itself whether the version conflicts
		a.sender.InConflict = true
		if a.Kind, a.Flags = Documents, a.Flags&^docrow.Conflicted; a.Data == nil {
			a.Kind = Tombstones
		}
	}
	hasBody := a.Kind == Documents || a.Kind == Revisions
	switch {
	case hasBody != (a.Data != nil):
		return false, &ItemError{Why: "its body does not go with its kind"}
	case a.Ticks < 0 || a.Ticks > ticksMax:
		return false, &ItemError{Why: "its time is out of range"}
	case len(a.Collection) > docstore.CollectionBytesMax || strings.ContainsRune(a.Collection, 0) || !utf8.ValidString(a.Collection):
		return false, &ItemError{Why: "its collection has no valid name"}
	}
	if err := errors.Join(a.normalizeVector(nil), a.validateOrigin(), a.validateAttachments(), a.validateRow()); err != nil {
		return false, err
	}
	if a.Kind != Revisions {
		a.Flags &= externalFlags &^ (docrow.Revision | docrow.DeleteRevision | docrow.First | docrow.Forced)
	}
	if !hasBody {
		a.Collection = cmp.Or(a.Collection, docrow.EmptyCollection)
		return !ignoreDeletes && !docstore.IsBookkeeping(a.Collection), nil
	}
	if err := docstore.CheckPut(a.ID, a.Data); err != nil {
		return false, err
	}
	metadata, _ := a.Data.Root().Field("@metadata")
	if collection, _ := metadata.Field(docrow.CollectionName); collection.Kind() == jsondoc.String && docstore.IsBookkeeping(collection.Str()) {
		return false, nil
	}
	if ignoreDeletes {
		a.Data, err = docstore.WithoutSchedules(a.Data)
	}
	return !ignoreDeletes || a.Kind != Revisions || a.Flags&docrow.DeleteRevision == 0, err
}

// validateOrigin checks that the origin is an earlier write of the same document.
func (a *ValidatedItem) validateOrigin() error {
	if a.Origin.IsZero() {
		return nil
	}
	origin, err := a.parseVector(a.Origin.Vector)
	if err != nil {
		return err
	}
	origin = origin.Version()
	order := changevector.Compare(origin, a.vector.Version())
	switch {
	case origin.Sum() == 0 || order == changevector.After || order == changevector.Conflict:
		return &ItemError{Why: "its origin is not part of its change vector"}
	case a.Origin.Ticks < 0 || a.Origin.Ticks > ticksMax:
		return &ItemError{Why: "the time of its origin is out of range"}
	case a.Kind != Tombstones && (a.Kind != Documents || a.Origin.Tentative):
		return &ItemError{Why: "its origin does not match its kind"}
	}
	a.Origin.Vector = origin.String()
	return nil
}

func (a *ValidatedItem) validateAttachments() error {
	names := map[string]bool{}
	for i := range a.Attachments {
		v, err := a.parseVector(a.Attachments[i].ChangeVector)
		if err != nil {
			return err
		}
		a.Attachments[i].ChangeVector = v.Version().String()
		name := string(foldID(a.Attachments[i].Name))
		if names[name] {
			return &ItemError{Why: "two of its attachments have one name"}
		}
		names[name] = true
	}
	return nil
}

// validateRow checks Item.Row, whose content depends on the kind.
func (a *ValidatedItem) validateRow() (err error) {
	switch a.Kind {
	case Documents:
		if !isList(a.Row, jsondoc.Array, jsondoc.String) {
			return &ItemError{Why: "its time series are no list of names"}
		}
	case Revisions:
		_, lists, ok := docrow.DecodeFlags(a.Row)
		if !ok || !isList(lists.Counters, jsondoc.Object, jsondoc.Number) && !isList(lists.Counters, jsondoc.Array, jsondoc.String) || !isJSON(lists.TimeSeries) {
			return &ItemError{Why: "a revision whose lists cannot be read"}
		}
		a.Flags = docrow.AllFlags(a.Row) & externalFlags &^ docrow.HasExtensions
		a.Row = docrow.AppendFlags(nil, a.Flags, lists)
	case RemovedRevisions:
		if a.Row, err = docstore.ExternalRemovalScope(a.Row); err != nil || len(a.Row) > 4*ExternalVectorBytesMax || a.Row[0] == 0 {
			return &ItemError{Why: "it does not say which revision was removed"}
		}
	default:
	}
	return nil
}

func isJSON(text []byte) bool {
	_, err := jsondoc.Parse(text)
	return len(text) == 0 || err == nil
}

// isList reports whether text is empty or JSON of the given kind. All elements of an array must be
// of the kind items.
func isList(text []byte, kind, items jsondoc.Kind) bool {
	list, err := jsondoc.Parse(text)
	if err != nil || list.Root().Kind() != kind {
		return len(text) == 0
	}
	for item := range list.Root().Items() {
		if item.Kind() != items {
			return false
		}
	}
	return true
}

func (a *ValidatedItem) validateExtensionRow(ignoreDeletes bool) (ok bool, err error) {
	problem := map[Kind]func(*row.Row) string{Counters: countrow.Problem, TimeSeries: seriesrow.SegmentProblem, DeletedRanges: seriesrow.DeletedProblem}[a.Kind]
	r, err := decodeRemoteRow("counters or time series", a.Row, problem)
	if err != nil {
		return false, &ItemError{Why: err.Error()}
	}
	a.DocumentID, a.Attachments, a.Data = documentIDOf(a.Kind, &r), nil, nil
	if !bytes.Equal(foldID(a.DocumentID), []byte(a.DocumentID)) {
		return false, &ItemError{Why: "the id of its document is not in lower case"}
	}
	if a.Kind == TimeSeries && a.ID != "" {
		if _, name, _ := seriesrow.SplitSeriesKey(r.Field(seriesrow.FieldSeriesKey)); a.ID != a.DocumentID || string(foldID(a.Collection)) != name {
			return false, &ItemError{Why: "it names another time series than its row"}
		}
	}
	if err := a.normalizeVector(&r); err != nil || a.Kind != Counters {
		return a.Kind == TimeSeries || !ignoreDeletes, err
	}
	return a.validateCounters(&r, ignoreDeletes)
}

// validateCounters adds the writes in a counter group to a.writes. If ignoreDeletes is true, it
// removes the deleted counters from the group.
func (a *ValidatedItem) validateCounters(r *row.Row, ignoreDeletes bool) (ok bool, err error) {
	var group, live countrow.Group
	group.Decode(r.Field(countrow.FieldCounters), "") // countrow.Problem has validated the group
	for rest := group.Entries; len(rest) > 0; {
		var e countrow.Entry
		e, rest, _ = countrow.NextEntry(rest)
		parts, _ := group.DecodeParts(e.Parts)
		for _, p := range parts {
			tag, id, _ := strings.Cut(p.Copy, "-")
			// otherwise the part belongs to no replica, for example after an import
			if v, err := changevector.Parse(fmt.Sprintf("%s:%d-%s", tag, p.Last, id)); err == nil {
				a.writes = changevector.Merge(a.writes, v.Version())
			}
		}
		if len(a.writes) > ExternalEntriesMax {
			return false, &ItemError{Why: "its counters were written by too many replicas"}
		}
		if parts.Live() {
			live.Entries = live.AppendEntry(live.Entries, string(e.Name), parts)
		}
	}
	if ignoreDeletes {
		a.Row = row.Append(nil, r.Kind(), r.Field(countrow.FieldDocument), r.Field(countrow.FieldFirst), r.Field(countrow.FieldEtag), r.Field(countrow.FieldVector), countrow.AppendGroup(nil, &live))
	}
	return !ignoreDeletes || len(live.Entries) > 0, nil
}
