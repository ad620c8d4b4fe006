package etl_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

func TestCheck_TreatsBlankScriptAsEmpty(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		n.def.Transforms[0].Script = " \n"
		task := n.task()
		task.Driver = func(o load.Options) (load.Destination, error) {
			if o.Transform.Script != "" {
				t.Errorf("the driver got the script %q, want an empty one", o.Transform.Script)
			}
			return n.destination.Driver(o)
		}
		_, err := n.runner.Check(n.t.Context(), task)
		n.must(err)
	})
}
