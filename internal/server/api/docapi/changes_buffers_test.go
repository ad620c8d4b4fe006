package docapi

import (
	"io"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

func TestSendChanges_BorrowsBufferIfOneIsFree(t *testing.T) {
	list := slices.Repeat([]changes.Change{changes.Document{ID: "users/1"}}, 100)
	for _, c := range []struct {
		name        string
		freeBuffers int
		sendErr     error
		wantLarge   bool
	}{
		{name: "free", freeBuffers: 1, wantLarge: true},
		{name: "disconnected", freeBuffers: 1, sendErr: io.EOF, wantLarge: true},
		{name: "all in use"},
	} {
		t.Run(c.name, func(t *testing.T) {
			socket := changesSocket{message: web.Request{Response: &web.Response{}}, sharedBuffers: make(chan []byte, 1)}
			for range c.freeBuffers {
				socket.sharedBuffers <- nil
			}
			largest := 0
			err := socket.sendChanges(func(message []byte) error {
				largest = max(largest, len(message))
				return c.sendErr
			}, list)
			if isLarge := largest > 2*changesSmallMessageBytes; (err == nil) != (c.sendErr == nil) || isLarge != c.wantLarge {
				t.Errorf("largest message: %d bytes, error: %v; want large: %v, error: %v", largest, err, c.wantLarge, c.sendErr)
			}
			if free, kept := len(socket.sharedBuffers), cap(socket.message.Buf); free != c.freeBuffers || kept > 2*changesSmallMessageBytes {
				t.Errorf("%d buffers are free, and the socket keeps %d bytes; want %d, and a small buffer", free, kept, c.freeBuffers)
			}
		})
	}
}
