package index

import "github.com/rookerydb/rookery/internal/query/text"

// TryAnalyzer returns the first most terms that the code of an analyzer makes of a text, and whether there are more. *AnalyzerError.
func TryAnalyzer(name, code, sample string, most int) (terms []string, more bool, err error) {
	recipe, err := recipeOf(name, code)
	if err != nil {
		return nil, false, err
	}
	a, _ := text.Find(recipe) // recipeOf has composed it once
	terms = []string{}
	for t := range a.Terms([]byte(sample)) {
		if len(terms) == most {
			return terms, true, nil
		}
		terms = append(terms, string(t.Text))
	}
	return terms, false, nil
}
