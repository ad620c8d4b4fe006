package journal

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/mutation"
)

// Sizes of the additional header fields of an encrypted record.
const (
	TagBytes   = 16
	NonceBytes = 12
)

// Cipher encrypts and decrypts record payloads, each with the key of its transaction.
type Cipher interface {
	// Algorithm returns the nonzero algorithm identifier that is stored in each record.
	Algorithm() uint8
	// Nonce returns a nonce that, with overwhelming probability, has never been used before.
	Nonce() ([NonceBytes]byte, error)
	// SealRecord encrypts payload in place with the key of transaction tx, and sets tag. The tag
	// authenticates both the payload and the associated data, which is not encrypted.
	SealRecord(payload []byte, tag *[TagBytes]byte, nonce [NonceBytes]byte, tx uint64, associated []byte)
	// OpenRecord decrypts payload in place. It returns an error if authentication fails.
	OpenRecord(payload []byte, tag [TagBytes]byte, nonce [NonceBytes]byte, tx uint64, associated []byte) error
}

// encrypt encrypts payload in place and stores the tag, nonce and algorithm in header. All other
// header fields except the hash must already be set, because the tag authenticates the header.
func encrypt(header, payload []byte, tx uint64, c Cipher) error {
	nonce, err := c.Nonce()
	if err != nil {
		return err
	}
	copy(header[nonceOff:], nonce[:])
	header[cipherOff] = c.Algorithm()
	var tag [TagBytes]byte
	c.SealRecord(payload, &tag, nonce, tx, header) // the hash and tag in header are still zero
	copy(header[tagOff:], tag[:])
	return nil
}

// decrypt returns the plaintext of payload: payload itself if the record is not encrypted, and
// otherwise a buffer owned by d. The associated data is the header as encrypt saw it, with the hash
// and the tag still zero.
//
// mutation.AcceptPlaintextRecords is a deliberate bug for mutation testing, and is never active in
// a normal build.
func (d *Decoder) decrypt(header, payload []byte) ([]byte, error) {
	algorithm := header[cipherOff]
	switch {
	case algorithm == 0 && (d.Cipher == nil || mutation.Is(mutation.AcceptPlaintextRecords)):
		return payload, nil
	case algorithm == 0:
		return nil, &DecodeError{Reason: "the payload is not encrypted, but should be"}
	case d.Cipher == nil:
		return nil, &DecodeError{Reason: "the payload is encrypted"}
	case algorithm != d.Cipher.Algorithm():
		return nil, &DecodeError{Reason: "the payload is encrypted with another algorithm"}
	}
	associated := [HeaderBytes]byte(header)
	clear(associated[hashOff:versionOff])
	clear(associated[tagOff : tagOff+TagBytes])
	tag, nonce := [TagBytes]byte(header[tagOff:nonceOff]), [NonceBytes]byte(header[nonceOff:cipherOff])
	if cap(d.plain) < len(payload) {
		clear(d.plain[:cap(d.plain)])
		d.plain = make([]byte, len(payload))
	}
	plain := d.plain[:copy(d.plain[:cap(d.plain)], payload)]
	if err := d.Cipher.OpenRecord(plain, tag, nonce, binary.LittleEndian.Uint64(header[txOff:]), associated[:]); err != nil {
		return nil, &DecodeError{Reason: "the payload fails authentication"}
	}
	return plain, nil
}
