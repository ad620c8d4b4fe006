package etl_test

import (
	"errors"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/etl/definition"
)

// An import stores a definition as it is.
func TestRun_RefusesADefinitionThatAPutWould(t *testing.T) {
	inBubble(t, etl.Settings{}, func(n *node) {
		n.def.EtlType, n.def.RunFrequency, n.def.Transforms[0].Disabled = connection.Olap, "now and then", true // enabled, it would never rest
		n.start()
		pass(time.Second)
		if _, ok := errors.AsType[*definition.Error](n.end()); !ok {
			t.Error("it has run")
		}
	})
}
