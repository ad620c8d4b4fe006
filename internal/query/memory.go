package query

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Close releases the memory and the temporary files of r, which may be nil. Only its exported fields
// may be used afterwards.
func (r *Result) Close() {
	if r == nil {
		return
	}
	if r.sorted != nil {
		r.sorted.Close()
	}
	if r.summaryText != nil {
		r.summaryText.Close()
	}
	for i := range r.extraTexts {
		r.extraTexts[i].Close()
	}
	if r.report != nil {
		r.report.reservation.Release()
		r.groups, r.joinTables = nil, nil
	}
	r.memory.Release()
	r.included.memory.Release()
	r.rowMemory.Release()
}

// reportMemory accounts for the groups and join tables of a result, which its workers share.
type reportMemory struct {
	ctx      context.Context //nolint:containedctx // It is that of the result.
	bytesMax int64           // 0 means no limit

	mu          sync.Mutex // held while waiting for memory, which the other workers would do too
	reservation memory.Reservation
}

func (r *Result) reportMemory() *reportMemory {
	if r.report == nil {
		r.report = &reportMemory{ctx: r.ctx, reservation: memory.FromContext(r.ctx).NewReservation()}
		r.report.bytesMax = r.db.MemoryBytesMax
	}
	return r.report
}

// reserve is an aggregation.ReserveFunc.
func (m *reportMemory) reserve(n int64) error {
	const problem = "the groups, distinct counts, percentiles and join tables of the query do not fit into "
	const cure = "narrow the query with where, or define a map-reduce index"
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case n <= 0:
		m.reservation.Shrink(-n)
		return nil
	case m.bytesMax > 0 && m.reservation.Bytes()+n > m.bytesMax:
		return fault.Errorf(fault.TooLarge, problem+"the %d MiB of Query.MemoryLimitInMb; raise the setting, "+cure, m.bytesMax>>20)
	}
	err := m.reservation.Grow(m.ctx, n)
	if memory.IsRefusal(err) && !memory.IsBusy(err) {
		return fmt.Errorf(problem+"the memory of one request, which Query.MemoryLimitInMb cannot raise; "+cure+": %w", err)
	}
	return err
}

// reserve reserves n bytes until r is closed.
func (r *Result) reserve(n int) error { return r.memory.Grow(r.ctx, int64(n)) }

// reserveForRow reserves n bytes until the next row.
func (r *Result) reserveForRow(n int) error {
	if r.isInScript {
		return r.rowMemory.Use(int64(n))
	}
	return r.rowMemory.UseOrWait(r.ctx, int64(n))
}

// expectOutput makes room for a column of up to the given size, which reserveOutput sees only once it
// exists. The column may be much smaller, so its size alone is no reason to refuse the query.
func (r *Result) expectOutput(size int) error {
	if size < outputChunkBytes {
		return nil
	}
	defer r.rowMemory.Rewind(r.rowMemory.UsedBytes())
	return r.reserveForRow(int(min(int64(size), max(r.rowMemory.AvailableBytes()/2, 0))))
}

// reserveOutput accounts for a buffer of the current row that has the given size.
func (r *Result) reserveOutput(size int) error {
	if size < r.outputBytes+outputChunkBytes {
		return nil
	}
	return r.growOutput(size)
}

func (r *Result) growOutput(size int) error {
	err := r.reserveForRow(2 * (size - r.outputBytes)) // A buffer is copied when it grows.
	if err == nil {
		r.outputBytes = size
		memory.CollectBefore(int64(size + size/4)) // Its earlier copies are garbage.
	}
	return err
}

// beginRow keeps the memory of the previous row reserved for the next one, which is probably similar.
func (r *Result) beginRow() {
	r.rowMemory.Trim()
	r.rowMemory.Rewind(int64(r.relatedCacheBytes))
	r.outputBytes = 0
}

// A Flusher sends long output in pieces. Its method is a FlushFunc.
type Flusher interface {
	FlushSliceIfFull(text []byte) ([]byte, error)
}

// appendSpooled appends text in pieces, and passes them to r.Output.
func (r *Result) appendSpooled(dst []byte, text *io.SectionReader) (_ []byte, err error) {
	if r.Output == nil {
		if err := r.reserve(3 * int(text.Size())); err != nil { // The caller may also parse the text.
			return dst, err
		}
	}
	for offset := int64(0); offset < text.Size() && err == nil; offset += outputChunkBytes {
		start, n := len(dst), int(min(text.Size()-offset, outputChunkBytes))
		dst = slices.Grow(dst, n)[:start+n]
		if _, err = text.ReadAt(dst[start:], offset); err == nil && r.Output != nil {
			dst, err = r.Output.FlushSliceIfFull(dst)
		}
	}
	return dst, err
}

// TextBytes returns the approximate memory of the syntax tree and the plan for a query text.
func TextBytes(text string) int64 {
	return int64(len(text))*textCopies + countWords(text)*wordBytes
}

// ParameterBytes returns the approximate memory that the plan of q needs for its parameters. Each use
// of a parameter counts, except in scripts, which read it in place. text is the source of q.
func ParameterBytes(q *rql.Query, text string, params jsondoc.Doc) (total int64) {
	uses := map[string]int64{}
	count := func(text string, delta int64) {
		_, text, _ = strings.Cut(text, "$")
		for part := range strings.SplitSeq(text, "$") {
			rest := strings.TrimLeftFunc(part, func(c rune) bool { return c == '_' || unicode.IsLetter(c) || unicode.IsDigit(c) })
			uses[part[:len(part)-len(rest)]] += delta
		}
	}
	count(text, 1)
	for _, s := range collectScripts(q) {
		count(s.Text, -1)
	}
	if q.Update != nil {
		count(q.Update.Text, -1)
	}
	for name, n := range uses {
		v, ok := params.Root().Field(name)
		if !ok || n <= 0 {
			continue
		}
		var items int64
		if v.Kind() == jsondoc.String { // It may be the words of a search, which take more than values.
			items = 2 * countWords(v.Raw())
		}
		v.Flatten(func(jsondoc.Value) bool {
			items++
			return true
		})
		total += n * (int64(len(v.Raw()))*textCopies + items*listItemBytes)
	}
	return total
}

// countWords returns the approximate number of values and names in text.
func countWords[T string | []byte](text T) (n int64) {
	isInWord := false
	for i := range len(text) {
		switch text[i] {
		case ' ', '\t', '\n', '\r', ',', '(', ')', '=', '<', '>':
			isInWord = false
		default:
			if !isInWord {
				n++
			}
			isInWord = true
		}
	}
	return n
}
