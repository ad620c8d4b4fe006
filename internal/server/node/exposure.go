package node

import (
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/rookerydb/rookery/internal/server/config"
)

// warnEvery repeats the warning, so that it is in whatever part of the log somebody reads.
const warnEvery = time.Hour

// guardExposure refuses listeners without authentication that reach further than the settings allow. Of those that reach beyond this machine, and of
// all on a secured node, it warns now and until the server closes.
func (n *Node) guardExposure(o Options) error {
	var open []config.Bound
	for _, b := range plainAddresses(o, n.nodes) {
		if err := o.Config.CheckBound(b); err != nil {
			return err
		}
		if b.Reach() > config.AccessLocal || o.Config.Secured() {
			open = append(open, b)
		}
	}
	if len(open) == 0 {
		return nil
	}
	warnOpen(n.log, open)
	go func() {
		tick := time.NewTicker(warnEvery)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				warnOpen(n.log, open)
			case <-n.Server.Closing():
				return
			}
		}
	}()
	return nil
}

// plainAddresses returns where the node listens without TLS. nodes may be nil; on a secured node it has TLS.
func plainAddresses(o Options, nodes net.Listener) (list []config.Bound) {
	add := func(key, scheme string, l net.Listener) {
		if at, ok := l.Addr().(*net.TCPAddr); ok {
			addr := at.AddrPort()
			list = append(list, config.Bound{Key: key, Scheme: scheme, Addr: netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port())})
		}
	}
	for i, l := range o.Listeners {
		if !o.Config.ServerURLs[i].IsTLS() && o.Config.PlainIsOpen() { // else it asks for a key
			add("ServerUrl", "http", l)
		}
	}
	if nodes != nil && !o.Config.Secured() {
		add("ServerUrl.Tcp", "tcp", nodes)
	}
	return list
}

func warnOpen(log *slog.Logger, open []config.Bound) {
	for _, b := range open {
		log.Warn("anyone who reaches this address has full access without authentication: use --secure with https addresses only",
			"url", b.String(), "reach", b.Reach().String())
	}
}
