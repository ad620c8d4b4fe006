package index

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"
)

// progress records how far indexing has advanced. It is committed together with the entries, so it
// is accurate for every state of the environment. A published progress is never modified, only
// replaced.
type progress struct {
	maps, groups  attemptCounts // documents mapped and groups reduced since the index was created
	indexedAt     time.Time
	extensionEtag int64 // etag of the last indexed counter or time series change, if the maps read those
	cursors       []cursor
	isBulkBuild   bool // the terms are still in sorted runs; see bulk_build.go
	// limitFailures is the part of maps.failures from batch.recordLimitFailure. It has a key of its
	// own, which only Index.loadState reads.
	limitFailures int64
}

// attemptCounts counts attempts and the failures among them.
type attemptCounts struct{ attempts, failures int64 }

// exceedsErrorRate reports whether too many attempts have failed. Fewer than failureSampleMin
// attempts are too small a sample to judge, unless complete is set, which means that the index has
// processed everything that exists.
func (c attemptCounts) exceedsErrorRate(complete bool) bool {
	if c.failures == 0 || c.attempts < failureSampleMin && !complete {
		return false
	}
	return c.failures*100 >= c.attempts*failurePercentMax
}

// cursor is the position of an index in one collection. The index has processed the collection's
// documents up to documentEtag, and its tombstones up to tombstoneEtag.
type cursor struct {
	collection                  string // lowercase; empty for all documents
	referenced                  bool   // maps load the documents of the collection, rather than run on them
	documentEtag, tombstoneEtag int64
}

// progressVersion is the version of the encoded progress; see docs/internals/format/index.md.
// Version 1 had no counts for groups.
const progressVersion = 2

// bulkBuildEtag is the document etag of an additional cursor that is stored during a bulk build. A
// release without bulk builds concludes that the index is ahead of the documents, and rebuilds it.
const bulkBuildEtag = math.MaxInt64

// appendProgress appends the encoding of p.
func appendProgress(dst []byte, p *progress) []byte {
	dst = append(dst, progressVersion)
	for _, t := range []attemptCounts{p.maps, p.groups} {
		dst = binary.AppendVarint(dst, t.attempts)
		dst = binary.AppendVarint(dst, t.failures)
	}
	dst = binary.AppendVarint(dst, p.indexedAt.UnixNano())
	dst = binary.AppendVarint(dst, p.extensionEtag)
	cursors := p.cursors
	if p.isBulkBuild {
		cursors = append(slices.Clip(cursors), cursor{documentEtag: bulkBuildEtag})
	}
	for _, c := range cursors {
		dst = binary.AppendUvarint(dst, uint64(len(c.collection)))
		dst = append(dst, c.collection...)
		kind := byte(0)
		if c.referenced {
			kind = 1
		}
		dst = append(dst, kind)
		dst = binary.AppendVarint(dst, c.documentEtag)
		dst = binary.AppendVarint(dst, c.tombstoneEtag)
	}
	return dst
}

// decodeProgress decodes the output of appendProgress. The error is a *CorruptError.
func decodeProgress(src []byte) (*progress, error) {
	if len(src) == 0 || src[0] == 0 || src[0] > progressVersion {
		return nil, &CorruptError{
			What: "progress", Reason: fmt.Sprintf("it has version %d, but this program reads up to %d", append(src, 0)[0], progressVersion),
		}
	}
	r := decoder{src: src[1:]}
	p := &progress{maps: attemptCounts{r.varint(), r.varint()}}
	if src[0] > 1 {
		p.groups = attemptCounts{r.varint(), r.varint()}
	}
	p.indexedAt = time.Unix(0, r.varint()).UTC()
	p.extensionEtag = r.varint()
	for !r.failed && len(r.src) > 0 {
		c := cursor{collection: r.text()}
		c.referenced = r.byte() == 1
		c.documentEtag, c.tombstoneEtag = r.varint(), r.varint()
		if c.documentEtag == bulkBuildEtag {
			p.isBulkBuild = true
			continue
		}
		p.cursors = append(p.cursors, c)
	}
	if r.failed {
		return nil, &CorruptError{What: "progress", Reason: "it is truncated"}
	}
	return p, nil
}

// decoder reads the fields of a record in order. After the first truncated field, failed stays
// true.
type decoder struct {
	src    []byte
	failed bool
}

func (d *decoder) varint() int64 {
	n, size := binary.Varint(d.src)
	return n * d.advance(size)
}

// advance consumes size bytes and returns 1. If they are not available, it sets failed and returns
// 0, so that varint can zero an invalid value by multiplying it with the result.
func (d *decoder) advance(size int) int64 {
	if d.failed || size <= 0 || size > len(d.src) {
		d.failed = true
		return 0
	}
	d.src = d.src[size:]
	return 1
}

func (d *decoder) byte() byte {
	if len(d.src) == 0 {
		d.failed = true
		return 0
	}
	b := d.src[0]
	d.advance(1)
	return b
}

func (d *decoder) text() string {
	n, size := binary.Uvarint(d.src)
	if size <= 0 || n > uint64(len(d.src)-size) {
		d.failed = true
		return ""
	}
	s := string(d.src[size : size+int(n)])
	d.advance(size + int(n))
	return s
}

// ensureCursor returns a pointer to the cursor of a collection, adding the cursor if necessary. A
// collection can have two cursors, one as a source of the maps and one for the documents that they
// load; the boolean argument selects the second.
func (p *progress) ensureCursor(collection string, referenced bool) *cursor {
	for i := range p.cursors {
		if c := &p.cursors[i]; c.collection == collection && c.referenced == referenced {
			return c
		}
	}
	p.cursors = append(p.cursors, cursor{collection: collection, referenced: referenced})
	return &p.cursors[len(p.cursors)-1]
}

// follows reports whether there is a cursor for the collection. The arguments are as for
// ensureCursor.
func (p *progress) follows(collection string, referenced bool) bool {
	for _, c := range p.cursors {
		if c.collection == collection && c.referenced == referenced {
			return true
		}
	}
	return false
}
