package journal_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

func TestDiff_TurnsBeforeIntoAfter(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		before, after := randomPage(random), make([]byte, journal.PageBytes)
		copy(after, before)
		for range random.IntN(20) {
			from := random.IntN(len(after))
			for i := from; i < min(len(after), from+1+random.IntN(300)); i++ {
				after[i] = byte(random.Uint32N(3))
			}
		}
		wantApplies(t, journal.AppendDiff(nil, before, after), before, after)
		wantApplies(t, journal.AppendDiffFromZeros(nil, after), make([]byte, len(after)), after)
	}
}

// wantApplies checks that applying ranges to a copy of before produces after. It applies them
// twice, as recovery may. It also appends an 'x' to the ranges, which Apply must return unconsumed.
func wantApplies(t *testing.T, ranges, before, after []byte) {
	t.Helper()
	got := bytes.Clone(before)
	for range 2 {
		rest, err := journal.Apply(got, append(bytes.Clone(ranges), 'x'))
		if err != nil {
			t.Fatal(err)
		}
		if string(rest) != "x" {
			t.Fatalf("Apply left %d bytes, want only the byte that follows the ranges", len(rest))
		}
		if !bytes.Equal(got, after) {
			t.Fatal("applying the ranges did not produce the expected page")
		}
	}
}

// randomPage returns a page with a random prefix, followed by zeros. The prefix uses only the byte
// values 0 to 3, so that a random change often leaves a byte as it was.
func randomPage(random *rand.Rand) []byte {
	p := make([]byte, journal.PageBytes)
	for i := range p[:random.IntN(len(p)+1)] {
		p[i] = byte(random.Uint32N(4))
	}
	return p
}

// Each expected size is the sum of the terminator (1 byte), the lengths and distances of the
// ranges, and the bytes in the ranges.
func TestDiff_IsSmallForSmallChanges(t *testing.T) {
	wantDiffBytes := func(want int, change func(p []byte)) {
		t.Helper()
		before, after := make([]byte, journal.PageBytes), make([]byte, journal.PageBytes)
		change(after)
		if got := len(journal.AppendDiff(nil, before, after)); got != want {
			t.Errorf("the encoded ranges have %d bytes, want %d", got, want)
		}
	}
	wantDiffBytes(1, func([]byte) {}) // only the terminator
	// one byte each for the length, the distance and the content
	wantDiffBytes(1+2+1, func(p []byte) { p[0] = 1 })
	wantDiffBytes(1+3+1, func(p []byte) { p[8191] = 1 })          // the distance takes two bytes
	wantDiffBytes(1+2+9, func(p []byte) { p[3], p[11] = 1, 1 })   // a small gap is included in the range
	wantDiffBytes(1+2*2+2, func(p []byte) { p[0], p[64] = 1, 1 }) // a large gap starts a new range
	wantDiffBytes(1+3+300, func(p []byte) { copy(p, bytes.Repeat([]byte{1}, 300)) })
}

// The expected size is the sum of the terminator, the length (2 bytes), the distance, and bytes 0
// to 9000 of the run.
func TestAppendDiffFromZeros_EncodesRunUpToLastNonzeroByte(t *testing.T) {
	run := make([]byte, 3*journal.PageBytes)
	run[5], run[9000] = 1, 2
	ranges := journal.AppendDiffFromZeros(nil, run)
	if got, want := len(ranges), 1+2+1+9001; got != want {
		t.Errorf("the encoded ranges have %d bytes, want %d", got, want)
	}
	wantApplies(t, ranges, make([]byte, len(run)), run)
}

// A range is encoded as its length, its distance and its bytes.
func TestApply_RejectsMalformedRanges(t *testing.T) {
	wantRejected := func(src []byte) {
		t.Helper()
		_, err := journal.Apply(make([]byte, 16), src)
		var decodeErr *journal.DecodeError
		if !errors.As(err, &decodeErr) || fault.Of(err) != fault.Corrupt {
			t.Errorf("got %v, want *DecodeError", err)
		}
	}
	wantRejected(nil)                        // no length
	wantRejected([]byte{1})                  // no distance
	wantRejected([]byte{1, 0})               // no bytes
	wantRejected([]byte{1, 16, 'x', 0})      // starts past the destination
	wantRejected([]byte{2, 15, 'x', 'x', 0}) // ends past the destination
	wantRejected([]byte{1, 0, 'x'})          // no terminator
	// The largest uint64, as a length or a distance, must not overflow the bounds check.
	wantRejected([]byte{0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 1, 1})
	wantRejected([]byte{1, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 1, 'x'})
}

// FuzzApplyDiff checks that Apply never writes outside the page, and that applying the diff of any
// two pages turns the first into the second.
func FuzzApplyDiff(f *testing.F) {
	f.Add([]byte{1, 0, 'x', 0}, []byte("before.."), []byte("after..."))
	f.Fuzz(func(t *testing.T, ranges, before, after []byte) {
		_, _ = journal.Apply(make([]byte, 100), ranges)
		n := min(len(before), len(after)) &^ 7
		before, after = before[:n], after[:n]
		wantApplies(t, journal.AppendDiff(nil, before, after), before, after)
	})
}

// BenchmarkAppendDiff compares a page with itself ("same"), with a copy in which one byte and one
// range of 400 bytes were overwritten, as by inserting an entry ("insert"), and with a page that
// differs in every byte ("all").
func BenchmarkAppendDiff(b *testing.B) {
	random := rand.New(rand.NewPCG(1, 2))
	before := randomPage(random)
	partlyChanged := bytes.Clone(before)
	partlyChanged[30]++
	copy(partlyChanged[4000:4400], make([]byte, 400))
	allChanged := make([]byte, journal.PageBytes)
	for i := range allChanged {
		allChanged[i] = before[i] + 1
	}
	for name, after := range map[string][]byte{"same": before, "insert": partlyChanged, "all": allChanged} {
		b.Run("change="+name, func(b *testing.B) {
			b.ReportAllocs()
			var dst []byte
			for b.Loop() {
				dst = journal.AppendDiff(dst[:0], before, after)
			}
		})
	}
}
