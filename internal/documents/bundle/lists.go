package bundle

import (
	"bytes"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// A document's row lists its attachments, counters and time series in JSON arrays without spaces,
// sorted by lower-case name. Deriving a list reads all rows of those extensions. A write therefore
// edits the text of a long list instead, which gives the same bytes for the cost of a copy.

// listKind identifies one of a document's extension lists.
type listKind uint8

const (
	attachmentList listKind = iota
	counterList
	seriesList
)

// A listEdit describes a change that was made to the rows of one extension.
type listEdit struct {
	name    string
	existed bool   // before the change
	entry   []byte // the new element of the list; nil if the extension no longer exists
}

// counterEdits returns one edit for each counter that has changed.
func counterEdits(outcomes []counter.Outcome) []listEdit {
	spans := changedCounters(outcomes)
	edits := make([]listEdit, len(spans))
	for i, changed := range spans {
		last := &outcomes[changed.last]
		edits[i] = nameEdit(last.Name, outcomes[changed.first].Existed, last.Exists)
	}
	return edits
}

// seriesEdit returns the edit for a time series that has changed. The name may have any casing.
func (s *Store) seriesEdit(tx storage.Tx, id, name string, existed bool) (listEdit, error) {
	r, exists, err := s.series.Record(tx, foldID(id), name)
	if exists {
		name = r.Name
	}
	return nameEdit(name, existed, exists), err
}

func nameEdit(name string, existed, exists bool) listEdit {
	edit := listEdit{name: name, existed: existed}
	if exists {
		edit.entry = jsondoc.AppendString(make([]byte, 0, len(name)+len(`""`)), name)
	}
	return edit
}

// updateList writes a document with a list that matches its rows, and returns its change vector. edits
// must describe all changes to those rows since the list was written, in order.
func (s *Store) updateList(
	tx *storage.WriteTx, id string, update docstore.ExtensionUpdate, kind listKind, edits ...listEdit,
) (string, error) {
	doc, _, err := s.GetWithoutBody(tx, id)
	if err != nil {
		return "", err
	}
	if s.deferListUpdate(&doc) {
		return doc.ChangeVector, nil
	}
	old := *kind.in(&doc.Extensions)
	list, ok := kind.edit(old, edits)
	if !ok {
		if list, err = s.deriveList(tx, foldID(id), kind); err != nil {
			return "", err
		}
	}
	defer bufpool.Put(list)
	if kind == counterList && bytes.Equal(list, old) {
		return doc.ChangeVector, nil
	}
	return s.putList(tx, id, update, kind, list)
}

// putList writes a document with the given list, and returns its new change vector.
func (s *Store) putList(
	tx *storage.WriteTx, id string, update docstore.ExtensionUpdate, kind listKind, list []byte,
) (string, error) {
	doc, err := s.UpdateExtensions(tx, id, update, func(e *docstore.Extensions) { *kind.in(e) = list })
	return doc.ChangeVector, err
}

func (s *Store) deriveList(tx storage.Tx, key []byte, kind listKind) ([]byte, error) {
	switch kind {
	case attachmentList:
		return s.attachments.List(tx, key)
	case counterList:
		return s.counterNames(tx, key)
	default:
		return s.seriesNames(tx, key)
	}
}

func (k listKind) in(e *docstore.Extensions) *[]byte {
	switch k {
	case attachmentList:
		return &e.Attachments
	case counterList:
		return &e.Counters
	default:
		return &e.TimeSeries
	}
}

// fold returns the form of a name by which the rows are sorted.
func (k listKind) fold(name string) string {
	if k == seriesList {
		return timeseries.FoldName(name)
	}
	return string(foldID(name))
}

// separator returns the text from the comma before an element up to the first character of its name.
func (k listKind) separator() string {
	if k == attachmentList {
		return `,{"Name":"`
	}
	return `,"`
}

// edit returns a copy of list with the edits applied, in a buffer from bufpool. It returns false if the
// caller must derive the list, because it is short, or did not match the rows before the edits. The
// latter happens in a restore, which stores a document before its counters.
func (k listKind) edit(list []byte, edits []listEdit) ([]byte, bool) {
	if len(list) < editedListBytesMin {
		return nil, false
	}
	edits = k.combine(edits)
	size := len(list)
	for _, e := range edits {
		size += len(",") + len(e.entry)
	}
	// In rest and out, one byte precedes each element: a comma, or the opening bracket.
	rest, out := list[:len(list)-len("]")], bufpool.Get(size)
	keep := func(elements []byte) {
		if len(elements) > 0 {
			out = append(append(out, ','), elements[1:]...)
		}
	}
	for _, e := range edits {
		start, end, ok := k.search(rest, e.name)
		if isListed := end > start; !ok || isListed != e.existed {
			return nil, false
		}
		keep(rest[:start])
		if e.entry != nil {
			out = append(append(out, ','), e.entry...)
		}
		rest = rest[end:]
	}
	keep(rest)
	if len(out) == 0 {
		return nil, true
	}
	out[0] = '['
	return append(out, ']'), true
}

// combine returns one edit for each extension, with folded names, in the order of the list.
func (k listKind) combine(edits []listEdit) []listEdit {
	edits = slices.Clone(edits)
	for i := range edits {
		edits[i].name = k.fold(edits[i].name)
	}
	slices.SortStableFunc(edits, func(a, b listEdit) int { return strings.Compare(a.name, b.name) })
	combined := edits[:0]
	for _, e := range edits {
		if last := len(combined) - 1; last >= 0 && combined[last].name == e.name {
			combined[last].entry = e.entry
		} else {
			combined = append(combined, e)
		}
	}
	return combined
}

// search returns the range of the element with a folded name, including the byte before it. If there
// is none, it returns the empty range at which it belongs. ok is false for malformed text.
func (k listKind) search(elements []byte, name string) (start, end int, ok bool) {
	low, high := 0, len(elements)
	for low < high {
		if start = k.nextBoundary(elements[:high], low+(high-low)/2); start == high {
			start = low
		}
		found, size, ok := k.readElement(elements[start:high])
		if !ok {
			return 0, 0, false
		}
		switch strings.Compare(k.fold(found), name) {
		case 0:
			return start, start + size, true
		case -1:
			low = start + size
		default:
			high = start
		}
	}
	return low, low, true
}

// nextBoundary returns an offset at or after from that is between two elements, or len(elements).
//
// Quotes inside strings are escaped, so a separator can be mistaken only for the end of a string that
// ends with a comma, as in "a,","b". A comma or nothing follows there. Skipping those matches also
// skips the names that start with a comma, which search reaches from an earlier element.
func (k listKind) nextBoundary(elements []byte, from int) int {
	separator := k.separator()
	for {
		i := bytes.Index(elements[from:], []byte(separator))
		if i < 0 {
			return len(elements)
		}
		from += i + len(separator)
		if from < len(elements) && (k == attachmentList || elements[from] != ',') {
			return from - len(separator)
		}
	}
}

// readElement returns the name of the first element, and the offset of its end.
func (k listKind) readElement(elements []byte) (name string, end int, ok bool) {
	start, isEscaped := len(k.separator()), false
	for end = start; end < len(elements) && elements[end] != '"'; end++ {
		if elements[end] == '\\' {
			isEscaped = true
			end++
		}
	}
	if end >= len(elements) {
		return "", 0, false
	}
	name = string(elements[start:end])
	end++
	if isEscaped {
		parsed, err := jsondoc.Parse(elements[start-1 : end])
		if err != nil {
			return "", 0, false
		}
		name = parsed.Root().Str()
	}
	if k == attachmentList {
		end = k.nextBoundary(elements, end)
	}
	return name, end, true
}
