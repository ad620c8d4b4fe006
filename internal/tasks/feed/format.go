package feed

import (
	"encoding/base64"
	"encoding/binary"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// An encoded position is the base64 form of the following fields. Numbers are varints, and a tick
// is 100 ns. See also docs/internals/format/position.md.
//
//	version      1 byte: 1, or 2 if extensions is present
//	epoch        8 bytes
//	since        1 + the number of ticks since 1970, or 0 if unset
//	replicas     length and text of a change vector that lists all replicas used below
//	closedEtags  a set of at most one vector
//	listedBound  a set of at most one vector
//	cuts         count, then for each: departures (0 or 1), bound (a set of at most one
//	             vector), exceptions (a set)
//	listed       a set
//	extensions   a set of one vector; only in version 2
//
// A set is a count of groups followed by the groups. A group holds the vectors that have the same
// replicas: the number of replicas, the index of each in the replicas field, the number of vectors,
// and then each vector's etags as signed deltas from the previous vector. Runs are compressed:
// after the first vector, all-zero deltas are followed by the number of times that the previous
// deltas repeat. All-zero deltas can have no other meaning, because a set has no duplicates.
const (
	formatVersion        = 1
	formatWithExtensions = 2
)

var textEncoding = base64.RawURLEncoding.Strict()

// encode encodes p in at most PositionBytesMax bytes. It takes the listed versions from its last
// argument, in the order in which they were handled, and ignores p.listed.
func encode(p position, listed []vector) string { return encodeLimited(PositionBytesMax, p, listed) }

// encodeLimited is encode with the size limit bytesMax. While the result is too large, it omits the
// newest third of the listed versions, then the oldest cut, and finally p.closedEtags,
// p.listedBound and p.extensions. Omitting listed versions or cuts can only cause duplicates.
func encodeLimited(bytesMax int, p position, listed []vector) string {
	for {
		p.listed = newVersionSet(slices.Clone(listed))
		data, ok := p.appendBinary(nil)
		switch {
		case ok && textEncoding.EncodedLen(len(data)) <= bytesMax:
			return textEncoding.EncodeToString(data)
		case len(listed) > 0:
			listed = listed[:len(listed)*2/3]
		case len(p.cuts) > 0:
			p.cuts = p.cuts[1:]
		default:
			p.closedEtags, p.listedBound, p.extensions = nil, nil, nil
		}
	}
}

// appendBinary appends the binary form of p to dst. ok is false if p has more entries than decode
// accepts.
func (p *position) appendBinary(dst []byte) (_ []byte, ok bool) {
	sets := []versionSet{singletonSet(p.closedEtags), singletonSet(p.listedBound), p.listed, singletonSet(p.extensions)}
	for _, c := range p.cuts {
		sets = append(sets, singletonSet(c.bound), c.exceptions)
	}
	var replicas vector
	entries := 0
	for _, set := range sets {
		for i, v := range set {
			if entries += len(v); i == 0 || !sameReplicas(set[i-1], v) {
				replicas = changevector.Union(replicas, v)
			}
			if len(replicas) > changevector.EntriesMax || entries > entriesMax {
				return nil, false
			}
		}
	}
	for i := range replicas {
		replicas[i].Etag = 0
	}
	version := byte(formatVersion)
	if len(p.extensions) > 0 {
		version = formatWithExtensions
	}
	dst = binary.BigEndian.AppendUint64(append(dst, version), p.epoch)
	since := uint64(0)
	if !p.since.IsZero() {
		since = uint64(docrow.TimeToTicks(p.since)) + 1
	}
	names := replicas.String()
	dst = append(binary.AppendUvarint(binary.AppendUvarint(dst, since), uint64(len(names))), names...)
	dst = appendSet(appendSet(dst, singletonSet(p.closedEtags), replicas), singletonSet(p.listedBound), replicas)
	dst = binary.AppendUvarint(dst, uint64(len(p.cuts)))
	for _, c := range p.cuts {
		if dst = append(dst, 0); c.coversDepartures {
			dst[len(dst)-1] = 1
		}
		dst = appendSet(appendSet(dst, singletonSet(c.bound), replicas), c.exceptions, replicas)
	}
	if dst = appendSet(dst, p.listed, replicas); version == formatWithExtensions {
		dst = appendSet(dst, singletonSet(p.extensions), replicas)
	}
	return dst, true
}

func singletonSet(v vector) versionSet {
	if len(v) == 0 {
		return nil
	}
	return versionSet{v}
}

func sameReplicas(a, b vector) bool { return slices.EqualFunc(a, b, sameReplica) }

// appendSet appends a set in the format described at the top of the file. replicas is the
// position's sorted list of replicas, which the groups refer to by index.
func appendSet(dst []byte, set versionSet, replicas vector) []byte {
	var groups []versionSet
	for len(set) > 0 {
		n := 1
		for n < len(set) && sameReplicas(set[0], set[n]) {
			n++
		}
		groups, set = append(groups, set[:n]), set[n:]
	}
	dst = binary.AppendUvarint(dst, uint64(len(groups)))
	for _, group := range groups {
		dst = binary.AppendUvarint(dst, uint64(len(group[0])))
		for _, e := range group[0] {
			i, _ := slices.BinarySearchFunc(replicas, e, compareReplicas)
			dst = binary.AppendUvarint(dst, uint64(i))
		}
		dst = appendGroup(binary.AppendUvarint(dst, uint64(len(group))), group)
	}
	return dst
}

// appendGroup appends the etags of a group's vectors as deltas, with runs compressed.
func appendGroup(dst []byte, group versionSet) []byte {
	difference := func(i, k int) int64 {
		if i == 0 {
			return group[0][k].Etag
		}
		return group[i][k].Etag - group[i-1][k].Etag
	}
	repeats := func(i int) bool {
		for k := range group[i] {
			if difference(i, k) != difference(i-1, k) {
				return false
			}
		}
		return true
	}
	for i := 0; i < len(group); {
		for k := range group[i] {
			dst = binary.AppendVarint(dst, difference(i, k))
		}
		i++
		run := 0
		for i+run < len(group) && repeats(i+run) {
			run++
		}
		if run > 1 {
			dst = binary.AppendUvarint(append(dst, make([]byte, len(group[0]))...), uint64(run))
			i += run
		}
	}
	return dst
}

// decode parses an encoded position. The empty text is the position at the beginning. The first 9
// bytes, the format version and the epoch, have a fixed size; a decoder reads the rest. Any error
// is a *PositionError.
func decode(text string) (p position, err error) {
	if text == "" {
		return p, nil
	}
	if len(text) > PositionBytesMax {
		return p, &PositionError{Reason: "it is too long"}
	}
	data, err := textEncoding.DecodeString(text)
	if err != nil || len(data) < 9 {
		return p, &PositionError{Reason: "it is not base64, or too short"}
	}
	if data[0] != formatVersion && data[0] != formatWithExtensions {
		return p, &PositionError{Reason: "it has a format that this version does not know"}
	}
	d := decoder{data: data[9:], entriesLeft: entriesMax}
	p.epoch = binary.BigEndian.Uint64(data[1:])
	if since := d.uvarint(1 << 62); since > 0 {
		p.since = docrow.TicksToTime(since - 1)
	}
	n := d.uvarint(int64(len(d.data)))
	n = min(n, int64(len(d.data)))
	d.replicas, err = changevector.Parse(string(d.data[:n]))
	d.data, d.failed = d.data[n:], d.failed || err != nil
	p.closedEtags, p.listedBound = d.vector(), d.vector()
	for range d.uvarint(cutsMax) {
		p.cuts = append(p.cuts, cut{coversDepartures: d.uvarint(1) == 1, bound: d.vector(), exceptions: d.set()})
	}
	if p.listed = d.set(); data[0] == formatWithExtensions {
		p.extensions = d.vector()
		d.failed = d.failed || len(p.extensions) == 0
	}
	if d.failed || len(d.data) > 0 {
		return position{}, &PositionError{Reason: "it is damaged"}
	}
	return p, nil
}

// decoder reads the binary form of a position. After a failure, all reads return zero.
type decoder struct {
	data        []byte
	replicas    vector
	entriesLeft int64 // remaining budget of entriesMax
	failed      bool
}

// uvarint reads an unsigned number. Decoding fails if the number exceeds limit.
func (d *decoder) uvarint(limit int64) int64 {
	x, n := binary.Uvarint(d.data)
	if d.failed = d.failed || n <= 0 || limit < 0 || x > uint64(limit); d.failed {
		return 0
	}
	d.data = d.data[n:]
	return int64(x)
}

func (d *decoder) delta() int64 {
	x, n := binary.Varint(d.data)
	if d.failed = d.failed || n <= 0; d.failed {
		return 0
	}
	d.data = d.data[n:]
	return x
}

// vector reads a set of at most one vector, and returns that vector or nil.
func (d *decoder) vector() vector {
	set := d.set()
	if d.failed = d.failed || len(set) > 1; len(set) == 0 {
		return nil
	}
	return set[0]
}

func (d *decoder) set() (set versionSet) {
	for range d.uvarint(int64(len(d.data))) {
		shape := make(vector, d.uvarint(int64(len(d.replicas))))
		for k := range shape {
			shape[k] = d.replicas[d.uvarint(int64(len(d.replicas)-1))]
			shape[k].Etag = 0
			d.failed = d.failed || k > 0 && compareReplicas(shape[k-1], shape[k]) >= 0
		}
		if d.failed = d.failed || len(shape) == 0; d.failed {
			return nil
		}
		set = d.group(set, shape)
	}
	for i := 1; i < len(set); i++ {
		d.failed = d.failed || compareVectors(set[i-1], set[i]) >= 0
	}
	return set
}

// group decodes one group and appends its vectors to set. last lists the group's replicas, with
// zero etags.
func (d *decoder) group(set versionSet, last vector) versionSet {
	count := d.uvarint(d.entriesLeft / int64(len(last)))
	d.entriesLeft -= count * int64(len(last))
	backing := make(vector, 0, count*int64(len(last)))
	differences, next := make([]int64, len(last)), make([]int64, len(last))
	for remaining := count; remaining > 0 && !d.failed; {
		isRun := remaining < count
		for k := range next {
			next[k] = d.delta()
			isRun = isRun && next[k] == 0
		}
		run := int64(1)
		if isRun {
			run = d.uvarint(remaining)
		} else {
			copy(differences, next)
		}
		for range run {
			backing = append(backing, last...)
			last = slices.Clip(backing[len(backing)-len(last):])
			for k := range last {
				last[k].Etag += differences[k]
				d.failed = d.failed || last[k].Etag < 0
			}
			set = append(set, last)
		}
		remaining -= run
	}
	return set
}
