package config

import (
	"strings"
	"time"
)

// Consistency holds the settings that determine when a write is acknowledged.
type Consistency struct {
	WaitForMajority bool          // whether a write waits for a majority of the replicas
	WriteTimeout    time.Duration // how long a write waits for that majority; positive
}

func consistencySettings() []Setting {
	return []Setting{
		{
			// The cluster state derives the mode from the database's record; see state.Database.StrictSince.
			Key: "Consistency.Mode", IfMisconfigured: Local, Type: Choice, PerDatabase: true,
			Default: "Available", Choices: []string{"Available", "Strict"},
			Doc: "With `Available`, each replica takes writes on its own. With `Strict`, a majority orders all reads and " +
				"writes. It can only be set for a database. See [Consistency](../operate/consistency.md).",
			reject: func(_ *Config, text string) string {
				if strings.EqualFold(strings.TrimSpace(text), "Strict") {
					return "only the settings of a database can select strict consistency"
				}
				return ""
			},
		},
		{
			Key: "Consistency.WriteConcern", IfMisconfigured: Silent, Type: Choice, PerDatabase: true,
			Default: "Local", Choices: []string{"Local", "Majority"},
			Doc: "When a write is acknowledged: with `Local` once it is durable on the node that received it, with " +
				"`Majority` once it is durable on a majority of the replicas. See [Write concern](../operate/write-concern.md).",
			store: func(c *Config, v value) { c.Consistency.WaitForMajority = v.text == "Majority" },
		},
		{
			Key: "Consistency.WriteTimeoutInSec", IfMisconfigured: Silent, Type: Int, Unit: Seconds, PerDatabase: true,
			Default: "15", Min: 1, Max: 3600,
			Doc: "How long a write with the write concern `Majority` waits for other replicas. " +
				"After that it fails, and its outcome is unknown.",
			store: func(c *Config, v value) { c.Consistency.WriteTimeout = v.duration() },
		},
	}
}
