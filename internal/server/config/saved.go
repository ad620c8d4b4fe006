package config

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// addSaved adds the settings that the setup page has saved at path, except for the settings to which
// another source has given a value.
func (p *parser) addSaved(path string, readFile func(string) ([]byte, error)) error {
	if p.value("RunInMemory").flag {
		return fault.Errorf(fault.Invalid, "setting RunInMemory is refused: %s belongs to a server that keeps "+
			"its data on disk: remove the setting, or choose another DataDir", path)
	}
	list, err := readSettingsFile(path, readFile)
	if err != nil {
		return err
	}
	saved := parser{table: p.table, values: map[string]rawSetting{}}
	saved.addAll(list)
	if p.hasValue("ServerUrl") {
		saved.movePublicURL(p.value("ServerUrl").endpoints)
	}
	for _, raw := range list {
		if saved.err == nil && !p.hasValue(raw.key) {
			saved.err = p.add(saved.values[unicode15.ToLower(raw.key)])
		}
	}
	return saved.err
}

func (p *parser) hasValue(key string) bool { return p.values[unicode15.ToLower(key)].text != "" }

// movePublicURL gives PublicServerUrl the scheme and port of the addresses that override ServerUrl,
// so that the node does not announce a port on which it no longer listens. A public URL that had
// its own scheme or port belongs to a proxy, and is not changed.
func (p *parser) movePublicURL(overrides []Endpoint) {
	public := mainEndpoint(p.value("PublicServerUrl").endpoints)
	from := mainEndpoint(p.value("ServerUrl").endpoints)
	if public.Host == "" || public.Scheme != from.Scheme || public.Port != from.Port {
		return
	}
	raw := p.values["publicserverurl"]
	raw.text = "" // With port 0, only the bound address is correct.
	if to := mainEndpoint(overrides); to.Port != 0 {
		to.Host = public.Host
		raw.text = to.String()
	}
	p.values["publicserverurl"] = raw
}

// mainEndpoint returns the first endpoint with TLS, or else the first one, or else the zero value.
func mainEndpoint(endpoints []Endpoint) Endpoint {
	if len(endpoints) == 0 {
		return Endpoint{}
	}
	return endpoints[max(0, slices.IndexFunc(endpoints, Endpoint.IsTLS))]
}
