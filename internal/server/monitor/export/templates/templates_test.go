package templates_test

import (
	"bytes"
	"flag"
	"os"
	"testing"

	"github.com/rookerydb/rookery/internal/server/monitor/export/templates"
)

var update = flag.Bool("update", false, "rewrite the files in deploy/")

// The tests in test/operations load these files into the real programs.
func TestDeployedFiles_MatchTables(t *testing.T) {
	for name, generate := range map[string]func() ([]byte, error){
		"deploy/prometheus/rules.yml": templates.PrometheusRules,
		"deploy/grafana/rookery.json": templates.GrafanaDashboard,
		"deploy/zabbix/rookery.yaml":  templates.ZabbixTemplate,
	} {
		path := "../../../../../" + name
		want, err := generate()
		if err == nil && *update {
			err = os.WriteFile(path, want, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s is out of date (%v): run make golden", name, err)
		}
	}
}
