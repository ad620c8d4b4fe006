// Package keyring stores the keys of encrypted databases, each wrapped (encrypted) under one master
// key.
//
// Start at Keyring (keyring.go) and its methods Create, Load and Store. master.go obtains the
// master key from its source: a file, a program or a setting. rotate.go replaces the master key
// with a new one.
//
// Each encrypted database has a file named "key" in its directory (format.go,
// docs/internals/format/key.md). The file holds the wrapped database key, which is
// cryptographically bound to the directory name and the database ID. During a rotation the file
// holds the key twice, in one slot for the old and one for the new master key, so an interruption
// at any point is harmless.
//
// The master key is fetched on first use, and then kept in locked memory as a secret.Sealed, which
// holds the plaintext only while it is in use. If the master key is unavailable, or is not the key
// that the database keys were wrapped with, encrypted databases fail to open, but nothing else is
// affected. Plaintext keys never appear in logs or errors.
//
// Only one caller at a time fetches the master key or changes key files. Other callers wait, until
// their context is canceled. The package starts no goroutines except through os/exec.
package keyring
