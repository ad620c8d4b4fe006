package binding

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Scope holds the names that a query defines. The zero value has none.
type Scope struct {
	Alias string   // the alias of the from clause; empty if there is none
	Loads []string // the aliases of the load clause; Loads[i] names slot i+1
	// JoinSlots lists the slots of join and unnest clauses, whose aliases win over stored paths.
	JoinSlots []int
	// IsStored reports whether any document of the source has a value at a path. It is called only for
	// a name that has a second meaning. If it is nil, no such name counts as stored.
	IsStored func(fieldpath.Path) bool
	// BindsSizesLate makes each document decide whether a name such as Count is a field or a size. That
	// is always the case for loaded documents, and if IsStored is nil.
	BindsSizesLate bool
}

// Clause is the kind of place in which a path appears.
type Clause uint8

// The kinds of places.
const (
	// Search is where, order by and group by. Clients send stored paths there without the alias, so a
	// stored path wins over the alias of a loaded document.
	Search Clause = iota
	Filter        // the alias of a loaded document always wins
	// Output is select, load and include. It is like Filter, but a quoted name with dots can also be the
	// name of one field.
	Output
)

// Bind returns the field that p refers to in a clause.
func (s *Scope) Bind(p *rql.Path, clause Clause) Field {
	path := Steps(p)
	var f Field
	if first := &p.Segments[0]; clause == Output && first.Quoted && !first.Indexed &&
		len(p.Segments) == 1 && strings.ContainsAny(first.Name, ".[") {
		f.literalName = first.Name
	}
	slot := s.slotNamed(path[0].Name)
	// Clients quote whole paths, aliases included. Any other quoted name is usually a field.
	isQuotedName := p.Segments[0].Quoted && len(path) == len(p.Segments)
	switch {
	case slot < 0, isQuotedName && len(path) == 1:
	case (isQuotedName || slot > 0 && clause == Search && !slices.Contains(s.JoinSlots, slot)) && s.stores(path):
		f.HidesAlias = slot > 0
	default:
		f.Slot, path = slot, path[1:]
	}
	f.Written, f.Path, f.Label = path, path, path.Label()
	s.bindSize(&f)
	return f
}

// Steps returns the names of p, including any alias. There is at least one. Clients put quotes around
// a whole path if it contains characters other than letters, so a lone quoted name is parsed as a path.
func Steps(p *rql.Path) fieldpath.Path {
	if first := &p.Segments[0]; len(p.Segments) == 1 && first.Quoted && !first.Indexed {
		if path := fieldpath.Parse(first.Name); len(path) > 0 {
			path[len(path)-1].EachItem = path[len(path)-1].EachItem || first.Array
			return path
		}
	}
	path := make(fieldpath.Path, 0, len(p.Segments))
	for _, segment := range p.Segments {
		if segment.Name != "" {
			path = append(path, fieldpath.Step{Name: segment.Name, EachItem: segment.Array})
		}
		if segment.Indexed {
			path = append(path, fieldpath.ItemAt(segment.Index))
		}
	}
	return path
}

// Variable returns the field for a path in an element of Row.Variables.
func Variable(index int, path fieldpath.Path) *Field {
	return &Field{Slot: -1 - index, Path: path, size: path.AsSize()}
}

// BindAlias returns the field for the whole documents of an alias, or false if there is no such alias.
func (s *Scope) BindAlias(name string) (_ Field, ok bool) {
	slot := s.slotNamed(name)
	return Field{Slot: max(slot, 0)}, slot >= 0
}

// BindID returns the field for a call of id(), or false if its argument is not an alias.
func (s *Scope) BindID(c *rql.Call) (f Field, ok bool) {
	if len(c.Args) == 0 {
		return Field{IsID: true}, true
	}
	if p, isPath := c.Args[0].(*rql.Path); isPath && len(p.Segments) == 1 {
		f, ok = s.BindAlias(p.Segments[0].Name)
	}
	f.IsID = true
	return f, ok
}

// slotNamed returns the slot that has the given alias, or -1.
func (s *Scope) slotNamed(name string) int {
	if name == s.Alias && name != "" {
		return 0
	}
	if i := slices.Index(s.Loads, name); i >= 0 {
		return i + 1
	}
	return -1
}

func (s *Scope) stores(path fieldpath.Path) bool { return s.IsStored != nil && s.IsStored(path) }

// bindSize decides whether the last name of f selects a size.
func (s *Scope) bindSize(f *Field) {
	size := f.Path.AsSize()
	switch {
	case size == nil, f.Slot == 0 && len(size) == 1:
	case f.Slot > 0, s.BindsSizesLate, s.IsStored == nil:
		f.size = size
	case f.IsServerMetadata() || !s.stores(f.Path):
		f.Path = size
	}
}
