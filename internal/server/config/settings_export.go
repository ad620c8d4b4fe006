package config

import (
	"cmp"
	"math"
	"net/netip"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Export holds the settings for scrapers of metrics.
type Export struct {
	TokenFile string // empty if there is none
	SeriesMax int
}

// SNMP holds the settings of the SNMP agent. Parse does not validate them, because earlier releases
// accepted any value; see Config.SNMPAddress.
type SNMP struct {
	Enabled  bool
	Address  string
	Port     uint16
	Root     string
	Versions string

	Community string

	User                             string
	AuthProtocol, AuthPassword       string // AuthPassword defaults to Community
	PrivacyProtocol, PrivacyPassword string
	SkipTimeWindow                   bool
}

// snmpDefaultCredential is RavenDB's default for the community, the user and the passwords.
const snmpDefaultCredential = "ravendb"

func exportSettings() []Setting {
	return []Setting{
		{
			Key: "Monitoring.TokenFile", IfMisconfigured: Local, Type: Text,
			Doc: "File with bearer tokens, one on each line, that give access to the metrics and health of a " +
				"secured server. Changes to the file need no restart.",
			store: func(c *Config, v value) { c.Export.TokenFile = v.text },
		},
		{
			Key: "Monitoring.MaxSeries", IfMisconfigured: Local, Type: Int, Default: "20000", Min: 1, Max: math.MaxInt32,
			Doc:   "Number of exported series above which the series of indexes, and then of tasks, are omitted.",
			store: func(c *Config, v value) { c.Export.SeriesMax = int(v.number) },
		},
		{
			Key: "Monitoring.Snmp.Enabled", IfMisconfigured: Local, Type: Bool, Default: "false", lenient: true,
			Doc:   "Run a read-only SNMP agent.",
			store: func(c *Config, v value) { c.SNMP.Enabled = v.flag },
		},
		{
			Key: "Monitoring.Snmp.Address", IfMisconfigured: Local, Type: Text, Default: "127.0.0.1",
			Doc:   "IP address of the SNMP agent. If it is set, a wrong SNMP setting or a busy port stops the server.",
			store: func(c *Config, v value) { c.SNMP.Address = v.text },
		},
		{
			Key: "Monitoring.Snmp.Port", IfMisconfigured: Local, Type: Int, Default: "161", Max: math.MaxUint16, lenient: true,
			Doc:   "UDP port of the SNMP agent. Port 0 takes a free port.",
			store: func(c *Config, v value) { c.SNMP.Port = uint16(v.number) },
		},
		{
			Key: "Monitoring.Snmp.Root", IfMisconfigured: Local, Type: Text, Default: "1.3.6.1.4.1.8072.9999.9999",
			Doc:   "OID below which the agent lists alerts.",
			store: func(c *Config, v value) { c.SNMP.Root = v.text },
		},
		{
			Key: "Monitoring.Snmp.SupportedVersions", IfMisconfigured: Local, Type: Text, Default: "V2C;V3",
			Doc:   "SNMP versions, separated by `;`: `V2C`, `V3`.",
			store: func(c *Config, v value) { c.SNMP.Versions = v.text },
		},
		{
			Key: "Monitoring.Snmp.Community", IfMisconfigured: Local, Type: Secret, Default: snmpDefaultCredential,
			Doc:   "Community for SNMPv2c.",
			store: func(c *Config, v value) { c.SNMP.Community = v.text },
		},
		{
			Key: "Monitoring.Snmp.AuthenticationUser", IfMisconfigured: Local, Type: Text, Default: snmpDefaultCredential,
			Doc:   "User for SNMPv3.",
			store: func(c *Config, v value) { c.SNMP.User = v.text },
		},
		{
			Key: "Monitoring.Snmp.AuthenticationProtocol", IfMisconfigured: Local, Type: Text, Default: "SHA1",
			Doc:   "Authentication for SNMPv3: `MD5`, `SHA1`, `SHA224`, `SHA256`, `SHA384` or `SHA512`.",
			store: func(c *Config, v value) { c.SNMP.AuthProtocol = v.text },
		},
		{
			Key: "Monitoring.Snmp.AuthenticationPassword", IfMisconfigured: Local, Type: Secret,
			Doc:   "Authentication password for SNMPv3. Default: the community.",
			store: func(c *Config, v value) { c.SNMP.AuthPassword = cmp.Or(v.text, c.SNMP.Community) },
		},
		{
			Key: "Monitoring.Snmp.PrivacyProtocol", IfMisconfigured: Local, Type: Text, Default: "None",
			Doc:   "Encryption that SNMPv3 requires: `None`, `DES`, `AES`, `AES192` or `AES256`.",
			store: func(c *Config, v value) { c.SNMP.PrivacyProtocol = v.text },
		},
		{
			Key: "Monitoring.Snmp.PrivacyPassword", IfMisconfigured: Local, Type: Secret, Default: snmpDefaultCredential,
			Doc:   "Encryption password for SNMPv3.",
			store: func(c *Config, v value) { c.SNMP.PrivacyPassword = v.text },
		},
		{
			Key: "Monitoring.Snmp.DisableTimeWindowChecks", IfMisconfigured: Local, Type: Bool, Default: "false", lenient: true,
			Doc:   "Accept SNMPv3 requests of any age. A recorded request can then be replayed at any time.",
			store: func(c *Config, v value) { c.SNMP.SkipTimeWindow = v.flag },
		},
	}
}

// SNMPVersions reports which SNMP versions are enabled. It returns an error if there is none, or an
// unknown one.
func (c *Config) SNMPVersions() (v2c, v3 bool, err error) {
	for name := range strings.SplitSeq(strings.Trim(c.SNMP.Versions, "; "), ";") {
		switch unicode15.ToUpper(strings.TrimSpace(name)) {
		case "V2C":
			v2c = true
		case "V3":
			v3 = true
		default:
			return false, false, c.refusedError("Monitoring.Snmp.SupportedVersions", "expected V2C, V3 or V2C;V3")
		}
	}
	return v2c, v3, nil
}

// SNMPAddress returns the address of the SNMP agent. It returns an error if other machines could
// reach the agent with default credentials, or with SNMPv2c where
// Security.UnsecuredAccessAllowed does not permit that.
func (c *Config) SNMPAddress() (netip.AddrPort, error) {
	const key = "Monitoring.Snmp.Address"
	addr, err := netip.ParseAddr(c.SNMP.Address)
	if err != nil {
		return netip.AddrPort{}, c.refusedError(key, "expected an IP address without a port")
	}
	v2c, v3, err := c.SNMPVersions()
	if err != nil {
		return netip.AddrPort{}, err
	}
	const isPublic = "default credentials are public: set Monitoring.Snmp."
	var problem string
	switch {
	case requiredAccess(addr) == AccessLocal:
	case v2c && !c.UnsecuredAccess.Permits(addr):
		problem = "SNMPv2c sends its community unencrypted: set Monitoring.Snmp.SupportedVersions=V3, or, if that " +
			"network is protected by other means, Security.UnsecuredAccessAllowed=" + requiredAccess(addr).String()
	case v2c && c.SNMP.Community == snmpDefaultCredential:
		problem = isPublic + "Community"
	case v3 && c.SNMP.AuthPassword == snmpDefaultCredential:
		problem = isPublic + "AuthenticationPassword"
	case v3 && !strings.EqualFold(c.SNMP.PrivacyProtocol, "None") && c.SNMP.PrivacyPassword == snmpDefaultCredential:
		problem = isPublic + "PrivacyPassword"
	}
	if problem != "" {
		return netip.AddrPort{}, c.refusedError(key, "it "+describeExposure(addr)+", and "+problem)
	}
	return netip.AddrPortFrom(addr, c.SNMP.Port), nil
}
