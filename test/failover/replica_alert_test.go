package failover_test

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAlerts_ReplicaMissingNamesTheMissingNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.isolate("c")
		c.wantGroupAfter(90*time.Second, "AB ~C")
		c.wantContains("b", "/admin/alerts", `"Name":"ReplicaMissing","Severity":"warning","Node":"C"`)
	})
}
