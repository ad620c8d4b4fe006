package feed

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/changevector"
)

type vector = changevector.Vector

// parser parses the change vectors of rows. It caches replica names, and does not allocate once it
// has seen all of them.
type parser struct {
	// replicas is the cache: it has an entry for each replica seen so far, whose strings are
	// reused.
	replicas vector
	// parsed is the buffer for the result of parseCached.
	parsed vector
}

// parse returns a vector that is valid until the next call. It omits the entries of other database
// groups, because a write received from one also has an entry of the receiving replica.
func (p *parser) parse(text []byte) (vector, error) {
	if p.parseCached(text) {
		return p.parsed, nil
	}
	v, err := changevector.Parse(string(text))
	if v = v.Local(); err == nil && len(p.replicas)+len(v) <= replicasMax {
		p.replicas = changevector.Union(p.replicas, v)
	}
	return v, err
}

// parseCached is the fast path of parse. It succeeds if text is in the format of Vector.AppendText
// and names only cached replicas.
func (p *parser) parseCached(text []byte) bool {
	const digitsMax = 18 // prevents int64 overflow
	p.parsed = p.parsed[:0]
	for candidates := p.replicas; len(text) > 0; candidates = candidates[1:] {
		colon := bytes.IndexByte(text, ':')
		dash, etag := colon+1, int64(0)
		for ; dash < len(text) && text[dash]-'0' <= 9; dash++ {
			etag = 10*etag + int64(text[dash]-'0')
		}
		end := dash + 1 + changevector.DatabaseIDBytes
		if digits := dash - colon - 1; colon < 0 || digits == 0 || digits > digitsMax || end > len(text) || text[dash] != '-' {
			return false
		}
		for len(candidates) > 0 && (candidates[0].Tag != string(text[:colon]) || candidates[0].DatabaseID != string(text[dash+1:end])) {
			candidates = candidates[1:]
		}
		if len(candidates) == 0 {
			return false
		}
		p.parsed = append(p.parsed, changevector.Entry{Tag: candidates[0].Tag, Etag: etag, DatabaseID: candidates[0].DatabaseID})
		if text = text[end:]; len(text) > 0 {
			if len(text) <= 2 || string(text[:2]) != ", " {
				return false
			}
			text = text[2:]
		}
	}
	return true
}

func sameReplica(a, b changevector.Entry) bool { return a.Tag == b.Tag && a.DatabaseID == b.DatabaseID }

func compareReplicas(a, b changevector.Entry) int {
	if sameReplica(a, b) {
		return 0
	}
	return cmp.Or(strings.Compare(a.Tag, b.Tag), strings.Compare(a.DatabaseID, b.DatabaseID))
}

// compareVectors is a total order in which vectors with the same replicas are adjacent.
func compareVectors(a, b vector) int {
	if c := slices.CompareFunc(a, b, compareReplicas); c != 0 {
		return c
	}
	return slices.CompareFunc(a, b, func(x, y changevector.Entry) int { return cmp.Compare(x.Etag, y.Etag) })
}

// versionSet is a set of change vectors, sorted by compareVectors. A vector identifies the same
// version of the same document on all replicas.
type versionSet []vector

// newVersionSet sorts and deduplicates list in place.
func newVersionSet(list []vector) versionSet {
	slices.SortFunc(list, compareVectors)
	return slices.CompactFunc(list, slices.Equal[vector])
}

func (s versionSet) has(v vector) bool {
	_, ok := slices.BinarySearchFunc(s, v, compareVectors)
	return ok
}

// lowerEntry caps the entry of limit's replica in v at limit.Etag.
func lowerEntry(v vector, limit changevector.Entry) {
	for i := range v {
		if sameReplica(v[i], limit) {
			v[i].Etag = min(v[i].Etag, limit.Etag)
		}
	}
}

// limiter chooses, for each pending row, the entry of its vector that a cut must stay below. Any
// entry would be correct, because a cut that is lower in even one entry does not contain the row.
// The best entry excludes the fewest earlier rows from the cut, and usually the row has an entry
// that is higher than in all earlier rows.
type limiter struct {
	merged vector // merge of the vectors seen so far
}

// limit returns the highest entry that a cut may have without containing v, and merges v into
// l.merged. It chooses the entry of v that is least behind the same entry in the earlier rows. gap
// is the number of etags by which that entry is behind; it is negative if the entry is ahead.
func (l *limiter) limit(v vector) (limit changevector.Entry, gap int64) {
	for _, e := range v {
		i := slices.IndexFunc(l.merged, func(t changevector.Entry) bool { return sameReplica(t, e) })
		behind := -e.Etag
		if i >= 0 {
			behind += l.merged[i].Etag
			l.merged[i].Etag = max(l.merged[i].Etag, e.Etag)
		} else if len(l.merged) < replicasMax {
			l.merged = l.merged.With(e.Tag, e.Etag, e.DatabaseID)
		}
		if e.Etag > 0 && (limit.Tag == "" || behind < gap) {
			limit, gap = e, behind
			limit.Etag--
		}
	}
	return limit, gap
}
