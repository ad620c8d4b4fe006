package gossip_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
)

func TestEncode_BoundsAlerts(t *testing.T) {
	hint := gossip.Alert{Name: "Hint", Text: strings.Repeat("<", 100), Optional: true, Examples: make([]gossip.Example, 16)}
	alerts := append([]gossip.Alert{{Name: "DiskFull"}}, slices.Repeat([]gossip.Alert{hint}, 500)...)
	for _, databases := range []int{0, 2000} {
		payload, err := gossip.Record{Alerts: alerts, Databases: make([]gossip.Database, databases)}.Encode()
		if err != nil || len(payload) > gossip.PayloadBytesMax {
			t.Fatalf("got %d bytes and error %v", len(payload), err)
		}
		got, omitted := gossip.DecodeAlerts(payload)
		if len(got)+omitted != len(alerts) || got[0].Name != "DiskFull" || (len(got) > 1) != (databases == 0) {
			t.Errorf("with %d databases: got %d alerts and %d omitted", databases, len(got), omitted)
		}
	}
}
