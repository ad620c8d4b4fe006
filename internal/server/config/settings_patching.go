package config

import (
	"math"
	"time"
)

// Patching holds the limits for scripts that change documents.
type Patching struct {
	StepsMax       int
	TimeMax        time.Duration
	MemoryBytesMax int
	ProgramsMax    int // number of compiled scripts to cache
}

func patchingSettings() []Setting {
	return []Setting{
		{
			Key: "Patching.MaxStepsForScript", IfMisconfigured: Silent, Type: Int, Default: "10000", Min: 1,
			Max: math.MaxInt32 / 2, PerDatabase: true,
			Doc:   "Maximum number of steps of a script, per document. A function call takes one, and a loop iteration two.",
			store: func(c *Config, v value) { c.Patching.StepsMax = int(v.number) },
		},
		{
			Key: "Patching.MaxTimeForScriptInMs", IfMisconfigured: Silent, Type: Int, Unit: Milliseconds, Default: "1000", Min: 1,
			Max: 30_000, PerDatabase: true,
			Doc:   "Maximum run time of a script, per document. Other writes continue in the meantime.",
			store: func(c *Config, v value) { c.Patching.TimeMax = v.duration() },
		},
		{
			Key: "Patching.MaxMemoryForScriptInMb", IfMisconfigured: Silent, Type: Int, Unit: Mebibytes, Default: "32", Min: 1,
			Max: 1024, PerDatabase: true,
			Doc:   "Maximum memory of a script, per document.",
			store: func(c *Config, v value) { c.Patching.MemoryBytesMax = int(v.scaled) },
		},
		{
			Key: "Patching.MaxNumberOfCachedScripts", IfMisconfigured: Local, Type: Int, Default: "2048", Min: 1, Max: 1 << 20,
			Doc:   "Number of compiled scripts to cache, up to 32 MiB in total.",
			store: func(c *Config, v value) { c.Patching.ProgramsMax = int(v.number) },
		},
		{
			Key: "Patching.StrictMode", Type: Bool, Default: "true",
			Doc: "Scripts are always in strict mode.", Effect: NotImplemented,
		},
		{
			Key: "Patching.AllowStringCompilation", Type: Bool, Default: "false",
			Doc: "Scripts cannot use `eval`.", Effect: NotImplemented,
		},
	}
}
