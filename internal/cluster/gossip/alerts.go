package gossip

import (
	"bytes"
	"encoding/json"
	"slices"
	"time"
)

// alertsBytesMax is the share of a payload that alerts may take. It is enough for about 30 alerts.
const alertsBytesMax = PayloadBytesMax / 4

// Alert is an alert that a node has raised. The receiver derives its ID and its cure.
type Alert struct {
	Name     string
	Severity string
	Database string `json:",omitempty"`
	Subject  string `json:",omitempty"`
	Since    time.Time
	Text     string
	Examples []Example `json:",omitempty"`
	// Optional means that the alert must not displace databases from a full payload.
	Optional bool `json:"-"`
}

// Example is one occurrence of the reason for an alert.
type Example struct {
	Key  string
	Text string
	At   time.Time
}

// limitAlerts keeps the first alerts that fit in alertsBytesMax. Examples get the remaining space.
func (r *Record) limitAlerts() {
	budget := alertsBytesMax
	fits := func(value any) bool {
		encoded, err := json.Marshal(value)
		budget -= len(encoded) + len(`,"Examples":[]`)
		return err == nil && budget >= 0
	}
	all := r.Alerts
	r.Alerts = nil
	for _, a := range all {
		a.Examples = nil
		if !fits(a) {
			break
		}
		r.Alerts = append(r.Alerts, a)
	}
	r.OmittedAlerts += len(all) - len(r.Alerts)
	for i := range r.Alerts {
		for _, e := range all[i].Examples {
			if !fits(e) {
				return
			}
			r.Alerts[i].Examples = append(r.Alerts[i].Examples, e)
		}
	}
}

// dropAlerts removes the matching alerts, and returns the new encoding of r. limitAlerts must have
// copied r.Alerts.
func (r *Record) dropAlerts(matches func(Alert) bool) ([]byte, error) {
	before := len(r.Alerts)
	r.Alerts = slices.DeleteFunc(r.Alerts, matches)
	r.OmittedAlerts += before - len(r.Alerts)
	return json.Marshal(r)
}

// DecodeAlerts returns Record.Alerts and Record.OmittedAlerts, or nothing if payload is invalid. It
// does not decode a payload without these fields.
func DecodeAlerts(payload []byte) (alerts []Alert, omitted int) {
	if !bytes.Contains(payload, []byte(`Alerts":`)) {
		return nil, 0
	}
	r, _ := DecodeRecord(payload)
	return r.Alerts, max(r.OmittedAlerts, 0)
}
