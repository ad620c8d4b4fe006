package config

import (
	"net/url"
	"slices"
)

// HostNames returns the names by which the settings let clients address the server: AllowedHosts,
// and the hosts of its listen addresses and public URLs. They are returned exactly as written. The
// name "*" matches every name.
func (c Config) HostNames() []string {
	names := slices.Clone(c.AllowedHosts)
	for _, e := range slices.Concat(c.ServerURLs, c.TCPURLs) {
		names = append(names, e.Host)
	}
	for _, text := range []string{c.PublicURL, c.PublicTCPURL} {
		if u, err := url.Parse(text); err == nil && u.Hostname() != "" {
			names = append(names, u.Hostname())
		}
	}
	return names
}
