package templates

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"slices"
	"strconv"
	"text/template"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

//go:embed *.tmpl
var files embed.FS

// PrometheusRules returns a rule file with one rule for each alert, and rules for dead nodes.
func PrometheusRules() ([]byte, error) { return render("prometheus.tmpl") }

// ZabbixTemplate returns a template in the export format of Zabbix 6.0.
func ZabbixTemplate() ([]byte, error) { return render("zabbix.tmpl") }

func render(name string) ([]byte, error) {
	t, err := template.New(name).Delims("<<", ">>").Funcs(template.FuncMap{
		"quote":   strconv.Quote,
		"uuid":    stableUUID,
		"alerts":  alerts,
		"scalars": scalars,
	}).ParseFS(files, name)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = t.Execute(&out, nil)
	return out.Bytes(), err
}

// alerts returns the rules without the hints, which should not notify an operator.
func alerts() []alert.Rule {
	return slices.DeleteFunc(slices.Clone(alert.Rules()), func(r alert.Rule) bool { return r.Severity == alert.Hint })
}

// scalars returns the exported gauges and counters that have exactly the given labels.
func scalars(labels ...string) []metrics.Definition {
	return slices.DeleteFunc(slices.Clone(metrics.Definitions()), func(d metrics.Definition) bool {
		return d.Internal || d.Type == metrics.Histogram || !slices.Equal(d.Labels, labels)
	})
}

// stableUUID derives a UUID from a name, so that importing a newer template updates the objects of
// an older one. Zabbix requires the version and variant bits of a random UUID.
func stableUUID(name string) string {
	sum := sha256.Sum256([]byte("rookery " + name))
	sum[6] = sum[6]&0x0f | 0x40
	sum[8] = sum[8]&0x3f | 0x80
	return hex.EncodeToString(sum[:16])
}
