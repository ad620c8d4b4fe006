package state

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// The settings of a database that determine when a write is acknowledged, and the write concerns.
const (
	WriteConcernSetting  = "Consistency.WriteConcern"
	WriteTimeoutSetting  = "Consistency.WriteTimeoutInSec"
	LocalWriteConcern    = "Local"
	MajorityWriteConcern = "Majority"
)

// GuaranteeSettings returns the keys of the settings that change only if a request names them; see
// docs/internals/adr/0162.
func GuaranteeSettings() []string {
	return []string{ConsistencyModeSetting, WriteConcernSetting, WriteTimeoutSetting}
}

// IsGuaranteeSetting reports whether key is one of GuaranteeSettings, ignoring case.
func IsGuaranteeSetting(key string) bool {
	return slices.ContainsFunc(GuaranteeSettings(), func(known string) bool { return strings.EqualFold(key, known) })
}

// Guarantees returns those of the GuaranteeSettings that have a value in settings. Keys, modes and
// write concerns have their canonical spelling, so that results can be compared.
func Guarantees(settings map[string]string) map[string]string {
	guarantees := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if value := strings.TrimSpace(settings[key]); value != "" && IsGuaranteeSetting(key) {
			key = canonicalSpelling(key, GuaranteeSettings()...)
			guarantees[key] = canonicalSpelling(value, AvailableMode, LocalWriteConcern, MajorityWriteConcern)
		}
	}
	if selectsStrictMode(settings) { // Strict wins if the key occurs in several spellings.
		guarantees[ConsistencyModeSetting] = StrictMode
	}
	return guarantees
}

func canonicalSpelling(text string, known ...string) string {
	for _, candidate := range known {
		if strings.EqualFold(text, candidate) {
			return candidate
		}
	}
	return text
}

// SettingsWith returns a copy of the database's settings in which changes replace the settings with
// the same case-insensitive keys.
func (d *Database) SettingsWith(changes map[string]string) map[string]string {
	settings := map[string]string{}
	maps.Copy(settings, d.Settings)
	for _, key := range slices.Sorted(maps.Keys(changes)) {
		maps.DeleteFunc(settings, func(other, _ string) bool { return strings.EqualFold(other, key) })
		settings[key] = changes[key]
	}
	return settings
}

// SameGuaranteesAs reports whether two records of one database have the same GuaranteeSettings and
// unique constraints.
func (d *Database) SameGuaranteesAs(other *Database) bool {
	if d.UniqueEtag != other.UniqueEtag || d.StrictSince != other.StrictSince {
		return false
	}
	return maps.Equal(d.Settings, other.Settings) || maps.Equal(Guarantees(d.Settings), Guarantees(other.Settings))
}

// UnsafeSwitchError reports a change of a guarantee that was refused because the database would stop
// until some nodes are back. The proposer returns it, not Apply.
type UnsafeSwitchError struct {
	Database       string
	Setting, Value string
	Nodes          []string // tags of the nodes whose replicas are down
}

// Kind is fault.Conflict and not fault.Unavailable, because failing over would not help.
func (e *UnsafeSwitchError) Kind() fault.Kind { return fault.Conflict }

func (e *UnsafeSwitchError) Error() string {
	return fmt.Sprintf("cannot set %s to %s, because database %q would stop while it is down on node %s: "+
		"start or remove the nodes that are down, or change the setting with --force (force=true)",
		e.Setting, e.Value, e.Database, strings.Join(e.Nodes, " and "))
}
