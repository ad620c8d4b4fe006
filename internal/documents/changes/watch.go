package changes

import "slices"

// Watch selects the changes that a client wants to receive. Its names are case-insensitive.
type Watch struct {
	Kind WatchKind
	// Name is, depending on Kind, a document ID, an ID prefix, an operation ID, or the name of a
	// collection, index, counter or time series. It is empty for kinds that need no name.
	Name       string
	DocumentID string // restricts a counter or time series watch to one document
}

// WatchKind determines which changes a watch selects.
type WatchKind uint8

// The kinds of watches.
const (
	AllDocuments WatchKind = iota
	SingleDocument
	DocumentsWithPrefix
	DocumentsInCollection
	AllIndexes
	SingleIndex
	AllOperations
	SingleOperation
	AllCounters
	NamedCounter         // the counter named by Watch.Name, in any document
	DocumentCounters     // any counter of the document Watch.DocumentID
	NamedDocumentCounter // the counter named by Watch.Name, in the document Watch.DocumentID
	AllTimeSeries
	NamedTimeSeries
	DocumentTimeSeries
	NamedDocumentTimeSeries
	Topology        // the nodes that hold the database; accepted, but no Change matches it
	CachedResponses // anything that may change a response; reported as CacheInvalidation

	watchKindCount = int(CachedResponses) + 1
)

// watchSet is the set of watches of one subscription, with names in lower case.
type watchSet struct {
	set map[Watch]struct{}
	// counts holds the number of watches of each kind.
	counts        [watchKindCount]int
	prefixLengths []prefixLength // shortest first
	sizeBytes     int
}

// prefixLength counts the watched prefixes of one length. Matching looks up an ID once for each
// length, instead of comparing it with every prefix.
type prefixLength struct{ bytes, count int }

// add adds w if it is not in the set. It returns false if the set is full.
func (ws *watchSet) add(w Watch) bool {
	w.Name, w.DocumentID = fold(w.Name), fold(w.DocumentID)
	if _, ok := ws.set[w]; ok {
		return true
	}
	if len(ws.set) >= watchesMax {
		return false
	}
	if ws.set == nil {
		ws.set = map[Watch]struct{}{}
	}
	ws.set[w] = struct{}{}
	ws.counts[w.Kind]++
	ws.sizeBytes += watchEntryBytes + len(w.Name) + len(w.DocumentID)
	if w.Kind == DocumentsWithPrefix {
		ws.countPrefix(len(w.Name), 1)
	}
	return true
}

// remove removes w if it is in the set.
func (ws *watchSet) remove(w Watch) {
	w.Name, w.DocumentID = fold(w.Name), fold(w.DocumentID)
	if _, ok := ws.set[w]; !ok {
		return
	}
	delete(ws.set, w)
	ws.counts[w.Kind]--
	ws.sizeBytes -= watchEntryBytes + len(w.Name) + len(w.DocumentID)
	if w.Kind == DocumentsWithPrefix {
		ws.countPrefix(len(w.Name), -1)
	}
}

// countPrefix adds delta to the number of watched prefixes of the given length.
func (ws *watchSet) countPrefix(bytes, delta int) {
	i, ok := slices.BinarySearchFunc(ws.prefixLengths, bytes, func(l prefixLength, n int) int { return l.bytes - n })
	if !ok {
		ws.prefixLengths = slices.Insert(ws.prefixLengths, i, prefixLength{bytes: bytes})
	}
	ws.prefixLengths[i].count += delta
	if ws.prefixLengths[i].count == 0 {
		ws.prefixLengths = slices.Delete(ws.prefixLengths, i, i+1)
	}
}

// match reports whether any watch selects s.
func (ws *watchSet) match(s *subject) bool {
	switch s.family {
	case documents:
		return ws.counts[AllDocuments] > 0 || ws.has(SingleDocument, s.document, "") || ws.has(DocumentsInCollection, s.collection, "") ||
			ws.matchesPrefix(s.document)
	case counters:
		return ws.counts[AllCounters] > 0 || ws.has(NamedCounter, s.name, "") || ws.has(DocumentCounters, "", s.document) ||
			ws.has(NamedDocumentCounter, s.name, s.document)
	case timeSeries:
		return ws.counts[AllTimeSeries] > 0 || ws.has(NamedTimeSeries, s.name, "") || ws.has(DocumentTimeSeries, "", s.document) ||
			ws.has(NamedDocumentTimeSeries, s.name, s.document)
	case indexes:
		return ws.counts[AllIndexes] > 0 || ws.has(SingleIndex, s.name, "")
	case operations:
		return ws.counts[AllOperations] > 0 || ws.has(SingleOperation, s.name, "")
	default:
		return false
	}
}

func (ws *watchSet) has(kind WatchKind, name, documentID string) bool {
	if ws.counts[kind] == 0 {
		return false
	}
	_, ok := ws.set[Watch{Kind: kind, Name: name, DocumentID: documentID}]
	return ok
}

// matchesPrefix reports whether any prefix of id is watched.
func (ws *watchSet) matchesPrefix(id string) bool {
	for _, l := range ws.prefixLengths {
		if l.bytes > len(id) {
			return false
		}
		if ws.has(DocumentsWithPrefix, id[:l.bytes], "") {
			return true
		}
	}
	return false
}
