package config_test

import (
	"errors"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/config"
)

// Only the first override takes effect.
func TestForDatabase_AppliesOverrides(t *testing.T) {
	node := config.Defaults()
	db, err := node.ForDatabase(map[string]string{
		"storage.slowioinms":            "7",
		"Patching.MaxTimeForScriptInMs": "soon", // invalid
		"Patching.MaxStepsForScript":    "",
		"DataDir":                       "x", // not a per-database setting
		"Unheard.Of":                    "y",
	})
	if db.Storage.SlowIOThreshold != 7*time.Millisecond || db.Origin("Storage.SlowIoInMs").Source != config.DatabaseRecord {
		t.Errorf("SlowIOThreshold = %s from %s, want 7ms from the database record", db.Storage.SlowIOThreshold, db.Origin("Storage.SlowIoInMs"))
	}
	if invalid, ok := errors.AsType[*config.InvalidSettingError](err); !ok || invalid.Key != "Patching.MaxTimeForScriptInMs" {
		t.Errorf("ForDatabase() error = %v, want InvalidSettingError for Patching.MaxTimeForScriptInMs", err)
	}
	if db.Patching != node.Patching || db.DataDir != node.DataDir {
		t.Errorf("Patching = %+v, DataDir = %q, want the node's values", db.Patching, db.DataDir)
	}
	if node.Storage.SlowIOThreshold != time.Second || node.Origin("Storage.SlowIoInMs").Source != config.Default {
		t.Error("ForDatabase modified the node's settings")
	}
	for e := range db.Entries() {
		if e.Key == "Storage.SlowIoInMs" && (e.Value != "7" || e.Default != "1000" || !e.PerDatabase) {
			t.Errorf("entry = %+v, want Value 7, Default 1000 and PerDatabase", e)
		}
	}
}
