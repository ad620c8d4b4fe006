package journal_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

var sampleHeader = journal.Header{
	Env:     journal.EnvID{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16},
	Journal: 0x1112131415161718, Tx: 0x2122232425262728, Prev: 0x3132333435363738, NextPage: 0x4142434445464748,
	State: []byte("the state after it"),
}

// neverCompress is a compression threshold (Options.CompressAboveBytes) that no payload exceeds.
const neverCompress = journal.PayloadBytesMax

// Each call of check gives the payload, the length above which it is compressed, and the expected
// length of the record: a header of 256 bytes and the stored payload, padded to a multiple of 4096.
func TestRecord_RoundTrips(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	noise := make([]byte, 20_000)
	for i := range noise {
		noise[i] = byte(random.Uint32())
	}
	check := func(payload []byte, compressAbove, wantBytes int) {
		t.Helper()
		record, hash, _ := journal.AppendRecord(nil, sampleHeader, payload, compressAbove, nil)
		got, err := journal.DecodeRecord(append(record, "what follows"...))
		if err != nil {
			t.Fatal(err)
		}
		want := journal.Record{Header: sampleHeader, Payload: payload, Bytes: wantBytes}
		want.Hash = hash
		if diff := cmp.Diff(want, got); diff != "" {
			t.Error(diff)
		}
		if len(record) != wantBytes {
			t.Errorf("%d bytes, want %d", len(record), wantBytes)
		}
	}
	check([]byte("x"), neverCompress, 4096)
	check(noise[:4096-256], neverCompress, 4096)
	check(noise[:4096-255], neverCompress, 8192)
	check(bytes.Repeat([]byte("ab"), 10_000), 4096, 4096)
	check(bytes.Repeat([]byte("ab"), 10_000), neverCompress, 20_480)
	check(noise, 4096, 20_480) // stored uncompressed, because compression saves nothing
}

func TestDecodeRecord_DetectsEveryFlippedBit(t *testing.T) {
	record, _, _ := journal.AppendRecord(nil, sampleHeader, []byte("a payload"), neverCompress, nil)
	for bit := range (journal.HeaderBytes + len("a payload")) * 8 {
		record[bit/8] ^= 1 << (bit % 8)
		if _, err := journal.DecodeRecord(record); err == nil {
			t.Fatalf("flipped bit %d was not detected", bit)
		}
		record[bit/8] ^= 1 << (bit % 8)
	}
}

func TestChange_RoundTrips(t *testing.T) {
	before, after := make([]byte, journal.PageBytes), make([]byte, journal.PageBytes)
	copy(before[100:], "before")
	copy(after[100:], "behind")
	payload := journal.AppendFree(nil, 1<<40, 700)
	payload = journal.AppendPage(payload, 7, 0x1112131415161718, before, after)
	payload = journal.AppendPage(payload, 8, 9, nil, append(after, before...))
	var got []journal.Change
	for len(payload) > 0 {
		c, rest, err := journal.DecodeChange(payload)
		if err != nil {
			t.Fatal(err)
		}
		got, payload = append(got, c), rest
	}
	want := []journal.Change{
		{Page: 1 << 40, Pages: 700, Kind: journal.Free},
		{Page: 7, Pages: 1, Kind: journal.Diff, Hash: 0x1112131415161718, Ranges: journal.AppendDiff(nil, before, after)},
		{Page: 8, Pages: 2, Kind: journal.New, Hash: 9, Ranges: journal.AppendDiffFromZeros(nil, append(after, before...))},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// A change starts with the page number, followed by pageCount<<2 | kind. Thus 4 is a Diff of one
// page, which needs an 8-byte hash and ranges.
func TestDecodeChange_RejectsMalformedInput(t *testing.T) {
	for _, src := range [][]byte{
		nil,                            // no page number
		{1},                            // no count and kind
		{1, 0},                         // zero pages
		{1, 3},                         // zero pages
		{1, 7},                         // unknown kind
		{1, 4},                         // no hash
		{1, 4, 1, 2, 3},                // short hash
		{1, 4, 1, 2, 3, 4, 5, 6, 7, 8}, // no ranges
		{0x80},                         // truncated page number
		{1, 0x80},                      // truncated count and kind
		// A range past the end of the page.
		{1, 4, 1, 2, 3, 4, 5, 6, 7, 8, 1, 0xFF, 0xFF, 3, 'x', 0},
	} {
		var decodeErr *journal.DecodeError
		if _, _, err := journal.DecodeChange(src); !errors.As(err, &decodeErr) {
			t.Errorf("% x: got %v, want *DecodeError", src, err)
		}
	}
}

// FuzzDecodeRecord checks that decoding never panics, and that any payload survives a round trip.
func FuzzDecodeRecord(f *testing.F) {
	record, _, _ := journal.AppendRecord(nil, sampleHeader, []byte("a payload"), neverCompress, nil)
	compressed, _, _ := journal.AppendRecord(nil, sampleHeader, bytes.Repeat([]byte("a payload"), 1000), 100, nil)
	f.Add(record, 10)
	f.Add(compressed, 10)
	f.Add([]byte{}, 0)
	f.Fuzz(func(t *testing.T, src []byte, compressAbove int) {
		if r, err := journal.DecodeRecord(src); err == nil {
			for payload := r.Payload; len(payload) > 0; {
				var err error
				if _, payload, err = journal.DecodeChange(payload); err != nil {
					break
				}
			}
		}
		for payload := src; len(payload) > 0; {
			var err error
			if _, payload, err = journal.DecodeChange(payload); err != nil {
				break
			}
		}
		encoded, _, _ := journal.AppendRecord(nil, sampleHeader, src, max(compressAbove, 0), nil)
		got, err := journal.DecodeRecord(encoded)
		if err != nil || !bytes.Equal(got.Payload, src) {
			t.Fatalf("%d bytes did not round-trip: %v", len(src), err)
		}
	})
}
