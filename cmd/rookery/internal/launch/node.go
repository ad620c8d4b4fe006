package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/release"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/listen"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/tasks/etl/drivers"
	"github.com/rookerydb/rookery/internal/tasks/objstore/remote"
	"github.com/rookerydb/rookery/studio"
)

// Node is a running node that listens on the addresses of its settings.
type Node struct {
	*node.Node
	URL string // the address at which clients reach the node
}

// Options configure [Start].
type Options struct {
	Config config.Config
	Logs   *logbuffer.Handler

	// Version is the version that the node reports. The default is release.Version().
	Version string

	// RequestStop is called when a client asks the process to exit. It may be nil.
	RequestStop func()

	// Customize, if not nil, can change the node's options just before the node starts. The demo
	// uses it to inject disk and network faults.
	Customize func(*node.Options)
}

// Start binds the addresses, opens the data and starts serving. The caller must call Stop on the
// result, even after Options.RequestStop was called.
func Start(opts Options) (*Node, error) {
	cfg := opts.Config
	log := slog.New(opts.Logs)
	if err := config.CheckExposure(cfg, lookupHost); err != nil {
		return nil, err
	}
	listeners, err := listenAll(cfg, log)
	if err != nil {
		return nil, err
	}
	url := advertisedURL(cfg, listeners[0].Addr())
	options := node.Options{
		Config:    cfg,
		Logger:    log,
		Logs:      opts.Logs,
		Version:   cmp.Or(opts.Version, release.Version()),
		URL:       url,
		Listeners: listeners,
		Machine:   applyMemoryLimit(cfg, log),
		Studio:    studio.Handler(),
		ListenNodes: func(previousAddress string) (net.Listener, string, error) {
			return listenForPeers(cfg, previousAddress)
		},
		Stop:       opts.RequestStop,
		Hosts:      certificateHosts(cfg),
		OpenTarget: remote.Connect,
		Drivers:    drivers.All(),
		Consumers:  drivers.Consumers(),
	}
	if opts.Customize != nil {
		opts.Customize(&options)
	}
	injectFaults(&options)
	n, err := node.Start(options)
	if err != nil {
		return nil, err
	}
	return &Node{Node: n, URL: url}, nil
}

// lookupHost resolves a host name, so that [config.CheckExposure] can determine how widely an
// address is exposed.
func lookupHost(host string) ([]netip.Addr, error) {
	if listen.IsLocalhost(host) {
		return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}, nil
	}
	return net.DefaultResolver.LookupNetIP(context.Background(), "ip", host)
}

// listenAll binds all server URLs. If one fails, it closes the others.
func listenAll(cfg config.Config, log *slog.Logger) ([]net.Listener, error) {
	var listeners []net.Listener
	for _, endpoint := range cfg.ServerURLs {
		l, err := listen.TCP(endpoint.Address())
		if listen.IsAddrInUse(err) {
			err = errcode.PortInUse.Errorf("address already in use")
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("bind %s: %w", endpoint, err), node.CloseAll(listeners))
		}
		// Also listen on ::1 for the default address: users type localhost, and many clients try
		// ::1 first. An address that was set explicitly is bound exactly as given.
		if cfg.Origin("ServerUrl").Source == config.Default && endpoint.Host == "127.0.0.1" {
			if l, err = listen.WithIPv6(l); err != nil {
				log.Warn("another program is using this port on ::1: use 127.0.0.1 instead of localhost", "url", endpoint.String())
			}
		}
		listeners = append(listeners, l)
	}
	return listeners, nil
}

// DefaultAddress is the default of the setting ServerUrl.
const DefaultAddress = "http://127.0.0.1:8080"

// ServerURLSetting returns the command-line setting that makes a node listen on address. For
// [DefaultAddress] it leaves the value empty, which selects the default. Only then does the node
// also listen on ::1 (see listenAll).
func ServerURLSetting(address string) string {
	if address == DefaultAddress {
		address = ""
	}
	return "--ServerUrl=" + address
}

