package config

import "time"

func encryptionSettings() []Setting {
	return []Setting{
		{
			Key: "Security.MasterKey.Path", IfMisconfigured: Local, Type: Text,
			Doc: "File with the master key, which encrypts the keys of encrypted databases: 32 bytes, or 44 characters of base64. Only its owner may " +
				"have access. Default: `master.key` in `DataDir`, created at the first secured start or with the first encrypted database.",
			store: func(c *Config, v value) { c.Encryption.MasterKeyPath = v.text },
		},
		{
			Key: "Security.MasterKey.Exec", IfMisconfigured: Local, Type: Text,
			Doc: "Program that prints the master key in one of these formats and exits with 0. It receives a JSON request on standard input, " +
				"and runs when the key is first needed.",
			store: func(c *Config, v value) { c.Encryption.MasterKeyProgram = v.text },
			reject: func(c *Config, text string) string {
				return masterKeyConflict(text, "Security.MasterKey.Path", c.Encryption.MasterKeyPath)
			},
		},
		{
			Key: "Security.MasterKey.Exec.Arguments", IfMisconfigured: Local, Type: Text,
			Doc:   "Arguments for that program, separated by spaces. Use quotes for arguments that contain spaces.",
			store: func(c *Config, v value) { c.Encryption.MasterKeyArguments = v.text },
		},
		{
			Key: "Security.MasterKey.Exec.TimeoutInSec", IfMisconfigured: Local, Type: Int, Unit: Seconds, Default: "30", Min: 1, Max: 3600,
			Doc:   "Timeout for that program, including its child processes.",
			store: func(c *Config, v value) { c.Encryption.MasterKeyTimeout = v.duration() },
		},
		{
			Key: "Security.MasterKey.ExecTimeoutInSec", IfMisconfigured: Local, Type: Int, Unit: Seconds, Min: 1, Max: 3600,
			Doc: "Deprecated name of the same setting. Takes precedence if both are set.",
			store: func(c *Config, v value) {
				if v.number > 0 {
					c.Encryption.MasterKeyTimeout = v.duration()
				}
			},
		},
		{
			Key: "Master.Key", IfMisconfigured: Local, Type: Secret, environmentOnly: true,
			Doc: "The master key as base64. Can only be set in the environment, as `ROOKERY_MASTER_KEY`. Prefer a file or a program: " +
				"other processes of the same user, and anyone who can inspect the container, can read the environment.",
			store: func(c *Config, v value) { c.Encryption.MasterKeyText = v.text },
			reject: func(c *Config, text string) string {
				if reason := masterKeyConflict(text, "Security.MasterKey.Path", c.Encryption.MasterKeyPath); reason != "" {
					return reason
				}
				return masterKeyConflict(text, "Security.MasterKey.Exec", c.Encryption.MasterKeyProgram)
			},
		},
		{
			Key: "Security.UnsecuredEncryption.Allowed", IfMisconfigured: Loud, Type: Bool, Default: "false",
			Doc: "Allow encrypted databases on a server without TLS. Data is encrypted on disk, but not on the network. For " +
				"development, and for servers that only accept local connections.",
			store: func(c *Config, v value) { c.Encryption.AllowWithoutTLS = v.flag },
		},
		{
			Key: "Security.DoNotConsiderMemoryLockFailureAsCatastrophicError", IfMisconfigured: Local, Type: Bool, Default: "false",
			Doc: "Open encrypted databases even if their keys cannot be locked in memory and might be swapped to disk.",
			store: func(c *Config, v value) {
				c.Encryption.MustLock = !v.flag
			},
		},
	}
}

// masterKeyConflict returns the reason to reject a second source of the master key. text is the
// value of the setting that is being checked, and otherText is the value of the setting otherKey.
// It returns "" unless both are set. With two sources, it would be ambiguous which one applies.
func masterKeyConflict(text, otherKey, otherText string) string {
	if text == "" || otherText == "" {
		return ""
	}
	return otherKey + " is set too, and there is one master key; remove one of the two"
}

// Encryption holds the settings for encrypted databases. At most one of MasterKeyPath,
// MasterKeyProgram and MasterKeyText is set.
type Encryption struct {
	MasterKeyPath      string
	MasterKeyProgram   string
	MasterKeyArguments string
	MasterKeyTimeout   time.Duration
	MasterKeyText      string // the master key in base64; a secret
	AllowWithoutTLS    bool   // allow creating encrypted databases without TLS
	MustLock           bool   // fail if keys cannot be locked in memory
}
