package mask

import (
	"math"
	"strings"
)

// base58Alphabet is Bitcoin's Base58 alphabet: letters and digits without the easily confused 0, O,
// I and l.
const base58Alphabet = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"

// encodedLen returns the number of characters that encode n bytes. Every encoding of n bytes is
// padded to this length with leading zeros, so its length reveals n and nothing else. Each n has
// its own length, because every additional byte needs more than one character (1.37 on average).
func encodedLen(n int) int { return int(math.Ceil(float64(n) * 8 / math.Log2(58))) }

// encodeBase58 encodes data as one base 58 number, padded to encodedLen with leading zeros.
func encodeBase58(data []byte) string {
	digits := make([]byte, encodedLen(len(data))) // most significant digit first
	for _, b := range data {
		carry := int(b)
		for i := len(digits) - 1; i >= 0; i-- {
			carry += int(digits[i]) << 8
			digits[i] = byte(carry % 58)
			carry /= 58
		}
	}
	for i, d := range digits {
		digits[i] = base58Alphabet[d]
	}
	return string(digits)
}

// decodeBase58 is the inverse of encodeBase58. Each byte string has exactly one encoding; any other
// text is rejected.
func decodeBase58(text string) ([]byte, bool) {
	n := int(float64(len(text)) * math.Log2(58) / 8)
	if n > maskedBytesMax || encodedLen(n) != len(text) {
		return nil, false
	}
	data := make([]byte, n)
	for _, c := range []byte(text) {
		carry := strings.IndexByte(base58Alphabet, c)
		if carry < 0 {
			return nil, false
		}
		for i := n - 1; i >= 0; i-- {
			carry += int(data[i]) * 58
			data[i] = byte(carry)
			carry >>= 8
		}
		if carry > 0 {
			return nil, false // the number does not fit in n bytes
		}
	}
	return data, true
}
