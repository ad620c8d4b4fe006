package transport

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"testing"
)

// The message of 1.5 MB takes two frames.
func TestReadMessage_RejectsMalformedInput(t *testing.T) {
	var encoded bytes.Buffer
	if err := writeMessage(&encoded, 3, bytes.Repeat([]byte("abc"), 500_000)); err != nil {
		t.Fatal(err)
	}
	// Corrupt each field of the first header, the first frame's body, the kind in the second
	// header, and the last byte.
	for _, i := range []int{0, 4, 5, 6, 8, 12, 1 << 20, frameBodyMax + frameHeaderBytes + 4, encoded.Len() - 1} {
		b := bytes.Clone(encoded.Bytes())
		b[i] ^= 0x10
		if _, _, err := readMessage(bytes.NewReader(b), nil, MessageBytesMax); err == nil {
			t.Errorf("byte %d was changed, but the message was accepted", i)
		}
	}
	// Truncate inside and after the first header, inside and after the first frame's body, and
	// before the last byte.
	for _, n := range []int{1, frameHeaderBytes, 1000, frameBodyMax + frameHeaderBytes, encoded.Len() - 1} {
		if _, _, err := readMessage(bytes.NewReader(encoded.Bytes()[:n]), nil, MessageBytesMax); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("readMessage(first %d bytes) = %v, want io.ErrUnexpectedEOF", n, err)
		}
	}
	if _, _, err := readMessage(bytes.NewReader(nil), nil, MessageBytesMax); err != io.EOF { //nolint:errorlint // the error must not be wrapped
		t.Errorf("readMessage(empty input) = %v, want io.EOF", err)
	}
	if _, _, err := readMessage(&encoded, nil, 1_000_000); !errors.As(err, new(*MessageTooLargeError)) {
		t.Errorf("readMessage(message above the limit) = %v, want a *MessageTooLargeError", err)
	}
}

// Any input either fails to decode or survives a round trip, and announcing a large size does not
// cause a large allocation. The bytes are compared only for a message of one frame, because the
// input may split a message into frames differently than writeMessage does.
func FuzzReadMessage(f *testing.F) {
	var b bytes.Buffer
	_ = writeMessage(&b, 1, []byte("hello"))
	f.Add(b.Bytes())
	f.Add(binary.BigEndian.AppendUint32(nil, 1<<20))
	f.Fuzz(func(t *testing.T, data []byte) {
		kind, body, err := readMessage(bytes.NewReader(data), nil, 1<<20)
		if cap(body) > len(data)+2*frameBodyMax {
			t.Errorf("%d bytes of input took %d bytes of memory, want at most two frames more than the input", len(data), cap(body))
		}
		if err != nil {
			return
		}
		var reencoded bytes.Buffer
		if err := writeMessage(&reencoded, kind, body); err != nil ||
			!bytes.HasPrefix(data, reencoded.Bytes()) && len(body) <= frameBodyMax && data[frameFlagsOff] == 0 {
			t.Errorf("the message changed in a round trip: %v", err)
		}
	})
}

// Reading and checking an arbitrary handshake request does not panic.
func FuzzReadHandshake(f *testing.F) {
	var b bytes.Buffer
	_ = writeHandshake(&b, handshakeRequest{
		VersionMin: 1, VersionMax: 1, Service: messagesService, From: Identity{ClusterID: "one", RaftID: 2}, Book: AddressBook{1: {"a:1"}},
	})
	f.Add(b.Bytes())
	f.Fuzz(func(_ *testing.T, data []byte) {
		var req handshakeRequest
		if readHandshake(bytes.NewReader(data), &req) == nil {
			_ = req.check(Identity{}, false)
		}
	})
}
