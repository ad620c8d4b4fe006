package config

import "net/netip"

// Bound is an address on which a node listens without TLS and authentication.
type Bound struct {
	Key    string // of its setting
	Scheme string
	Addr   netip.AddrPort
}

func (b Bound) String() string { return b.Scheme + "://" + b.Addr.String() }

// Reach says from where b can be reached.
func (b Bound) Reach() Access { return neededFor(b.Addr.Addr()) }

// CheckBound is CheckExposure for an address that is bound: a host name may have resolved to something else when it was checked.
func (c Config) CheckBound(b Bound) error {
	if c.UnsecuredAccess.Permits(b.Addr.Addr()) {
		return nil
	}
	return &ExposureError{Key: b.Key, URL: b.String(), Origin: c.Origin(b.Key), Reason: reasonOf(b.Addr.Addr()), Allowed: c.UnsecuredAccess, Needed: b.Reach()}
}
