package config

import "time"

// Integrity holds the settings for scrubs, comparisons of replicas, and healing.
type Integrity struct {
	ScrubInterval       time.Duration // 0 turns scheduled scrubs off
	ScrubBytesPerSecond int64
	VerifyInterval      time.Duration // 0 turns scheduled comparisons off
	Heals               bool
}

func integritySettings() []Setting {
	const hoursMax = 10 * 365 * 24
	return []Setting{
		{
			Key: "Integrity.ScrubIntervalInHrs", IfMisconfigured: Local, Type: Int, Unit: Hours, Default: "168", Max: hoursMax,
			Doc:   "How often the node reads all its pages to find damage. 0 means never.",
			store: func(c *Config, v value) { c.Integrity.ScrubInterval = v.duration() },
		},
		{
			Key: "Integrity.ScrubRateInMb", IfMisconfigured: Local, Type: Int, Unit: Mebibytes, Default: "8", Min: 1, Max: 1 << 20,
			Doc:   "The most that a scheduled scrub reads in a second.",
			store: func(c *Config, v value) { c.Integrity.ScrubBytesPerSecond = v.scaled },
		},
		{
			Key: "Integrity.VerifyIntervalInHrs", IfMisconfigured: Local, Type: Int, Unit: Hours, Default: "168", Max: hoursMax,
			Doc:   "How often the replicas of a database are compared. 0 means that this node never starts that.",
			store: func(c *Config, v value) { c.Integrity.VerifyInterval = v.duration() },
		},
		{
			Key: "Integrity.Heal", IfMisconfigured: Local, Type: Bool, Default: "true",
			Doc:   "Rebuild damaged indexes, and fill damaged replicas again from intact ones.",
			store: func(c *Config, v value) { c.Integrity.Heals = v.flag },
		},
	}
}
