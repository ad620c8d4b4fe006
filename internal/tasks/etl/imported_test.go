package etl_test

import (
	"errors"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
)

// An import stores a definition without checking it.
func TestRun_RejectsInvalidImportedDefinition(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		// The transform is disabled so that, if Run wrongly accepted the invalid schedule, the test
		// would fail rather than spin in a busy loop.
		n.def.EtlType, n.def.RunFrequency, n.def.Transforms[0].Disabled = connection.Olap, "now and then", true
		n.start()
		advanceClock(time.Second)
		if _, ok := errors.AsType[*etldef.Error](n.stopRun()); !ok {
			t.Error("Run accepted an invalid definition")
		}
	})
}
