package index

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
)

// spec is the desired form of an index: either a static or an automatic definition. The zero spec
// means that the definition is not known yet, and has to be read from the index's files.
type spec struct {
	static      *Definition
	automatic   *AutoDefinition
	temporary   bool // the auto-index is not in the database record yet; see Set.CreateTemporary
	provisional bool // the auto-index will never be in the database record; see Set.EnsureProvisional
	// analyzers holds the recipes of the custom analyzers that the static definition uses, as a
	// JSON object by lowercase name. It is empty if there are none.
	analyzers               string
	inheritsIntegerDivision bool // see Set.inheritsIntegerDivision
}

func (s spec) name() string {
	switch {
	case s.static != nil:
		return s.static.Name
	case s.automatic != nil:
		return s.automatic.Name
	}
	return ""
}

// sizeProperty matches a map whose entries can differ from those that release 0.3.0 builds, in which a
// dictionary, and in JavaScript an array or a string, has no such property.
var sizeProperty = regexp.MustCompile(`\.(Count|Length)\b($|[^(])`)

// fingerprint returns a string that is equal for specs whose indexes have the same contents.
func (s spec) fingerprint() string {
	version := strconv.Itoa(entry.Version)
	if s.automatic != nil {
		version += s.automatic.Requirements.revision()
	} else if s.static != nil {
		version += s.static.revision()
	}
	if s.inheritsIntegerDivision {
		version += " " + IntegerDivisionSetting
	}
	return version + " " + s.contentKey()
}

// contentKey returns the part of the fingerprint that comes from the definition. The prefix "parts"
// marks an index on counters or time series. Changing any of these strings rebuilds the indexes.
func (s spec) contentKey() string {
	if s.static != nil && s.static.SourceType != SourceDocuments {
		return "parts " + s.static.fingerprint() + s.analyzers
	}
	if s.static != nil && s.static.createsVectors() { // earlier releases built these without any vectors
		return "vectors " + s.static.fingerprint() + s.analyzers
	}
	if s.static != nil {
		return "static " + s.static.fingerprint() + s.analyzers
	}
	return fmt.Sprintf("automatic %s %s%s", foldName(s.automatic.Name), s.automatic.Requirements.fingerprint(), s.automatic.Archived)
}

func (s spec) disabled() bool {
	if s.static != nil {
		return s.static.State == StateDisabled
	}
	return s.automatic.State == StateDisabled
}

func (s spec) priority() Priority {
	if s.static != nil {
		return s.static.Priority
	}
	return s.automatic.Priority
}

func (s spec) lockMode() LockMode {
	if s.static != nil {
		return s.static.LockMode
	}
	return s.automatic.LockMode
}

// json returns the stored form of the spec: a tag byte followed by JSON. The tag is 'a' for an
// auto-index, 'r' for an auto-index that stores the rows of its groups, 's' for a static index, and
// 'c' for a static index with custom analyzers.
func (s spec) json() []byte {
	switch {
	case s.analyzers != "":
		text, err := json.Marshal(specWithAnalyzers{json.RawMessage(s.analyzers), s.static.JSON()})
		if err != nil {
			panic("BUG: cannot marshal a definition with its analyzers: " + err.Error())
		}
		return append([]byte{'c'}, text...)
	case s.static != nil:
		return append([]byte{'s'}, s.static.JSON()...)
	case s.automatic.Requirements.needsRows():
		return append([]byte{'r'}, s.automatic.JSON()...)
	}
	return append([]byte{'a'}, s.automatic.JSON()...)
}

// specWithAnalyzers is the stored form of a definition that uses custom analyzers.
type specWithAnalyzers struct{ Analyzers, Definition json.RawMessage }

