package node

import (
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/rookerydb/rookery/internal/server/config"
)

// exposureWarnInterval is how often the warning about an unauthenticated address is repeated, so
// that it appears in whichever part of the log an operator reads.
const exposureWarnInterval = time.Hour

// checkExposure returns an error if an unauthenticated listener is reachable from a wider network
// than the settings allow. It logs a warning for each allowed listener that other machines can
// reach; on a secured node, it warns about every unauthenticated listener. The warnings are
// repeated periodically until the server closes.
func (n *Node) checkExposure(o Options) error {
	var exposed []config.BoundAddress
	for _, addr := range plainAddresses(o, n.nodeListener) {
		if err := o.Config.CheckBoundAddress(addr); err != nil {
			return err
		}
		if addr.Exposure() > config.AccessLocal || o.Config.Secured() {
			exposed = append(exposed, addr)
		}
	}
	if len(exposed) == 0 || o.Config.Playground.Enabled { // A playground gives no full access.
		return nil
	}
	warnExposed(n.log, exposed)
	go func() {
		ticker := time.NewTicker(exposureWarnInterval)
		defer ticker.Stop()
		for {
			select {
			case <-ticker.C:
				warnExposed(n.log, exposed)
			case <-n.Server.Closing():
				return
			}
		}
	}()
	return nil
}

// plainAddresses returns the addresses on which the node listens without TLS and authentication.
// nodeListener may be nil. It is ignored on a secured node, where it uses TLS.
func plainAddresses(o Options, nodeListener net.Listener) (list []config.BoundAddress) {
	add := func(key, scheme string, l net.Listener) {
		if tcpAddr, ok := l.Addr().(*net.TCPAddr); ok {
			addr := tcpAddr.AddrPort()
			list = append(list, config.BoundAddress{Key: key, Scheme: scheme, Addr: netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port())})
		}
	}
	for i, l := range o.Listeners {
		// Skip an http address that requires an API key. On a secured node, every http address
		// does, unless the settings explicitly allow unauthenticated access.
		if !o.Config.ServerURLs[i].IsTLS() && o.Config.PlainHTTPIsUnauthenticated() {
			add("ServerUrl", "http", l)
		}
	}
	if nodeListener != nil && !o.Config.Secured() {
		add("ServerUrl.Tcp", "tcp", nodeListener)
	}
	return list
}

func warnExposed(log *slog.Logger, exposed []config.BoundAddress) {
	for _, addr := range exposed {
		log.Warn("anyone who reaches this address has full access without authentication: use --secure with https addresses only",
			"url", addr.String(), "reach", addr.Exposure().String())
	}
}
