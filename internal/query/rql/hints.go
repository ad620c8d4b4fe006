package rql

import "strings"

// keywordHint gives the RQL equivalent of keywords from SQL or of method names from the clients.
type keywordHint struct {
	words string // the foreign keywords, separated by spaces
	hint  string
}

// hintTable holds the hints for one position in a query. The parser consults it only after an
// error, so the keywords are not reserved and fields can have these names.
type hintTable []keywordHint

var (
	// afterFieldHints applies to a word that follows a field in place of an operator.
	afterFieldHints = hintTable{
		{"like", "write startsWith(Name, 'a'), endsWith(Name, 'z'), regex(Name, '^a.*z$') or search(Name, 'word')"},
		{"is", "compare null like any other value: Name = null, Name != null"},
		{"contains", "arrays are compared item by item: Tags = 'red'; search(Name, 'word') finds words in a string"},
		{"not", "put not before the condition: not Name in ('a', 'b')"},
		{"exists", "put the field in parentheses: exists(Name)"},
	}
	// afterClauseHints applies to a word that follows the last clause.
	afterClauseHints = hintTable{
		{"having", "write having once, after group by: group by Company having count() > 5"},
		{"join left inner", "RQL has no joins: use load o.Company as c, or include o.Company"},
		{"skip take", "write limit 20, 10 to skip 20 and take 10"},
	}
	// conditionFunctionHints applies to an unknown function in a condition. Its first entry reuses
	// the hint for the keyword "contains".
	conditionFunctionHints = hintTable{
		{"contains any", afterFieldHints[2].hint},
		{"length len size", "write Name.Length or Lines.Count"},
		{"lower upper", "comparisons ignore case; for a case-sensitive match, use exact(Name = 'Ann')"},
	}
	// selectFunctionHints applies to an unknown function in the select clause.
	selectFunctionHints = hintTable{
		{"average mean", "write avg(field)"},
		{"median stddev", "the aggregates are count, sum, avg, min and max"},
	}
)

// lookup returns the hint for word, or "" if there is none.
func (t hintTable) lookup(word string) string {
	for _, entry := range t {
		for w := range strings.FieldsSeq(entry.words) {
			if foldEqual(word, w) {
				return entry.hint
			}
		}
	}
	return ""
}
