package monitorapi

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/config"
)

// effectiveSetting is a setting with the value in force, and where that comes from.
type effectiveSetting struct {
	Key         string
	Value       string // of a secret: ***
	Default     string
	Source      string // Default, Environment, File, CommandLine, DatabaseRecord
	Name        string // of the variable or the file; empty otherwise
	Description string
	Acts        bool   // false: it is accepted, and has no effect in this version
	OfDatabases bool   // a database may have its own value
	Class       string // Local, Loud or Silent: what happens if it is wrong on one node
}

// getNodeSettings tells the settings of the node.
func (h *handler) getNodeSettings(r *web.Request) error {
	return r.JSON(struct{ Settings []effectiveSetting }{effectiveSettings(h.server.Config())})
}

// getDatabaseSettings tells those of the node with what the record of the database says in place of them.
func (h *handler) getDatabaseSettings(r *web.Request) error {
	record, ok := h.server.Cluster().State().Database(r.DBName)
	if !ok {
		return &state.DatabaseMissingError{Name: r.DBName}
	}
	c, _ := h.server.Config().OfDatabase(record.Settings) // what cannot be read has no effect, and is told as that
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
			list[i].Value, list[i].Source, list[i].Name, list[i].Acts = config.Shown(key, value), sourceRecord, "", false // it obeys the node's
		}
	}
	slices.SortFunc(list, func(a, b effectiveSetting) int { return strings.Compare(a.Key, b.Key) })
	return r.JSON(struct{ Settings []effectiveSetting }{list})
}

const sourceRecord = "DatabaseRecord"

func effectiveSettings(c config.Config) []effectiveSetting {
	sources := [...]string{
		config.Default: "Default", config.Environment: "Environment", config.File: "File", config.CommandLine: "CommandLine", config.Record: sourceRecord,
		config.Program: "CommandLine", // what begins the node says it
	}
	var list []effectiveSetting
	for e := range c.Entries() {
		list = append(list, effectiveSetting{
			Key: e.Key, Value: config.Shown(e.Key, e.Value), Default: e.Default, Source: sources[e.Origin.Source], Name: e.Origin.Name, Description: e.Doc, Acts: e.Effect == config.Acts, OfDatabases: e.OfDatabases,
			Class: e.Class.String(),
		})
	}
	slices.SortFunc(list, func(a, b effectiveSetting) int { return strings.Compare(a.Key, b.Key) })
	return list
}
