package crypt

import (
	"fmt"

	"golang.org/x/sys/cpu"
)

// An Algorithm is an authenticated cipher. Its number is stored in files; zero means no encryption.
type Algorithm uint8

// The supported algorithms.
const (
	AESGCM           Algorithm = 1 // AES-256-GCM (NIST SP 800-38D)
	ChaCha20Poly1305 Algorithm = 2 // RFC 8439
)

// PreferredAlgorithm returns the faster algorithm for this machine: AES-GCM if the CPU has
// instructions for both AES and GCM's multiplication, and ChaCha20-Poly1305 otherwise. Without
// these instructions, AES would also be vulnerable to cache-timing attacks.
func PreferredAlgorithm() Algorithm {
	x86 := cpu.X86.HasAES && cpu.X86.HasPCLMULQDQ && cpu.X86.HasSSE41
	arm := cpu.ARM64.HasAES && cpu.ARM64.HasPMULL
	s390x := cpu.S390X.HasAES && cpu.S390X.HasAESGCM
	if x86 || arm || s390x {
		return AESGCM
	}
	return ChaCha20Poly1305
}

// Known reports whether a is a supported algorithm.
func (a Algorithm) Known() bool { return a == AESGCM || a == ChaCha20Poly1305 }

// String returns the algorithm's standard name.
func (a Algorithm) String() string {
	switch a {
	case AESGCM:
		return "AES-256-GCM"
	case ChaCha20Poly1305:
		return "ChaCha20-Poly1305"
	default:
		return fmt.Sprintf("algorithm %d", uint8(a))
	}
}
