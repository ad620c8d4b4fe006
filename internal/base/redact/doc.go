// Package redact wraps secrets, such as passwords and connection strings, so that they are not
// printed by accident.
//
// Start at [Value]. Code that needs a secret should store only its name, get the secret from a
// [Source] when it connects, and call [Value.Reveal] as late as possible.
//
// The package does not protect secrets in memory. Package storage/secret does that for encryption
// keys.
package redact
