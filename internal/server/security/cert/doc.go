// Package cert issues X.509 certificates, and encodes and decodes them as PEM and PFX. Start at
// NewAuthority.
//
// The package uses neither files nor the network, and takes the current time from the caller. It
// makes no trust decisions.
package cert
