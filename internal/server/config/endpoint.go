package config

import (
	"net"
	"net/url"
	"strconv"
	"strings"
)

// Endpoint is an address of this server, either to listen on or to advertise.
type Endpoint struct {
	Scheme string // http, https or tcp
	Host   string // host name or IP address, without brackets; empty only until Parse fills it in
	Port   int    // 0 means any free port
}

// Address returns the host and port in the form that net.Listen takes.
func (e Endpoint) Address() string { return net.JoinHostPort(e.Host, strconv.Itoa(e.Port)) }

// String returns the endpoint as a URL without a trailing slash.
func (e Endpoint) String() string { return e.Scheme + "://" + e.Address() }

// parseEndpoint parses scheme://host[:port][/]. A TCP endpoint may also be a bare port. It rejects
// a path, user or query, which make no sense in a listen address.
func parseEndpoint(text string, isTCP bool) (Endpoint, bool) {
	scheme, defaultPort := "http", 80
	if isTCP {
		scheme, defaultPort = "tcp", 0
		if port, ok := parsePort(text); ok {
			return Endpoint{Scheme: scheme, Port: port}, true
		}
	}
	u, err := url.Parse(text)
	if err == nil && !isTCP && u.Scheme == "https" {
		scheme, defaultPort = "https", 443
	}
	if err != nil || !strings.EqualFold(u.Scheme, scheme) || u.Hostname() == "" || u.User != nil ||
		(u.Path != "" && u.Path != "/") || u.RawQuery != "" || u.Fragment != "" || u.ForceQuery {
		return Endpoint{}, false
	}
	e := Endpoint{Scheme: scheme, Host: u.Hostname(), Port: defaultPort}
	if u.Port() != "" {
		port, ok := parsePort(u.Port())
		if !ok {
			return Endpoint{}, false
		}
		e.Port = port
	}
	return e, true
}

func parsePort(text string) (int, bool) {
	n, err := strconv.ParseUint(text, 10, 16)
	return int(n), err == nil
}

// completeTCP adds a default TCP endpoint if there is none. TCP endpoints without a host get the
// host of the first HTTP endpoint. It returns an error if there is no HTTP endpoint.
func (c *Config) completeTCP() error {
	if len(c.ServerURLs) == 0 { // the value consisted only of separators
		return &InvalidSettingError{Key: "ServerUrl", Value: ";", Origin: c.Origin("ServerUrl"), Want: "at least one URL"}
	}
	host := c.ServerURLs[0].Host
	if len(c.TCPURLs) == 0 {
		c.TCPURLs = []Endpoint{{Scheme: "tcp"}}
	}
	for i := range c.TCPURLs {
		if c.TCPURLs[i].Host == "" {
			c.TCPURLs[i].Host = host
		}
	}
	return nil
}

// SharesTLSPort reports whether the node serves other nodes and TCP subscription workers on its
// https port instead of a dedicated port.
func (c Config) SharesTLSPort() bool {
	return c.Secured() && c.Origin("ServerUrl.Tcp").Source == Default
}
