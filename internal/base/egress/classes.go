package egress

import (
	"net/netip"
	"slices"
)

// An addrClass is a category of IP addresses. Its value is the description used in error messages.
type addrClass string

const (
	// An ordinary address is a public or private unicast address. No other class is allowed by
	// default.
	ordinary   addrClass = ""
	loopback   addrClass = "loopback"
	linkLocal  addrClass = "a link-local address"
	metadata   addrClass = "the metadata service of a cloud provider"
	notUnicast addrClass = "not the address of a single host"
)

var (
	// metadataServices lists the cloud metadata endpoints that are outside the link-local ranges,
	// for AWS, Google, Alibaba, Azure and Oracle.
	metadataServices = []netip.Addr{
		netip.MustParseAddr("fd00:ec2::254"), netip.MustParseAddr("fd00:ec2::23"), netip.MustParseAddr("fd20:ce::254"),
		netip.MustParseAddr("100.100.100.200"), netip.MustParseAddr("168.63.129.16"), netip.MustParseAddr("192.0.0.192"),
	}
	// thisNetwork is "this network" of RFC 1122. Linux routes 0.0.0.0 to the local machine.
	thisNetwork = netip.MustParsePrefix("0.0.0.0/8")

	// ipv4Embeddings lists the IPv6 ranges that embed an IPv4 address, with the offset of its four
	// bytes.
	ipv4Embeddings = []struct {
		network netip.Prefix
		offset  int
	}{
		{netip.MustParsePrefix("64:ff9b::/96"), 12},    // NAT64, RFC 6052
		{netip.MustParsePrefix("64:ff9b:1::/96"), 12},  // local NAT64, RFC 8215
		{netip.MustParsePrefix("2002::/16"), 2},        // 6to4, RFC 3056
		{netip.MustParsePrefix("::/96"), 12},           // IPv4-compatible, RFC 4291
		{netip.MustParsePrefix("::ffff:0:0:0/96"), 12}, // IPv4-translated, RFC 2765
	}
)

// classify returns the class of addr, which must not be IPv4-mapped or have a zone. An address in
// one of the ipv4Embeddings has the class of the IPv4 address inside it, because a connection to it
// may end up at that address.
func classify(addr netip.Addr) addrClass {
	switch {
	case addr.IsLoopback():
		return loopback
	case addr.IsLinkLocalUnicast():
		return linkLocal
	case slices.Contains(metadataServices, addr):
		return metadata
	case !addr.IsGlobalUnicast(), thisNetwork.Contains(addr): // IsGlobalUnicast is true for private addresses too
		return notUnicast
	}
	for _, c := range ipv4Embeddings {
		if c.network.Contains(addr) {
			return classify(netip.AddrFrom4([4]byte(addr.AsSlice()[c.offset:])))
		}
	}
	return ordinary
}
