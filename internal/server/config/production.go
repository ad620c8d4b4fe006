package config

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// developmentOnly lists the settings that must be unset or false under Security.Production, each
// with the reason. A key that ends with a dot matches all keys with that prefix.
var developmentOnly = []struct{ key, reason string }{
	{"RunInMemory", "all data would be lost when the process exits"},
	{"Security.ApiKeys.AllowHttp", "tokens would cross the network unencrypted"},
	{"Storage.Dangerous.", "it can lose data without an error"},
}

func productionSettings() []Setting {
	return []Setting{{
		Key: "Security.Production", IfMisconfigured: Silent, Type: Bool, Default: "false",
		Doc: "Refuse to start with settings that are only for development: addresses without TLS and " +
			"authentication, `RunInMemory` and `Storage.Dangerous.*`.",
		store: func(c *Config, v value) { c.Production = v.flag },
	}}
}

// checkProduction rejects development-only settings if Security.Production is set. It ignores
// ServerUrl for an embedded node, which does not listen.
func (c Config) checkProduction() error {
	if !c.Production {
		return nil
	}
	origin := c.Origin("Security.Production")
	reasonPrefix := "Security.Production is set (" + origin.String() + "), and "
	if c.HasPlainURL() && origin.Source != EmbeddingProgram {
		return c.refusedError("ServerUrl",
			reasonPrefix+"an http address gives full access without authentication: start the server with --secure and https addresses only")
	}
	for e := range c.Entries() {
		for _, rule := range developmentOnly {
			key, pattern := unicode15.ToLower(e.Key), unicode15.ToLower(rule.key)
			matches := key == pattern || strings.HasSuffix(pattern, ".") && strings.HasPrefix(key, pattern)
			if matches && e.Value != "" && !strings.EqualFold(strings.TrimSpace(e.Value), "false") {
				return c.refusedError(e.Key, reasonPrefix+rule.reason+": remove one of the two settings")
			}
		}
	}
	return nil
}
