package compression

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// The registry consists of a tree and a fixed-size tree in the environment, as documented in
// docs/internals/format/compression.md. All integers are big-endian, and sizes in parentheses are
// bytes.
//
//	tree          key          value
//	registryTree  "d", ID (4)  dictionary record; see package zdict
//	              "n", name    ID of the dictionary for new values of that name (4)
//	              "s"          the registry's state: stateVersion (1), then the next ID (4),
//	                           which is the lowest ID above all IDs ever registered
//	usageTree     ID           the dictionary's usage: reference count (8), then the
//	                           transaction that registered the dictionary (8)
const (
	registryTree = "compression.registry"
	usageTree    = "compression.values"

	dictionaryKey = 'd'
	nameKey       = 'n'
	stateKey      = "s"

	idBytes = 4

	stateVersion = 1
	stateNextOff = 1
	stateBytes   = 5

	usageRefCountOff     = 0
	usageRegisteredTxOff = 8
	usageBytes           = 16
)

// usage is the registry's bookkeeping for one dictionary.
type usage struct {
	refCount     uint64       // number of values that need the dictionary
	registeredTx storage.TxID // transaction that registered it
}

func appendUsage(dst []byte, u usage) []byte {
	dst = binary.BigEndian.AppendUint64(dst, u.refCount)
	return binary.BigEndian.AppendUint64(dst, uint64(u.registeredTx))
}

// decodeUsage decodes a value of the fixed-size tree, which guarantees its length.
func decodeUsage(b []byte) usage {
	return usage{
		refCount:     binary.BigEndian.Uint64(b[usageRefCountOff:]),
		registeredTx: storage.TxID(binary.BigEndian.Uint64(b[usageRegisteredTxOff:])),
	}
}

func appendDictionaryKey(dst []byte, id uint32) []byte {
	return binary.BigEndian.AppendUint32(append(dst, dictionaryKey), id)
}

func appendNameKey(dst []byte, name string) []byte {
	return append(append(dst, nameKey), name...)
}

func appendState(dst []byte, nextID uint32) []byte {
	return binary.BigEndian.AppendUint32(append(dst, stateVersion), nextID)
}

func decodeState(b []byte) (nextID uint32, err error) {
	if len(b) > 0 && b[0] > stateVersion {
		return 0, &zdict.NewerFormatError{What: "registry of dictionaries", Found: uint32(b[0]), Readable: stateVersion}
	}
	if len(b) != stateBytes || b[0] != stateVersion {
		return 0, &CorruptError{Reason: "its state has an unknown version"}
	}
	return binary.BigEndian.Uint32(b[stateNextOff:]), nil
}

func decodeID(b []byte) (uint32, error) {
	if len(b) != idBytes {
		return 0, &CorruptError{Reason: "an ID does not have 4 bytes"}
	}
	return binary.BigEndian.Uint32(b), nil
}
