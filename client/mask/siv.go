package mask

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/subtle"
)

// siv implements AES-SIV, the deterministic authenticated encryption mode of RFC 5297. Section
// numbers in this file refer to that RFC.
type siv struct {
	mac       *cmac
	ctrCipher cipher.Block
}

// newSIV takes a key of 32, 48 or 64 bytes. The first half is used for authentication, and the
// second for encryption (section 2.2).
func newSIV(key []byte) (*siv, error) {
	half := len(key) / 2
	macCipher, err := aes.NewCipher(key[:half])
	if err != nil {
		return nil, err
	}
	ctrCipher, err := aes.NewCipher(key[half:])
	if err != nil {
		return nil, err
	}
	return &siv{mac: newCMAC(macCipher), ctrCipher: ctrCipher}, nil
}

// seal returns the synthetic IV followed by the ciphertext (section 2.6). Each element of
// associated is authenticated as a separate string.
func (s *siv) seal(plaintext []byte, associated ...[]byte) []byte {
	iv := s.s2v(plaintext, associated)
	sealed := make([]byte, idOffset+len(plaintext))
	copy(sealed[tagOffset:], iv[:])
	s.crypt(sealed[idOffset:], plaintext, iv)
	return sealed
}

// open decrypts and verifies the output of seal (section 2.7). ok is false if the key, the
// associated data or any bit of sealed differs. sealed must have at least 16 bytes.
func (s *siv) open(sealed []byte, associated ...[]byte) (plaintext []byte, ok bool) {
	iv := [aes.BlockSize]byte(sealed[tagOffset:idOffset])
	plaintext = make([]byte, len(sealed)-idOffset)
	s.crypt(plaintext, sealed[idOffset:], iv)
	want := s.s2v(plaintext, associated)
	return plaintext, subtle.ConstantTimeCompare(iv[:], want[:]) == 1
}

// crypt applies AES-CTR. The counter starts at the IV with two bits cleared (section 2.5).
func (s *siv) crypt(dst, src []byte, iv [aes.BlockSize]byte) {
	iv[8] &= 0x7f
	iv[12] &= 0x7f
	cipher.NewCTR(s.ctrCipher, iv[:]).XORKeyStream(dst, src)
}

// s2v computes the synthetic IV from the associated strings and the plaintext. It is the function
// S2V of section 2.4, and d and t are the variables D and T there.
func (s *siv) s2v(plaintext []byte, associated [][]byte) [aes.BlockSize]byte {
	d := s.mac.sum(make([]byte, aes.BlockSize))
	for _, a := range associated {
		d = double(d)
		sum := s.mac.sum(a)
		subtle.XORBytes(d[:], d[:], sum[:])
	}
	var t []byte
	if len(plaintext) >= aes.BlockSize {
		t = append(t, plaintext...)
		end := t[len(t)-aes.BlockSize:]
		subtle.XORBytes(end, end, d[:])
	} else {
		d = double(d)
		t = make([]byte, aes.BlockSize)
		t[copy(t, plaintext)] = padMarker
		subtle.XORBytes(t, t, d[:])
	}
	return s.mac.sum(t)
}

// cmac implements AES-CMAC (RFC 4493).
type cmac struct {
	block  cipher.Block
	k1, k2 [aes.BlockSize]byte // subkeys for a full and for a padded last block
}

func newCMAC(block cipher.Block) *cmac {
	m := &cmac{block: block}
	var l [aes.BlockSize]byte
	block.Encrypt(l[:], l[:])
	m.k1 = double(l)
	m.k2 = double(m.k1)
	return m
}

func (m *cmac) sum(message []byte) [aes.BlockSize]byte {
	var x [aes.BlockSize]byte
	for len(message) > aes.BlockSize {
		subtle.XORBytes(x[:], x[:], message[:aes.BlockSize])
		m.block.Encrypt(x[:], x[:])
		message = message[aes.BlockSize:]
	}
	last, key := [aes.BlockSize]byte{}, m.k1
	if n := copy(last[:], message); n < aes.BlockSize {
		last[n] = padMarker
		key = m.k2
	}
	subtle.XORBytes(x[:], x[:], last[:])
	subtle.XORBytes(x[:], x[:], key[:])
	m.block.Encrypt(x[:], x[:])
	return x
}

// double multiplies b by x in GF(2^128), in constant time (RFC 4493, section 2.3; RFC 5297, section
// 2.3).
func double(b [aes.BlockSize]byte) [aes.BlockSize]byte {
	var out [aes.BlockSize]byte
	carry := byte(0)
	for i := aes.BlockSize - 1; i >= 0; i-- {
		out[i] = b[i]<<1 | carry
		carry = b[i] >> 7
	}
	out[aes.BlockSize-1] ^= 0x87 & -carry // x^128 = x^7 + x^2 + x + 1
	return out
}
