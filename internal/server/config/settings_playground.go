package config

import (
	"net/netip"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Playground holds the settings of a public demo server.
type Playground struct {
	Enabled           bool
	ResetInterval     time.Duration
	DatabasesMax      int
	DatabaseBytesMax  int64 // all files of one database
	BodyBytesMax      int64 // before and after decompression
	RequestsPerSecond int   // for each client address
	QueryTimeMax      time.Duration
	TrustedProxies    []netip.Prefix
}

const trustedProxiesKey = "Playground.TrustedProxies"

func playgroundSettings() []Setting {
	return []Setting{
		{
			Key: "Playground.Enabled", IfMisconfigured: Local, Type: Bool, Default: "false",
			Doc: "Run a public [playground](../operate/deploy.md#playground), which erases its data regularly. " +
				"`rookery serve --playground` sets it.",
			store: func(c *Config, v value) { c.Playground.Enabled = v.flag },
		},
		{
			Key: "Playground.ResetInSec", IfMisconfigured: Local, Type: Int, Unit: Seconds, Default: "3600", Min: 1, Max: 604_800,
			Doc:   "Time between two resets of a playground.",
			store: func(c *Config, v value) { c.Playground.ResetInterval = v.duration() },
		},
		{
			Key: "Playground.MaxDatabases", IfMisconfigured: Local, Type: Int, Default: "20", Min: 1, Max: 1000,
			Doc:   "Maximum number of databases in a playground, including Northwind.",
			store: func(c *Config, v value) { c.Playground.DatabasesMax = int(v.number) },
		},
		{
			Key: "Playground.MaxDatabaseSizeInMb", IfMisconfigured: Local, Type: Int, Unit: Mebibytes, Default: "50",
			Min: 16, Max: 1 << 16,
			Doc:   "Maximum size of a database in a playground, with its indexes and journals.",
			store: func(c *Config, v value) { c.Playground.DatabaseBytesMax = v.scaled },
		},
		{
			Key: "Playground.MaxBodySizeInKb", IfMisconfigured: Local, Type: Int, Unit: Kibibytes, Default: "1024",
			Min: 1, Max: 16 << 10,
			Doc:   "Maximum size of a request body in a playground, before and after decompression.",
			store: func(c *Config, v value) { c.Playground.BodyBytesMax = v.scaled },
		},
		{
			Key: "Playground.MaxRequestsPerSec", IfMisconfigured: Local, Type: Int, Default: "20", Min: 1, Max: 100_000,
			Doc:   "Requests per second that a playground accepts from one address. A burst may have five times as many.",
			store: func(c *Config, v value) { c.Playground.RequestsPerSecond = int(v.number) },
		},
		{
			Key: "Playground.MaxQueryTimeInSec", IfMisconfigured: Local, Type: Int, Unit: Seconds, Default: "5", Min: 1, Max: 600,
			Doc:   "Maximum run time of a query, or of any other request or operation, in a playground.",
			store: func(c *Config, v value) { c.Playground.QueryTimeMax = v.duration() },
		},
		{
			Key: trustedProxiesKey, IfMisconfigured: Local, Type: Text,
			Doc: "IP addresses and networks of the reverse proxies in front of a playground, separated by `;`. " +
				"Only they may name the client in `X-Forwarded-For`.",
			store: func(*Config, value) {}, // parsed by completePlayground, which can return an error
		},
	}
}

// completePlayground parses the trusted proxies, and rejects settings that contradict a playground.
// It also rejects a playground's limits on an ordinary server, which would not enforce them.
func (c *Config) completePlayground() error {
	if !c.Playground.Enabled {
		for _, s := range playgroundSettings()[1:] {
			if c.Origin(s.Key).Source != Default {
				return c.refusedError(s.Key, "it applies only to a playground: add --playground, or remove the setting")
			}
		}
		return nil
	}
	if c.Secured() || c.Production {
		return c.refusedError("Playground.Enabled",
			"a playground has no authentication and erases its data: for TLS, put a reverse proxy in front of it")
	}
	for _, key := range []string{"Cluster.Join", "Cluster.Seeds", "ServerUrl.Tcp", "PublicServerUrl.Tcp"} {
		if c.byKey[unicode15.ToLower(key)].Value != "" {
			return c.refusedError(key, "a playground is a single node without a TCP port")
		}
	}
	if key := "Monitoring.OpenTelemetry.Enabled"; strings.EqualFold(c.byKey[unicode15.ToLower(key)].Value, "true") {
		return c.refusedError(key, "a playground makes no outgoing connections")
	}
	for text := range strings.SplitSeq(c.byKey[unicode15.ToLower(trustedProxiesKey)].Value, ";") {
		if text = strings.TrimSpace(text); text == "" {
			continue
		}
		network, err := netip.ParsePrefix(text)
		if addr, addrErr := netip.ParseAddr(text); addrErr == nil {
			network = netip.PrefixFrom(addr.Unmap(), addr.Unmap().BitLen())
		} else if err != nil {
			return c.refusedError(trustedProxiesKey, "expected IP addresses, or networks such as 10.0.0.0/8")
		}
		c.Playground.TrustedProxies = append(c.Playground.TrustedProxies, network)
	}
	return nil
}
