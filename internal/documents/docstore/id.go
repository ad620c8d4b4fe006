package docstore

import (
	"encoding/hex"
	"math/rand/v2"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/tally"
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

// UnusedID returns the ID that Put would generate for prefix after another skip etags were
// assigned. A caller that needs several distinct IDs passes nextSkip to its next call.
func (s *Store) UnusedID(tx storage.Tx, prefix string, skip int) (id string, nextSkip int, err error) {
	state, err := s.stateForWrite(tx)
	if err != nil {
		return "", skip, err
	}
	id, etag, err := s.findUnusedID(tx, prefix, state.etag+1+int64(skip))
	if err != nil {
		return "", skip, err
	}
	return id, int(etag - state.etag), nil
}

// idProbeStepMax limits how many etags findUnusedID skips for each ID that it finds in use, so that
// a few crafted IDs cannot exhaust the etags.
const idProbeStepMax = 1024

// findUnusedID returns a generated ID that is not in use, and its etag, which is at least first.
// Imported and replicated documents can have IDs that another database generated from its own,
// higher etags. The step doubles, so that a long run of such IDs does not stall the writer.
func (s *Store) findUnusedID(tx storage.Tx, prefix string, first int64) (string, int64, error) {
	var buf []byte
	for etag, step := first, int64(1); ; etag, step = etag+step, min(2*step, idProbeStepMax) {
		buf = appendEtagID(buf[:0], prefix, etag, s.tag)
		id := string(buf)
		if err := checkID(id); err != nil { // The suffix may have made the ID too long.
			return "", 0, err
		}
		if used, err := s.isKeyUsed(tx, appendFolded(buf[:0], id)); err != nil || !used {
			return id, etag, err
		}
	}
}

// isKeyUsed reports whether a document, a tombstone or a conflict has the key.
func (s *Store) isKeyUsed(tx storage.Tx, key []byte) (bool, error) {
	if _, ok, err := s.documents.Get(tx, key); err != nil || ok {
		return ok, err
	}
	if _, ok, err := s.tombstones.Get(tx, key); err != nil || ok {
		return ok, err
	}
	versions, err := tally.Load(tx, conflictCountsTree, key)
	return versions > 0, err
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
