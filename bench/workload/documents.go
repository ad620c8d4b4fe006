package workload

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strings"
)

const (
	keyBytes      = 16  // size of a random key, comparable to a hashed ID
	documentBytes = 404 // size of a document in the storage engine workloads
	// orderBytes is the size of a document in the workloads that run on a server.
	orderBytes    = 1024
	seed          = 20260101
	templateCount = 512 // number of pregenerated templates, which the documents use in rotation
	numberOffset  = 7   // offset of a document's number, right after {"No":"
	// numberBytes is the length of a document's number, which is written in hexadecimal.
	numberBytes = 16
)

// appendKey appends the key of document i. Keys look random, but are unique and the same in every
// run.
func appendKey(dst []byte, i uint64) []byte {
	dst = binary.BigEndian.AppendUint64(dst, mix(i*2+seed))
	return binary.BigEndian.AppendUint64(dst, mix(i*2+1+seed))
}

// appendAscendingKey appends a key for document i that sorts after the keys of all earlier
// documents.
func appendAscendingKey(dst []byte, i uint64) []byte {
	dst = binary.BigEndian.AppendUint64(dst, i)
	return binary.BigEndian.AppendUint64(dst, mix(i+seed))
}

// mix maps x to a number that looks random; different inputs give different results. It is the
// finalizer of SplitMix64 (Steele, Lea, Flood: Fast Splittable Pseudorandom Number Generators,
// 2014).
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// documentGenerator holds pregenerated templates, so that producing a document costs the measured
// loop only a copy.
type documentGenerator struct {
	templates [][]byte
}

// newDocumentGenerator generates templates for JSON documents of exactly size bytes that compress
// about as well as real ones.
func newDocumentGenerator(size int) *documentGenerator {
	r := rand.New(rand.NewPCG(seed, uint64(size)))
	d := &documentGenerator{}
	for range templateCount {
		d.templates = append(d.templates, newTemplate(r, size))
	}
	return d
}

// appendTo appends document i to dst. The document contains its number, so that a reader can verify
// that it got the right one.
func (d *documentGenerator) appendTo(dst []byte, i uint64) []byte {
	start := len(dst)
	dst = append(dst, d.templates[i%templateCount]...)
	writeHexNumber(dst[start+numberOffset:], i)
	return dst
}

// writeHexNumber writes i to dst as 16 hexadecimal digits.
func writeHexNumber(dst []byte, i uint64) {
	for k := numberBytes - 1; k >= 0; k-- {
		dst[k] = "0123456789abcdef"[i&15]
		i >>= 4
	}
}

// isDocument reports whether text is document i. It checks only the embedded number.
func isDocument(text []byte, i uint64) bool {
	var number [numberBytes]byte
	writeHexNumber(number[:], i)
	return len(text) >= numberOffset+numberBytes && string(text[numberOffset:numberOffset+numberBytes]) == string(number[:])
}

// newTemplate generates an order of size bytes: a few fields, as many order lines as fit, and a
// note as padding.
func newTemplate(r *rand.Rand, size int) []byte {
	var b strings.Builder
	fmt.Fprintf(&b, `{"No":"%016d","Company":"companies/%d-A","Employee":"employees/%d-A","OrderedAt":"1997-%02d-%02dT00:00:00.0000000","Freight":%d.%02d,"Lines":[`,
		0, r.IntN(5000), r.IntN(100), 1+r.IntN(12), 1+r.IntN(28), r.IntN(500), r.IntN(100))
	const note, end = `],"Note":"`, `","@metadata":{"@collection":"Orders"}}`
	for first := true; ; first = false {
		line := fmt.Sprintf(`{"Product":"products/%d-A","PricePerUnit":%d.%02d,"Quantity":%d}`, r.IntN(2000),
			r.IntN(100), r.IntN(100), 1+r.IntN(60))
		if b.Len()+1+len(line)+len(note)+len(end) > size {
			break
		}
		if !first {
			b.WriteByte(',')
		}
		b.WriteString(line)
	}
	b.WriteString(note)
	for b.Len()+len(end) < size {
		b.WriteByte(byte('a' + r.IntN(26)))
	}
	b.WriteString(end)
	return []byte(b.String())
}
