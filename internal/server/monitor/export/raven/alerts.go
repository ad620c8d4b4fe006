package raven

import (
	"hash/crc32"
	"math"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/monitor/export/snmp"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// The tables in this file define Rookery's own OIDs, and generate deploy/snmp/ROOKERY-MIB.txt.

// The branches below Monitoring.Snmp.Root.
const (
	alertCountsBranch = 1
	alertTableBranch  = 2
)

// alertCounts lists the scalars that count alerts. They exist even if no alert is raised.
var alertCounts = []struct {
	number         uint32
	name, severity string
}{
	{1, "rookeryCriticalAlerts", "critical"},
	{2, "rookeryWarningAlerts", "warning"},
	{3, "rookeryHints", "hint"},
}

// alertColumns lists the columns of the table of alerts. Column 1 is its index.
var alertColumns = []struct {
	number     uint32
	name, help string
	read       func(metrics.Series) string
}{
	{2, "rookeryAlertName", "The name of the alert, such as DiskLow.", alertLabel(alertName)},
	{3, "rookeryAlertSeverity", "The severity: critical, warning or hint.", alertLabel(alertSeverity)},
	{4, "rookeryAlertDatabase", "The database, or empty for an alert of the node.", alertLabel(alertDatabase)},
	{5, "rookeryAlertSubject", "The subject, such as a node or an index, if any.", alertLabel(alertSubject)},
	{6, "rookeryAlertText", "The first 255 bytes of the text.", func(s metrics.Series) string { return s.Note }},
}

func alertLabel(position int) func(metrics.Series) string {
	return func(s metrics.Series) string { return s.Labels[position] }
}

// parseAlertsRoot parses Monitoring.Snmp.Root.
func parseAlertsRoot(text string) (snmp.OID, error) {
	root, err := snmp.ParseOID(text)
	enterprises, ravenEnterprise := ravenRoot[:6], ravenRoot[:7]
	if err != nil || len(root) <= len(enterprises) || len(root) > rootLengthMax ||
		!root.HasPrefix(enterprises) || root.HasPrefix(ravenEnterprise) {
		return nil, fault.Errorf(fault.Invalid,
			"Monitoring.Snmp.Root is %q: expected an OID of at most %d numbers below %s, but not below %s",
			text, rootLengthMax, enterprises, ravenEnterprise)
	}
	return root, nil
}

// appendAlerts appends the counts and the table of alerts. The index of a row is a hash of the
// alert's labels, so it does not change when other alerts are raised or cleared during a walk. If
// two hashes collide, the second alert takes the next free index.
func appendAlerts(dst []snmp.Variable, root snmp.OID, active []metrics.Series) []snmp.Variable {
	counts := map[string]float64{}
	used := map[uint32]bool{}
	byLabels := func(a, b metrics.Series) int { return slices.Compare(a.Labels[:], b.Labels[:]) }
	for _, s := range slices.SortedFunc(slices.Values(active), byLabels) {
		counts[s.Labels[alertSeverity]]++
		row := crc32.ChecksumIEEE([]byte(strings.Join(s.Labels[:], "\x00")))%math.MaxInt32 + 1
		for used[row] {
			row = row%math.MaxInt32 + 1
		}
		used[row] = true
		for _, c := range alertColumns {
			oid := root.Child(alertTableBranch, 1, c.number, row)
			dst = append(dst, snmp.Variable{OID: oid, Value: snmp.String(c.read(s))})
		}
	}
	for _, c := range alertCounts {
		oid := root.Child(alertCountsBranch, c.number, 0)
		dst = append(dst, snmp.Variable{OID: oid, Value: snmp.Gauge(counts[c.severity])})
	}
	return dst
}
