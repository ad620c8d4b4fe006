package config

func apiKeySettings() []Setting {
	return []Setting{{
		Key: "Security.ApiKeys.AllowHttp", IfMisconfigured: Loud, Type: Bool, Default: "false",
		Doc: "Accept API keys on the http addresses of a secured server. The key stays secret, but anyone on the network can read the data and reuse the access token issued for the key " +
			"for 30 minutes. Callers without a token are refused, unless `Security.UnsecuredAccessAllowed` is set.",
		store: func(c *Config, v value) { c.Security.KeysOverHTTP = v.flag },
	}}
}

// PlainHTTPIsUnauthenticated reports whether the node's http addresses grant full access without
// authentication. On a secured node, that requires Security.UnsecuredAccessAllowed to be set
// explicitly, to a value other than None.
func (c Config) PlainHTTPIsUnauthenticated() bool {
	return !c.Secured() || c.UnsecuredAccess != AccessNone && c.Origin("Security.UnsecuredAccessAllowed").Source != Default
}

// plainHTTPNeedsKey reports whether the node's http addresses only serve callers with an API key.
// If so, they may listen on any network.
func (c Config) plainHTTPNeedsKey() bool {
	return c.Security.KeysOverHTTP && !c.PlainHTTPIsUnauthenticated()
}

// checkKeysOverHTTP rejects Security.ApiKeys.AllowHttp on an unsecured node, where it would suggest
// a protection that does not exist.
func (c Config) checkKeysOverHTTP() error {
	if !c.Security.KeysOverHTTP || c.Secured() {
		return nil
	}
	return c.refusedError("Security.ApiKeys.AllowHttp",
		"only a secured server has API keys, and this one would be open to every caller: add an https address to ServerUrl")
}
