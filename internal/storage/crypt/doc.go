// Package crypt protects the on-disk data of an encrypted environment. It encrypts and
// authenticates pages and journal records, and authenticates the environment's header files. As in
// crypto/cipher, to seal is to encrypt and authenticate, and to open is to verify and decrypt.
//
// Start at Keys in keys.go, then SealPage and OpenPage in page.go. The byte layout is in format.go
// and docs/internals/format/encryption.md, which a test keeps in agreement.
//
// A database has one random 32-byte key, which never encrypts anything directly. Each environment
// derives three keys from it, for pages, journal records and header files. Each page and record is
// then sealed with its own key, derived from the page number or the transaction ID. A nonce
// therefore only has to be unique among the versions of one page, and a page that is copied to
// another location fails to open. The keys do not protect against a rollback attack: if a page is
// replaced with an older version of itself, it still opens. The transaction ID in the page header
// is authenticated, so only a caller that knows which transaction last wrote the page could detect
// the replacement.
//
// Data of an encrypted database that is stored outside its files, in the cluster's Raft log, is
// sealed with ExternalKeys (external_keys.go).
//
// The standard library's ciphers leave their key schedules in memory that the garbage collector
// frees without clearing. This package clears them (erase.go), so keys are in memory only between
// NewKeys and Wipe. The exception is a goroutine that is preempted in the middle of a cipher: the
// runtime keeps a copy of its registers until a later preemption overwrites it.
//
// The package is pure: it does no I/O, reads no clock, and takes its randomness from the caller.
// Keys is safe for concurrent use, except that Wipe must be the last call.
package crypt
