package errcode

import "github.com/rookerydb/rookery/internal/base/fault"

// Errors with the secret store, and with secrets in files.
var (
	NoSecretStore = &Descriptor{
		"no-secret-store", fault.Invalid, "Only a secured server has the cluster key, which encrypts the secret store.",
		"start the server with --secure",
	}
	UnknownSecret = &Descriptor{
		"unknown-secret", fault.NotFound, "No secret has this name. Names are case-sensitive.", "check the name with rookery secret list",
	}
	NoSecretFile = &Descriptor{
		"no-secret-file", fault.NotFound, "A secret is not in the secret store, and no readable file has its name.",
		"on each node, set Security.SecretsDirectory and put the value in a file there that is named like the secret",
	}
	SecretWithoutTLS = &Descriptor{
		"secret-without-tls", fault.Invalid, "The secret store takes values only over TLS.", "use the https address of a secured server",
	}
)

var secretCodes = []*Descriptor{NoSecretStore, UnknownSecret, NoSecretFile, SecretWithoutTLS}
