package monitorapi

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/config"
)

// effectiveSetting is a setting with its effective value and the source of that value.
type effectiveSetting struct {
	Key         string
	Value       string // "***" for a secret
	Default     string
	Source      string // Default, Environment, File, CommandLine or DatabaseRecord
	Name        string // name of the environment variable or file; empty for other sources
	Description string
	Acts        bool   // false if the setting is accepted but has no effect in this version
	OfDatabases bool   // whether a database can override the setting
	Class       string // what a wrong value on one node causes: Local, Loud or Silent; see config.Class
}

// getNodeSettings returns the settings of the node.
func (h *handler) getNodeSettings(r *web.Request) error {
	return r.JSON(struct{ Settings []effectiveSetting }{effectiveSettings(h.server.Config())})
}

// getDatabaseSettings returns the settings of the node, with the overrides from the database record
// applied.
func (h *handler) getDatabaseSettings(r *web.Request) error {
	record, ok := h.server.Cluster().State().Database(r.DBName)
	if !ok {
		return &state.DatabaseMissingError{Name: r.DBName}
	}
	// ForDatabase skips an override if its value is invalid, its key is unknown, or a database
	// cannot override that setting. The loop below reports such overrides as having no effect.
	c, _ := h.server.Config().ForDatabase(record.Settings)
	list := effectiveSettings(c)
	for key, value := range record.Settings {
		if value == "" {
			continue
		}
		i := slices.IndexFunc(list, func(s effectiveSetting) bool { return strings.EqualFold(s.Key, key) })
		if i < 0 {
			i = len(list)
			list = append(list, effectiveSetting{Key: key, Class: config.Local.String()})
		}
		if list[i].Source != sourceRecord {
			// ForDatabase did not apply this override. Show the value from the record, and mark it
			// as having no effect.
			list[i].Value, list[i].Source, list[i].Name, list[i].Acts = config.Redact(key, value), sourceRecord, "", false
		}
	}
	slices.SortFunc(list, func(a, b effectiveSetting) int { return strings.Compare(a.Key, b.Key) })
	return r.JSON(struct{ Settings []effectiveSetting }{list})
}

// sourceRecord is the effectiveSetting.Source of a value that comes from the database record.
const sourceRecord = "DatabaseRecord"

func effectiveSettings(c config.Config) []effectiveSetting {
	sources := [...]string{
		config.Default: "Default", config.Environment: "Environment", config.File: "File",
		config.CommandLine: "CommandLine", config.DatabaseRecord: sourceRecord,
		// Values that the embedding program passes when it starts the node are shown like command
		// line flags.
		config.EmbeddingProgram: "CommandLine",
	}
	var list []effectiveSetting
	for e := range c.Entries() {
		list = append(list, effectiveSetting{
			Key: e.Key, Value: config.Redact(e.Key, e.Value), Default: e.Default, Source: sources[e.Origin.Source],
			Name: e.Origin.Name, Description: e.Doc, Acts: e.Effect == config.Active, OfDatabases: e.PerDatabase,
			Class: e.Class.String(),
		})
	}
	slices.SortFunc(list, func(a, b effectiveSetting) int { return strings.Compare(a.Key, b.Key) })
	return list
}
