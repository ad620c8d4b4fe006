package config

import (
	"crypto/tls"
	"encoding/hex"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/subprocess"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// LetsEncryptURL is the default ACME directory.
const LetsEncryptURL = "https://acme-v02.api.letsencrypt.org/directory"

// Certificates holds the settings for certificates that are not issued by the cluster's own CA.
type Certificates struct {
	Path, Password string
	KeyPath        string // empty if the key is in the file at Path
	// External programs. PasswordProgram prints the password of the certificate file.
	// LoadProgram prints this node's certificate, and RenewProgram prints a certificate for all
	// nodes. ChangeProgram receives a replaced certificate. The Path of a program that is not
	// configured is empty.
	PasswordProgram, LoadProgram, RenewProgram, ChangeProgram subprocess.Program

	AdminThumbprints []string // SHA-1 or SHA-256 thumbprints, in upper-case hex
	ProxyThumbprints []string // in the same form as AdminThumbprints
	AdminIssuers     []string // file names, or base64-encoded DER certificates
	CipherSuites     []uint16 // TLS 1.2 cipher suites; nil means the default
	NoHSTS           bool
	ACME             ACME
}

// Configured reports whether the node gets a certificate from a file or a program.
func (c Certificates) Configured() bool { return c.Path != "" || c.LoadProgram.Path != "" }

// ACME holds the settings for ordering a public certificate with the ACME protocol, as from Let's
// Encrypt. See certificateSettings for their meanings.
type ACME struct {
	Enabled                           bool
	Directory, CAPath, Email, Profile string
	Names                             []string
	// Hook is the program that sets and removes the TXT records of DNS-01 challenges.
	Hook        subprocess.Program
	Resolvers   []string // DNS servers; empty means the system's resolver
	DNSTimeout  time.Duration
	HTTPAddress string // empty disables HTTP-01 challenges
}

func certificateSettings() []Setting {
	const prefix = "Security.Certificate."
	textSetting := func(key, doc string, field func(*Certificates) *string) Setting {
		return Setting{Key: key, IfMisconfigured: Loud, Type: Text, Doc: doc, store: func(c *Config, v value) { *field(&c.Certificates) = v.text }}
	}
	listSetting := func(key, doc string, field func(*Certificates) *[]string) Setting {
		return Setting{
			Key: key, IfMisconfigured: Loud, Type: Text, Doc: doc, store: func(c *Config, v value) { *field(&c.Certificates) = splitList(v.text) },
		}
	}
	programSettings := func(name, doc string, field func(*Certificates) *subprocess.Program) []Setting {
		return []Setting{
			textSetting(prefix+name+".Exec", doc, func(c *Certificates) *string { return &field(c).Path }),
			textSetting(prefix+name+".Exec.Arguments", "Arguments for that program.", func(c *Certificates) *string { return &field(c).Arguments }),
		}
	}
	return slices.Concat(
		[]Setting{
			textSetting(prefix+"Path", "PFX or PEM file with a [server certificate](../operate/network.md#server-certificates) and its "+
				"key. Reloaded when it changes.",
				func(c *Certificates) *string { return &c.Path }),
			textSetting(prefix+"KeyPath", "PEM file with the key, if that file has only PEM certificates. Reloaded when it changes.",
				func(c *Certificates) *string { return &c.KeyPath }),
			{
				Key: prefix + "Password", IfMisconfigured: Loud, Type: Secret, Doc: "Password of the PFX file.",
				store: func(c *Config, v value) { c.Certificates.Password = v.text },
			},
		},
		programSettings("Password", "Program that prints that password.", func(c *Certificates) *subprocess.Program { return &c.PasswordProgram }),
		programSettings("Load", "Program that prints a server certificate and its key. Runs at startup and every hour.",
			func(c *Certificates) *subprocess.Program { return &c.LoadProgram }),
		programSettings("Renew", "Program that prints a server certificate for all nodes. Runs every hour on the leader.",
			func(c *Certificates) *subprocess.Program { return &c.RenewProgram }),
		programSettings("Change",
			"Program that receives a replaced server certificate on standard input, as a PFX file in base64.",
			func(c *Certificates) *subprocess.Program { return &c.ChangeProgram }),
		programSettings("Dns", "Program that sets and removes TXT records for ACME (DNS-01).",
			func(c *Certificates) *subprocess.Program { return &c.ACME.Hook }),
		[]Setting{
			{
				Key: prefix + "Exec.TimeoutInSec", IfMisconfigured: Loud, Type: Int, Unit: Seconds, Default: "30", Min: 1,
				Max: 86_400, Doc: "Timeout for each of these programs.",
				store: func(c *Config, v value) {
					certs := &c.Certificates
					for _, p := range []*subprocess.Program{
						&certs.PasswordProgram, &certs.LoadProgram, &certs.RenewProgram, &certs.ChangeProgram, &certs.ACME.Hook,
					} {
						p.Timeout = v.duration()
					}
				},
			},
			listSetting(prefix+"Dns.Resolvers",
				"IP addresses of DNS servers that must all have a TXT record before the authority checks it, "+
					"separated by `;`. Default: the system's resolver.",
				func(c *Certificates) *[]string { return &c.ACME.Resolvers }),
			{
				Key: prefix + "Dns.TimeoutInSec", IfMisconfigured: Loud, Type: Int, Unit: Seconds, Default: "120", Min: 1,
				Max: 600, Doc: "How long one attempt waits for these records.",
				store: func(c *Config, v value) { c.Certificates.ACME.DNSTimeout = v.duration() },
			},
			{
				Key: "AcmeUrl", IfMisconfigured: Loud, Type: Text, Default: LetsEncryptURL, Doc: "ACME directory for `Setup.Mode=LetsEncrypt`.",
				store: func(c *Config, v value) { c.Certificates.ACME.Directory = v.text },
			},
			listSetting(prefix+"LetsEncrypt.Names",
				"DNS names of the public certificate, separated by `;`. Wildcards are allowed. Default: the host "+
					"of `PublicServerUrl`.",
				func(c *Certificates) *[]string { return &c.ACME.Names }),
			textSetting(prefix+"LetsEncrypt.Email", "Contact address for a new ACME account.", func(c *Certificates) *string { return &c.ACME.Email }),
			textSetting(prefix+"LetsEncrypt.Profile", "Certificate profile of the authority, such as `shortlived`.",
				func(c *Certificates) *string { return &c.ACME.Profile }),
			textSetting(prefix+"LetsEncrypt.HttpAddress",
				"Address that answers HTTP-01 challenges and nothing else, such as `:80`.",
				func(c *Certificates) *string { return &c.ACME.HTTPAddress }),
			textSetting(prefix+"LetsEncrypt.CaPath", "PEM file with the root certificate of a private ACME server.",
				func(c *Certificates) *string { return &c.ACME.CAPath }),
			listSetting("Security.WellKnownCertificates.Admin",
				"SHA-1 or SHA-256 thumbprints of client certificates that are cluster administrators on this "+
					"node, separated by `;`.",
				func(c *Certificates) *[]string { return &c.AdminThumbprints }),
			listSetting("Security.WellKnownCertificates.Proxy",
				"SHA-1 or SHA-256 thumbprints of the registered certificates of proxies that may pass a client's "+
					"identity to this node, separated by `;`. Such a proxy can act as any user.",
				func(c *Certificates) *[]string { return &c.ProxyThumbprints }),
			listSetting("Security.WellKnownIssuers.Admin",
				"Authorities whose client certificates are all cluster administrators on this node: files or "+
					"base64, separated by `;`.",
				func(c *Certificates) *[]string { return &c.AdminIssuers }),
			{
				Key: "Security.TlsCipherSuites", IfMisconfigured: Loud, Type: Text,
				Doc: "IANA names of the cipher suites for TLS 1.2, separated by `;`. Default: all with ECDHE and " +
					"AEAD. Those of TLS 1.3 are always enabled; list only them to disable TLS 1.2.",
			},
			{
				Key: "Security.DisableHsts", IfMisconfigured: Local, Type: Bool, Default: "false",
				Doc:   "Do not send the Strict-Transport-Security header.",
				store: func(c *Config, v value) { c.Certificates.NoHSTS = v.flag },
			},
			{
				Key: "Security.SecretsDirectory", IfMisconfigured: Local, Type: Text,
				Doc: "Directory with one file for each secret, such as `/run/secrets`. Used for names that are " +
					"not in the secret store, also on an unsecured server.",
				store: func(c *Config, v value) { c.SecretsDir = v.text },
			},
			{
				Key: "Outgoing.AllowLoopback", IfMisconfigured: Loud, Type: Bool, Default: "false",
				Doc:   "Allow outgoing connections, such as those to a webhook or an ACME server, to loopback addresses.",
				store: func(c *Config, v value) { c.EgressPolicy.AllowLoopback = v.flag },
			},
			{
				Key: "Outgoing.AllowedHosts", IfMisconfigured: Loud, Type: Text,
				Doc: "Limit outgoing connections to these names (`*.example.com`), addresses and networks " +
					"(`10.0.0.0/8`), separated by `;`. Link-local and cloud metadata addresses are always " +
					"refused.",
			},
		},
	)
}

// completeCertificates derives and validates the settings for certificates and outgoing
// connections. It must run before completeSecurity, because a configured certificate sets
// Security.TLSRequired. Most values are only validated on a secured node, because earlier releases
// accepted any value.
func (c *Config) completeCertificates() error {
	for _, text := range splitList(c.rawValue("Outgoing.AllowedHosts")) {
		rule, ok := egress.ParseRule(text)
		if !ok {
			return c.invalidError("Outgoing.AllowedHosts", "host names, IP addresses or networks without a port, separated by ;")
		}
		c.EgressPolicy.Allowed = append(c.EgressPolicy.Allowed, rule)
	}
	certs := &c.Certificates
	certs.ACME.Enabled = strings.EqualFold(strings.TrimSpace(c.rawValue("Setup.Mode")), "LetsEncrypt")
	c.Security.TLSRequired = c.Security.TLSRequired || certs.Configured() || certs.ACME.Enabled
	switch {
	case certs.KeyPath != "" && certs.Path == "":
		return c.refusedError("Security.Certificate.KeyPath", "it needs the certificate: set Security.Certificate.Path")
	case !c.Security.TLSRequired && !c.Secured():
		if len(certs.ProxyThumbprints) > 0 {
			return c.refusedError("Security.WellKnownCertificates.Proxy", "it needs a secured server: use an https ServerUrl")
		}
		return nil
	case certs.Path != "" && certs.LoadProgram.Path != "":
		return c.refusedError("Security.Certificate.Load.Exec", "Security.Certificate.Path is set too: remove one of the two")
	case certs.Password != "" && certs.PasswordProgram.Path != "":
		return c.refusedError("Security.Certificate.Password.Exec", "Security.Certificate.Password is set too: remove one of the two")
	}
	if err := c.normalizeThumbprints("Security.WellKnownCertificates.Admin", certs.AdminThumbprints); err != nil {
		return err
	}
	if err := c.normalizeThumbprints("Security.WellKnownCertificates.Proxy", certs.ProxyThumbprints); err != nil {
		return err
	}
	if err := c.completeCipherSuites(); err != nil || !certs.ACME.Enabled {
		return err
	}
	if u, err := url.Parse(c.PublicURL); len(certs.ACME.Names) == 0 && err == nil && u.Hostname() != "" {
		certs.ACME.Names = []string{u.Hostname()}
	}
	if len(certs.ACME.Names) == 0 {
		return c.refusedError("Setup.Mode",
			"a public certificate needs a DNS name: set PublicServerUrl or Security.Certificate.LetsEncrypt.Names")
	}
	if _, _, err := net.SplitHostPort(certs.ACME.HTTPAddress); err != nil && certs.ACME.HTTPAddress != "" {
		return c.invalidError("Security.Certificate.LetsEncrypt.HttpAddress", "an address with a port, such as :80")
	}
	return nil
}

// completeCipherSuites resolves the names in Security.TlsCipherSuites, which may be separated by
// commas or semicolons. It accepts the suites that crypto/tls considers secure, except for the CBC
// suites.
func (c *Config) completeCipherSuites() error {
	const key = "Security.TlsCipherSuites"
	known := slices.DeleteFunc(tls.CipherSuites(), func(s *tls.CipherSuite) bool { return strings.Contains(s.Name, "_CBC_") })
	for _, name := range splitList(strings.ReplaceAll(c.rawValue(key), ",", ";")) {
		i := slices.IndexFunc(known, func(s *tls.CipherSuite) bool { return strings.EqualFold(s.Name, name) })
		if i < 0 {
			var names []string
			for _, s := range known {
				names = append(names, s.Name)
			}
			return c.invalidError(key, "some of "+strings.Join(names, ";"))
		}
		// crypto/tls ignores any TLS 1.3 suites in this list.
		c.Certificates.CipherSuites = append(c.Certificates.CipherSuites, known[i].ID)
	}
	return nil
}

// rawValue returns the unparsed value of a setting. Secrets are masked.
func (c *Config) rawValue(key string) string { return c.byKey[unicode15.ToLower(key)].Value }

func (c *Config) invalidError(key, want string) error {
	return &InvalidSettingError{Key: key, Value: c.rawValue(key), Origin: c.Origin(key), Want: want}
}

// splitList splits text at semicolons, trims white space, and drops empty elements.
func splitList(text string) (list []string) {
	for part := range strings.SplitSeq(text, ";") {
		if part = strings.TrimSpace(part); part != "" {
			list = append(list, part)
		}
	}
	return list
}

// normalizeThumbprints converts the values of the setting key to upper-case hex, in place.
func (c *Config) normalizeThumbprints(key string, thumbprints []string) error {
	for i, text := range thumbprints {
		sum, err := hex.DecodeString(strings.ReplaceAll(text, ":", ""))
		if err != nil || len(sum) != 20 && len(sum) != 32 {
			return c.invalidError(key, "thumbprints of 40 or 64 hexadecimal digits, separated by ;")
		}
		thumbprints[i] = unicode15.ToUpper(hex.EncodeToString(sum))
	}
	return nil
}
