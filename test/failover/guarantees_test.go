package failover_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/test/virtual"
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

func TestGuarantees_WarnOfNewReplicasThatStopTheDatabase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.mustDo("a", "PUT", "/admin/databases?name=sole", `{"Topology":{"Members":["A"]},"Settings":`+majoritySettings+`}`)
		c.mustDo("a", "PUT", "/admin/databases?name=source", `{"Topology":{"Members":["A"]},"Settings":`+strictSettings+`}`)
		f := func(method, path, body string, want bool) {
			t.Helper()
			request := httptest.NewRequestWithContext(t.Context(), method, "http://a"+path, strings.NewReader(body))
			status, got := virtual.Send(c.handler("a"), request, 10*time.Millisecond)
			if status >= 300 || strings.Contains(got, "accepts no writes while it is down on node C") != want {
				t.Errorf("%s = %d %s, want success, and a warning: %v", path, status, got, want)
			}
		}
		f("POST", "/databases/source/admin/backup", `{"BackupType":"Backup","LocalSettings":{"FolderPath":"/backups"}}`, false)
		c.isolate("c")
		f("PUT", "/admin/databases?name=strict&replicationFactor=3", `{"Settings":`+strictSettings+`}`, true)
		f("PUT", "/admin/databases?name=majority&replicationFactor=3", `{"Settings":`+majoritySettings+`}`, false)
		f("PUT", "/admin/databases/node?name=sole&node=C", "", true)
		f("POST", "/admin/restore/database", `{"DatabaseName":"copy","BackupLocation":"/backups","ReplicationFactor":3}`, true)
	})
}

// A revision that is saved after its version was written has no new write in its change vector.
func TestGuarantees_MajorityCoversLateRevisions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		const force = `{"Commands":[{"Type":"ForceRevisionCreation","Id":"items/1"}]}`
		c.mustDo("a", "PUT", shopSettings, majoritySettings)
		c.mustDo("a", "PUT", "/databases/shop/docs?id=items/1", itemDoc)
		c.mustDo("a", "POST", "/databases/shop/bulk_docs", force)
		c.mustDo("a", "DELETE", "/databases/shop/admin/revisions", `{"DocumentIds":["items/1"],"RemoveForceCreatedRevisions":true}`)
		<-time.After(5 * time.Second)
		c.mustDo("a", "POST", "/databases/shop/bulk_docs", force)
		c.isolate("a")
		const path = "/databases/shop/revisions?id=items/1"
		if got := c.mustDo("b", "GET", path, "") + c.mustDo("c", "GET", path, ""); !strings.Contains(got, `"TotalResults":1`) {
			t.Errorf("the other replicas have %s, want the acknowledged revision", got)
		}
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
