package docapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Each configuration is null at first, and can be read back after it is stored. The test also calls
// the routes that change time series policies, value names and database settings.
func TestConfigurations_RoundTrip(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const db = "/databases/db1"
	for _, tc := range []struct{ get, post, body, property string }{
		{"/expiration/config", "/admin/expiration/config", `{"Disabled":false,"DeleteFrequencyInSec":100}`, "DeleteFrequencyInSec"},
		{"/refresh/config", "/admin/refresh/config", `{"Disabled":true,"RefreshFrequencyInSec":100}`, "RefreshFrequencyInSec"},
		{
			"/timeseries/config", "/admin/timeseries/config",
			`{"Collections":{"Users":{"RawPolicy":{"RetentionTime":{"Value":12,"Unit":"Month"}}}}}`, "Collections",
		},
	} {
		if got := n.Want(http.StatusOK, "GET", db+tc.get, "").Body; got != "null" {
			t.Errorf("%s = %s before it was stored, want null", tc.get, got)
		}
		n.Want(http.StatusOK, "POST", db+tc.post, tc.body)
		if got := n.Want(http.StatusOK, "GET", db+tc.get, "").Get(t, tc.property); got == nil {
			t.Errorf("%s has no %s after it was stored", tc.get, tc.property)
		}
	}
	policy := `{"Name":"ByHour","AggregationTime":{"Value":3600,"Unit":"Second"},"RetentionTime":{"Value":60,"Unit":"Month"}}`
	n.Want(http.StatusOK, "PUT", db+"/admin/timeseries/policy?collection=Users", policy)
	n.Want(http.StatusOK, "GET", db+"/timeseries/config", "").WantField(t, "ByHour", "Collections", "Users", "Policies", 0, "Name")
	n.Want(http.StatusOK, "DELETE", db+"/admin/timeseries/policy?collection=Users&name=ByHour", "")
	n.Want(http.StatusOK, "POST", db+"/timeseries/names/config", `{"Collection":"Users","TimeSeries":"HR","ValueNames":["bpm"]}`)
	n.Want(http.StatusNoContent, "PUT", db+"/admin/configuration/settings", `{"Odd":"1"}`)
	n.Want(http.StatusOK, "GET", db+"/admin/record", "").WantField(t, "1", "Settings", "Odd")
}

func TestAttachments_CanBeReadWithPostAndThenDeleted(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const path = "/databases/db1/attachments?id=a&name=n"
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusCreated, "PUT", path, "content")
	if got := n.Want(http.StatusOK, "POST", path, `{"Type":"Document","ChangeVector":null}`).Body; got != "content" {
		t.Errorf("attachment = %q, want \"content\"", got)
	}
	n.Want(http.StatusNoContent, "DELETE", path, "")
	n.Want(http.StatusNotFound, "GET", path, "")
}
