package failover_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestGuarantees_SwitchThatWouldStopTheDatabaseIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		const refusal, pairSettings = "down on node C", "PUT /databases/pair/admin/configuration/settings"
		c.mustDo("a", "PUT", "/admin/databases?name=pair", `{"Topology":{"Members":["A","C"]}}`)
		c.mustDo("a", "PUT", "/admin/databases?name=elsewhere", `{"Topology":{"Members":["A","B"]}}`)
		var record struct{ Etag uint64 }
		must(t, json.Unmarshal([]byte(c.mustDo("a", "GET", "/admin/databases?name=shop", "")), &record))
		c.isolate("c")

		c.wantError("a", "PUT /admin/databases?name=shop", `{"Settings":`+strictSettings+`}`, http.StatusConflict, refusal,
			"ETag", fmt.Sprint(record.Etag))
		c.wantError("b", "PUT "+shopSettings, strictSettings, http.StatusConflict, refusal)
		c.wantError("a", "POST /databases/shop/admin/definitions",
			`{"Definitions":[{"File":"settings/consistency.json","Definition":{"Mode":"Strict"}}]}`, http.StatusOK, refusal)
		c.wantError("a", "POST /databases/pair/smuggler/import",
			`{"BuildVersion":54,"DatabaseRecord":{"Settings":`+strictSettings+`}}`, http.StatusOK, refusal)
		c.wantError("a", pairSettings, majoritySettings, http.StatusConflict, refusal)
		c.wantAcknowledged("a", "PUT /databases/pair/docs?id=items/1", itemDoc)

		c.wantAcknowledged("a", "PUT /databases/elsewhere/admin/configuration/settings", strictSettings)
		c.wantAcknowledged("a", "PUT "+shopSettings, majoritySettings)
		c.wantAcknowledged("a", "PUT /databases/shop/docs?id=items/1", itemDoc)
		c.wantAcknowledged("a", pairSettings+"?force=true", majoritySettings)
		c.wantAcknowledged("a", pairSettings, `{"Storage.SlowIoInMs":"500"}`)
		c.wantUnknownOutcome("a", "PUT /databases/pair/docs?id=items/2", itemDoc)
	})
}

func TestGuarantees_EachChangeIsAnEventOnEveryNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		for _, settings := range []string{strictSettings, `{}`, `{"Consistency.Mode":null}`, strictSettings, majoritySettings} {
			c.mustDo("a", "PUT", shopSettings, settings)
		}
		c.wantAcknowledged("a", addConstraint, `{"Collection":"Users","Fields":["Email"]}`)
		c.mustDo("a", "DELETE", "/databases/shop/admin/unique-constraints?name=Users/Email", "")
		<-time.After(2 * time.Second)
		for _, host := range []string{"a", "b", "c"} {
			events := c.mustDo(host, "GET", "/admin/cluster/events?kind=Settings", "")
			for text, want := range map[string]int{
				"from Available to Strict": 2, "from Strict to Available": 1, "to Majority": 1,
				"Users/Email was added": 1, "Users/Email was removed": 1,
			} {
				if got := strings.Count(events, text); got != want {
					t.Errorf("%s has %d events with %q, want %d: %s", host, got, text, want, events)
				}
			}
		}
	})
}