// parseSpec parses the output of spec.json.
func parseSpec(text []byte) (s spec, err error) {
	switch {
	case len(text) > 0 && text[0] == 'c':
		var stored specWithAnalyzers
		if err = json.Unmarshal(text[1:], &stored); err == nil {
			s.analyzers = string(stored.Analyzers)
			s.static, err = ParseDefinition(stored.Definition)
		}
	case len(text) > 0 && text[0] == 's':
		s.static, err = ParseDefinition(text[1:])
	case len(text) > 0 && (text[0] == 'a' || text[0] == 'r'):
		s.automatic, err = ParseAutoDefinition(text[1:])
		if err == nil && s.automatic.Requirements.needsRows() != (text[0] == 'r') {
			err = &CorruptError{What: "definition", Reason: "an older version has built the index without some of its aggregates"}
		}
	default:
		err = &CorruptError{What: "definition", Reason: "its kind is unknown"}
	}
	return s, err
}

// program is a compiled spec.
type program struct {
	kind             entry.Kind // the kind of items that all maps read
	sources          []*source
	options          map[string]entry.Options // by field name; used unless an entry.Field has Options of its own
	fields           []string                 // the fields that entries can have
	hasDynamicFields bool                     // entries can also have other fields
	newGroupWriter   func() groupWriter       // nil unless this is a map-reduce index
	// set for an auto map-reduce index, whose groups store only counts and sums
	totals *reduce.Totals
	// the number of keys of an auto map-reduce index, which are the first fields of its results
	autoKeyCount int
	// additional names under which fields of reduce results are indexed
	aliases              map[string][]string
	outputRefs           *outputRefPattern // nil if there are no reference documents
	readsCompareExchange bool              // the maps read compare-exchange values

	decimalFields []string // the fields that a C# map casts to decimal

	archived         docstore.ArchivedBehavior
	dropEmptyEntries bool   // entries without any field are not indexed
	outputCollection string // the collection that reduce results are written to; empty for none

	// These fields cache the last result of collectionMaps, because consecutive documents are
	// usually in the same collection.
	lastCollection string
	lastMaps       []entry.Map
}

// source is one input of an index, with the maps that read it.
type source struct {
	entry.Source

	maps []entry.Map
}

func (p *program) releaseMaps() {
	for _, s := range p.sources {
		for _, m := range s.maps {
			m.Release()
		}
	}
}

// add adds a map to the program.
func (p *program) add(m entry.Map) {
	p.hasDynamicFields = p.hasDynamicFields || m.Dynamic()
	from := m.Source()
	from.Collection, from.Name = foldName(from.Collection), foldName(from.Name)
	for _, s := range p.sources {
		if s.Source == from {
			s.maps = append(s.maps, m)
			return
		}
	}
	p.sources = append(p.sources, &source{Source: from, maps: []entry.Map{m}})
}

// runMaps appends the entries that maps produce from value, which is the document of mapCtx or one of its
// extension items. It stops at the first error.
func (p *program) runMaps(ctx context.Context, maps []entry.Map, value jsondoc.Value, mapCtx *mapContext, entries []entry.Entry) ([]entry.Entry, error) {
	for _, m := range maps {
		produced, err := m.Map(ctx, entry.Item{ID: mapCtx.document.ID, Value: value}, mapCtx)
		if err != nil {
			return entries, err
		}
		entries = append(entries, produced...)
	}
	if p.dropEmptyEntries {
		entries = slices.DeleteFunc(entries, isEmptyEntry)
	}
	return entries, nil
}

// collectionMaps returns the maps that run on the documents of a collection. Only the indexing loop
// may call it, because its cache has no lock.
func (p *program) collectionMaps(collection string) []entry.Map {
	if p.lastMaps != nil && p.lastCollection == collection {
		return p.lastMaps
	}
	p.lastCollection, p.lastMaps = collection, []entry.Map{}
	for _, s := range p.sources {
		if s.Collection == "" || s.Collection == foldName(collection) {
			p.lastMaps = append(p.lastMaps, s.maps...)
		}
	}
	return p.lastMaps
}
