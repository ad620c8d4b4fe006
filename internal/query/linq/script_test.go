package linq_test

import (
	"flag"
	"testing"

	"github.com/rookerydb/rookery/internal/query/index/entry/entrytest"
	"github.com/rookerydb/rookery/internal/query/linq"
)

var _ = flag.Bool("update", false, "rewrite the expected results in testdata; review the diff afterwards")

// The scripts are golden files in the format that package entrytest describes. Each case has a map
// definition, input documents, and the expected index entries or compile error. entrytest.Run looks
// up the -update flag that is declared above.
func TestCompile_Scripts(t *testing.T) {
	entrytest.Run(t, "testdata/map_*.txt", func(t testing.TB, c entrytest.Case) string {
		t.Helper()
		m, err := linq.Compile(c.Definition)
		if err != nil {
			return "error: " + err.Error()
		}
		return entrytest.RunMap(t, m, c)
	})
}

// Each case lists map results, each preceded by the ID of its source document. Each group is
// reduced all at once. It is then reduced in two halves whose results are reduced again, which must
// give the same result.
func TestCompileReduce_Scripts(t *testing.T) {
	entrytest.Run(t, "testdata/reduce_*.txt", func(t testing.TB, c entrytest.Case) string {
		t.Helper()
		reducer, err := linq.CompileReduce(c.Definition, nil)
		if err != nil {
			return "error: " + err.Error()
		}
		return entrytest.RunReduce(t, reducer, c)
	})
}
