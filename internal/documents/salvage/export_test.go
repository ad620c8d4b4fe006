package salvage

import (
	"encoding/binary"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// This file exports internals for the tests in package salvage_test.

// Header holds the decoded fields of a header file.
type Header struct {
	Env      [16]byte
	Sequence uint64
	Tx       uint64
	NextPage page.No
}

// DecodeHeader exports decodeHeader.
func DecodeHeader(b []byte) (Header, string) {
	h, problem := decodeHeader(b)
	return Header{Env: h.env, Sequence: h.sequence, Tx: h.tx, NextPage: h.nextPage}, problem
}

// SealHeader sets the checksum of a header.
func SealHeader(b []byte) []byte {
	binary.LittleEndian.PutUint64(b[headerChecksumOff:], xxh3.Hash(b[:headerChecksumOff]))
	return b
}

// ClassifyPage returns the usage of the given page, after a usageTracker has observed the pages in
// seen, which must be valid and in order. data is the page's content, or nil for a damaged page.
func ClassifyPage(seen [][]byte, no page.No, data []byte) string {
	var tracker usageTracker
	for _, b := range seen {
		tracker.observe(page.Number(b), b)
	}
	return [...]string{usageUnknown: "unknown", inUse: "in use", unused: "unused"}[tracker.classify(no, data)]
}

// TempFile names the spill file of a versionResolver.
type TempFile struct {
	FS   vfs.FS
	Name string
}

// Version describes a row for a versionResolver.
type Version struct {
	ID        string
	Etag      int64
	Tombstone bool
	Unused    bool
}

// Resolve returns the disposition of each version: "document" for a live document, "deleted" for a
// possibly deleted one, and "" for a version that is not written. The resolver keeps at most
// rowsMax rows in memory.
func Resolve(versions []Version, rowsMax int, temp TempFile) ([]string, error) {
	resolver := &versionResolver{inMemoryMax: rowsMax, temp: tempFile{fs: temp.FS, name: temp.Name}}
	for i, v := range versions {
		kind, usage := uint8(docrow.DocumentKind), inUse
		if v.Tombstone {
			kind = docrow.TombstoneKind
		}
		if v.Unused {
			usage = unused
		}
		b := row.Append(nil, kind, []byte(v.ID), nil, binary.BigEndian.AppendUint64(nil, uint64(v.Etag)))
		r, _, err := row.Decode(b)
		if err != nil {
			return nil, err
		}
		if err := resolver.add(foundRow{ordinal: int64(i), row: &r, usage: usage}); err != nil {
			return nil, err
		}
	}
	resolved, err := resolver.resolve(int64(len(versions)))
	if err != nil {
		return nil, err
	}
	names := map[disposition]string{liveDocument: "document", possiblyDeleted: "deleted"}
	results := make([]string, len(versions))
	for i := range versions {
		results[i] = names[resolved.get(int64(i))]
	}
	return results, resolver.close()
}
