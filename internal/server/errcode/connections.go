package errcode

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Errors that end a connection before its first request.
var (
	Unreachable = &Descriptor{
		"unreachable", fault.Unavailable, "The server is not running, or a firewall closes its port.",
		"check that the server runs and that the port is open",
	}
	PlainOnTLS = &Descriptor{
		"http-on-tls-port", fault.Invalid, "The URL begins with http://, and the port uses TLS.", "use https:// in the URL",
	}
	TLSOnPlain = &Descriptor{
		"tls-on-http-port", fault.Invalid, "The URL begins with https://, and the port does not use TLS.",
		"use the https port, or start the server with --secure",
	}
	UnknownCA = &Descriptor{
		"unknown-ca", fault.Forbidden, "The client does not trust the authority that signed the server's certificate.",
		"give the client certificates/ca.pem from the server's data directory, or a PFX file of this cluster",
	}
	HostnameMismatch = &Descriptor{
		"wrong-name", fault.Forbidden, "The server's certificate lacks the name or address in the URL.",
		"use one of its names, or add this one to Security.AllowedHosts and restart the server",
	}
	ServerCertificateExpired = &Descriptor{
		"server-certificate-expired", fault.Forbidden, "The server's certificate was not renewed, or a clock is wrong.",
		"check the server's log and both clocks",
	}
	ServerCertificateRejected = &Descriptor{
		"server-certificate-rejected", fault.Forbidden, "The client ended the handshake without naming the reason.",
		"check that the client trusts certificates/ca.pem, and uses a name that the certificate has",
	}
	OldTLS = &Descriptor{
		"old-tls", fault.Invalid, "The client supports only old TLS versions or ciphers.",
		"use a client that supports TLS 1.2 with an AEAD cipher, or TLS 1.3",
	}
)

var connectionCodes = []*Descriptor{Unreachable, PlainOnTLS, TLSOnPlain, UnknownCA, HostnameMismatch, ServerCertificateExpired, ServerCertificateRejected, OldTLS}

// FromDialError converts an error from connecting to address into an *Error that explains it. It
// returns err unchanged if it does not recognize the cause.
func FromDialError(address string, err error) error {
	if e, ok := errors.AsType[*net.OpError](err); ok && e.Op == "dial" {
		return Unreachable.Errorf("cannot connect to %s: %v", address, e.Err)
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok || errors.Is(err, http.ErrSchemeMismatch) {
		return TLSOnPlain.Errorf("%s does not use TLS", address)
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return UnknownCA.Errorf("the certificate of %s is signed by an unknown authority", address)
	}
	if e, ok := errors.AsType[x509.HostnameError](err); ok {
		return HostnameMismatch.Errorf("%s: %s", address, strings.TrimPrefix(e.Error(), "x509: "))
	}
	if e, ok := errors.AsType[x509.CertificateInvalidError](err); ok && e.Reason == x509.Expired {
		return ServerCertificateExpired.Errorf("the certificate of %s is valid from %s to %s", address,
			e.Cert.NotBefore.Format(time.RFC3339), e.Cert.NotAfter.Format(time.RFC3339))
	}
	return err
}

// FromHandshakeError is like FromDialError, for the server side of a TLS handshake. It has to match
// error text, because crypto/tls reports the peer's alerts only as text.
func FromHandshakeError(err error) error {
	contains := func(text string) bool { return strings.Contains(err.Error(), text) }
	switch {
	case contains("unknown certificate authority"):
		return UnknownCA.Errorf("the client does not trust this server's authority")
	case contains("expired certificate"):
		return ServerCertificateExpired.Errorf("the client considers this server's certificate expired")
	case contains("bad certificate"), contains("unknown certificate"), contains("bad record MAC"):
		// "bad record MAC" is included because of clients that use OpenSSL. When such a client
		// rejects a certificate, it sends its alert without encryption, and the server then fails
		// to decrypt the alert.
		return ServerCertificateRejected.Errorf("the client rejected this server's certificate")
	case contains("unsupported versions"), contains("no cipher suite"):
		return OldTLS.Errorf("%v", err)
	}
	return err
}
