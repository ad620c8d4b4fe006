package recording_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database/recording"
)

const databaseID = "0123456789012345678901"

func testHeader() recording.Header {
	return recording.Header{DatabaseID: databaseID, Started: time.Unix(0, 1).UTC()}
}

// drawEntry draws an entry with random fields, and a kind from Other (0) to ReturnHiLo (6). An
// entry that was not committed gets one of the ten error kinds.
func drawEntry(t *rapid.T) recording.Entry {
	e := recording.Entry{
		Kind: recording.Kind(rapid.IntRange(0, 6).Draw(t, "kind")), Committed: rapid.Bool().Draw(t, "committed"),
		Tx: rapid.Uint64().Draw(t, "tx"), At: time.Unix(0, rapid.Int64().Draw(t, "at")).UTC(),
		Fields: rapid.SliceOf(rapid.SliceOfN(rapid.Byte(), 0, 300)).Draw(t, "fields"),
	}
	if len(e.Fields) == 0 {
		e.Fields = nil
	}
	if !e.Committed {
		e.Fault = fault.Kind(rapid.IntRange(0, 9).Draw(t, "fault"))
	}
	return e
}

// The reader returns the appended entries, no matter how the input is split into reads. The file is
// cut at a random offset. At the first entry that is not complete, Next must return io.EOF if the
// cut is exactly at the start of that entry, and a *TruncatedError otherwise.
func TestReader_RoundTrips(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		file := recording.AppendHeader(nil, testHeader())
		var want []recording.Entry
		var starts []int
		for range rapid.IntRange(0, 6).Draw(t, "entries") {
			want = append(want, drawEntry(t))
			starts = append(starts, len(file))
			file = recording.AppendEntry(file, want[len(want)-1])
		}
		end := rapid.IntRange(recording.HeaderBytes, len(file)).Draw(t, "end")
		r, err := recording.NewReader(iotest.HalfReader(bytes.NewReader(file[:end])))
		if err != nil || r.Header() != testHeader() {
			t.Fatalf("Header() = %+v, error %v, want the appended header", r.Header(), err)
		}
		atEntryBoundary := end == len(file)
		for i, e := range want {
			got, err := r.Next()
			if i+1 < len(starts) && end < starts[i+1] || i+1 == len(starts) && !atEntryBoundary {
				atEntryBoundary = end == starts[i]
				if truncated := (*recording.TruncatedError)(nil); !atEntryBoundary && !errors.As(err, &truncated) || atEntryBoundary && !errors.Is(err, io.EOF) {
					t.Fatalf("truncated at %d, entry %d starts at %d: Next = %v, want io.EOF at an entry boundary and a *TruncatedError otherwise", end, i, starts[i], err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(got, e); diff != "" {
				t.Fatalf("entry %d (-got +want):\n%s", i, diff)
			}
		}
		if _, err := r.Next(); !errors.Is(err, io.EOF) {
			t.Fatalf("after the last entry: %v, want EOF", err)
		}
	})
}

func TestReader_DetectsEveryFlippedBit(t *testing.T) {
	file := recording.AppendEntry(recording.AppendHeader(nil, testHeader()), recording.Entry{
		Kind: recording.Put, Committed: true, Tx: 9, At: time.Unix(1, 2), Fields: [][]byte{[]byte("a"), nil, []byte("{}")},
	})
	for i := range len(file) * 8 {
		bad := bytes.Clone(file)
		bad[i/8] ^= 1 << (i % 8)
		r, err := recording.NewReader(bytes.NewReader(bad))
		if err == nil {
			_, err = r.Next()
		}
		if err == nil || errors.Is(err, io.EOF) || fault.Of(err) != fault.Invalid {
			t.Errorf("bit %d flipped: error %v, want kind Invalid", i, err)
		}
	}
}

func TestNewReader_RefusesALaterVersion(t *testing.T) {
	file := recording.AppendHeader(nil, testHeader())
	file[8] = 2 // the low byte of the format version
	_, err := recording.NewReader(bytes.NewReader(file))
	if newer := (*recording.NewerFormatError)(nil); !errors.As(err, &newer) || newer.Found != 2 {
		t.Errorf("got %v, want *NewerFormatError", err)
	}
}

// The entry's header claims a body of half a gigabyte, but only four bytes follow the header.
func TestReader_DoesNotAllocateForForgedLength(t *testing.T) {
	file := append(recording.AppendHeader(nil, testHeader()), 0, 0, 0, 0x20)
	file = append(file, make([]byte, 32)...)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	r, err := recording.NewReader(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Next(); err == nil {
		t.Fatal("got an entry, want an error")
	}
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 1<<20 {
		t.Errorf("allocated %d bytes, want at most 1 MiB", allocated)
	}
}

// The example in docs/internals/format/recording.md matches the encoder.
func TestFormat_MatchesDocumentation(t *testing.T) {
	got := recording.AppendEntry(recording.AppendHeader(nil, testHeader()), recording.Entry{
		Kind: recording.Delete, Committed: true, Tx: 7, At: time.Unix(0, 2), Fields: [][]byte{[]byte("a"), []byte("any")},
	})
	page, err := os.ReadFile("../../../docs/internals/format/recording.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(page), "<!-- example -->\n```text\n")
	block, _, _ := strings.Cut(rest, "```")
	var want []byte
	for line := range strings.Lines(block) {
		digits, _, _ := strings.Cut(line, "|")
		b, err := hex.DecodeString(strings.Join(strings.Fields(digits), ""))
		if err != nil {
			t.Fatalf("line %q: %v", line, err)
		}
		want = append(want, b...)
	}
	if !bytes.Equal(got, want) {
		t.Errorf("the example (-code +page):\n%s", cmp.Diff(hex.Dump(got), hex.Dump(want)))
	}
}

// FuzzReader checks that reading arbitrary input fails only with io.EOF or an error of kind
// Invalid, and that the entries read take at most 1.5 times the input's size when they are encoded
// again.
func FuzzReader(f *testing.F) {
	file := recording.AppendHeader(nil, testHeader())
	f.Add(file)
	for _, kind := range []recording.Kind{recording.Put, recording.Batch, recording.NextHiLo} {
		file = recording.AppendEntry(file, recording.Entry{
			Kind: kind, Committed: true, At: time.Unix(3, 4), Fields: [][]byte{[]byte("users/1"), {1, 2}, make([]byte, 200)},
		})
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := recording.NewReader(bytes.NewReader(b))
		if err != nil {
			return
		}
		reencoded := b[:recording.HeaderBytes:recording.HeaderBytes]
		for {
			e, err := r.Next()
			if err != nil {
				if !errors.Is(err, io.EOF) && fault.Of(err) != fault.Invalid {
					t.Errorf("Next = %v, want io.EOF or kind Invalid", err)
				}
				break
			}
			reencoded = recording.AppendEntry(reencoded, e)
		}
		if !bytes.HasPrefix(b, reencoded[:recording.HeaderBytes]) || len(reencoded) > len(b)+len(b)/2 {
			t.Errorf("input of %d bytes was encoded again as %d bytes, want at most 1.5 times as many", len(b), len(reencoded))
		}
	})
}

func FuzzDecodeFields(f *testing.F) {
	f.Add([]byte{1, 'a', 0, 3, 'a', 'n', 'y'})
	f.Add([]byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1})
	f.Fuzz(func(t *testing.T, b []byte) {
		fields, err := recording.DecodeFields(b)
		if err != nil {
			return
		}
		roundTripped, err := recording.DecodeFields(recording.AppendFields(nil, fields))
		if diff := cmp.Diff(roundTripped, fields); err != nil || diff != "" {
			t.Errorf("round trip: error %v, fields (-got +want):\n%s", err, diff)
		}
	})
}
