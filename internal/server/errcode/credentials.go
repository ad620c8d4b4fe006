package errcode

import "github.com/rookerydb/rookery/internal/base/fault"

// Errors with client certificates and their files.
var (
	NoCredentials = &Descriptor{
		"no-credentials", fault.Forbidden,
		"The client has no certificate. The Node.js clients also send none if its PEM file has an EC key.",
		"use a client certificate, such as certificates/admin.pfx from the data directory of the first node, an API key, or rookery login",
	}
	UntrustedProxy = &Descriptor{
		"untrusted-proxy", fault.Forbidden,
		"A connection has passed on a client's identity, but the node's settings do not name its certificate as a proxy.",
		"if the proxy is yours, add its thumbprint to Security.WellKnownCertificates.Proxy",
	}
	NodeThroughProxy = &Descriptor{
		"node-through-proxy", fault.Forbidden,
		"The client of a proxy that terminates TLS has a node's certificate, or the clearance ClusterNode.",
		"connect directly, or use a proxy that passes TLS through",
	}
	UnregisteredCertificate = &Descriptor{
		"unregistered-certificate", fault.Forbidden,
		"The certificate was never registered with this cluster, or was deleted.",
		"ask an operator to register it with rookery cert add",
	}
	ClientCertificateExpired = &Descriptor{
		"certificate-expired", fault.Forbidden, "The client's certificate has expired.", "ask an operator for a new one",
	}
	CertificateNotYetValid = &Descriptor{
		"certificate-not-yet-valid", fault.Forbidden,
		"The clock of the server is behind, or that of the issuer was ahead.", "check the clocks",
	}
	NotPermitted = &Descriptor{
		"not-permitted", fault.Forbidden, "The clearance or the database access of the caller is too low.",
		"ask an administrator for more access",
	}
	FilePermissions = &Descriptor{
		"file-permissions", fault.Invalid, "Other users can read a file with a private key.",
		"restrict the file with chmod 600, or set Security.AllowGroupAccess if its group needs access",
	}
	KeyMismatch = &Descriptor{
		"key-mismatch", fault.Invalid, "Only the key or only the certificate was replaced.",
		"put the certificate and its own key into one file",
	}
	BadPassword = &Descriptor{
		"pfx-password", fault.Invalid, "The PFX file has another password.", "give the password with which it was exported",
	}
	BadFile = &Descriptor{
		"certificate-format", fault.Invalid, "The file is damaged, incomplete or in another format.",
		"use a PFX file, or a PEM file with the certificate and its unencrypted key",
	}
)

var credentialCodes = []*Descriptor{
	NoCredentials, UnregisteredCertificate, ClientCertificateExpired, CertificateNotYetValid, NotPermitted, FilePermissions, KeyMismatch, BadPassword, BadFile,
	UntrustedProxy, NodeThroughProxy,
}
