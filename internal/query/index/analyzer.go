package index

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/linq"
	"github.com/rookerydb/rookery/internal/query/text"
)

// AnalyzerError reports an invalid custom analyzer.
type AnalyzerError struct {
	Name  string
	Cause error
}

func (e *AnalyzerError) Kind() fault.Kind { return fault.Invalid }

func (e *AnalyzerError) Unwrap() error { return e.Cause }

func (e *AnalyzerError) Error() string {
	return fmt.Sprintf("invalid analyzer %q: %v", e.Name, e.Cause)
}

// CheckAnalyzer returns an *AnalyzerError if code cannot be registered as an analyzer with the
// given name.
func CheckAnalyzer(name, code string) error {
	_, err := compileRecipe(name, code)
	if _, known := text.Find(name); known && err == nil {
		err = &AnalyzerError{Name: name, Cause: errors.New("a built-in analyzer has this name: choose another")}
	}
	return err
}

// compileRecipe returns the recipe for an analyzer's code, which is either a JSON recipe or C# that
// translates to one. A recipe is the declarative definition of an analyzer; see text.Recipe.
func compileRecipe(name, code string) (recipe string, err error) {
	var r text.Recipe
	if strings.HasPrefix(strings.TrimSpace(code), "{") {
		r, err = text.ParseRecipe([]byte(code))
	} else {
		r, err = linq.CompileAnalyzer(name, code)
	}
	if err == nil {
		_, err = text.Compose(r)
	}
	if err != nil {
		return "", &AnalyzerError{Name: name, Cause: err}
	}
	return r.String(), nil
}

// customAnalyzers holds the user-defined analyzers of a database. It maps lowercase names to
// recipes.
type customAnalyzers map[string]string

// parseAnalyzers parses a JSON object that maps names to analyzers. It skips invalid analyzers and
// reports them in the error.
func parseAnalyzers(object []byte) (customAnalyzers, error) {
	var definitions map[string]struct{ Code string }
	if len(object) == 0 {
		return nil, nil
	}
	if err := json.Unmarshal(object, &definitions); err != nil {
		return nil, fmt.Errorf("analyzers: %w", err)
	}
	analyzers := customAnalyzers{}
	var errs error
	for name, a := range definitions {
		recipe, err := compileRecipe(name, a.Code)
		if err != nil {
			errs = errors.Join(errs, err)
			continue
		}
		analyzers[foldName(name)] = recipe
	}
	return analyzers, errs
}

// analyzerKey returns the key of an analyzer in customAnalyzers. A definition may write the name as
// a qualified .NET type name: the key of "My.Namespace.Words, MyAssembly" is "words".
func analyzerKey(name string) string {
	name, _, _ = strings.Cut(name, ",")
	return foldName(strings.TrimSpace(name[strings.LastIndexByte(name, '.')+1:]))
}

// resolve returns sp with the recipes of the custom analyzers that its fields use.
func (analyzers customAnalyzers) resolve(sp spec) spec {
	sp.analyzers = ""
	if sp.static == nil {
		return sp
	}
	used := map[string]string{}
	for _, f := range sp.static.Fields {
		name := analyzerKey(f.Analyzer)
		if recipe, ok := analyzers[name]; ok && !isBuiltIn(f.Analyzer) {
			used[name] = recipe
		}
	}
	if len(used) == 0 {
		return sp
	}
	text, err := json.Marshal(used) // Marshal sorts the keys, so the text is deterministic
	if err != nil {
		panic("BUG: cannot marshal analyzer recipes: " + err.Error())
	}
	sp.analyzers = string(text)
	return sp
}

// retainDeletedAnalyzers lets open indexes keep using analyzers that were deleted after the indexes
// were built. The analyzers must exist again only when such an index is reset or redefined.
func (s *Set) retainDeletedAnalyzers(open []*Index) {
	for _, x := range open {
		current := x.spec.Load()
		sp, ok := s.desiredSpecs[foldName(x.Name())]
		if !ok || sp.static == nil || current.static == nil || !current.hasAllAnalyzers() {
			continue
		}
		if sp.hasAllAnalyzers() && !sp.fallsBackToCollation(current) {
			continue
		}
		if sp.analyzers = current.analyzers; x.matchesSpec(sp) {
			s.desiredSpecs[foldName(x.Name())] = sp
		}
	}
}

// hasAllAnalyzers reports whether every analyzer that the definition names is available.
func (s spec) hasAllAnalyzers() bool {
	for _, f := range s.static.Fields {
		if _, ok := s.resolveAnalyzer(f.Analyzer); !ok {
			return false
		}
	}
	return true
}

// fallsBackToCollation reports whether a name that meant a custom analyzer in previous means a
// collation analyzer in s, because the custom analyzer was deleted.
func (s spec) fallsBackToCollation(previous *spec) bool {
	for _, f := range s.static.Fields {
		now, _ := s.resolveAnalyzer(f.Analyzer)
		if before, _ := previous.resolveAnalyzer(f.Analyzer); now == f.Analyzer && before != now {
			return true
		}
	}
	return false
}

func isBuiltIn(analyzer string) bool {
	_, ok := text.Find(analyzer)
	return ok
}

// resolveAnalyzer translates an analyzer name in the definition to the name that the inverted index
// uses: a built-in name is unchanged, and a custom analyzer becomes its recipe. It returns false
// for an unknown analyzer.
func (s spec) resolveAnalyzer(name string) (string, bool) {
	if name == "" || isBuiltIn(name) {
		return name, true
	}
	var custom map[string]string
	if s.analyzers != "" && json.Unmarshal([]byte(s.analyzers), &custom) != nil {
		return "", false
	}
	if recipe, ok := custom[analyzerKey(name)]; ok {
		return recipe, true
	}
	// Custom analyzers take precedence, because a name such as MyCollationAnalyzer is also the name
	// of a culture's analyzer.
	if _, ok := text.FindLocalized(name); ok {
		return name, true
	}
	return "", false
}
