package state_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// BenchmarkApply measures how the cost of a command grows with the number of databases. A command
// that changes one database copies the State's map of all databases.
func BenchmarkApply(b *testing.B) {
	for _, databases := range []int{1, 1000} {
		b.Run(fmt.Sprint("databases=", databases), func(b *testing.B) {
			fx := fixture{t: b, state: singleNodeState(b)}
			for i := range databases {
				fx.create(fmt.Sprint("db", i), "")
			}
			cmd := state.SetLockMode{Names: []string{"db0"}, Mode: state.Unlock}
			b.ReportAllocs()
			for b.Loop() {
				state.Apply(fx.state, state.Entry{Index: fx.state.Index + 1, Command: cmd, At: noon})
			}
		})
	}
}
