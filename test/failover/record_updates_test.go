package failover_test

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
)

func TestRecord_KeepsConcurrentChangesFromAllNodes(t *testing.T) {
	f := func(writePath, bodyFormat, readPath string) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			var requests sync.WaitGroup
			for _, host := range hosts {
				requests.Go(func() { c.mustDo(host, "POST", "/databases/shop"+writePath, fmt.Sprintf(bodyFormat, "From_"+host)) })
			}
			requests.Wait()
			for _, host := range hosts {
				c.wantEverywhere(readPath, "From_"+host)
			}
		})
	}
	f("/timeseries/names/config", `{"Collection":%q,"TimeSeries":"Pulse","ValueNames":["Rate"]}`, "/timeseries/config")
	f("/smuggler/import",
		`{"BuildVersion":70,"DatabaseRecord":{"SchemaValidation":{"ValidatorsPerCollection":{%q:{"Schema":"{}"}}}}}`,
		"/schema-validation/config")
}
