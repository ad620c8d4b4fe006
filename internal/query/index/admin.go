package index

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/script"
)

// definition returns what people see of an index as its definition. That of an automatic one tells what it has; it cannot be put.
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
		Name: a.Name, LockMode: a.LockMode, Priority: a.Priority, State: a.State, DeploymentMode: DeployParallel, SourceType: SourceDocuments, Type: AutoMapType(a.Need),
		Fields: map[string]FieldOptions{},
	}
	for _, f := range a.Need.Fields {
		fields = append(fields, f.title())
		o := FieldOptions{Indexing: "Default", Suggestions: f.Suggestions}
		switch f.Kind {
		case Exact:
			o.Indexing = "Exact"
		case Search:
			o.Indexing = "Search"
		case Plain, Point, WKT, Count, Sum:
		}
		d.Fields[f.Name()] = o
	}
	collection := a.Need.Collection
	if collection == "" {
		collection = "@all_docs"
	}
	d.Maps = []string{collection + ":[" + strings.Join(fields, ", ") + "]"}
	if len(a.Need.GroupBy) > 0 {
		var keys []string
		for _, k := range a.Need.GroupBy {
			keys = append(keys, k.Path)
		}
		d.Reduce = collection + ":[" + strings.Join(fields, ", ") + "] by [" + strings.Join(keys, ", ") + "]"
	}
	return d
}

// Definition returns the definition of the index. It must not be changed.
func (x *Index) Definition() *Definition {
	d := *x.spec.Load().definition()
	d.Name = x.shownName()
	return &d
}

// Check says why a definition could not run. *DefinitionError, and those of the languages.
func (s *Set) Check(d *Definition) error {
	if len(d.AdditionalAssemblies) > 0 {
		return d.refuseAssembly()
	}
	p, err := s.compile(s.specOf(d))
	if p != nil {
		p.close()
	}
	if err != nil {
		return err
	}
	return s.checkRoom(d)
}

// specOf returns what an index with this definition is to be now.
func (s *Set) specOf(d *Definition) spec {
	s.changing.Lock()
	defer s.changing.Unlock()
	return s.analyzers.given(spec{static: d})
}

// refuseAssembly says that the first assembly cannot be had. Clients know the beginnings of the texts.
func (d *Definition) refuseAssembly() error {
	var assembly struct{ AssemblyName, PackageName, PackageVersion string }
	if err := json.Unmarshal(d.AdditionalAssemblies[0], &assembly); err != nil {
		return &DefinitionError{Name: d.Name, Why: "AdditionalAssemblies: " + err.Error()}
	}
	why := fmt.Sprintf("Cannot load assembly '%s'", assembly.AssemblyName)
	if assembly.PackageName != "" {
		why = fmt.Sprintf("Cannot load NuGet package '%s' version '%s'", assembly.PackageName, assembly.PackageVersion)
	}
	return &DefinitionError{Name: d.Name, Why: why + ": this server does not run .NET code"}
}

// Changes returns those of the definitions that the record has to be given: not those that it has, nor those that are locked. *LockedError.
func (s *Set) Changes(list []*Definition) (changed []*Definition, err error) {
	s.changing.Lock()
	defer s.changing.Unlock()
	for _, d := range list {
		have := s.wanted[key(d.Name)].static
		switch {
		case have == nil:
		case have.Equal(d), have.LockMode == LockIgnore, have.LockMode == LockError && have.SameRows(d): // an application that starts again puts what it has
			continue
		case have.LockMode == LockError:
			return nil, &LockedError{Name: have.Name}
		}
		changed = append(changed, d)
	}
	return changed, nil
}

// Wanted returns the definition that the record has of an index, which may differ from that of an index which is yet to be replaced. Exactly one of them is there.
// *MissingError.
func (s *Set) Wanted(name string) (*Definition, *Automatic, error) {
	s.changing.Lock()
	defer s.changing.Unlock()
	sp, ok := s.wanted[key(name)]
	if !ok {
		return nil, nil, &MissingError{Name: name}
	}
	return sp.static, sp.automatic, nil
}

// Reset has an index built anew from nothing, with the analyzers that there are now. Until it has all documents, its answers lack some, and say that they are stale. *MissingError.
func (s *Set) Reset(name string) error { return s.reset(name, false) }

// ResetBeside is Reset while the index as it was goes on to answer, until the new one has all documents.
func (s *Set) ResetBeside(name string) error { return s.reset(name, true) }

func (s *Set) reset(name string, beside bool) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	l := s.list.Load()
	old := l.byName[key(name)]
	if old == nil || s.closed {
		return &MissingError{Name: name}
	}
	if begun := l.byName[key(ReplacementPrefix+name)]; beside && begun != nil {
		old = begun
	}
	x := s.begin(s.analyzers.given(*old.spec.Load()))
	x.replaces.Store(beside || old.replaces.Load())
	all := append([]*Index{x}, l.all...)
	if beside && !old.replaces.Load() {
		s.publish(all)
		s.replaceRipe()
		return nil
	}
	s.publish(slices.DeleteFunc(all, func(other *Index) bool { return other == old }))
	s.retire(old)
	return nil
}

// CheckDefinition returns the error that Set.Check would return for d in an empty database with the
// given analyzers, a JSON object as for TakeAnalyzers. It is for databases that may not exist yet.
func CheckDefinition(d *Definition, analyzers []byte, scripts *script.Engine) error {
	if len(d.AdditionalAssemblies) > 0 {
		return d.refuseAssembly()
	}
	// The compiler requires Values and a Maker to be present, but never calls them.
	s := &Set{o: Options{Scripts: scripts, Values: struct{ Values }{}, Maker: struct{ Maker }{}}}
	s.list.Store(&list{})
	_ = s.TakeAnalyzers(analyzers) // an invalid analyzer is reported as missing if d uses it
	p, err := s.compile(s.specOf(d))
	p.close()
	return err
}
