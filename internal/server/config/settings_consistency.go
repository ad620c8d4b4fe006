package config

import "time"

// Consistency holds the settings that determine when a write is acknowledged.
type Consistency struct {
	WaitForMajority bool          // whether a write waits for a majority of the replicas
	WriteTimeout    time.Duration // how long a write waits for that majority; positive
}

func consistencySettings() []Setting {
	return []Setting{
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
