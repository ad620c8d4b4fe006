package feed

import (
	"encoding/base64"
	"encoding/binary"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// A position is base64 of this. Numbers are varints; docs/format/position.md says the same.
//
//	version   1 byte: 1, or 2 with parts
//	epoch     8 bytes
//	since     ticks + 1; 0: none
//	replicas  length and text of a change vector with all replicas that are named below
//	read      a set of at most one vector
//	reach     likewise
//	cuts      their number, then for each: 1 if it covers departures, else 0; done as such a set; owed
//	beyond    a set
//	parts     a set of one vector
//
// A set is the number of its groups. A group has the vectors with the same replicas: their number, the index of each, the number of vectors, and then the signed differences of each
// vector's etags from those before. After the first, differences that are all 0 are followed by how often the last ones repeat.
const (
	formatVersion   = 1
	formatWithParts = 2
)

var textEncoding = base64.RawURLEncoding.Strict()

// encode returns the text of a position, with as much of beyond, from its beginning, as fits. p.beyond is not used.
func encode(p position, beyond []vector) string { return encodeWithin(PositionBytesMax, p, beyond) }

func encodeWithin(bytesMax int, p position, beyond []vector) string {
	for {
		p.beyond = versionsOf(slices.Clone(beyond))
		data, ok := p.append(nil)
		switch {
		case ok && textEncoding.EncodedLen(len(data)) <= bytesMax:
			return textEncoding.EncodeToString(data)
		case len(beyond) > 0:
			beyond = beyond[:len(beyond)*2/3]
		case len(p.cuts) > 0:
			p.cuts = p.cuts[1:]
		default:
			p.read, p.reach, p.parts = nil, nil, nil
		}
	}
}

// append is false if decode would refuse so many entries.
func (p *position) append(dst []byte) (_ []byte, ok bool) {
	sets := []versions{setOf(p.read), setOf(p.reach), p.beyond, setOf(p.parts)}
	for _, c := range p.cuts {
		sets = append(sets, setOf(c.done), c.owed)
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
	if len(p.parts) > 0 {
		version = formatWithParts
	}
	dst = binary.BigEndian.AppendUint64(append(dst, version), p.epoch)
	since := uint64(0)
	if !p.since.IsZero() {
		since = uint64(docrow.TicksOf(p.since)) + 1
	}
	names := replicas.String()
	dst = append(binary.AppendUvarint(binary.AppendUvarint(dst, since), uint64(len(names))), names...)
	dst = appendSet(appendSet(dst, setOf(p.read), replicas), setOf(p.reach), replicas)
	dst = binary.AppendUvarint(dst, uint64(len(p.cuts)))
	for _, c := range p.cuts {
		if dst = append(dst, 0); c.departures {
			dst[len(dst)-1] = 1
		}
		dst = appendSet(appendSet(dst, setOf(c.done), replicas), c.owed, replicas)
	}
	if dst = appendSet(dst, p.beyond, replicas); version == formatWithParts {
		dst = appendSet(dst, setOf(p.parts), replicas)
	}
	return dst, true
}

func setOf(v vector) versions {
	if len(v) == 0 {
		return nil
	}
	return versions{v}
}

func sameReplicas(a, b vector) bool { return slices.EqualFunc(a, b, sameReplica) }

func appendSet(dst []byte, set versions, replicas vector) []byte {
	var groups []versions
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

func appendGroup(dst []byte, group versions) []byte {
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

// decode reads the text of a position. The error is a *PositionError.
func decode(text string) (p position, err error) {
	if text == "" {
		return p, nil
	}
	if len(text) > PositionBytesMax {
		return p, &PositionError{Why: "it is too long"}
	}
	data, err := textEncoding.DecodeString(text)
	if err != nil || len(data) < 9 {
		return p, &PositionError{Why: "it is not base64, or too short"}
	}
	if data[0] != formatVersion && data[0] != formatWithParts {
		return p, &PositionError{Why: "it has a format that this version does not know"}
	}
	d := decoder{data: data[9:], entries: entriesMax}
	p.epoch = binary.BigEndian.Uint64(data[1:])
	if since := d.number(1 << 62); since > 0 {
		p.since = docrow.TimeOf(since - 1)
	}
	n := d.number(int64(len(d.data)))
	n = min(n, int64(len(d.data)))
	d.replicas, err = changevector.Parse(string(d.data[:n]))
	d.data, d.failed = d.data[n:], d.failed || err != nil
	p.read, p.reach = d.vector(), d.vector()
	for range d.number(cutsMax) {
		p.cuts = append(p.cuts, cut{departures: d.number(1) == 1, done: d.vector(), owed: d.set()})
	}
	if p.beyond = d.set(); data[0] == formatWithParts {
		p.parts = d.vector()
		d.failed = d.failed || len(p.parts) == 0
	}
	if d.failed || len(d.data) > 0 {
		return position{}, &PositionError{Why: "it is damaged"}
	}
	return p, nil
}

// decoder reads zeros once it has failed.
type decoder struct {
	data     []byte
	replicas vector
	entries  int64 // that may still come
	failed   bool
}

func (d *decoder) number(most int64) int64 {
	x, n := binary.Uvarint(d.data)
	if d.failed = d.failed || n <= 0 || most < 0 || x > uint64(most); d.failed {
		return 0
	}
	d.data = d.data[n:]
	return int64(x)
}

func (d *decoder) difference() int64 {
	x, n := binary.Varint(d.data)
	if d.failed = d.failed || n <= 0; d.failed {
		return 0
	}
	d.data = d.data[n:]
	return x
}

func (d *decoder) vector() vector {
	set := d.set()
	if d.failed = d.failed || len(set) > 1; len(set) == 0 {
		return nil
	}
	return set[0]
}

func (d *decoder) set() (set versions) {
	for range d.number(int64(len(d.data))) {
		shape := make(vector, d.number(int64(len(d.replicas))))
		for k := range shape {
			shape[k] = d.replicas[d.number(int64(len(d.replicas)-1))]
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

// group appends vectors with the replicas of last, whose etags are 0.
func (d *decoder) group(set versions, last vector) versions {
	count := d.number(d.entries / int64(len(last)))
	d.entries -= count * int64(len(last))
	memory := make(vector, 0, count*int64(len(last)))
	differences, next := make([]int64, len(last)), make([]int64, len(last))
	for left := count; left > 0 && !d.failed; {
		isRun := left < count
		for k := range next {
			next[k] = d.difference()
			isRun = isRun && next[k] == 0
		}
		run := int64(1)
		if isRun {
			run = d.number(left)
		} else {
			copy(differences, next)
		}
		for range run {
			memory = append(memory, last...)
			last = slices.Clip(memory[len(memory)-len(last):])
			for k := range last {
				last[k].Etag += differences[k]
				d.failed = d.failed || last[k].Etag < 0
			}
			set = append(set, last)
		}
		left -= run
	}
	return set
}
