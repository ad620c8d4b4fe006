// Package cert issues X.509 certificates, and reads and writes them as PEM and PFX. Start at NewAuthority.
//
// It touches neither files nor the network, and gets the time from its caller. It does not decide whom to trust.
package cert
