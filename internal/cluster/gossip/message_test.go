package gossip

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"
	"time"
)

func sample() []byte {
	one, two := digestEntry{1, version{7, 8}}, digestEntry{1 << 63, version{1_800_000_000_000, 3}}
	return (&message{
		fullDigest: true, versions: []digestEntry{one, two}, updates: []update{{two, 1500 * time.Millisecond, []byte("fine")}, {one, 0, nil}},
	}).encode()
}

func TestDecodeMessage_Damaged(t *testing.T) {
	whole := sample()
	if m, err := decodeMessage(whole); err != nil || len(m.versions) != 2 || string(m.updates[0].payload) != "fine" ||
		m.updates[0].age != 1500*time.Millisecond {
		t.Fatalf("decodeMessage(sample) = %+v, %v, want 2 versions and the first update intact", m, err)
	}
	for n := range whole {
		if _, err := decodeMessage(whole[:n]); !errors.As(err, new(*MessageError)) {
			t.Errorf("decodeMessage(first %d bytes) = %v, want a *MessageError", n, err)
		}
	}
	later := bytes.Clone(whole)
	later[0] = messageVersion + 1
	if _, err := decodeMessage(later); err == nil {
		t.Error("a message of a later version was accepted")
	}
	if _, err := decodeMessage(append(whole, 0)); err == nil {
		t.Error("a message with trailing bytes was accepted")
	}
}

// Any input either fails to decode or survives a round trip, and a table handles it without a
// panic.
func FuzzDecodeMessage(f *testing.F) {
	f.Add(sample())
	f.Add([]byte{1, 1, 0xff, 0xff, 0xff, 0xff, 0x0f, 0})
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := decodeMessage(data)
		if err != nil {
			return
		}
		again, err := decodeMessage(m.encode())
		if err != nil || !bytes.Equal(again.encode(), m.encode()) {
			t.Errorf("the message changed in a round trip: %v", err)
		}
		now := time.Unix(1_800_000_000, 0)
		table := New(1, now, rand.New(rand.NewPCG(1, 1)))
		table.Round(now, []byte("here"), []uint64{1, 2, 1 << 63})
		answer, err := table.Receive(now, data)
		if err == nil && answer != nil {
			_, err = decodeMessage(answer)
		}
		if err != nil {
			t.Errorf("the response cannot be decoded: %v", err)
		}
	})
}
