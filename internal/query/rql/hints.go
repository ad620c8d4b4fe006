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
		{"ilike", "write like, which ignores case"},
		{"exists", "put the field in parentheses: exists(Name)"},
	}
	// unsupportedJoins applies to a word that precedes join.
	unsupportedJoins = hintTable{{"right full cross outer natural anti semi", "the joins are join and left join"}}
	// afterClauseHints applies to a word that follows the last clause.
	afterClauseHints = hintTable{
		{"having", "write having once, and join its conditions with and"},
		unsupportedJoins[0],
		{"union over", "RQL has no unions, subqueries or window functions"},
		{"skip take", "write limit 20, 10 to skip 20 and take 10"},
	}
	// functionHints applies to an unknown function.
	functionHints = hintTable{
		{"contains", afterFieldHints[2].hint},
		{"len size char_length", "write length(Name)"},
		{"average mean", "write avg(field)"},
		{"stddev variance", "the aggregates are count, sum, avg, min, max, median and percentile"},
		{"year month day extract", "write date_part('year', OrderedAt)"},
		{"ifnull isnull nvl", "write coalesce(Discount, 0)"},
		{"if iif", "write case when Total > 100 then 'large' else 'small' end"},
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
