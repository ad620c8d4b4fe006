package monitor

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// recordGuarantees records each change to the guarantees of a database between two states, including
// changes that have been undone since.
func (w *watcher) recordGuarantees(before, current *state.State) {
	if before == current {
		return
	}
	for _, after := range append(w.service.cluster.TakeGuaranteeStates(before, current), current) {
		for d := range after.Databases() {
			prev, ok := before.Database(d.Name)
			if !ok || prev.ID != d.ID || d.SameGuaranteesAs(prev) {
				continue
			}
			for _, e := range guaranteeEvents(prev, d) {
				w.record(e)
				w.service.log.Info("database guarantee changed", "db", d.Name, "change", e.Text)
			}
		}
		before = after
	}
}

// guaranteeEvents returns an event for each guarantee that differs between two records of a
// database. The loss of a guarantee is a warning.
func guaranteeEvents(prev, d *state.Database) (list []eventlog.Event) {
	add := func(severity eventlog.Severity, format string, args ...any) {
		text := d.Name + ": " + fmt.Sprintf(format, args...)
		list = append(list, eventlog.Event{Kind: eventlog.SettingsEvent, Severity: severity, Database: d.Name, Text: text})
	}
	for _, key := range state.GuaranteeSettings() {
		from, to := describeGuarantee(prev, key), describeGuarantee(d, key)
		if from == to {
			continue
		}
		severity := eventlog.Info
		if from == state.StrictMode || from == state.MajorityWriteConcern || to == state.LocalWriteConcern {
			severity = eventlog.Warning
		}
		add(severity, "%s changed from %s to %s", key, from, to)
	}
	old, active := prev.ActiveUniqueDefinitions(), d.ActiveUniqueDefinitions()
	for _, u := range old {
		if !slices.ContainsFunc(active, u.Equal) {
			add(eventlog.Warning, "unique constraint %s was removed", u.Name)
		}
	}
	for _, u := range active {
		if !slices.ContainsFunc(old, u.Equal) {
			add(eventlog.Info, "unique constraint %s was added", u.Name)
		}
	}
	return list
}

func describeGuarantee(d *state.Database, key string) string {
	if key == state.ConsistencyModeSetting {
		return d.ConsistencyMode()
	}
	return cmp.Or(state.Guarantees(d.Settings)[key], "the server's value")
}
