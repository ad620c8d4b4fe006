package state

import (
	"encoding/json"
	"strings"
)

// The setting of a database that selects its consistency mode, and its values.
const (
	ConsistencyModeSetting = "Consistency.Mode"
	StrictMode             = "Strict"
	AvailableMode          = "Available"
)

// IsStrict reports whether the writes of the database are ordered by the log.
func (d *Database) IsStrict() bool { return d.StrictSince > 0 }

// ConsistencyMode returns StrictMode or AvailableMode.
func (d *Database) ConsistencyMode() string {
	if d.IsStrict() {
		return StrictMode
	}
	return AvailableMode
}

// selectsStrictMode reports whether settings select strict consistency. Keys and values are
// case-insensitive.
func selectsStrictMode(settings map[string]string) bool {
	for key, value := range settings {
		if strings.EqualFold(key, ConsistencyModeSetting) && strings.EqualFold(strings.TrimSpace(value), StrictMode) {
			return true
		}
	}
	return false
}

// SelectsStrictMode reports whether cmd stores settings that select strict consistency. Such a
// command needs StrictVersion, because an older build would store the setting and ignore it.
func SelectsStrictMode(cmd Command) bool {
	var text json.RawMessage
	switch cmd := cmd.(type) {
	case PutSettings:
		text = cmd.Settings
	case CreateDatabase:
		text = recordSettings(cmd.Record)
	case UpdateDatabase:
		text = recordSettings(cmd.Record)
	}
	settings, _ := ParseSettings(text) // Apply rejects invalid settings.
	return selectsStrictMode(settings)
}

func recordSettings(record json.RawMessage) json.RawMessage {
	var r struct{ Settings json.RawMessage }
	_ = json.Unmarshal(record, &r) // Apply rejects an invalid record.
	return r.Settings
}

// withConsistencyModes updates StrictSince of each database whose record e has changed, and of all
// databases if e has raised the cluster version.
func (s *State) withConsistencyModes(previous *State, e Entry) *State {
	if s.ClusterVersion() < StrictVersion {
		return s
	}
	next := s
	for key, d := range s.databases {
		isUnchanged := d == previous.databases[key] && previous.ClusterVersion() >= StrictVersion
		if isUnchanged || selectsStrictMode(d.Settings) == d.IsStrict() {
			continue
		}
		updated := d.modifiedBy(e)
		if updated.StrictSince = 0; !d.IsStrict() {
			updated.StrictSince = e.Index
		}
		next = next.withDatabase(updated)
	}
	return next
}
