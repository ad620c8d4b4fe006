package zdict

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// A Sealer encrypts files that are stored next to an encrypted environment. The associated data is
// not encrypted, and must be the same for Seal and Unseal. Both methods append to dst, and must be
// safe for concurrent use.
type Sealer interface {
	Seal(dst, plain, associated []byte) ([]byte, error)
	// Unseal returns an error if the sealed or associated data has changed.
	Unseal(dst, sealed, associated []byte) ([]byte, error)
}

// Copies is the decoded contents of a file of copies. Such a file backs up all dictionaries of an
// environment, so that values stay readable if the dictionaries inside the environment are corrupt.
type Copies struct {
	// no dictionary with this or a higher ID has ever been created; IDs start at 1, so 0 is
	// equivalent to 1
	Next         uint32
	Dictionaries []Dictionary // in ID order
}

// CopyNames returns the names of the two files of copies in an environment's directory.
func CopyNames() [2]string { return [2]string{"dictionaries.one", "dictionaries.two"} }

// AppendCopies appends the file encoding of c to dst, encrypted with sealer unless that is nil. It
// only returns errors from sealer.
func AppendCopies(dst []byte, c Copies, sealer Sealer) ([]byte, error) {
	body := binary.LittleEndian.AppendUint32(nil, c.Next)
	body = binary.LittleEndian.AppendUint32(body, uint32(len(c.Dictionaries)))
	for _, d := range c.Dictionaries {
		start := len(body)
		body = AppendDictionary(append(body, make([]byte, lengthBytes)...), d)
		binary.LittleEndian.PutUint32(body[start:], uint32(len(body)-start-lengthBytes))
	}
	start := len(dst)
	dst = append(dst, make([]byte, copiesHeaderBytes)...)
	header := dst[start:]
	copy(header[copiesMagicOff:], copiesMagic)
	binary.LittleEndian.PutUint32(header[copiesVersionOff:], copiesVersion)
	if sealer == nil {
		dst = append(dst, body...)
	} else {
		binary.LittleEndian.PutUint32(header[copiesFlagsOff:], flagSealed)
		associated := slices.Clone(header[:copiesAssociatedBytes])
		var err error
		if dst, err = sealer.Seal(dst, body, associated); err != nil {
			return dst[:start], err
		}
		clear(body)
	}
	file := dst[start:]
	binary.LittleEndian.PutUint64(file[copiesBodyLengthOff:], uint64(len(file)-copiesHeaderBytes))
	binary.LittleEndian.PutUint64(file[copiesChecksumOff:], checksum(file, copiesChecksumOff))
	invariant.Assert(len(file) <= CopiesBytesMax, "copies of dictionaries have %d bytes", len(file))
	return dst, nil
}

// DecodeCopies decodes a whole file. The result does not alias file.
//
// It may return a *CorruptError or *NewerFormatError. It returns a *SealedError if the file is
// encrypted and sealer is nil, or vice versa.
func DecodeCopies(file []byte, sealer Sealer) (Copies, error) {
	if len(file) < copiesHeaderBytes || string(file[:len(copiesMagic)]) != copiesMagic {
		return Copies{}, corruptCopiesError("the magic number is wrong")
	}
	if binary.LittleEndian.Uint64(file[copiesChecksumOff:]) != checksum(file, copiesChecksumOff) {
		return Copies{}, corruptCopiesError("the checksum does not match")
	}
	flags := binary.LittleEndian.Uint32(file[copiesFlagsOff:])
	body := file[copiesHeaderBytes:]
	version := binary.LittleEndian.Uint32(file[copiesVersionOff:])
	switch {
	case version > copiesVersion:
		return Copies{}, &NewerFormatError{What: "file with copies of dictionaries", Found: version, Readable: copiesVersion}
	case version != copiesVersion || flags&^flagSealed != 0:
		return Copies{}, corruptCopiesError("the version is unknown")
	case binary.LittleEndian.Uint64(file[copiesBodyLengthOff:]) != uint64(len(body)):
		return Copies{}, corruptCopiesError("the length does not match")
	case (flags == flagSealed) != (sealer != nil):
		return Copies{}, &SealedError{Sealed: flags == flagSealed}
	case sealer == nil:
		return decodeBody(slices.Clone(body))
	}
	plain, err := sealer.Unseal(nil, body, file[:copiesAssociatedBytes])
	if err != nil {
		return Copies{}, corruptCopiesError("they cannot be decrypted: " + err.Error())
	}
	return decodeBody(plain)
}

// decodeBody decodes the plaintext body of a file. The result aliases body.
func decodeBody(body []byte) (Copies, error) {
	if len(body) < bodyHeaderBytes {
		return Copies{}, corruptCopiesError("the body is too short")
	}
	c := Copies{Next: binary.LittleEndian.Uint32(body[bodyNextOff:])}
	count := binary.LittleEndian.Uint32(body[bodyCountOff:])
	body = body[bodyHeaderBytes:]
	for range count { // each iteration consumes input, so a bogus count fails quickly
		if len(body) < lengthBytes {
			return Copies{}, corruptCopiesError("a dictionary is missing")
		}
		n := uint64(binary.LittleEndian.Uint32(body))
		body = body[lengthBytes:]
		if n > uint64(len(body)) {
			return Copies{}, corruptCopiesError("a dictionary is truncated")
		}
		d, err := DecodeDictionary(body[:n:n])
		if err != nil {
			return Copies{}, err
		}
		c.Dictionaries = append(c.Dictionaries, d)
		body = body[n:]
	}
	if len(body) > 0 {
		return Copies{}, corruptCopiesError("there is data after the last dictionary")
	}
	return c, nil
}

// MergeCopies returns the union of its arguments in ID order. The two files can differ only after a
// crash between their writes. For an ID that both contain, the argument with the higher Next takes
// precedence; if the values of Next are equal, the first argument does.
func MergeCopies(a, b Copies) Copies {
	if b.Next > a.Next {
		a, b = b, a
	}
	merged := Copies{Next: a.Next, Dictionaries: slices.Concat(a.Dictionaries, b.Dictionaries)}
	slices.SortStableFunc(merged.Dictionaries, func(a, b Dictionary) int { return cmp.Compare(a.ID, b.ID) })
	merged.Dictionaries = slices.CompactFunc(merged.Dictionaries, func(a, b Dictionary) bool { return a.ID == b.ID })
	return merged
}

func corruptCopiesError(reason string) error {
	return &CorruptError{What: "file with copies of dictionaries", Reason: reason}
}
