package linq

import (
	"testing"
)

func TestReduce_KeepsRowsOnlyIfWhereNeedsThem(t *testing.T) {
	const output = " select new { K = g.Key, N = g.Sum(x => x.N) } "
	for clauses, want := range map[string]bool{
		"where g.Key != null && g.Sum(y => y.N) > 1" + output:            false,
		"let n = Enumerable.Sum(g, x => (int) x.N) where n > 1" + output: false,
		output + "into t where t.N > 1 select t":                         false,
		"where g.Count() > 1" + output:                                   true,
		"where g.Max(x => x.N) > 1" + output:                             true,
		"let n = g.Sum(x => 1) where n > 1" + output:                     true,
	} {
		red, err := CompileReduce("from r in results group r by r.K into g "+clauses, nil)
		if err != nil || red.keepsRows != want {
			t.Errorf("%s: want keepsRows = %t; the error is %v", clauses, want, err)
		}
	}
}
