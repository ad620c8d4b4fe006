// Package mask converts document IDs to opaque strings that are safe to expose publicly, and back.
//
// An ID such as "orders/830-A" reveals the kind of document and roughly how many exist, and makes
// neighboring IDs easy to guess. [Ring.Mask] hides all of that: masked IDs of all kinds look alike
// and have no order, and [Ring.Unmask] rejects strings that were forged or modified. With the same
// key, an ID always masks to the same string, so masked IDs can be used in permanent URLs.
//
// Masking does not hide whether two strings represent the same ID, or the length of the ID in steps
// of 16 bytes.
//
// The ID is padded, encrypted with AES-SIV (RFC 5297), which is deterministic and authenticated,
// and encoded in Base58. The format is specified in docs/internals/format/masked-id.md. The package
// depends only on the standard library, and does not need a server.
package mask
