package launch

import (
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"unicode"

	"github.com/rookerydb/rookery/internal/server/config"
)

// certificateHosts returns the names and addresses at which a secured node can be reached, and
// which its certificate must therefore cover. It returns nil if the node is not secured.
//
// A wildcard address such as 0.0.0.0 is replaced with the addresses of this machine. The name "*"
// and names that are not ASCII are skipped.
func certificateHosts(cfg config.Config) []string {
	if !cfg.Secured() {
		return nil
	}
	hosts := []string{"localhost", "127.0.0.1", "::1"}
	hostname, _ := os.Hostname() // Ignore the error: the node is reachable even without a host name.
	for _, name := range append(cfg.HostNames(), hostname) {
		switch addr, err := netip.ParseAddr(name); {
		case err == nil && addr.IsUnspecified():
			hosts = append(hosts, machineAddresses()...)
		case err == nil:
			hosts = append(hosts, addr.WithZone("").Unmap().String())
		case name != "" && name != "*" && !strings.ContainsFunc(name, func(c rune) bool { return c > unicode.MaxASCII }):
			hosts = append(hosts, strings.ToLower(strings.TrimSuffix(name, ".")))
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// machineAddresses returns the addresses at which other machines may reach this one, IPv4 first.
func machineAddresses() []string {
	var v4, v6 []string
	addrs, _ := net.InterfaceAddrs() // Ignore the error: without addresses, the node is still reachable by name.
	for _, a := range addrs {
		switch network, ok := a.(*net.IPNet); {
		case !ok || !network.IP.IsGlobalUnicast():
		case network.IP.To4() != nil:
			v4 = append(v4, network.IP.String())
		default:
			v6 = append(v6, network.IP.String())
		}
	}
	return append(v4, v6...)
}
