package transfer

import (
	"cmp"
	"context"
	"io"
	"math"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// seenID holds the hashes of an ID as it was first spelled, and of its latest document.
type seenID struct{ spelling, content uint32 }

// record remembers the ID of e, and sets e.isDuplicate and e.overwrites. It reports whether the ID
// occurred earlier in a different case.
func (a *idAssigner) record(e *entry, doc jsondoc.Doc) (otherCase bool) {
	key := idKey(cmp.Or(e.fallbackID, e.id))
	current := seenID{uint32(xxh3.HashString(e.id) & math.MaxUint32), uint32(xxh3.Hash(doc.Text()) & math.MaxUint32)}
	if earlier, seen := a.seen[key]; seen {
		e.isDuplicate = true
		e.overwrites = earlier.content != current.content
		a.seen[key] = seenID{earlier.spelling, current.content}
		return earlier.spelling != current.spelling
	}
	if a.seen == nil {
		a.seen = map[uint64]seenID{}
	}
	if len(a.seen) < idsSeenMax {
		a.seen[key] = current
	}
	return false
}

func idKey(id string) uint64 { return xxh3.HashString(unicode15.ToLower(id)) }

// DuplicateFinder finds repeated IDs in a sequence of plain files. The zero value is ready to use.
type DuplicateFinder struct {
	seen map[uint64]seenID
}

// Scan reads the next file as a dry run would, but without the transform script. It counts the
// documents whose ID occurred earlier in any file. If one of them differs from the earlier
// document, omission describes the loss.
func (f *DuplicateFinder) Scan(ctx context.Context, file io.Reader, o ImportOptions) (count int64, omission string, _ error) {
	if f.seen == nil {
		f.seen = map[uint64]seenID{}
	}
	o.seenIDs = f.seen
	o.DryRun = true
	o.Strict = false
	o.TransformScript = ""
	r, err := Import(ctx, nil, nil, file, o, func(Report) {})
	for _, text := range r.LeftOut {
		if strings.HasPrefix(text, overwrittenPrefix) {
			omission = text
		}
	}
	return r.DuplicateCount, omission, err
}
