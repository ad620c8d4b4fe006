package crypt

// Sidecar data, which other packages store in their own files next to an environment, is sealed
// like the journal record of a transaction ID that never occurs. The result is the nonce, the tag,
// and a ciphertext as long as the plaintext.
const (
	sidecarTx          = ^uint64(0)
	sidecarHeaderBytes = NonceBytes + TagBytes
)

// SealSidecar encrypts plain and appends the result to dst. nonce must be random, and OpenSidecar
// must be given the same associated data.
func (k *Keys) SealSidecar(dst, plain, associated []byte, nonce [NonceBytes]byte) []byte {
	tagOff := len(dst) + NonceBytes
	dst = append(append(dst, nonce[:]...), make([]byte, TagBytes)...)
	textOff := len(dst)
	dst = append(dst, plain...)
	k.SealRecord(dst[textOff:], (*[TagBytes]byte)(dst[tagOff:textOff]), nonce, sidecarTx, associated)
	return dst
}

// OpenSidecar decrypts the output of SealSidecar and appends the plaintext to dst. If the sealed or
// associated data has changed, it returns dst unchanged and a *TamperError.
func (k *Keys) OpenSidecar(dst, sealed, associated []byte) ([]byte, error) {
	if len(sealed) < sidecarHeaderBytes {
		return dst, &TamperError{Part: RecordPart, Number: sidecarTx, Reason: BadSize}
	}
	textOff := len(dst)
	dst = append(dst, sealed[sidecarHeaderBytes:]...)
	nonce, tag := [NonceBytes]byte(sealed[:NonceBytes]), [TagBytes]byte(sealed[NonceBytes:sidecarHeaderBytes])
	if err := k.OpenRecord(dst[textOff:], tag, nonce, sidecarTx, associated); err != nil {
		return dst[:textOff], err
	}
	return dst, nil
}