// listenForPeers binds the address for connections from other nodes, and returns the listener and
// the address to advertise. It binds the configured TCP URL, or else the host of the first server
// URL. If no port is configured, it prefers the port of previousAddress, the address of the
// previous run, and falls back to any free port.
//
// The address to advertise is the public TCP URL if that is set. Otherwise it is the bound address,
// with the host from advertisedURL in place of a wildcard such as 0.0.0.0.
func listenForPeers(cfg config.Config, previousAddress string) (net.Listener, string, error) {
	endpoint := cfg.ServerURLs[0]
	endpoint.Port = 0
	if len(cfg.TCPURLs) > 0 {
		endpoint = cfg.TCPURLs[0]
	}
	var l net.Listener
	var err error
	if _, port, splitErr := net.SplitHostPort(previousAddress); splitErr == nil && endpoint.Port == 0 {
		l, err = listen.TCP(net.JoinHostPort(endpoint.Host, port))
	}
	if l == nil || err != nil {
		l, err = listen.TCP(endpoint.Address())
	}
	if err != nil {
		return nil, "", fmt.Errorf("bind %s for other nodes: %w", endpoint.Address(), err)
	}
	if u, err := url.Parse(cfg.PublicTCPURL); err == nil && u.Host != "" {
		return l, u.Host, nil
	}
	host := endpoint.Host
	if addr, err := netip.ParseAddr(host); err == nil && addr.IsUnspecified() {
		if u, err := url.Parse(advertisedURL(cfg, l.Addr())); err == nil {
			host = u.Hostname()
		}
	}
	return l, net.JoinHostPort(host, strconv.Itoa(l.Addr().(*net.TCPAddr).Port)), nil
}

// advertisedURL returns the URL that the node gives to clients: the public URL if it is set, and
// otherwise the first server URL with the port that was actually bound.
//
// Clients cannot connect to a wildcard host such as 0.0.0.0. For an https URL, it is replaced with
// the first of machineAddresses, if there is one, and in all other cases with 127.0.0.1.
func advertisedURL(cfg config.Config, bound net.Addr) string {
	if cfg.PublicURL != "" {
		return strings.TrimRight(cfg.PublicURL, "/")
	}
	endpoint := cfg.ServerURLs[0]
	if tcp, ok := bound.(*net.TCPAddr); ok {
		endpoint.Port = tcp.Port
	}
	if addr, err := netip.ParseAddr(endpoint.Host); err == nil && addr.IsUnspecified() {
		endpoint.Host = "127.0.0.1"
		if addrs := machineAddresses(); endpoint.IsTLS() && len(addrs) > 0 {
			endpoint.Host = addrs[0]
		}
	}
	return endpoint.String()
}

// NewLogs returns a log that writes to w in the format Logs.Format. Its initial level comes from
// Logs.Mode, and can change while the node runs.
func NewLogs(w io.Writer, cfg config.Config) *logbuffer.Handler {
	level, _ := logbuffer.ParseMode(cfg.Logs.Mode.String()) // Package config accepts only valid modes.
	if cfg.Logs.JSON {
		return logbuffer.New(slog.NewJSONHandler(w, &slog.HandlerOptions{ReplaceAttr: formatStringer}), level)
	}
	return logbuffer.New(slog.NewTextHandler(w, nil), level)
}

// formatStringer gives durations and enumerations the same values in JSON as in text, instead of
// bare numbers.
func formatStringer(_ []string, a slog.Attr) slog.Attr {
	if _, ok := a.Value.Any().(fmt.Stringer); ok && a.Value.Kind() != slog.KindTime {
		return slog.String(a.Key, a.Value.String())
	}
	return a
}

// TokenSetting is the command-line setting with which a node joins a secured cluster. A join token
// follows it. The flag --token of "rookery serve" is short for it.
const TokenSetting = "--Cluster.Token="
