package index

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/script"
)

// definition returns the definition that is shown to users. For an auto-index, it describes the
// indexed fields and cannot be used to create an index. For the zero spec, whose definition is not
// known, it has only the type TypeFaulty.
func (s *spec) definition() *Definition {
	switch {
	case s.static != nil:
		return s.static
	case s.automatic == nil:
		return &Definition{Type: TypeFaulty}
	}
	a := s.automatic
	var fields []string
	d := &Definition{
		Name: a.Name, LockMode: a.LockMode, Priority: a.Priority, State: a.State, DeploymentMode: DeployParallel,
		SourceType: SourceDocuments, Type: AutoIndexType(a.Requirements),
		Fields: map[string]FieldOptions{},
	}
	for _, f := range a.Requirements.Fields {
		fields = append(fields, f.displayName())
		o := FieldOptions{Indexing: "Default", Suggestions: f.Suggestions}
		switch f.Kind {
		case Exact:
			o.Indexing = "Exact"
		case Search:
			o.Indexing = "Search"
		case Plain, Point, WKT, Vector, Count, Sum, Avg, Min, Max:
		}
		d.Fields[f.Name()] = o
	}
	collection := a.Requirements.Collection
	if collection == "" {
		collection = "@all_docs"
	}
	d.Maps = []string{collection + ":[" + strings.Join(fields, ", ") + "]"}
	if len(a.Requirements.GroupBy) > 0 {
		var keys []string
		for _, k := range a.Requirements.GroupBy {
			keys = append(keys, k.Path)
		}
		d.Reduce = collection + ":[" + strings.Join(fields, ", ") + "] by [" + strings.Join(keys, ", ") + "]"
	}
	return d
}

// Definition returns the definition of the index. The caller must not modify it.
func (x *Index) Definition() *Definition {
	d := *x.spec.Load().definition()
	d.Name = x.listedName()
	return &d
}

// Check returns an error if d cannot be run: a *DefinitionError, or a compile error of its
// language.
func (s *Set) Check(d *Definition) error {
	if err := d.checkNew(); err != nil {
		return err
	}
	if _, err := s.compile(s.resolveSpec(d)); err != nil {
		return err
	}
	return s.checkOutputCollectionEmpty(d)
}

// checkNew rejects the parts of a new definition that a stored definition may still have.
func (d *Definition) checkNew() error {
	if len(d.AdditionalAssemblies) > 0 {
		return d.assemblyError()
	}
	if err := d.Archived.Check(); err != nil {
		return &DefinitionError{Name: d.Name, Reason: err.Error()}
	}
	if _, err := d.boolSetting(IntegerDivisionSetting); err != nil {
		return err
	}
	return d.checkVectorSettings()
}

// resolveSpec returns the spec for d with the database's current analyzers.
func (s *Set) resolveSpec(d *Definition) spec { return s.withAnalyzers(spec{static: d}) }

// assemblyError returns the error for a definition that has AdditionalAssemblies. These are .NET
// libraries, which the server cannot load; the message names the first one. Clients match on the
// prefixes of these messages.
func (d *Definition) assemblyError() error {
	var assembly struct{ AssemblyName, PackageName, PackageVersion string }
	if err := json.Unmarshal(d.AdditionalAssemblies[0], &assembly); err != nil {
		return &DefinitionError{Name: d.Name, Reason: "AdditionalAssemblies: " + err.Error()}
	}
	reason := fmt.Sprintf("Cannot load assembly '%s'", assembly.AssemblyName)
	if assembly.PackageName != "" {
		reason = fmt.Sprintf("Cannot load NuGet package '%s' version '%s'", assembly.PackageName, assembly.PackageVersion)
	}
	return &DefinitionError{Name: d.Name, Reason: reason + ": this server does not run .NET code"}
}

