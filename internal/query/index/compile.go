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
	p := &program{}
	if sp.static != nil {
		return p, s.compileDefinition(p, sp)
	}
	n := sp.automatic.Need
	if len(n.GroupBy) > 0 {
		p.compileGroups(n)
		return p, nil
	}
	m := newAutomaticMap(n)
	p.options, p.fields = automaticOptions(n), m.names
	p.add(m)
	return p, nil
}

// compileDefinition compiles the maps and the reduce of a static index. The error is a
// *DefinitionError, a *linq.CompileError or a *jsmap.CompileError.
func (s *Set) compileDefinition(p *program, sp spec) error {
	d := sp.static
	if p.values = d.readsValues(); p.values && s.o.Values == nil {
		return &DefinitionError{Name: d.Name, Why: "there are no compare-exchange values here"}
	}
	l, err := s.translator(d)
	if err != nil {
		return err
	}
	whole, err := d.isSet(missingAsNull)
	if err != nil {
		return err
	}
	empty, err := d.isSet(emptyRows)
	if err != nil {
		return err
	}
	p.someField = !empty && d.Reduce == ""
	for i, text := range d.Maps {
		all, err := l.maps(text)
		if err != nil {
			return fmt.Errorf("map %d of %d: %w", i+1, len(d.Maps), err)
		}
		for _, m := range all {
			if whole {
				m = newWholeMap(m)
			}
			if len(p.sources) == 0 {
				p.kind = m.Source().Kind
			}
			kind := m.Source().Kind
			if p.add(m); kind != p.kind {
				return &DefinitionError{Name: d.Name, Why: "its maps read " + kindText[p.kind] + " and " + kindText[kind] + "; an index reads one of them, so make two indexes"}
			}
			for _, name := range m.Fields() {
				if !slices.Contains(p.fields, name) {
					p.fields = append(p.fields, name)
				}
			}
		}
	}
	if d.Reduce != "" {
		f, err := l.reduce(d.Reduce, p)
		if err != nil {
			return fmt.Errorf("reduce: %w", err)
		}
		p.groups = func() groups { return reducedGroups{reduce.NewRows(f)} }
	}
	if err := s.checkOutput(p, d); err != nil {
		return err
	}
	p.output = d.OutputReduceToCollection
	return p.takeOptions(sp)
}

// compiler compiles the maps and the reduce of one language.
type translator struct {
	maps   func(text string) ([]entry.Map, error)
	reduce func(text string, p *program) (reduce.Function, error)
}

// compilerFor returns the compiler for the language of d.
func (s *Set) translator(d *Definition) (translator, error) {
	switch {
	case d.Type == TypeMap || d.Type == TypeMapReduce:
		return translator{
			maps: func(text string) ([]entry.Map, error) {
				m, err := linq.Compile(text)
				if err != nil {
					return nil, err
				}
				return m.Each(), nil
			},
			reduce: func(text string, p *program) (reduce.Function, error) { return linq.CompileReduce(text, p.fields) },
		}, nil
	case s.o.Scripts == nil:
		return translator{}, &DefinitionError{Name: d.Name, Why: "there is nothing that runs JavaScript"}
	}
	options := jsmap.Options{}
	if text, ok := d.Configuration["Indexing.MaxStepsForScript"]; ok {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return translator{}, &DefinitionError{Name: d.Name, Why: "Indexing.MaxStepsForScript is " + strconv.Quote(text) + ", not a number of steps"}
		}
		options.Limits.Steps = n
	}
	var all []entry.Map
	return translator{
		maps: func(text string) ([]entry.Map, error) {
			made, err := jsmap.Compile(s.o.Scripts, d.AdditionalSources, text, options)
			all = append(all, made...)
			return made, err
		},
		reduce: func(text string, _ *program) (reduce.Function, error) {
			return jsmap.CompileReduce(s.o.Scripts, d.AdditionalSources, text, all, options)
		},
	}, nil
}

// kindNames names the kinds of items that maps read, for error messages.
var kindText = map[entry.Kind]string{entry.Documents: "documents", entry.Counters: "counters", entry.TimeSeries: "time series"}

// resolveFieldOptions determines how each field of the definition is indexed. Fields of an index on
// counters or time series are stored by default, because no document holds their values.
func (p *program) takeOptions(sp spec) (err error) {
	d := sp.static
	for name, f := range d.Fields {
		if _, known := sp.analyzer(f.Analyzer); !known {
			return &DefinitionError{Name: d.Name, Why: fmt.Sprintf("Cannot find analyzer type '%s' for field: %s", f.Analyzer, name)}
		}
	}
	p.options = map[string]entry.Options{}
	for _, name := range p.fields {
		f := d.FieldOptions(name)
		if f.Storage == "" && p.kind != entry.Documents && p.groups == nil {
			f.Storage = "Yes"
		}
		f.Analyzer, _ = sp.analyzer(f.Analyzer)
		if a, ok := text.Find(f.Analyzer); ok && a.Name() == "NGram" {
			if f.Analyzer, err = d.grams(); err != nil {
				return err
			}
		}
		options, why := f.entryOptions()
		if why != "" {
			return &DefinitionError{Name: d.Name, Why: "field " + name + ": " + why}
		}
		p.options[name] = options
	}
	return nil
}

// Settings for the minimum and maximum gram length of the NGram analyzer.
const (
	gramMinSetting = "Indexing.Analyzers.NGram.MinGram"
	gramMaxSetting = "Indexing.Analyzers.NGram.MaxGram"
)

// ngramAnalyzer returns the analyzer that the name NGram denotes with the settings of d.
func (d *Definition) grams() (string, error) {
	bounds := [2]int{2, 6}
	for i, setting := range []string{gramMinSetting, gramMaxSetting} {
		word, ok := d.Configuration[setting]
		if !ok {
			continue
		}
		n, err := strconv.Atoi(word)
		if err != nil || n < 1 {
			return "", &DefinitionError{Name: d.Name, Why: setting + " is " + strconv.Quote(word) + ", not a number of characters"}
		}
		bounds[i] = n
	}
	if bounds == [2]int{2, 6} {
		return "NGram", nil
	}
	return text.NGram(bounds[0], bounds[1]).Recipe().String(), nil
}
