package docstore

import (
	"encoding/hex"
	"math/rand/v2"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// separatorDefault is the default separator between the parts of an ID.
const separatorDefault = '/'

// NoSeparator is the Put.Separator for a complete ID: a control character, which no valid ID
// contains.
const NoSeparator = 1

// idPlan describes how the server completes a given ID.
type idPlan uint8

const (
	idAsGiven  idPlan = iota
	idFromEtag        // the ID ends with the separator: append the etag and the node tag
	idRandom          // the ID is empty: generate a GUID
)

// planID validates an ID given to Put, and returns how to complete it. The error is an
// *InvalidIDError or an *IdentityIDError.
func planID(id string, separator byte) (idPlan, error) {
	if id == "" {
		return idRandom, nil
	}
	if err := checkID(id); err != nil {
		return idAsGiven, err
	}
	switch id[len(id)-1] {
	case '|':
		return idAsGiven, &IdentityIDError{ID: id}
	case separator:
		return idFromEtag, nil
	}
	return idAsGiven, nil
}

// checkID returns an *InvalidIDError if id is not a valid document ID.
func checkID(id string) error {
	if len(id) > IDBytesMax {
		return &InvalidIDError{ID: strings.ToValidUTF8(id[:64], "") + "…", Reason: "longer than 512 bytes", TooLong: true}
	}
	if reason := docrow.IDProblem(id); reason != "" {
		return &InvalidIDError{ID: strings.ToValidUTF8(id, "\uFFFD"), Reason: reason}
	}
	return nil
}

// appendEtagID appends a server-generated ID. It consists of prefix, the etag in 19 digits so that
// IDs sort in creation order, and the node tag so that other nodes cannot generate the same ID.
func appendEtagID(dst []byte, prefix string, etag int64, tag string) []byte {
	dst = append(dst, prefix...)
	var digits [19]byte
	for i := len(digits) - 1; i >= 0; i-- {
		digits[i] = byte('0' + etag%10)
		etag /= 10
	}
	dst = append(dst, digits[:]...)
	dst = append(dst, '-')
	return append(dst, tag...)
}

// UnusedID returns an unused ID with the given prefix: the one that Put would generate after
// another skippedEtags etags were assigned, or else the next free one.
func (s *Store) UnusedID(tx storage.Tx, prefix string, skippedEtags int) (string, error) {
	state, err := s.stateForWrite(tx)
	if err != nil {
		return "", err
	}
	for etag := state.etag + 1 + int64(skippedEtags); ; etag++ {
		id := string(appendEtagID(nil, prefix, etag, s.tag))
		if err := checkID(id); err != nil {
			return "", err
		}
		if _, taken, err := s.documents.Get(tx, appendFolded(nil, id)); err != nil || !taken {
			return id, err
		}
	}
}

// appendGUID appends a random (version 4) UUID in its 8-4-4-4-12 form, see RFC 9562 section 5.4.
func appendGUID(dst []byte, r *rand.Rand) []byte {
	var b [16]byte
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	b[6] = b[6]&0x0f | 0x40
	b[8] = b[8]&0x3f | 0x80
	for i, part := range [...][]byte{b[:4], b[4:6], b[6:8], b[8:10], b[10:]} {
		if i > 0 {
			dst = append(dst, '-')
		}
		dst = hex.AppendEncode(dst, part)
	}
	return dst
}

// appendFolded appends s in the lower-case form in which IDs and collection names are compared.
func appendFolded[S string | []byte](dst []byte, s S) []byte { return docrow.AppendFolded(dst, s) }

// FoldCase returns an ID or a collection name in the lower-case form in which they are compared.
// ExtensionStore identifies documents by this form.
func FoldCase(id string) []byte { return appendFolded(nil, id) }
