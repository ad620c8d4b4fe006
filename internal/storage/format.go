package storage

import (
	"encoding/binary"
	"path"

	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/zeebo/xxh3"
)

// Names of the files in an environment's directory.
const (
	dataName       = "data"
	lockName       = "lock"
	journalDirName = "journals"
	holdsName      = "holds"
	newSuffix      = ".new" // appended to the name of a file while it is being created
)

// headerNames are the two header files. They are written alternately, so that a torn write leaves
// the other one intact.
var headerNames = [2]string{"header.one", "header.two"}

// FormatVersion is the newest format version that this code reads. Unencrypted environments are
// still written with plainVersion, so that older releases can read them.
const (
	FormatVersion = 2
	plainVersion  = 1
)

// headerBytes is the length of a header file: one block, written in one call.
const headerBytes = journal.BlockBytes

// headerMagic starts a header file. It is "rookenv1" as a little-endian integer.
const headerMagic uint64 = 0x31766e656b6f6f72

// Field offsets in a header file. All integers are little-endian, and unlisted bytes are zero. The
// magic, version and checksum must keep their offsets in all future versions, so that an older
// release can recognize a file that is too new.
const (
	magicOff     = 0                // u64
	versionOff   = 8                // u32, FormatVersion or plainVersion
	pageSizeOff  = 12               // u32, page size in bytes
	envOff       = 16               // 16 bytes, environment ID
	sequenceOff  = 32               // u64, incremented by each header write; the higher one is newer
	txOff        = 40               // u64, the data file holds everything up to this transaction
	nextPageOff  = 48               // u64, first page that was never allocated
	journalOff   = 56               // u64, number of the journal in which the log continues
	offsetOff    = 64               // u64, byte offset in that journal
	hashOff      = 72               // u64, hash of the transaction's record
	catalogOff   = 80               // btree.StateBytes, state of the catalog
	timeOff      = 128              // i64, commit time of the transaction in Unix nanoseconds; 0 if unknown
	algorithmOff = headerBytes - 40 // u8, crypt.Algorithm, or 0 if not encrypted
	headerMACOff = headerBytes - 24 // 16 bytes, crypt.Keys.HeaderMAC of all preceding bytes; zero if not encrypted
	checksumOff  = headerBytes - 8  // u64, XXH3-64 of all preceding bytes
)

// header is a decoded header file.
type header struct {
	commitState
	version  uint32
	env      journal.EnvID
	sequence uint64

	algorithm crypt.Algorithm // zero if not encrypted
	mac       [crypt.TagBytes]byte
}

// appendSignedHeader is like appendHeader, but also computes the MAC if keys is not nil.
func appendSignedHeader(dst []byte, h header, keys *keyCache) []byte {
	if keys != nil {
		h.mac = keys.headerMAC(appendHeader(nil, h)[:headerMACOff])
	}
	return appendHeader(dst, h)
}

// appendHeader appends the encoding of h, which is headerBytes long, to dst.
func appendHeader(dst []byte, h header) []byte {
	base := len(dst)
	dst = append(dst, make([]byte, headerBytes)...)
	b := dst[base:]
	binary.LittleEndian.PutUint64(b[magicOff:], headerMagic)
	binary.LittleEndian.PutUint32(b[versionOff:], h.version)
	binary.LittleEndian.PutUint32(b[pageSizeOff:], pageBytes)
	copy(b[envOff:], h.env[:])
	binary.LittleEndian.PutUint64(b[sequenceOff:], h.sequence)
	binary.LittleEndian.PutUint64(b[txOff:], uint64(h.tx))
	binary.LittleEndian.PutUint64(b[nextPageOff:], uint64(h.nextPage))
	binary.LittleEndian.PutUint64(b[journalOff:], h.end.Journal)
	binary.LittleEndian.PutUint64(b[offsetOff:], uint64(h.end.Off))
	binary.LittleEndian.PutUint64(b[hashOff:], h.hash)
	btree.AppendState(b[catalogOff:catalogOff], h.catalog)
	binary.LittleEndian.PutUint64(b[timeOff:], uint64(h.time))
	b[algorithmOff] = uint8(h.algorithm)
	copy(b[headerMACOff:], h.mac[:])
	binary.LittleEndian.PutUint64(b[checksumOff:], xxh3.Hash(b[:checksumOff]))
	return dst
}

// corruption is an error that explains why stored bytes are invalid.
type corruption string

func (c corruption) Error() string { return string(c) }

// decodeHeader is the inverse of appendHeader. It returns a corruption error, or a
// *NewerFormatError whose Dir is not set.
func decodeHeader(b []byte) (header, error) {
	if len(b) != headerBytes {
		return header{}, corruption("invalid header length")
	}
	if binary.LittleEndian.Uint64(b[magicOff:]) != headerMagic {
		return header{}, corruption("not a header")
	}
	if xxh3.Hash(b[:checksumOff]) != binary.LittleEndian.Uint64(b[checksumOff:]) {
		return header{}, corruption("the checksum does not match")
	}
	version := binary.LittleEndian.Uint32(b[versionOff:])
	if version > FormatVersion {
		return header{}, &NewerFormatError{Found: version, Readable: FormatVersion}
	}
	if binary.LittleEndian.Uint32(b[pageSizeOff:]) != pageBytes || version == 0 {
		return header{}, corruption("invalid format version")
	}
	catalog, _, err := btree.DecodeState(b[catalogOff:])
	if err != nil {
		return header{}, corruption("the state of the catalog is invalid")
	}
	h := header{
		version:  version,
		env:      journal.EnvID(b[envOff : envOff+16]),
		sequence: binary.LittleEndian.Uint64(b[sequenceOff:]),
		tx:       TxID(binary.LittleEndian.Uint64(b[txOff:])),
		nextPage: page.No(binary.LittleEndian.Uint64(b[nextPageOff:])),
		end: journal.Position{
			Journal: binary.LittleEndian.Uint64(b[journalOff:]),
			Off:     int64(binary.LittleEndian.Uint64(b[offsetOff:])),
		},
		hash:      binary.LittleEndian.Uint64(b[hashOff:]),
		catalog:   catalog,
		time:      int64(binary.LittleEndian.Uint64(b[timeOff:])),
		algorithm: crypt.Algorithm(b[algorithmOff]),
		mac:       [crypt.TagBytes]byte(b[headerMACOff:checksumOff]),
	}
	if (h.algorithm != 0) != (version > plainVersion) {
		return header{}, corruption("the version does not match the encryption")
	}
	return h, nil
}

func (o *Options) path(name string) string { return path.Join(o.Dir, name) }

func (o *Options) journalDir() string { return path.Join(o.Dir, journalDirName) }

// DataFileName is the name of the data file, whose presence identifies a directory as an
// environment.
const DataFileName = dataName

// DataFile returns the path of the data file of the environment in dir.
func DataFile(dir string) string { return path.Join(dir, dataName) }
