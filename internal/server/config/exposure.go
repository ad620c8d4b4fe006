package config

import (
	"fmt"
	"net/netip"
	"slices"
)

// Access specifies from where the server may be reached without authentication. Each level includes
// the lower ones.
type Access uint8

// The levels.
const (
	AccessNone           Access = iota // nowhere
	AccessLocal                        // this machine, through loopback addresses
	AccessPrivateNetwork               // also private and link-local networks
	AccessPublicNetwork                // anywhere
)

// String returns the level as a value of Security.UnsecuredAccessAllowed.
func (a Access) String() string {
	return [...]string{"None", "Local", "PrivateNetwork", "PublicNetwork"}[a]
}

func parseAccess(name string) Access {
	for a := AccessNone; a <= AccessPublicNetwork; a++ {
		if a.String() == name {
			return a
		}
	}
	panic("BUG: unknown access level in the settings table: " + name)
}

// Permits reports whether a allows listening on addr without authentication. An unspecified address
// (0.0.0.0 or ::) covers every present and future network of the machine, so only
// AccessPublicNetwork permits it.
func (a Access) Permits(addr netip.Addr) bool { return requiredAccess(addr) <= a }

// requiredAccess returns the lowest level that permits addr. The ranges are defined in RFC 1122
// 3.2.1.3 and RFC 4291 2.5.3 (loopback), RFC 1918 and RFC 4193 (private), and RFC 3927 and RFC 4291
// 2.5.6 (link-local).
func requiredAccess(addr netip.Addr) Access {
	addr = addr.Unmap() // treat ::ffff:127.0.0.1 as 127.0.0.1
	switch {
	case addr.IsLoopback():
		return AccessLocal
	case addr.IsPrivate() || addr.IsLinkLocalUnicast():
		return AccessPrivateNetwork
	}
	return AccessPublicNetwork
}

// CheckExposure returns an *ExposureError if the server would listen without authentication on an
// address that Security.UnsecuredAccessAllowed does not permit. Addresses that authenticate their
// callers are exempt: https addresses, the TCP addresses of a secured node, and http addresses that
// require an API key.
//
// The lookup function resolves host names. Every address of a name must be permitted. A name that
// cannot be resolved is treated as public, since it could later resolve to anything. The caller
// must also check each bound address with CheckBoundAddress, because a name may resolve differently
// by then.
func CheckExposure(c Config, lookup func(host string) ([]netip.Addr, error)) error {
	check := func(key string, list []Endpoint) error {
		for _, e := range list {
			if err := c.checkEndpoint(key, e, lookup); err != nil {
				return err
			}
		}
		return nil
	}
	if err := check("ServerUrl", c.ServerURLs); err != nil {
		return err
	}
	return check("ServerUrl.Tcp", c.TCPURLs)
}

func (c *Config) checkEndpoint(key string, e Endpoint, lookup func(host string) ([]netip.Addr, error)) error {
	if c.UnsecuredAccess == AccessPublicNetwork || e.IsTLS() || c.plainHTTPNeedsKey() || e.Scheme == "tcp" && c.Secured() {
		return nil
	}
	needed, reason := hostExposure(e.Host, lookup)
	if needed <= c.UnsecuredAccess {
		return nil
	}
	return &ExposureError{
		Key: key, URL: e.String(), Origin: c.Origin(key), Reason: reason, Allowed: c.UnsecuredAccess, Needed: needed,
	}
}

// hostExposure returns the level that host requires, and a description of its exposure for error
// messages.
func hostExposure(host string, lookup func(host string) ([]netip.Addr, error)) (Access, string) {
	if addr, err := netip.ParseAddr(host); err == nil {
		return requiredAccess(addr), describeExposure(addr)
	}
	addrs, err := lookup(host)
	if err != nil {
		return AccessPublicNetwork, fmt.Sprintf("is a name that cannot be resolved (%v), so it may be reachable from anywhere", err)
	}
	if len(addrs) == 0 {
		return AccessPublicNetwork, "is a name without an address, so it may be reachable from anywhere"
	}
	widest := slices.MaxFunc(addrs, func(a, b netip.Addr) int { return int(requiredAccess(a)) - int(requiredAccess(b)) })
	return requiredAccess(widest), fmt.Sprintf("resolves to %s, which %s", widest, describeExposure(widest))
}

func describeExposure(addr netip.Addr) string {
	switch {
	case addr.Unmap().IsUnspecified():
		return "reaches every network of this machine"
	case requiredAccess(addr) == AccessLocal:
		return "is reachable from this machine"
	case requiredAccess(addr) == AccessPrivateNetwork:
		return "is reachable from a private network"
	}
	return "may be reachable from anywhere"
}
