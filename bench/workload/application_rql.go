package workload

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/bench/dataset"
)

// queryRequest is the body of a query in Rookery's protocol.
type queryRequest struct {
	Query                         string
	QueryParameters               map[string]any `json:",omitempty"`
	SkipStatistics                bool           `json:",omitempty"`
	WaitForNonStaleResults        bool           `json:",omitempty"`
	WaitForNonStaleResultsTimeout string         `json:",omitempty"`
}

func (r *queryRequest) waitForNonStaleResults() {
	r.WaitForNonStaleResults = true
	r.WaitForNonStaleResultsTimeout = indexingTimeout
}

// newQueryRequest translates q to RQL. A dynamic query names the collection instead of an index.
func newQueryRequest(q dataset.Query, dynamic bool) queryRequest {
	r := queryRequest{Query: "from index 'Orders/0' as o", QueryParameters: map[string]any{}}
	if dynamic {
		r.Query = "from Orders as o"
	}
	dialect := dataset.NewTextDialect(func(c dataset.Condition, args []int) string {
		if c.Field == dataset.Product && (dynamic || q.HasFilter) {
			return r.bindCondition(c, args, "o.Lines[].Product")
		}
		return r.bindCondition(c, args, "o."+c.Field.String())
	})
	where, filter := dialect.Conditions(q), ""
	if last := len(where) - 1; q.HasFilter {
		where, filter = where[:last], " filter "+where[last]
	}
	if q.IsKeyset {
		where = append(where, dialect.Keyset(q))
	}
	if q.Or {
		where = []string{dialect.Or(where)}
	}
	if len(where) > 0 {
		r.Query += " where " + strings.Join(where, " and ")
	}
	if len(q.OrderBy) > 0 {
		r.Query += " order by " + rqlSortKeys(q.OrderBy)
	}
	r.Query += filter
	if q.Output == dataset.Facet {
		r.Query += " select facet(Country, sum(Total))"
		return r
	}
	if q.Output == dataset.Projection {
		r.Query += " load o.Company as c select { Number: o.Number, CompanyName: c.Name }"
	}
	if q.Output == dataset.Computed {
		r.Query += " select { Number: o.Number, Revision: o.Revision, Sum: o.Total + o.Freight, Place: o.Country + '-' + o.PostalCode }"
	}
	r.Query += fmt.Sprintf(" limit %d, %d", q.Skip, q.Limit())
	return r
}

// bindCondition adds the parameters of a condition, and returns the condition in RQL.
func (r *queryRequest) bindCondition(c dataset.Condition, args []int, field string) string {
	bind := func(value any) string {
		name := "p" + strconv.Itoa(len(r.QueryParameters))
		r.QueryParameters[name] = value
		return "$" + name
	}
	values := c.Values(args)
	if c.Field == dataset.Comment {
		return "search(" + field + ", " + bind(values[0]) + ")"
	}
	switch c.Operator {
	case dataset.NotEqual:
		return field + " != " + bind(values[0])
	case dataset.Greater:
		return field + " > " + bind(values[0])
	case dataset.Less:
		return field + " < " + bind(values[0])
	case dataset.Between:
		return field + " between " + bind(values[0]) + " and " + bind(values[1])
	case dataset.StartsWith:
		return "startsWith(" + field + ", " + bind(c.Prefix(args)) + ")"
	case dataset.In:
		return field + " in (" + bind(values) + ")"
	default:
		return field + " = " + bind(values[0])
	}
}

func rqlSortKeys(keys []dataset.Key) string {
	texts := make([]string, len(keys))
	for i, key := range keys {
		texts[i] = "o." + key.Field.String()
		if key.Field.IsNumber() {
			texts[i] += " as double"
		}
		if key.Descending {
			texts[i] += " desc"
		}
	}
	return strings.Join(texts, ", ")
}