// FilterChanged returns the definitions in list that must be written to the database record. It
// omits a definition that equals the current one, and any definition of an index whose current lock
// mode is LockIgnore. If the current lock mode is LockError, it omits a definition that produces
// the same entries, and returns a *LockedError for any other. It calls FillDefaults first.
func (s *Set) FilterChanged(list []*Definition) (changed []*Definition, err error) {
	for _, d := range list {
		s.FillDefaults(d)
		desired, _ := s.desiredSpec(d.Name)
		current := desired.static
		switch {
		case current == nil:
		case current.Equal(d) && !s.isListed(d.Name, desired):
			// The index is still being opened. Writing the definition again makes the caller wait
			// until the index can be queried.
		case current.Equal(d), current.LockMode == LockIgnore, current.LockMode == LockError && current.SameEntries(d):
			// applications put the same definitions again on every start, which must not fail on a
			// locked index
			continue
		case current.LockMode == LockError:
			return nil, &LockedError{Name: current.Name}
		}
		changed = append(changed, d)
	}
	return changed, nil
}

// isListed reports whether the named index or its replacement has been opened for sp.
func (s *Set) isListed(name string, sp spec) bool {
	byName := s.list.Load().byName
	return slices.ContainsFunc([]*Index{byName[foldName(name)], byName[foldName(ReplacementPrefix+name)]}, func(x *Index) bool {
		return x != nil && x.spec.Load().static != nil && x.spec.Load().static.SameEntries(sp.static)
	})
}

// DesiredDefinition returns the definition of an index in the database record. It may differ from
// the definition of an open index that has not been replaced yet. Exactly one of the two results is
// set, unless the error is a *MissingError.
func (s *Set) DesiredDefinition(name string) (*Definition, *AutoDefinition, error) {
	sp, ok := s.desiredSpec(name)
	if !ok {
		return nil, nil, &MissingError{Name: name}
	}
	return sp.static, sp.automatic, nil
}

// Reset rebuilds an index from scratch, with the current analyzers. Until the index has caught up,
// its results are incomplete and marked stale. The error is a *MissingError.
func (s *Set) Reset(name string) error { return s.reset(name, false) }

// ResetSideBySide is like Reset, but the old index serves queries until the new one has caught up.
func (s *Set) ResetSideBySide(name string) error { return s.reset(name, true) }

// reset creates a new, empty index with the definition of the named one. With sideBySide, the new
// index becomes the replacement of the named index, and an existing replacement is discarded; the
// new index then takes its definition from that replacement. Otherwise the new index takes the
// place of the named index at once.
func (s *Set) reset(name string, sideBySide bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := s.list.Load()
	old := list.byName[foldName(name)]
	if old == nil || s.closed {
		return &MissingError{Name: name}
	}
	if replacement := list.byName[foldName(ReplacementPrefix+name)]; replacement != nil {
		// A reset ends the pause that the index shares with its replacement.
		for _, version := range []*Index{old, replacement} {
			version.updateStatus(func(status *indexStatus) { status.paused = status.paused && s.Paused() })
			version.wake()
		}
		if sideBySide {
			old = replacement
		}
	}
	x := s.createIndex(s.withAnalyzers(*old.spec.Load()))
	x.isReplacement.Store(sideBySide || old.isReplacement.Load())
	indexes := append([]*Index{x}, list.all...)
	if sideBySide && !old.isReplacement.Load() {
		s.publishList(indexes)
		s.swapReadyReplacementsLocked()
		return nil
	}
	s.publishList(slices.DeleteFunc(indexes, func(other *Index) bool { return other == old }))
	s.retire(old)
	return nil
}

// CheckDefinition returns the error that Set.Check would return for d in an empty database with the
// given analyzers, a JSON object as for SetAnalyzers. It is for databases that may not exist yet.
func CheckDefinition(d *Definition, analyzers []byte, scripts *script.Engine) error {
	if err := d.checkNew(); err != nil {
		return err
	}
	// Set.compile rejects some definitions if CompareExchange or OutputWriter is nil, but never
	// calls their methods, so empty stubs are enough.
	s := &Set{opts: Options{Scripts: scripts, CompareExchange: struct{ CompareExchangeSource }{}, OutputWriter: struct{ OutputWriter }{}}}
	s.list.Store(&indexList{})
	_ = s.SetAnalyzers(analyzers) // an invalid analyzer is reported as missing if d uses it
	_, err := s.compile(s.resolveSpec(d))
	return err
}
