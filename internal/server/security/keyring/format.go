package keyring

import (
	"encoding/base64"
	"encoding/binary"
	"slices"

	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// FileName is the name of the key file in a database's directory.
const FileName = "key"

// formatVersion is the version of the key files that this code writes, and the only one that it
// reads.
const formatVersion = 1

// magic is the first bytes of every key file.
const magic = "rookkey1"

// Offsets in a key file. All numbers are little-endian.
const (
	magicOff      = 0  // 8 bytes
	versionOff    = 8  // u16
	slotCountOff  = 10 // u8: number of slots after the header; 1, or 2 during a master key rotation
	databaseIDOff = 16 // 16 bytes: the database ID; zero until it is known
	headerBytes   = 32

	// Offsets within a slot.
	masterIDOff = 0  // 8 bytes: the ID of the master key
	nonceOff    = 8  // 24 bytes
	wrappedOff  = 32 // the encrypted key, followed by the authentication tag
	slotBytes   = wrappedOff + crypt.WrappedBytes

	slotsMax = 2
)

const idBytes = 16

// keyFile is a decoded key file.
type keyFile struct {
	databaseID [idBytes]byte // database ID; zero if the key is not bound to one yet
	slots      []slot        // at least one
}

// slot holds the database key, wrapped under one master key.
type slot struct {
	masterID [crypt.MasterIDBytes]byte
	nonce    [crypt.WrapNonceBytes]byte
	wrapped  [crypt.WrappedBytes]byte
}

// appendKeyFile appends the encoding of f to dst.
func appendKeyFile(dst []byte, f *keyFile) []byte {
	header := make([]byte, headerBytes)
	copy(header[magicOff:], magic)
	binary.LittleEndian.PutUint16(header[versionOff:], formatVersion)
	header[slotCountOff] = byte(len(f.slots))
	copy(header[databaseIDOff:], f.databaseID[:])
	dst = append(dst, header...)
	for i := range f.slots {
		s := &f.slots[i]
		dst = slices.Concat(dst, s.masterID[:], s.nonce[:], s.wrapped[:])
	}
	return dst
}

// decodeKeyFile decodes the output of appendKeyFile. The error is a *KeyFileError or a
// *NewerFormatError.
func decodeKeyFile(b []byte, name string) (*keyFile, error) {
	if len(b) < headerBytes || string(b[magicOff:versionOff]) != magic {
		return nil, &KeyFileError{Name: name, What: "it is not a key file, or is damaged"}
	}
	if version := binary.LittleEndian.Uint16(b[versionOff:]); version != formatVersion {
		return nil, &NewerFormatError{Name: name, Found: version}
	}
	n := int(b[slotCountOff])
	if n == 0 || n > slotsMax || len(b) != headerBytes+n*slotBytes {
		return nil, &KeyFileError{Name: name, What: "it is damaged: its length is wrong"}
	}
	f := &keyFile{databaseID: [idBytes]byte(b[databaseIDOff:]), slots: make([]slot, n)}
	for i := range f.slots {
		raw := b[headerBytes+i*slotBytes:]
		f.slots[i] = slot{
			masterID: [crypt.MasterIDBytes]byte(raw[masterIDOff:]),
			nonce:    [crypt.WrapNonceBytes]byte(raw[nonceOff:]),
			wrapped:  [crypt.WrappedBytes]byte(raw[wrappedOff:]),
		}
	}
	return f, nil
}

// associatedData returns the AEAD associated data, which binds a wrapped key to the format version,
// the database ID and the name of the database's directory. It consists of magic, the version as a
// little-endian u16, the ID and the name.
func (f *keyFile) associatedData(dirName string) []byte {
	b := append([]byte(magic), formatVersion, 0)
	b = append(b, f.databaseID[:]...)
	return append(b, dirName...)
}

// parseID decodes a database ID. Empty or invalid text yields zero; IDs are validated when a
// database is created.
func parseID(text string) (id [idBytes]byte) {
	b, err := base64.RawStdEncoding.DecodeString(text)
	if err == nil && len(b) == idBytes {
		copy(id[:], b)
	}
	return id
}

func formatID(id [idBytes]byte) string { return base64.RawStdEncoding.EncodeToString(id[:]) }
