package gossip

import (
	"encoding/binary"
	"fmt"
	"time"
)

// messageVersion is the version of the gossip message format, which
// docs/internals/format/cluster-connections.md also describes. It is unrelated to the versions of
// statuses. Numbers without a size are uvarints.
//
//	1 byte   format version, 1
//	1 byte   1: the digest entries are the sender's full digest; 0: they request newer statuses
//	n        number of digest entries, each: Raft ID (8 bytes, big endian), generation, counter
//	m        number of updates, each: a digest entry, age in milliseconds, length, payload
const messageVersion = 1

// digestEntryBytesMin and digestEntryBytesMax bound the encoded size of a digestEntry. An update
// takes at least two more bytes, for its age and its length.
const (
	digestEntryBytesMin = 8 + 1 + 1
	digestEntryBytesMax = 8 + 2*binary.MaxVarintLen64
)

// version orders the statuses of one node.
type version struct {
	generation uint64 // increases with each start of the node
	counter    uint64 // increases with each status within a generation
}

func (v version) isNewerThan(other version) bool {
	return v.generation > other.generation || v.generation == other.generation && v.counter > other.counter
}

// digestEntry identifies the sender's version of one node's status.
type digestEntry struct {
	// id is the Raft ID of the node that published the status.
	id uint64
	version
}

// update carries one version of a node's status.
type update struct {
	digestEntry
	age     time.Duration // time since the node published it, as far as the sender knows
	payload []byte
}

// message is a decoded gossip message; messageVersion describes its encoding.
type message struct {
	fullDigest bool // versions lists every status that the sender has
	versions   []digestEntry
	updates    []update
}

// MessageError reports a malformed gossip message, or one in an unknown format.
type MessageError struct{ Reason string }

func (e *MessageError) Error() string { return "invalid gossip message: " + e.Reason }

func (m *message) encode() []byte {
	size := 16 + digestEntryBytesMax*len(m.versions)
	for _, u := range m.updates {
		size += digestEntryBytesMax + 2*binary.MaxVarintLen64 + len(u.payload)
	}
	b := make([]byte, 0, size)
	b = append(b, messageVersion, 0)
	if m.fullDigest {
		b[1] = 1
	}
	b = binary.AppendUvarint(b, uint64(len(m.versions)))
	for _, v := range m.versions {
		b = v.append(b)
	}
	b = binary.AppendUvarint(b, uint64(len(m.updates)))
	for _, u := range m.updates {
		b = u.append(b)
		b = binary.AppendUvarint(b, uint64(max(0, u.age.Milliseconds())))
		b = binary.AppendUvarint(b, uint64(len(u.payload)))
		b = append(b, u.payload...)
	}
	return b
}

func (e digestEntry) append(b []byte) []byte {
	b = binary.BigEndian.AppendUint64(b, e.id)
	b = binary.AppendUvarint(b, e.generation)
	return binary.AppendUvarint(b, e.counter)
}

// decodeMessage decodes a message. The payloads of the result point into b. The error is a
// *MessageError.
func decodeMessage(b []byte) (m message, err error) {
	if len(b) < 2 || b[0] != messageVersion || b[1] > 1 {
		return m, &MessageError{Reason: fmt.Sprintf("it begins with % x", b[:min(2, len(b))])}
	}
	r := reader{rest: b[2:]}
	m.fullDigest = b[1] == 1
	for n := r.count(digestEntryBytesMin); n > 0 && !r.truncated; n-- {
		m.versions = append(m.versions, r.digestEntry())
	}
	for n := r.count(digestEntryBytesMin + 2); n > 0 && !r.truncated; n-- {
		u := update{digestEntry: r.digestEntry(), age: time.Duration(min(r.uvarint(), ageMillisMax)) * time.Millisecond}
		if u.payload = r.take(r.count(1)); len(u.payload) > PayloadBytesMax {
			return message{}, &MessageError{Reason: fmt.Sprintf("a payload of %d bytes is too large", len(u.payload))}
		}
		m.updates = append(m.updates, u)
	}
	if r.truncated || len(r.rest) > 0 {
		return message{}, &MessageError{Reason: "its lengths do not match"}
	}
	return m, nil
}

// ageMillisMax limits the age of a received update to ten years, so that it cannot overflow a
// time.Duration.
const ageMillisMax = 10 * 365 * 24 * 3600 * 1000

// reader consumes the bytes of a message. truncated is set once a read runs past the end.
type reader struct {
	rest      []byte
	truncated bool
}

func (r *reader) uvarint() uint64 {
	v, n := binary.Uvarint(r.rest)
	if n <= 0 {
		r.rest, r.truncated = nil, true
		return 0
	}
	r.rest = r.rest[n:]
	return v
}

// count reads the number of elements that follow, each of which takes at least elementBytesMin
// bytes. If that many cannot fit in the remaining bytes, it sets truncated and returns 0.
func (r *reader) count(elementBytesMin int) int {
	n := r.uvarint()
	if n > uint64(len(r.rest)/elementBytesMin) {
		r.rest, r.truncated = nil, true
		return 0
	}
	return int(n)
}

func (r *reader) take(n int) []byte {
	if n > len(r.rest) {
		r.rest, r.truncated = nil, true
		return nil
	}
	taken := r.rest[:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *reader) digestEntry() (entry digestEntry) {
	if id := r.take(8); id != nil {
		entry.id = binary.BigEndian.Uint64(id)
	}
	entry.generation = r.uvarint()
	entry.counter = r.uvarint()
	return entry
}
