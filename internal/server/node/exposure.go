package node

import (
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/rookerydb/rookery/internal/server/config"
)

// exposureWarnInterval is how often the warning is repeated, so that it appears in whichever part
// of the log an operator reads.
const exposureWarnInterval = time.Hour

// checkExposure returns an error if an unauthenticated listener is reachable from a wider network
// than the settings allow. It logs a warning for each allowed listener that other machines can
// reach; on a secured node, it warns about every unauthenticated listener. The warnings are
// repeated periodically until the server closes.
func (n *Node) checkExposure(o Options) error {
	var open []config.BoundAddress
	for _, b := range plainAddresses(o, n.nodeListener) {
		if err := o.Config.CheckBound(b); err != nil {
			return err
		}
		if b.Exposure() > config.AccessLocal || o.Config.Secured() {
			open = append(open, b)
		}
	}
	if len(open) == 0 {
		return nil
	}
	warnExposed(n.log, open)
	go func() {
		tick := time.NewTicker(exposureWarnInterval)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				warnExposed(n.log, open)
			case <-n.Server.Closing():
				return
			}
		}
	}()
	return nil
}

// plainAddresses returns the addresses on which the node listens without TLS and authentication.
// nodeListener may be nil. It is ignored on a secured node, where it uses TLS.
func plainAddresses(o Options, nodes net.Listener) (list []config.BoundAddress) {
	add := func(key, scheme string, l net.Listener) {
		if at, ok := l.Addr().(*net.TCPAddr); ok {
			addr := at.AddrPort()
			list = append(list, config.BoundAddress{Key: key, Scheme: scheme, Addr: netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port())})
		}
	}
	for i, l := range o.Listeners {
		// otherwise the address requires an API key
		if !o.Config.ServerURLs[i].IsTLS() && o.Config.PlainHTTPIsOpen() {
			add("ServerUrl", "http", l)
		}
	}
	if nodes != nil && !o.Config.Secured() {
		add("ServerUrl.Tcp", "tcp", nodes)
	}
	return list
}

func warnExposed(log *slog.Logger, open []config.BoundAddress) {
	for _, b := range open {
		log.Warn("anyone who reaches this address has full access without authentication: use --secure with https addresses only",
			"url", b.String(), "reach", b.Exposure().String())
	}
}
