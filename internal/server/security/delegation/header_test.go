package delegation

import (
	"bytes"
	"io"
	"testing"
)

const anonymousHeader = "\x00\x0b192.0.2.1:7\x00\x00\x00\x00"

func TestReadHeader_LeavesClientDataUnread(t *testing.T) {
	in := bytes.NewBufferString(anonymousHeader + "GET")
	got, err := readHeader(in)
	if err != nil || got.Address.String() != "192.0.2.1:7" || len(got.Chain) != 0 || in.String() != "GET" {
		t.Errorf("readHeader = %v, %v with %q unread, want an anonymous client and GET", got, err, in)
	}
}

func TestWriteFields_RejectsLongField(t *testing.T) {
	if writeFields(io.Discard, make([]byte, fieldBytesMax+1)) == nil {
		t.Error("writeFields accepted a field whose length overflows")
	}
}

func FuzzReadHeader(f *testing.F) {
	f.Add([]byte(anonymousHeader))
	f.Add([]byte("\x00\x07[::1]:7\x00\x04\x30\x02\x30\x00\x00\x01c"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if client, err := readHeader(bytes.NewReader(data)); err == nil && !client.Address.IsValid() {
			t.Error("readHeader accepted a header without an address")
		}
	})
}
