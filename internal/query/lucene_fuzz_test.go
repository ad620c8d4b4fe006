package query_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Planning any text terminates promptly with a plan or an error.
func FuzzLucene(f *testing.F) {
	for _, text := range []string{`+a -(b OR "c d"~2)^3 AND [1 TO *] NOT t?e*~0.5`, `((((`, `\`, `^`, `~`, `a^b`, `]`, "ä*ö", `AND AND`, `- -`} {
		f.Add(text)
	}
	q, err := rql.Parse("from X where lucene(a, $t)")
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text string) {
		params, err := jsondoc.Parse(append(jsondoc.AppendString([]byte(`{"t":`), text), '}'))
		if err != nil {
			t.Skip()
		}
		if plan, err := query.NewPlan(q, params); err == nil {
			_ = plan.String()
		}
	})
}
