package gossip

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"
	"time"
)

// sampleMessage returns a valid encoded message with a digest entry and an update for each of two
// nodes. One node has small numbers and an empty payload, and the other has large numbers.
func sampleMessage() []byte {
	one, two := digestEntry{1, version{7, 8}}, digestEntry{1 << 63, version{1_800_000_000_000, 3}}
	return (&message{
		fullDigest: true, versions: []digestEntry{one, two}, updates: []update{{two, 1500 * time.Millisecond, []byte("fine")}, {one, 0, nil}},
	}).encode()
}

func TestDecodeMessage_RejectsMalformedInput(t *testing.T) {
	encoded := sampleMessage()
	if m, err := decodeMessage(encoded); err != nil || len(m.versions) != 2 || string(m.updates[0].payload) != "fine" ||
		m.updates[0].age != 1500*time.Millisecond {
		t.Fatalf("decodeMessage(sample) = %+v, %v, want 2 versions and the first update intact", m, err)
	}
	for n := range encoded {
		if _, err := decodeMessage(encoded[:n]); !errors.As(err, new(*MessageError)) {
			t.Errorf("decodeMessage(first %d bytes) = %v, want a *MessageError", n, err)
		}
	}
	newerFormat := bytes.Clone(encoded)
	newerFormat[0] = messageVersion + 1
	if _, err := decodeMessage(newerFormat); err == nil {
		t.Error("a message in a newer format was accepted, want an error")
	}
	if _, err := decodeMessage(append(encoded, 0)); err == nil {
		t.Error("a message with trailing bytes was accepted")
	}
}

// Any input either fails to decode or survives a round trip, and a table handles it without a
// panic.
func FuzzDecodeMessage(f *testing.F) {
	f.Add(sampleMessage())
	f.Add([]byte{1, 1, 0xff, 0xff, 0xff, 0xff, 0x0f, 0}) // claims 2^32-1 digest entries
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := decodeMessage(data)
		if err != nil {
			return
		}
		decoded, err := decodeMessage(m.encode())
		if err != nil || !bytes.Equal(decoded.encode(), m.encode()) {
			t.Errorf("the message changed in a round trip: %v", err)
		}
		now := time.Unix(1_800_000_000, 0)
		table := New(1, now, rand.New(rand.NewPCG(1, 1)))
		table.Round(now, []byte("here"), []uint64{1, 2, 1 << 63})
		response, err := table.Receive(now, data)
		if err == nil && response != nil {
			_, err = decodeMessage(response)
		}
		if err != nil {
			t.Errorf("the response cannot be decoded: %v", err)
		}
	})
}
