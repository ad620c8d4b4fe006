package main

import (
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

	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/listen"
	"github.com/rookerydb/rookery/internal/server/logbook"
	"github.com/rookerydb/rookery/internal/server/mistake"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/tasks/backup/target/remote"
	"github.com/rookerydb/rookery/internal/tasks/etl/drivers"
	"github.com/rookerydb/rookery/studio"
)

// listening is a node on the addresses of its settings: what serve and demo have in common.
type listening struct {
	*node.Node
	url string // by which clients reach it
}

// startNode binds the addresses, opens the data and serves. The caller must call Stop, also when stop is called: a client wants the process to end. stop may be nil.
func startNode(cfg config.Config, logs *logbook.Book, stop func()) (*listening, error) {
	return startNodeOn(cfg, logs, stop, nil)
}

// startNodeOn is startNode for the demo, whose rig puts faults between a node and its disk and network. Everybody else has none.
func startNodeOn(cfg config.Config, logs *logbook.Book, stop func(), rig func(*node.Options)) (*listening, error) {
	log := slog.New(logs)
	if err := config.CheckExposure(cfg, lookupHost); err != nil {
		return nil, err
	}
	listeners, err := listenAll(cfg, log)
	if err != nil {
		return nil, err
	}
	url := reachableURL(cfg, listeners[0].Addr())
	options := node.Options{
		Config: cfg, Logger: log, Logs: logs, Version: version, URL: url, Listeners: listeners, Machine: lookAtMachine(cfg, log),
		Studio: studio.Handler(), ListenNodes: func(last string) (net.Listener, string, error) { return listenNodes(cfg, last) },
		Stop: stop, Hosts: certificateHosts(cfg), OpenTarget: remote.Connect, Drivers: drivers.All(), Consumers: drivers.Consumers(),
	}
	if rig != nil {
		rig(&options)
	}
	n, err := node.Start(options)
	if err != nil {
		return nil, err
	}
	return &listening{Node: n, url: url}, nil
}

// lookupHost resolves a host name, to see whom an address would be open to.
func lookupHost(host string) ([]netip.Addr, error) {
	if listen.IsLocalhost(host) {
		return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}, nil
	}
	return net.DefaultResolver.LookupNetIP(context.Background(), "ip", host)
}

// listenAll binds every endpoint, or none.
func listenAll(cfg config.Config, log *slog.Logger) ([]net.Listener, error) {
	var listeners []net.Listener
	for _, e := range cfg.ServerURLs {
		l, err := listen.TCP(e.Address())
		if listen.IsTaken(err) {
			err = mistake.PortTaken.Errorf("address already in use")
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("bind %s: %w", e, err), node.CloseAll(listeners))
		}
		// People type localhost for the default address, and many clients try ::1 first. An address that somebody has set means only itself.
		if cfg.Origin("ServerUrl").Source == config.Default && e.Host == "127.0.0.1" {
			if l, err = listen.WithIPv6(l); err != nil {
				log.Warn("another program has this port on ::1: use 127.0.0.1 instead of localhost", "url", e.String())
			}
		}
		listeners = append(listeners, l)
	}
	return listeners, nil
}

// defaultAddress is the default of ServerUrl.
const defaultAddress = "http://127.0.0.1:8080"

// demoServerURL returns the setting for an address of the demo. It leaves the default unset, which then answers on ::1 as well.
func demoServerURL(address string) string {
	if address == defaultAddress {
		address = ""
	}
	return "--ServerUrl=" + address
}

// listenNodes binds the address for other nodes: that of the settings, else a port of the first HTTP address, the one of last time if it is free.
func listenNodes(cfg config.Config, last string) (net.Listener, string, error) {
	e := cfg.ServerURLs[0]
	e.Port = 0
	if len(cfg.TCPURLs) > 0 {
		e = cfg.TCPURLs[0]
	}
	var l net.Listener
	var err error
	if _, port, split := net.SplitHostPort(last); split == nil && e.Port == 0 {
		l, err = listen.TCP(net.JoinHostPort(e.Host, port))
	}
	if l == nil || err != nil {
		l, err = listen.TCP(e.Address())
	}
	if err != nil {
		return nil, "", fmt.Errorf("bind %s for other nodes: %w", e.Address(), err)
	}
	if u, err := url.Parse(cfg.PublicTCPURL); err == nil && u.Host != "" {
		return l, u.Host, nil
	}
	host := e.Host
	if addr, err := netip.ParseAddr(host); err == nil && addr.IsUnspecified() {
		if u, err := url.Parse(reachableURL(cfg, l.Addr())); err == nil {
			host = u.Hostname()
		}
	}
	return l, net.JoinHostPort(host, strconv.Itoa(l.Addr().(*net.TCPAddr).Port)), nil
}

// reachableURL is the address that clients are told: the public one if set, else the first one bound with its real port.
func reachableURL(cfg config.Config, bound net.Addr) string {
	if cfg.PublicURL != "" {
		return strings.TrimRight(cfg.PublicURL, "/")
	}
	e := cfg.ServerURLs[0]
	if tcp, ok := bound.(*net.TCPAddr); ok {
		e.Port = tcp.Port
	}
	if addr, err := netip.ParseAddr(e.Host); err == nil && addr.IsUnspecified() {
		e.Host = "127.0.0.1"
		if own := machineAddresses(); e.IsTLS() && len(own) > 0 {
			e.Host = own[0]
		}
	}
	return e.String()
}

// newLogs writes text lines to w at the level that Logs.Mode asks for, which may change while the node runs.
func newLogs(w io.Writer, cfg config.Config) *logbook.Book {
	level, _ := logbook.LevelOf(cfg.Logs.Mode.String()) // config knows no other modes
	return logbook.New(slog.NewTextHandler(w, nil), level)
}
