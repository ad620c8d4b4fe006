package main

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"math/big"
	"testing"
)

// The go:debug directive in main.go also applies to the tests of this package.
func TestBinary_ParsesCertificatesWithNegativeSerialNumbers(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(0x7abbccdd)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	der[bytes.Index(der, template.SerialNumber.Bytes())] |= 0x80
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	if certificate.SerialNumber.Sign() >= 0 {
		t.Errorf("serial number = %v, want a negative one", certificate.SerialNumber)
	}
}
