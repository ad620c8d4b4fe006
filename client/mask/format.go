package mask

// Before Base58 encoding, a masked ID has this layout:
//
//	offset  bytes  content
//	0       16     synthetic IV, which is also the authentication tag
//	16      16·n   encrypted: the ID, the byte 0x80, and zeros up to a multiple of 16
//
// The key version is not stored. It is authenticated as associated data, in 4 bytes, big endian.
const (
	tagOffset     = 0
	idOffset      = 16
	padBlockBytes = 16   // most IDs have at most 15 bytes, and so mask to the same length
	padMarker     = 0x80 // the last such byte marks the end of the ID (ISO/IEC 7816-4)

	// idBytesMax is the length of the longest ID that the server accepts.
	idBytesMax = 512
	// maskedBytesMax is the size of the longest masked ID before Base58 encoding. Text that would
	// decode to more bytes is rejected without being decoded.
	maskedBytesMax = idOffset + (idBytesMax/padBlockBytes+1)*padBlockBytes
)
