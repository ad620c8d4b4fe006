package index

import (
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
)

// spec is what an index is to be: a definition that somebody wrote, or an automatic one. The zero spec is not known yet.
type spec struct {
	static      *Definition
	automatic   *Automatic
	temporary   bool   // automatic is not in the record: see Set.Provide
	provisional bool   // nor is it to get there: see Set.Provisional
	analyzers   string // recipes of those that static names and that are the database's own: a JSON object by lower-case names; empty for none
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

// fingerprint is the same for specs whose indexes hold the same.
func (s spec) fingerprint() string { return strconv.Itoa(entry.Version) + " " + s.rows() }

// rows is what the definition says of rows.
func (s spec) rows() string {
	if s.static != nil && s.static.SourceType != SourceDocuments {
		return "parts " + s.static.fingerprint() + s.analyzers
	}
	if s.static != nil {
		return "static " + s.static.fingerprint() + s.analyzers
	}
	return fmt.Sprintf("automatic %s %+v", key(s.automatic.Name), s.automatic.Need)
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

func (s spec) json() []byte {
	switch {
	case s.analyzers != "":
		text, err := json.Marshal(withAnalyzers{json.RawMessage(s.analyzers), s.static.JSON()})
		if err != nil {
			panic("BUG: a definition with its analyzers has no JSON: " + err.Error())
		}
		return append([]byte{'c'}, text...)
	case s.static != nil:
		return append([]byte{'s'}, s.static.JSON()...)
	}
	return append([]byte{'a'}, s.automatic.JSON()...)
}

// withAnalyzers is how a definition is kept that needs analyzers of the database's own.
type withAnalyzers struct{ Analyzers, Definition json.RawMessage }

// parseSpec reads what json wrote.
func parseSpec(text []byte) (s spec, err error) {
	switch {
	case len(text) > 0 && text[0] == 'c':
		var both withAnalyzers
		if err = json.Unmarshal(text[1:], &both); err == nil {
			s.analyzers = string(both.Analyzers)
			s.static, err = ParseDefinition(both.Definition)
		}
	case len(text) > 0 && text[0] == 's':
		s.static, err = ParseDefinition(text[1:])
	case len(text) > 0 && text[0] == 'a':
		s.automatic, err = ParseAutomatic(text[1:])
	default:
		err = &CorruptError{What: "definition", Why: "it is of no known kind"}
	}
	return s, err
}

// program is a spec that can be run.
type program struct {
	kind    entry.Kind // of the items that all maps want
	sources []*source
	options map[string]entry.Options // of fields whose rows come without
	fields  []string                 // that rows can have
	dynamic bool                     // and others
	groups  func() groups            // makes what keeps the groups; nil when rows are those of documents
	totals  *reduce.Totals           // of groups that keep nothing else; nil for others
	aliases map[string][]string      // of fields of results that are indexed under other names as well
	lists   *lists                   // documents that list them; nil: there are none
	values  bool                     // maps look at compare-exchange values

	someField bool   // rows without any are left out
	output    string // the collection in which results are documents as well; empty: there is none

	// of the documents that came last, as mostly the next one is of the same collection
	last     string
	lastMaps []entry.Map
}

// source is what an index reads, with the maps that want it.
type source struct {
	entry.Source

	maps []entry.Map
}

func (p *program) close() {
	for _, s := range p.sources {
		for _, m := range s.maps {
			m.Close()
		}
	}
}

// add takes in a map.
func (p *program) add(m entry.Map) {
	p.dynamic = p.dynamic || m.Dynamic()
	from := m.Source()
	from.Collection, from.Name = key(from.Collection), key(from.Name)
	for _, s := range p.sources {
		if s.Source == from {
			s.maps = append(s.maps, m)
			return
		}
	}
	p.sources = append(p.sources, &source{Source: from, maps: []entry.Map{m}})
}

// mapsOf returns the maps that want documents of a collection. It is for the loop of the index.
func (p *program) mapsOf(collection string) []entry.Map {
	if p.lastMaps != nil && p.last == collection {
		return p.lastMaps
	}
	p.last, p.lastMaps = collection, []entry.Map{}
	for _, s := range p.sources {
		if s.Collection == "" || s.Collection == key(collection) {
			p.lastMaps = append(p.lastMaps, s.maps...)
		}
	}
	return p.lastMaps
}
