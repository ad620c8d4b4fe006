package crypt

// SealRecord encrypts the payload of transaction tx's record in place, and writes its tag. nonce
// must be random, because the ID of a transaction that was lost in a crash is used again, and with
// it the key that is derived from the ID. The associated data is authenticated too; it is the
// record's final header with the hash and tag zeroed.
func (k *Keys) SealRecord(payload []byte, tag *[TagBytes]byte, nonce [NonceBytes]byte, tx uint64, associated []byte) {
	k.seal(&k.journal, tx, payload, tag[:], nonce[:], associated)
}

// OpenRecord decrypts the payload of transaction tx's record in place. Unless SealRecord produced
// it with the same keys and associated data, OpenRecord zeroes payload and returns a *TamperError.
func (k *Keys) OpenRecord(payload []byte, tag [TagBytes]byte, nonce [NonceBytes]byte, tx uint64, associated []byte) error {
	m := sealedMessage{ciphertext: payload, tag: tag[:], nonce: nonce[:]}
	if !k.open(&k.journal, tx, payload, m, associated) {
		return &TamperError{Part: RecordPart, Number: tx, Reason: BadTag}
	}
	return nil
}
