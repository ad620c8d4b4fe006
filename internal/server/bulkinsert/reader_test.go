package bulkinsert_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spill"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/bulkinsert"
)

// splitResult is the result of reading a stream: each command followed by its raw bytes, the
// commands' offsets, and how the stream ended.
type splitResult struct {
	Texts    []string
	Offsets  []int64
	Complete bool // whether the closing bracket was seen
}

// rawByteCount returns how many raw bytes follow a command in these tests: the number after "raw":
// in the command's text. Only the first two digits of the number count.
func rawByteCount(text string) int {
	_, n, ok := strings.Cut(text, `"raw":`)
	count := 0
	if ok {
		for i := 0; i < len(n) && i < 2 && n[i] >= '0' && n[i] <= '9'; i++ {
			count = 10*count + int(n[i]-'0')
		}
	}
	return count
}

// split reads a whole stream. It fails the test if Next returns an error other than io.EOF or a
// *SyntaxError.
func split(t *testing.T, in io.Reader) splitResult {
	t.Helper()
	var result splitResult
	r := bulkinsert.NewReader(in)
	for {
		c, err := r.Next()
		if errors.Is(err, io.EOF) {
			result.Complete = true
			return result
		}
		if err != nil {
			if _, ok := errors.AsType[*bulkinsert.SyntaxError](err); !ok {
				t.Fatal(err)
			}
			return result
		}
		if c.Number != len(result.Texts)+1 {
			t.Fatalf("command %d has number %d", len(result.Texts)+1, c.Number)
		}
		text := string(c.Text)
		n := rawByteCount(text)
		raw, err := io.ReadAll(r.Raw(int64(n)))
		if err != nil || len(raw) < n {
			return result
		}
		result.Texts, result.Offsets = append(result.Texts, text+string(raw)), append(result.Offsets, c.Offset)
	}
}

// naiveSplit is the reference implementation of split. It has the whole stream in memory, and scans
// it byte by byte.
func naiveSplit(stream string) (result splitResult) {
	i := 0
	skipSpace := func() {
		for i < len(stream) && strings.IndexByte(" \t\r\n", stream[i]) >= 0 {
			i++
		}
	}
	nextIs := func(c byte) bool { return i < len(stream) && stream[i] == c }
	if skipSpace(); !nextIs('[') {
		return result
	}
	i++
	for {
		skipSpace()
		if nextIs(']') {
			result.Complete = true
			return result
		}
		if nextIs(',') && len(result.Texts) > 0 {
			i++
			skipSpace()
		}
		if !nextIs('{') {
			return result
		}
		start, depth, quoted := i, 0, false
		for first := true; first || depth > 0; first = false {
			if i == len(stream) {
				return result
			}
			switch c := stream[i]; {
			case quoted && c == '\\':
				i++
			case c == '"':
				quoted = !quoted
			case quoted:
			case c == '{' || c == '[':
				depth++
			case c == '}' || c == ']':
				depth--
			}
			i++
			if i > len(stream) {
				return result
			}
		}
		n := rawByteCount(stream[start:i])
		if i+n > len(stream) {
			return result
		}
		i += n
		result.Texts, result.Offsets = append(result.Texts, stream[start:i]), append(result.Offsets, int64(start))
	}
}

// seedStreams is the seed corpus of FuzzReader_AgreesWithNaive. Its last line holds mostly
// malformed or truncated streams.
var seedStreams = []string{
	`[]`,
	` [ ] tail`,
	`[{"Id":"a","Type":"PUT","Document":{"x":[1,{"y":"}]"}]}},{"Type":"HeartBeat"}]`,
	`[{"raw":5}{}],{{"raw":2}XY{"Id":"b"}]`, // raw bytes that look like commands, and missing commas
	`[{"a":"\\"},{"b":"\""}, {"c":"\\\"}"}]`,
	"[{\"id\":\"a\tb\nc\"}\n,\n{}]",
	`[{},]`, `[,{}]`, `[{},,{}]`, `[1]`, `{}`, ``, `[`, `[{}`, `[{"raw":9}abc]`, `[{"a":"]`, `[{]`, `[{"raw":0}]`,
}

func FuzzReader_AgreesWithNaive(f *testing.F) {
	for _, s := range seedStreams {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, stream string) {
		want := naiveSplit(stream)
		if diff := cmp.Diff(want, split(t, strings.NewReader(stream))); diff != "" {
			t.Errorf("%q: -naive +got:\n%s", stream, diff)
		}
		if diff := cmp.Diff(want, split(t, iotest.OneByteReader(strings.NewReader(stream)))); diff != "" {
			t.Errorf("%q byte by byte: -naive +got:\n%s", stream, diff)
		}
	})
}

