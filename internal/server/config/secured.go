package config

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Security are the settings of TLS and authentication.
type Security struct {
	Required   bool // Setup.Mode asks for TLS
	NoRedirect bool

	KeysOverHTTP bool // API keys are accepted without TLS
}

// IsTLS tells whether an endpoint is served with TLS and authentication.
func (e Endpoint) IsTLS() bool { return e.Scheme == "https" }

// Secured tells whether the node has an address with TLS.
func (c Config) Secured() bool { return slices.ContainsFunc(c.ServerURLs, Endpoint.IsTLS) }

// HasPlainURL tells whether the node has an address without TLS.
func (c Config) HasPlainURL() bool {
	return slices.ContainsFunc(c.ServerURLs, func(e Endpoint) bool { return !e.IsTLS() })
}

// completeSecurity gives a secured node its default address, puts TLS addresses first, and refuses settings that would leave TLS out silently.
func (c *Config) completeSecurity() error {
	joinsSecured := strings.HasPrefix(c.Cluster.Join, "https:")
	if c.Security.Required = c.Security.Required || joinsSecured; c.Security.Required && c.Origin("ServerUrl").Source == Default {
		c.ServerURLs = []Endpoint{{Scheme: "https", Host: "0.0.0.0", Port: 8080}} // other machines are to connect
	}
	slices.SortStableFunc(c.ServerURLs, func(a, b Endpoint) int { return strings.Compare(b.Scheme, a.Scheme) })
	switch {
	case c.Security.Required && !c.Secured():
		return c.refusal("ServerUrl", "a secured server needs an https address")
	case c.PublicURL != "" && strings.HasPrefix(c.PublicURL, "https:") != c.Secured():
		return c.refusal("PublicServerUrl", "it must be https if ServerUrl is, and http otherwise")
	case c.Cluster.Join != "" && !joinsSecured && (c.Secured() || c.Cluster.Token != ""):
		return c.refusal("Cluster.Join", "a secured node can only join a secured cluster: use its https URL")
	case c.Cluster.Join == "" && c.Cluster.Token != "":
		return c.refusal("Cluster.Token", "it needs the URL of the cluster: add --join URL")
	case c.Secured():
		return c.CheckPlainIsMeant()
	}
	return c.checkKeysOverHTTP()
}

// CheckPlainIsMeant refuses an http address on a secured node, unless Security.UnsecuredAccessAllowed was set: it gives full access without authentication.
// A program that embeds the node has its files anyway.
func (c Config) CheckPlainIsMeant() error {
	if !c.HasPlainURL() || c.Embedded || c.plainNeedsKey() || c.Origin("Security.UnsecuredAccessAllowed").Source != Default {
		return nil
	}
	return c.refusal("ServerUrl", "this node is secured, and an http address would give full access without authentication: "+
		"start it with --secure and https addresses only, or set Security.UnsecuredAccessAllowed=Local if you mean it")
}

func (c Config) refusal(key, why string) error {
	return fault.Errorf(fault.Invalid, "setting %s=%s (%s) is refused: %s",
		key, c.byKey[strings.ToLower(key)].Value, c.Origin(key), why)
}
