package clusterapi

import (
	"encoding/json"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// withSingleIndexingModes returns db with one Indexing value for each field of its auto-indexes, if
// r is from an official client. These clients declare Indexing as an enum, which cannot hold a list
// such as "Exact, Search".
func withSingleIndexingModes(r *web.Request, db *state.Database) *state.Database {
	stored := db.Field("AutoIndexes")
	if len(stored) == 0 || !r.FromOfficialClient() {
		return db
	}
	return db.WithField("AutoIndexes", mapIndexing(stored, func(_, _, modes string) string { return singleIndexingMode(modes) }))
}

// singleIndexingMode returns the value that represents a list of modes.
func singleIndexingMode(modes string) string {
	if strings.Contains(modes, "Search") {
		return "Search"
	}
	first, _, _ := strings.Cut(modes, ",")
	return first
}

// restoreIndexingModes reverses withSingleIndexingModes in a record that is to replace the record
// of db, so that a client that writes back what it has read does not change the auto-indexes.
func restoreIndexingModes(record []byte, db *state.Database) []byte {
	var stored map[string]struct {
		MapFields map[string]struct{ Indexing string }
	}
	var properties map[string]json.RawMessage
	if json.Unmarshal(db.Field("AutoIndexes"), &stored) != nil || json.Unmarshal(record, &properties) != nil {
		return record
	}
	restored := false
	properties["AutoIndexes"] = mapIndexing(properties["AutoIndexes"], func(index, field, mode string) string {
		if modes := stored[index].MapFields[field].Indexing; modes != mode && singleIndexingMode(modes) == mode {
			restored = true
			return modes
		}
		return mode
	})
	if !restored {
		return record
	}
	return state.MustMarshal(properties)
}

// mapIndexing replaces the Indexing of each field in autoIndexes, the property of a record, with the
// result of replace. It leaves malformed parts unchanged.
func mapIndexing(autoIndexes []byte, replace func(index, field, indexing string) string) []byte {
	var definitions map[string]map[string]json.RawMessage
	if json.Unmarshal(autoIndexes, &definitions) != nil {
		return autoIndexes
	}
	for index, definition := range definitions {
		var fields map[string]map[string]any
		if json.Unmarshal(definition["MapFields"], &fields) != nil {
			continue
		}
		for name, field := range fields {
			if indexing, ok := field["Indexing"].(string); ok {
				field["Indexing"] = replace(index, name, indexing)
			}
		}
		definition["MapFields"] = state.MustMarshal(fields)
	}
	return state.MustMarshal(definitions)
}
