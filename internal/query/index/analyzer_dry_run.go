package index

import "github.com/rookerydb/rookery/internal/query/text"

// DryRunAnalyzer runs the analyzer defined by code on sample. It returns at most limit terms and
// reports whether there are more. The error is an *AnalyzerError.
func DryRunAnalyzer(name, code, sample string, limit int) (terms []string, more bool, err error) {
	recipe, err := compileRecipe(name, code)
	if err != nil {
		return nil, false, err
	}
	a, _ := text.Find(recipe) // Find accepts a recipe in place of a name, and cannot fail on a validated one
	terms = []string{}
	for t := range a.Terms([]byte(sample)) {
		if len(terms) == limit {
			return terms, true, nil
		}
		terms = append(terms, string(t.Text))
	}
	return terms, false, nil
}
