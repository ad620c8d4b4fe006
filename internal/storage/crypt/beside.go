package crypt

// Sidecar data, which other packages store in their own files next to an environment, is sealed
// like the journal record of a transaction ID that never occurs. The result is the nonce, the tag,
// and a ciphertext as long as the plaintext.
const (
	besideTx        = ^uint64(0)
	besideHeadBytes = NonceBytes + TagBytes
)

// SealSidecar encrypts plain and appends the result to dst. nonce must be random, and OpenSidecar
// must be given the same associated data.
func (k *Keys) SealBeside(dst, plain, bound []byte, nonce [NonceBytes]byte) []byte {
	head := len(dst) + NonceBytes
	dst = append(append(dst, nonce[:]...), make([]byte, TagBytes)...)
	at := len(dst)
	dst = append(dst, plain...)
	k.SealRecord(dst[at:], (*[TagBytes]byte)(dst[head:at]), nonce, besideTx, bound)
	return dst
}

// OpenSidecar decrypts the output of SealSidecar and appends the plaintext to dst. If sealed or
// associated has changed, it returns dst unchanged and a *TamperError.
func (k *Keys) OpenBeside(dst, sealed, bound []byte) ([]byte, error) {
	if len(sealed) < besideHeadBytes {
		return dst, &TamperError{Part: RecordPart, Number: besideTx, Reason: BadSize}
	}
	at := len(dst)
	dst = append(dst, sealed[besideHeadBytes:]...)
	nonce, tag := [NonceBytes]byte(sealed[:NonceBytes]), [TagBytes]byte(sealed[NonceBytes:besideHeadBytes])
	if err := k.OpenRecord(dst[at:], tag, nonce, besideTx, bound); err != nil {
		return dst[:at], err
	}
	return dst, nil
}
