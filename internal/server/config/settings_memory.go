package config

import "time"

// Memory holds the settings for the memory of the process. LimitBytes is the most memory that the
// server should use. When less than LowThresholdBytes is available, the server frees its caches. If
// either is zero, the server determines it automatically.
type Memory struct {
	LimitBytes        int64
	LowThresholdBytes int64
	ScavengeAfterIdle time.Duration // idle time before unused memory is returned to the operating system
}

func memorySettings() []Setting {
	return []Setting{
		{
			Key: "Memory.LimitInMb", IfMisconfigured: Local, Type: Int, Unit: Mebibytes, Min: 16, Max: 1 << 24,
			Doc: "Memory limit of the server. Default: the cgroup limit or the physical memory. Caches scale " +
				"with it, and the garbage collector keeps the heap " +
				"below 75 to 85% of it, unless `GOMEMLIMIT` is set or the server is embedded.",
			store: func(c *Config, v value) { c.Memory.LimitBytes = v.scaled },
		},
		{
			Key: "Memory.LowMemoryLimitInMb", IfMisconfigured: Local, Type: Int, Unit: Mebibytes, Min: 1, Max: 1 << 24,
			Doc:   "When available memory drops below this, the server frees its caches and logs a warning. Default: 10% of the limit, up to 2048.",
			store: func(c *Config, v value) { c.Memory.LowThresholdBytes = v.scaled },
		},
		{
			Key: "Memory.GiveBackAfterIdleInSec", IfMisconfigured: Local, Type: Int, Unit: Seconds, Default: "15", Min: 1, Max: 86_400,
			Doc:   "Idle time before unused memory is returned to the operating system. Lower values cause more garbage collections.",
			store: func(c *Config, v value) { c.Memory.ScavengeAfterIdle = v.duration() },
		},
		{
			Key: "Memory.LowMemoryCommitLimitInMb", Type: Int, Unit: Mebibytes, Default: "512", Min: 0, Max: 1 << 24,
			Doc: "Minimum free committed memory. The server does not depend on the system's commit limit.", Effect: NotNeeded,
		},
		{
			Key: "Memory.MinimumFreeCommittedMemoryPercentage", Type: Text, Default: "0.05",
			Doc: "Minimum free committed memory, as a fraction of the total.", Effect: NotNeeded,
		},
		{
			Key: "Memory.MaxFreeCommittedMemoryToKeepInMb", Type: Int, Unit: Mebibytes, Default: "128", Min: 0, Max: 1 << 24,
			Doc: "Unused memory to retain. The server returns all of it when idle.", Effect: NotNeeded,
		},
	}
}