func TestReader_ErrorsReportPosition(t *testing.T) {
	wantError := func(stream, want string) {
		t.Helper()
		r := bulkinsert.NewReader(strings.NewReader(stream))
		var err error
		for err == nil {
			_, err = r.Next()
		}
		if err.Error() != want || fault.Of(err) != fault.Invalid {
			t.Errorf("%q: %v, want %s", stream, err, want)
		}
	}
	wantError(`{}`, "command 1 of the stream, byte 0: a bulk insert must begin with a bracket: [")
	wantError(`[{}, 7]`, "command 2 of the stream, byte 5: a command must be a JSON object, which begins with a brace: {")
	wantError(`[{},]`, "command 2 of the stream, byte 4: expected a command after the comma")
	wantError(`[{}{"a":`, "command 2 of the stream, byte 3: the stream ends before its closing bracket: ]")
}

// The reader must not read past the closing bracket, because a client may wait for the response
// before it ends its request.
func TestReader_StopsAtClosingBracket(t *testing.T) {
	in := io.MultiReader(strings.NewReader(`[{}]`), iotest.ErrReader(errors.New("read past the end")))
	if result := split(t, in); !result.Complete {
		t.Errorf("split = %+v, want a complete stream", result)
	}
}

// Errors of the underlying reader are returned unchanged.
func TestReader_PropagatesReadErrors(t *testing.T) {
	broken := errors.New("broken")
	r := bulkinsert.NewReader(io.MultiReader(strings.NewReader(`[{}`), iotest.ErrReader(broken)))
	if _, err := r.Next(); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Next(); !errors.Is(err, broken) {
		t.Errorf("Next() = %v, want the error of the underlying reader", err)
	}
}

// Long commands are returned intact, even if they arrive in small reads and the buffer grows and
// shrinks between them.
func TestReader_ReturnsLongCommandsIntact(t *testing.T) {
	long := func(n int) string { return fmt.Sprintf(`{"text":%q}`, strings.Repeat("x", n)) }
	var stream bytes.Buffer
	stream.WriteString("[")
	want := []string{long(10), long(1 << 20), long(5 << 20), long(10), long(100_000), long(200_000), long(10)}
	for i, text := range want {
		if i > 0 {
			stream.WriteString(",")
		}
		stream.WriteString(text)
	}
	stream.WriteString("]")
	result := split(t, &smallChunkReader{in: &stream})
	if !result.Complete || !cmp.Equal(result.Texts, want) {
		t.Errorf("got %d commands, complete = %v; want all 7 commands unchanged and a complete stream", len(result.Texts), result.Complete)
	}
}

// smallChunkReader returns at most 4 KiB per read.
type smallChunkReader struct{ in io.Reader }

func (s *smallChunkReader) Read(p []byte) (int, error) { return s.in.Read(p[:min(len(p), 4096)]) }

func BenchmarkReader(b *testing.B) {
	command := `{"Id":"orders/1","Type":"PUT","Document":{"Company":"companies/7-A","Lines":[` +
		strings.Repeat(`{"Product":"products/17-A","PricePerUnit":12.5,"Quantity":6},`, 14) + `{}],"@metadata":{"@collection":"Orders"}}}`
	stream := "[" + strings.Repeat(command+",", 999) + command + "]"
	b.SetBytes(int64(len(stream)))
	for b.Loop() {
		r := bulkinsert.NewReader(strings.NewReader(stream))
		for range 1000 {
			if _, err := r.Next(); err != nil {
				b.Fatal(err)
			}
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/1000, "ns/command")
}

func TestReader_SpillsLargeCommands(t *testing.T) {
	budget := memory.NewBudget(memory.BudgetOptions{Spill: spill.NewDir(memfs.New(), "tmp")})
	account := budget.Open(memory.Holder{})
	large := `{"t":"` + strings.Repeat(`}\"`, 900_000) + `"}`
	r := bulkinsert.NewReader(strings.NewReader("[" + large + ",{}]"))
	r.Memory = backpressure.NewInput(memory.NewContext(t.Context(), account), nil)
	defer r.Memory.Close()
	if c, err := r.Next(); err != nil || string(c.Text) != large || c.Offset != 1 || account.HeldBytes() < int64(len(large)) {
		t.Errorf("got %d bytes at %d, %v, with %d reserved", len(c.Text), c.Offset, err, account.HeldBytes())
	}
	if c, err := r.Next(); err != nil || string(c.Text) != "{}" || c.Offset != int64(len(large))+2 {
		t.Errorf("got %q at %d, %v, want the second command", c.Text, c.Offset, err)
	}
}
