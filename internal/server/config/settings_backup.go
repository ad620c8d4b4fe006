package config

import (
	"math"
	"time"
)

// Backup holds the settings for backups and restores.
type Backup struct {
	TempDir string // if empty, inside the data directory
	// directory that must contain all local backup folders; if empty, only operators may use local
	// folders, anywhere
	LocalRoot             string
	AllowedPrograms       []string // programs that backup definitions may run
	BytesPerSecond        int64    // upload rate of each task; 0 means no limit
	BackupJournalBytesMax int64    // limit of the journals that a database retains for an unreachable backup target
	ConcurrentMax         int      // backups and restore drills that run at a time; at least 1
	// WarnUnprovenAfter is the time without a successful restore drill that causes a warning; 0
	// disables it.
	WarnUnprovenAfter time.Duration
}

func backupSettings() []Setting {
	return []Setting{
		{
			Key: "Backup.LocalRootPath", IfMisconfigured: Loud, Type: Text,
			Doc: "Directory that all local [backup](../operate/backup.md) folders must be in. Relative folders start " +
				"there. Without it, only operators may choose a folder.",
			store: func(c *Config, v value) { c.Backup.LocalRoot = v.text },
		},
		{
			Key: "Backup.TempPath", IfMisconfigured: Local, Type: Text,
			Doc: "Directory for restore drills and for logical backups before their upload. It needs space for " +
				"a copy of the largest database, and no other server may use it. Default: `DataDir`.",
			store: func(c *Config, v value) { c.Backup.TempDir = v.text },
		},
		{
			Key: "Backup.AllowedPrograms", IfMisconfigured: Loud, Type: Text,
			Doc:   "Programs that a backup target may run as its `GetBackupConfigurationScript`, separated by `;`. Default: none.",
			store: func(c *Config, v value) { c.Backup.AllowedPrograms = splitList(v.text) },
		},
		{
			Key: "Backup.MaxNumberOfConcurrentBackups", IfMisconfigured: Local, Type: Int, Default: "2", Min: 1, Max: 1024, lenient: true,
			Doc:   "Maximum number of backups and restore drills that run at a time on this node. Others wait. The continuous log never does.",
			store: func(c *Config, v value) { c.Backup.ConcurrentMax = int(v.number) },
		},
		{
			Key: "Backup.MaxRateInMbPerSec", IfMisconfigured: Local, Type: Int, Unit: Mebibytes, Default: "0", Max: 1 << 20, lenient: true,
			Doc:   "Maximum upload rate of each backup task on this node, per second. 0 means no limit.",
			store: func(c *Config, v value) { c.Backup.BytesPerSecond = v.scaled },
		},
		{
			Key: "Backup.HeldLogMaxInMb", IfMisconfigured: Local, Type: Int, Unit: Mebibytes, Default: "10240", Min: 1,
			Max: math.MaxInt32, lenient: true,
			Doc:   "Maximum size of the journals that a database keeps for an unreachable backup target. Above it, the continuous log gets a gap.",
			store: func(c *Config, v value) { c.Backup.BackupJournalBytesMax = v.scaled },
		},
		{
			Key: "Backup.WarnAfterInHrs", IfMisconfigured: Local, Type: Int, Unit: Hours, Default: "168", Max: 100_000, lenient: true,
			Doc: "Warn about a database when no restore drill has passed for this long. 0 turns this warning " +
				"off, and the one about databases without a backup task.",
			store: func(c *Config, v value) { c.Backup.WarnUnprovenAfter = v.duration() },
		},
	}
}
