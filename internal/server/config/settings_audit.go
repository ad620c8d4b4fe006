package config

import (
	"math"
	"time"
)

// Audit holds the settings of the audit log.
type Audit struct {
	Dir              string // if empty, a secured node logs in the data directory, and any other node has no audit log
	Retention        time.Duration
	RetainedBytesMax int64
}

func auditSettings() []Setting {
	return []Setting{
		{
			Key: "Security.AuditLog.FolderPath", IfMisconfigured: Local, Type: Text,
			Doc:   "Directory of this node's audit log. Default: `audit` in `DataDir` on a secured server, and no audit log otherwise.",
			store: func(c *Config, v value) { c.Audit.Dir = v.text },
		},
		{
			Key: "Security.AuditLog.RetentionTimeInHrs", IfMisconfigured: Local, Type: Int, Unit: Hours, Default: "8760", Min: 1, Max: math.MaxInt32,
			Doc:   "Files of the audit log are deleted when the day of their entries ended this long ago.",
			store: func(c *Config, v value) { c.Audit.Retention = v.duration() },
		},
		{
			Key: "Security.AuditLog.RetentionSizeInMb", IfMisconfigured: Local, Type: Int, Unit: Mebibytes, Default: "1024",
			Min: 1, Max: math.MaxInt32,
			Doc:   "Maximum size of the audit log. Above it, the oldest files are deleted.",
			store: func(c *Config, v value) { c.Audit.RetainedBytesMax = v.scaled },
		},
	}
}
