package setup

import (
	"cmp"
	"crypto/x509"
	"net/netip"
	"net/url"
	"regexp"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/security/join"
)

// The settings that the page chooses.
const (
	modeKey       = "Setup.Mode"
	listenKey     = "ServerUrl"
	publicKey     = "PublicServerUrl"
	productionKey = "Security.Production"
	accessKey     = "Security.UnsecuredAccessAllowed"
	joinKey       = "Cluster.Join"
	tokenKey      = "Cluster.Token"
	namesKey      = "Security.Certificate.LetsEncrypt.Names"
	emailKey      = "Security.Certificate.LetsEncrypt.Email"
	challengeKey  = "Security.Certificate.LetsEncrypt.HttpAddress"
)

var hostNamePattern = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9.-]{0,252}$`)

// Request holds the operator's choices. It must never get a field that names a program, a file or
// an arbitrary setting: these can come only from the account that starts the process.
type Request struct {
	Secured bool
	Host    string // DNS name or IP address at which clients and other nodes reach the node
	Port    int
	// ListenIP is the address to bind. It defaults to Host, or to all addresses for a secured node
	// with a DNS name.
	ListenIP string

	Production          bool  // needs Secured
	ACME                *ACME // needs Secured; nil orders no public certificate
	AllowPrivateNetwork bool  // lets an unsecured node listen beyond loopback

	JoinURL   string // empty to create a cluster
	JoinToken string // needs Secured and JoinURL
}

// ACME describes the order of a public certificate.
type ACME struct {
	Names        []string // defaults to Request.Host
	Email        string   // may be empty
	AgreeToTerms bool
}

// settings validates r, and returns the equivalent settings by key. The argument base holds the
// settings with which the process was started.
func (r Request) settings(base config.Config) (map[string]string, error) {
	if err := cmp.Or(r.checkAddress(), r.checkSecurity(), r.checkJoin(), r.checkACME(base)); err != nil {
		return nil, err
	}
	settings := map[string]string{
		modeKey:   "Unsecured",
		listenKey: config.Endpoint{Scheme: r.scheme(), Host: r.listenHost(), Port: r.Port}.String(),
	}
	if r.Host != r.listenHost() || r.ACME != nil {
		settings[publicKey] = config.Endpoint{Scheme: r.scheme(), Host: r.Host, Port: r.Port}.String()
	}
	if r.Secured {
		settings[modeKey] = "Secured"
	}
	if r.Production {
		settings[productionKey] = "true"
	}
	if r.AllowPrivateNetwork {
		settings[accessKey] = config.AccessPrivateNetwork.String()
	}
	if r.JoinURL != "" {
		settings[joinKey] = r.JoinURL
		settings[tokenKey] = r.JoinToken
	}
	if r.ACME != nil {
		settings[modeKey] = "LetsEncrypt"
		settings[namesKey] = strings.Join(r.ACME.Names, ";")
		settings[emailKey] = r.ACME.Email
		if address := challengeAddress(base); address != "" {
			settings[challengeKey] = address
		}
	}
	return settings, nil
}

// challengeAddress returns the address for HTTP-01 challenges, or "" if the node has a DNS hook.
func challengeAddress(base config.Config) string {
	if base.Certificates.ACME.Hook.Path != "" {
		return ""
	}
	return cmp.Or(base.Certificates.ACME.HTTPAddress, ":80")
}

func (r Request) scheme() string {
	if r.Secured {
		return "https"
	}
	return "http"
}

func (r Request) listenHost() string {
	if r.ListenIP == "" && r.Secured && !isIP(r.Host) && !isLoopback(r.Host) {
		return "0.0.0.0"
	}
	return cmp.Or(r.ListenIP, r.Host)
}

func (r Request) checkAddress() error {
	switch {
	case !isIP(r.Host) && !hostNamePattern.MatchString(r.Host):
		return invalid("the host must be a DNS name or an IP address, without a scheme or a port")
	case isIP(r.Host) && netip.MustParseAddr(r.Host).IsUnspecified():
		return invalid("clients cannot connect to this host: use it as the listen address instead")
	case r.Port < 1 || r.Port > 65535:
		return invalid("the port must be between 1 and 65535")
	case r.ListenIP != "" && !isIP(r.ListenIP):
		return invalid("the listen address must be an IP address")
	}
	return nil
}

func (r Request) checkSecurity() error {
	switch {
	case r.Secured && r.AllowPrivateNetwork:
		return invalid("a secured node allows no access without authentication")
	case !r.Secured && (r.Production || r.ACME != nil):
		return invalid("production mode and public certificates need a secured node")
	case !r.Secured && !r.AllowPrivateNetwork && !isLoopback(r.listenHost()):
		return invalid("other machines would have full access: allow the private network, or use the host 127.0.0.1")
	}
	return nil
}

func (r Request) checkJoin() error {
	if r.JoinToken != "" && (r.JoinURL == "" || !r.Secured) {
		return invalid("a join token needs the https URL of a secured cluster")
	}
	if r.JoinURL == "" {
		return nil
	}
	u, err := url.Parse(r.JoinURL)
	if err != nil || u.Scheme != r.scheme() || u.Host == "" || u.User != nil || strings.Contains(r.JoinURL, ";") {
		return invalid("the URL of the cluster must have the form " + r.scheme() + "://host:port")
	}
	if r.Secured {
		_, err = join.ParseToken(r.JoinToken)
	}
	return err
}

// checkACME leaves the syntax of the names to package acme, which checks it when the node starts.
func (r Request) checkACME(base config.Config) error {
	if r.ACME == nil {
		return nil
	}
	ordered := x509.Certificate{DNSNames: r.ACME.Names}
	switch {
	case !r.ACME.AgreeToTerms:
		return invalid("a public certificate needs your agreement to the authority's terms of service")
	case isIP(r.Host):
		return invalid("a public certificate needs a DNS name as the host")
	case len(r.ACME.Names) > 0 && ordered.VerifyHostname(r.Host) != nil:
		return invalid("none of the certificate names matches the host")
	case challengeAddress(base) != "" && strings.Contains(strings.Join(r.ACME.Names, ""), "*"):
		return invalid("a wildcard needs a DNS hook: start the server with Security.Certificate.Dns.Exec")
	}
	return nil
}

func invalid(message string) error { return fault.Errorf(fault.Invalid, "%s", message) }

// isIP reports whether host is an IP address without a zone, which could hold any text.
func isIP(host string) bool {
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.Zone() == ""
}

func isLoopback(host string) bool {
	return strings.EqualFold(host, "localhost") || isIP(host) && netip.MustParseAddr(host).IsLoopback()
}
