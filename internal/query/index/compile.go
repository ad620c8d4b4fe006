package index

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/query/jsmap"
	"github.com/rookerydb/rookery/internal/query/linq"
	"github.com/rookerydb/rookery/internal/query/text"
)

// compile compiles a spec into a program.
func (s *Set) compile(sp spec) (*program, error) {
	p := &program{archived: sp.archivedBehavior()}
	if sp.static != nil {
		return p, s.compileDefinition(p, sp)
	}
	req := sp.automatic.Requirements
	if len(req.GroupBy) > 0 {
		p.compileAutoMapReduce(req)
		return p, nil
	}
	m := newAutoMap(req)
	p.options, p.fields = autoFieldOptions(req), m.names
	p.add(m)
	return p, nil
}

// compileDefinition compiles the maps and the reduce of a static index. The error is a
// *DefinitionError, a *linq.CompileError or a *jsmap.CompileError.
func (s *Set) compileDefinition(p *program, sp spec) error {
	d := sp.static
	if p.readsCompareExchange = d.readsCompareExchange(); p.readsCompareExchange && s.opts.CompareExchange == nil {
		return &DefinitionError{Name: d.Name, Reason: "compare-exchange values are not available here"}
	}
	comp, err := s.selectCompiler(sp)
	if err != nil {
		return err
	}
	fillNulls, err := d.boolSetting(missingAsNullSetting)
	if err != nil {
		return err
	}
	keepEmpty, err := d.boolSetting(emptyEntriesSetting)
	if err != nil {
		return err
	}
	p.dropEmptyEntries = !keepEmpty && d.Reduce == ""
	for i, text := range d.Maps {
		compiled, err := comp.maps(text)
		if err != nil {
			return fmt.Errorf("map %d of %d: %w", i+1, len(d.Maps), err)
		}
		for _, m := range compiled {
			if cSharpMap, ok := m.(*linq.Map); ok && d.Reduce == "" {
				p.decimalFields = append(p.decimalFields, cSharpMap.DecimalFields()...)
			}
			if fillNulls {
				m = newNullFillingMap(m)
			}
			if len(p.sources) == 0 {
				p.kind = m.Source().Kind
			}
			kind := m.Source().Kind
			if p.add(m); kind != p.kind {
				return &DefinitionError{
					Name: d.Name, Reason: "its maps read " + kindNames[p.kind] + " and " + kindNames[kind] +
						"; an index can read only one of them, so create two indexes",
				}
			}
			for _, name := range m.Fields() {
				if !slices.Contains(p.fields, name) {
					p.fields = append(p.fields, name)
				}
			}
		}
	}
	if d.Reduce != "" {
		f, err := comp.reduce(d.Reduce, p)
		if err != nil {
			return fmt.Errorf("reduce: %w", err)
		}
		p.newGroupWriter = func() groupWriter { return staticGroupWriter{reduce.NewRowWriter(f)} }
	}
	if err := s.checkOutput(p, d); err != nil {
		return err
	}
	p.outputCollection = d.OutputReduceToCollection
	return p.resolveFieldOptions(sp)
}

// compiler compiles the maps and the reduce of one language.
type compiler struct {
	maps   func(text string) ([]entry.Map, error)
	reduce func(text string, p *program) (reduce.Function, error)
}

// selectCompiler returns the compiler for the language of sp: C# for TypeMap and TypeMapReduce, and
// JavaScript otherwise.
func (s *Set) selectCompiler(sp spec) (compiler, error) {
	d := sp.static
	switch {
	case d.isCSharp():
		return newCSharpCompiler(sp), nil
	case s.opts.Scripts == nil:
		return compiler{}, &DefinitionError{Name: d.Name, Reason: "no JavaScript engine is configured"}
	}
	options := jsmap.Options{}
	if text, ok := d.Configuration["Indexing.MaxStepsForScript"]; ok {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return compiler{}, &DefinitionError{
				Name: d.Name, Reason: "Indexing.MaxStepsForScript is " + strconv.Quote(text) + ", not a number of steps",
			}
		}
		options.Limits.Steps = n
	}
	var allMaps []entry.Map
	return compiler{
		maps: func(text string) ([]entry.Map, error) {
			compiled, err := jsmap.Compile(s.opts.Scripts, d.AdditionalSources, text, options)
			allMaps = append(allMaps, compiled...)
			return compiled, err
		},
		reduce: func(text string, _ *program) (reduce.Function, error) {
			return jsmap.CompileReduce(s.opts.Scripts, d.AdditionalSources, text, allMaps, options)
		},
	}, nil
}

// kindNames names the kinds of items that maps read, for error messages.
var kindNames = map[entry.Kind]string{entry.Documents: "documents", entry.Counters: "counters", entry.TimeSeries: "time series"}

// resolveFieldOptions determines how each field of the definition is indexed. In an index on
// counters or time series that has no reduce, fields are stored by default, because no document
// holds their values.
func (p *program) resolveFieldOptions(sp spec) (err error) {
	d := sp.static
	for name, f := range d.Fields {
		if _, known := sp.resolveAnalyzer(f.Analyzer); !known {
			return &DefinitionError{Name: d.Name, Reason: fmt.Sprintf("Cannot find analyzer type '%s' for field: %s", f.Analyzer, name)}
		}
	}
	p.options = map[string]entry.Options{}
	for _, name := range p.fields {
		f := d.FieldOptions(name)
		if f.Storage == "" && p.kind != entry.Documents && p.newGroupWriter == nil {
			f.Storage = "Yes"
		}
		f.Analyzer, _ = sp.resolveAnalyzer(f.Analyzer)
		if a, ok := text.Find(f.Analyzer); ok && a.Name() == "NGram" {
			if f.Analyzer, err = d.ngramAnalyzer(); err != nil {
				return err
			}
		}
		options, reason := f.entryOptions()
		if reason != "" {
			return &DefinitionError{Name: d.Name, Reason: "field " + name + ": " + reason}
		}
		p.options[name] = options
	}
	return p.resolveVectorOptions(d)
}

// Settings for the minimum and maximum gram length of the NGram analyzer.
const (
	gramMinSetting = "Indexing.Analyzers.NGram.MinGram"
	gramMaxSetting = "Indexing.Analyzers.NGram.MaxGram"
)

// ngramAnalyzer returns the analyzer that the name NGram denotes with the settings of d. For the
// default gram lengths, 2 to 6, that is the name of the built-in analyzer. For other lengths it is
// a text.Recipe as a string, which can be used in place of a name.
func (d *Definition) ngramAnalyzer() (string, error) {
	bounds := [2]int{2, 6}
	for i, setting := range []string{gramMinSetting, gramMaxSetting} {
		value, ok := d.Configuration[setting]
		if !ok {
			continue
		}
		n, err := strconv.Atoi(value)
		if err != nil || n < 1 {
			return "", &DefinitionError{Name: d.Name, Reason: setting + " is " + strconv.Quote(value) + ", not a number of characters"}
		}
		bounds[i] = n
	}
	if bounds == [2]int{2, 6} {
		return "NGram", nil
	}
	return text.NGram(bounds[0], bounds[1]).Recipe().String(), nil
}
