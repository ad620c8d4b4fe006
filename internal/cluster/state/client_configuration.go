package state

import (
	"bytes"
	"encoding/json"
	"strconv"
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
