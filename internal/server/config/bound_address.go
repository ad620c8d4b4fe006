package config

import "net/netip"

// BoundAddress is an address on which a node listens without TLS and authentication.
type BoundAddress struct {
	Key    string // key of the setting that the address came from
	Scheme string
	Addr   netip.AddrPort
}

func (b BoundAddress) String() string { return b.Scheme + "://" + b.Addr.String() }

// Exposure returns the lowest Access level that permits listening on b, which indicates where b can
// be reached from.
func (b BoundAddress) Exposure() Access { return requiredAccess(b.Addr.Addr()) }

// CheckBoundAddress is like CheckExposure, for an address that has been bound. The host name may
// have resolved to a different address during the earlier check.
func (c Config) CheckBoundAddress(b BoundAddress) error {
	if c.UnsecuredAccess.Permits(b.Addr.Addr()) {
		return nil
	}
	return &ExposureError{
		Key: b.Key, URL: b.String(), Origin: c.Origin(b.Key), Reason: describeExposure(b.Addr.Addr()),
		Allowed: c.UnsecuredAccess, Needed: b.Exposure(),
	}
}
