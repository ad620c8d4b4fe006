package errcode

import "github.com/rookerydb/rookery/internal/base/fault"

// Errors with certificates that the cluster's own CA did not issue: server certificates from files,
// programs and public certificate authorities (ACME), and the issuers of client certificates.
var (
	NoCertificateFile = &Descriptor{
		"certificate-file", fault.Invalid, "The certificate file is missing, or the server cannot read it.",
		"check the path and the owner of the file",
	}
	ProgramFailed = &Descriptor{
		"certificate-program", fault.Unavailable,
		"A program for certificates, passwords or DNS records did not start, failed or timed out.",
		"run it by hand as the server's user, or raise its timeout",
	}
	NotAServerCertificate = &Descriptor{
		"not-a-server-certificate", fault.Invalid,
		"The certificate lacks the usage for servers. It may be a client certificate.",
		"use a certificate with the extended key usage serverAuth",
	}
	CertificateNotCurrent = &Descriptor{
		"certificate-not-current", fault.Invalid,
		"The server certificate has expired, expires soon, or is not valid yet.", "renew it, or check the clock",
	}
	NotAnIssuer = &Descriptor{
		"well-known-issuer", fault.Invalid, "A well-known issuer is not an authority, or is the cluster's own.",
		"name an authority that only issues certificates to administrators",
	}
	UnknownIssuer = &Descriptor{
		"renewed-by-unknown-issuer", fault.Forbidden,
		"The certificate has the key of a registered one, but the cluster cannot verify that the same issuer renewed it.",
		"register it with rookery cert add, from a file that includes its issuer",
	}
	ACMEInvalidName = &Descriptor{
		"acme-name", fault.Invalid, "A name for the public certificate is an IP address or is malformed.",
		"use DNS names such as db.example.com or *.db.example.com, in ASCII",
	}
	ACMEUnreachable = &Descriptor{
		"acme-unreachable", fault.Unavailable, "The ACME server does not respond, is not trusted, or is not an allowed destination.",
		"check the ACME URL and the firewall, and give the root certificate of a private ACME server",
	}
	ACMENoChallenge = &Descriptor{
		"acme-no-challenge", fault.Invalid, "Nothing proves that you control the name.",
		"add the persistent DNS record, or set a DNS hook or an HTTP-01 address (not for wildcards)",
	}
	ACMERecordMissing = &Descriptor{
		"acme-dns-record", fault.Unavailable,
		"The TXT record has not reached all resolvers yet, or is in the wrong zone.",
		"check the record, and the next attempt resumes the order",
	}
	ACMERejected = &Descriptor{
		"acme-rejected", fault.Unavailable, "The authority rejected the request, or could not validate a name.",
		"correct what the authority reports, such as a DNS record or a closed port 80",
	}
	ACMERateLimit = &Descriptor{
		"acme-rate-limit", fault.Unavailable, "The authority has received too many requests.",
		"wait until then, and use a staging server for experiments",
	}
)

var serverCertificateCodes = []*Descriptor{
	NoCertificateFile, ProgramFailed, NotAServerCertificate, CertificateNotCurrent, NotAnIssuer, UnknownIssuer, ACMEInvalidName, ACMEUnreachable,
	ACMENoChallenge, ACMERecordMissing, ACMERejected, ACMERateLimit,
}
