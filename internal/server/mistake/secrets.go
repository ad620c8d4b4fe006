package mistake

import "github.com/rookerydb/rookery/internal/base/fault"

// Errors with secrets and encryption keys.
var (
	NoSecretStore = &Mistake{"no-secret-store", fault.Invalid, "Only a secured server has the cluster key, which encrypts the secret store.", "start the server with --secure"}
	UnknownSecret = &Mistake{"unknown-secret", fault.NotFound, "No secret has this name. Names are case-sensitive.", "check the name with rookery secret list"}
	NoSecretFile  = &Mistake{"no-secret-file", fault.NotFound, "A secret is not in the secret store, and no readable file has its name.", "on each node, set Security.SecretsDirectory and put the value in a file there that is named like the secret"}
	SecretInClear = &Mistake{"secret-without-tls", fault.Invalid, "The secret store takes values only over TLS.", "use the https address of a secured server"}
)

var ofSecrets = []*Mistake{NoSecretStore, UnknownSecret, NoSecretFile, SecretInClear}
