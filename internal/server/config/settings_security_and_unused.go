package config

// securitySettings returns the general security settings. The settings for certificates, API keys,
// encryption and the audit log have their own files.
func securitySettings() []Setting {
	return []Setting{
		{
			Key: "Security.UnsecuredAccessAllowed", IfMisconfigured: Loud, Type: Choice, Default: "Local",
			Choices: []string{"None", "Local", "PrivateNetwork", "PublicNetwork"},
			Doc:     "Who may access the server without authentication: nobody, the local machine, private networks, or everyone.",
			store:   func(c *Config, v value) { c.UnsecuredAccess = parseAccess(v.text) },
		},
		{
			Key: "Security.AllowedHosts", IfMisconfigured: Loud, Type: Hosts,
			Doc: "Host names by which clients and browsers may address the server, separated by `;`, for proxies and DNS names. " +
				"Always allowed: `localhost`, IP addresses, the machine's name, and the names in `ServerUrl` and `PublicServerUrl`. `*` allows every name, " +
				"so that a malicious web page could reach the server through its visitor's browser (DNS rebinding).",
			store: func(c *Config, v value) { c.AllowedHosts = v.hosts },
		},
		{Key: "Security.AuditLog.Compress", Type: Bool, Default: "false", Doc: "Compress audit logs.", Effect: NotImplemented},
		{
			Key: "Security.DisableHttpsRedirection", IfMisconfigured: Local, Type: Bool, Default: "false",
			Doc:   "Do not redirect browsers that use http on an https port.",
			store: func(c *Config, v value) { c.Security.NoRedirect = v.flag },
		},
	}
}

// licenseSettings returns RavenDB's settings for licenses and feature availability. They are
// accepted and ignored, so that existing start scripts work.
func licenseSettings() []Setting {
	ignored := func(key string, t Type, doc string) Setting {
		return Setting{Key: key, Type: t, Doc: doc, Effect: NotNeeded}
	}
	return []Setting{
		ignored("License", Secret, "License text of other products. Ignored: no license is needed."),
		ignored("License.Path", Text, "License file of other products. Ignored."),
		ignored("License.Eula.Accepted", Text, "Ignored: there is no license agreement."),
		ignored("License.CanActivate", Text, "Ignored: there is no license activation."),
		ignored("License.CanForceUpdate", Text, "Ignored: there are no license updates."),
		ignored("License.SkipLeasingErrorsLogging", Text, "Ignored: there are no leased licenses."),
		{
			Key: "Features.Availability", Type: Choice, Default: "Stable", Choices: []string{"Stable", "Experimental"},
			Doc: "Ignored: experimental features are always available.", Effect: NotNeeded,
		},
	}
}

// acceptedSettings returns individual settings of RavenDB that are accepted but have no effect.
// Whole groups of such keys are listed in acceptedPrefixes.
func acceptedSettings() []Setting {
	engines := []string{"Lucene", "Corax"}
	unimplemented := func(key, doc string) Setting { return Setting{Key: key, Type: Text, Doc: doc, Effect: NotImplemented} }
	return []Setting{
		unimplemented("ExternalIp", "Address of this machine as seen from outside."),
		{
			Key: "ThrowIfAnyIndexCannotBeOpened", Type: Bool, Default: "false",
			Doc: "Refuse to open a database with a broken index.", Effect: NotImplemented,
		},
		{
			Key: "Indexing.Static.SearchEngineType", Type: Choice, Default: "Lucene", Choices: engines,
			Doc: "Search engine. Both values select the same engine.", Effect: NotNeeded,
		},
		{
			Key: "Indexing.Auto.SearchEngineType", Type: Choice, Default: "Lucene", Choices: engines,
			Doc: "Search engine. Both values select the same engine.", Effect: NotNeeded,
		},
		{
			Key: "Storage.MaxScratchBufferSizeInMb", Type: Int, Unit: Mebibytes, Default: "256", Min: 1, Max: 1 << 20,
			Doc: "Memory for pages not yet written to the data file.", Effect: NotImplemented,
		},
		{Key: "Storage.TempPath", Type: Text, Doc: "Directory of temporary files.", Effect: NotImplemented},
	}
}

// acceptedPrefixes returns the prefixes under which a key that is not in the table is accepted with
// a warning, and has no effect. These prefixes cover settings of RavenDB that Rookery takes from
// the database record instead, or does not have yet. A key that looks like a typo of a real setting
// is still rejected; see table.hasAcceptedPrefix.
func acceptedPrefixes() []string {
	return []string{
		"Indexing.", "Query.", "Patching.", "Databases.", "Memory.", "Storage.", "Http.", "Tombstones.", "Replication.",
		"Etl.", "Backup.", "Server.", "Monitoring.", "Migration.", "PerformanceHints.", "Integrations.PostgreSQL.",
		"Embedded.", "TransactionMerger.", "Subscriptions.", "TrafficWatch.", "License.",
	}
}

// ignoredFlags returns RavenDB's command-line flags that are not settings. They are accepted and
// ignored, so that existing start scripts work. A flag maps to true if it takes a value.
func ignoredFlags() map[string]bool {
	return map[string]bool{
		"-n": false, "--non-interactive": false, "--browser": false, "--run-as-service": false, "--print-id": false,
		"-l": false, "--log-to-console": false, "--service-name": true,
	}
}
