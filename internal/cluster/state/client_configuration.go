package state

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

// separatorDefault is the default separator of the parts of a document ID.
const separatorDefault = '/'

// ClientConfiguration holds the settings that the server sends to clients.
type ClientConfiguration struct {
	Etag uint64 // the log index of its last change
	// JSON is the configuration as a compact JSON object. Its first property is Etag, as clients
	// require.
	JSON json.RawMessage
}

// ClientConfiguration returns the configuration for clients of d, or nil if there is none. d may be
// nil. If both d and the cluster have an enabled configuration, each property that d sets overrides
// the server-wide one. A disabled configuration is returned only if there is no enabled one; it
// makes clients return to their own settings.
func (s *State) ClientConfiguration(d *Database) *ClientConfiguration {
	if d == nil || d.Client == nil {
		return s.Client
	}
	if s.Client == nil {
		return d.Client
	}
	own := d.Client.normalizedProperties()
	merged := s.Client.normalizedProperties()
	switch {
	case slices.ContainsFunc(merged, disablesConfiguration):
		merged = own
	case !slices.ContainsFunc(own, disablesConfiguration):
		merged = overrideProperties(merged, own)
	}
	c, _ := newClientConfiguration(encodeObject(merged), s.ClientConfigurationEtag(d))
	return c
}

// ClientConfigurationEtag returns the etag of s.ClientConfiguration(d) without building it, or 0 if
// there is no configuration.
func (s *State) ClientConfigurationEtag(d *Database) (etag uint64) {
	if s.Client != nil {
		etag = s.Client.Etag
	}
	if d.Client != nil {
		etag = max(etag, d.Client.Etag)
	}
	return etag
}

// clientProperties lists the properties of a client configuration as clients spell them.
var clientProperties = []string{
	"Etag", "Disabled", "IdentityPartsSeparator", "MaxNumberOfRequestsPerSession",
	"ReadBalanceBehavior", "LoadBalanceBehavior", "LoadBalancerContextSeed",
}

// NormalizedJSON returns c.JSON with each known property once and as clients spell it. A separator
// or request limit with which no session could work is null, which means that it is not set.
func (c *ClientConfiguration) NormalizedJSON() json.RawMessage {
	normalized, _ := newClientConfiguration(encodeObject(c.normalizedProperties()), c.Etag)
	return normalized.JSON
}

func (c *ClientConfiguration) normalizedProperties() []property {
	properties, _ := parseObject(c.JSON) // cannot fail for a JSON object
	for i := range properties {
		p := &properties[i]
		if j := slices.IndexFunc(clientProperties, func(name string) bool { return strings.EqualFold(name, p.name) }); j >= 0 {
			p.name = clientProperties[j]
		}
		if breaksSessions(*p) {
			p.value = null
		}
	}
	return overrideProperties(nil, properties)
}

func breaksSessions(p property) bool {
	switch p.name {
	case "IdentityPartsSeparator":
		return string(p.value) == `""` || string(p.value) == `"|"`
	case "MaxNumberOfRequestsPerSession":
		limit, err := strconv.ParseFloat(string(p.value), 64)
		return err == nil && limit < 1
	}
	return false
}

func disablesConfiguration(p property) bool { return p.name == "Disabled" && string(p.value) == "true" }

// overrideProperties applies overrides to base, which it modifies. Clients send null or an empty
// string for a property that is not set, so such a value replaces nothing.
func overrideProperties(base, overrides []property) []property {
	positions := make(map[string]int, len(base))
	for i, p := range base {
		positions[p.name] = i
	}
	for _, p := range overrides {
		i, ok := positions[p.name]
		if !ok {
			positions[p.name] = len(base)
			base = append(base, p)
		} else if value := string(p.value); value != "null" && value != `""` {
			base[i] = p
		}
	}
	return base
}

// newClientConfiguration parses configJSON, and makes etag its first property in place of any
// existing Etag. It returns nil if configJSON is empty or null.
func newClientConfiguration(configJSON json.RawMessage, etag uint64) (*ClientConfiguration, error) {
	if len(configJSON) == 0 || string(configJSON) == "null" {
		return nil, nil
	}
	fields, err := parseObject(configJSON)
	if err != nil {
		return nil, &InvalidCommandError{Field: "Client", Reason: err.Error()}
	}
	out := append([]byte(`{"Etag":`), strconv.FormatUint(etag, 10)...)
	for _, f := range fields {
		if f.name != "Etag" {
			out = appendProperty(append(out, ','), f)
		}
	}
	return &ClientConfiguration{Etag: etag, JSON: append(out, '}')}, nil
}

// Separator returns the separator for the parts of document IDs that the server generates. That is
// IdentityPartsSeparator, or "/" if the configuration is missing, is disabled or does not set a
// valid one. A valid separator is one printable ASCII character other than a space or "|".
func (c *ClientConfiguration) Separator() byte {
	if c == nil {
		return separatorDefault
	}
	var config struct {
		Disabled               bool
		IdentityPartsSeparator string
	}
	err := json.Unmarshal(c.JSON, &config)
	if s := config.IdentityPartsSeparator; err == nil && !config.Disabled && len(s) == 1 && s != "|" && s[0] > ' ' && s[0] < 0x7f {
		return s[0]
	}
	return separatorDefault
}

// updateClientConfiguration is newClientConfiguration for a configuration that replaces previous,
// which may be nil. If the settings are unchanged, the result keeps the etag of previous.
func updateClientConfiguration(previous *ClientConfiguration, configJSON json.RawMessage, etag uint64) (*ClientConfiguration, error) {
	if previous == nil {
		return newClientConfiguration(configJSON, etag)
	}
	withOldEtag, err := newClientConfiguration(configJSON, previous.Etag)
	if err != nil || withOldEtag == nil || bytes.Equal(withOldEtag.JSON, previous.JSON) {
		return withOldEtag, err
	}
	return newClientConfiguration(configJSON, etag)
}
