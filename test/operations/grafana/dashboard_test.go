// Package grafana_test checks the dashboard with Grafana's SDK, which is generated from Grafana's
// schemas. It is a separate module, so that Rookery does not depend on the SDK.
package grafana_test

import (
	"os"
	"testing"

	"github.com/grafana/grafana-foundation-sdk/go/cog/plugins"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

func TestDashboard_MatchesGrafanaSchema(t *testing.T) {
	text, err := os.ReadFile("../../../deploy/grafana/rookery.json")
	if err != nil {
		t.Fatal(err)
	}
	plugins.RegisterDefaultPlugins()
	var d dashboard.Dashboard
	// For valid input, the SDK returns an empty list of errors instead of nil.
	if err := d.UnmarshalJSONStrict(text); err != nil && err.Error() != "" {
		t.Fatal(err)
	}
	if err := d.Validate(); err != nil || len(d.Panels) == 0 {
		t.Fatalf("got %d panels and the error %v", len(d.Panels), err)
	}
}
