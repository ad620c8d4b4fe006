package condition

import (
	"strings"

	"github.com/rookerydb/rookery/internal/query/rql"
)

// functionName returns the function name of a condition, such as "moreLikeThis()".
func functionName(c rql.Condition) string {
	name, _, _ := strings.Cut(rql.FormatCondition(c), "(")
	return name + "()"
}
