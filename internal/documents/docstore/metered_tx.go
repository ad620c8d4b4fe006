package docstore

import "github.com/rookerydb/rookery/internal/storage"

// meteredBytesMin is the size of the smallest body that a MeteredTx reports. The limits of batches
// cover smaller ones.
const meteredBytesMin = 1 << 20

// A MeteredTx is a transaction whose owner reserves memory for large documents before they are read.
type MeteredTx struct {
	storage.Tx
	// Reserve is called with the size of a large body before that is decompressed. Its error ends the
	// read. It must not block.
	Reserve func(bodyBytes int64) error
}

func (tx *MeteredTx) reserveBody(field []byte) error {
	_, savedBytes, err := inspectBody(field)
	if n := int64(len(field)) + savedBytes; err == nil && n >= meteredBytesMin {
		return tx.Reserve(n)
	}
	return nil // Decompression reports a corrupt header.
}
