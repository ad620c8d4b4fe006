// Package logbuffer provides a node's slog.Handler. Its level can be changed at run time, and it
// retains the most recent lines in memory.
//
// Start at New. The level only filters what is forwarded to the next handler, which usually writes
// to standard error. Lines at slog.LevelInfo and above are retained in memory regardless of that
// level, so that an operator can see what led up to a problem. Repeated warnings are rate-limited
// (repeats.go).
package logbuffer

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/ringbuffer"
	"github.com/rookerydb/rookery/internal/base/trace"
)

const (
	// linesMax is the number of retained lines, and lineBytesMax limits the size of each. That is
	// at most 8 MiB, and typically half a megabyte.
	linesMax     = 4096
	lineBytesMax = 2048
)

// Line is a retained log line.
type Line struct {
	At    time.Time // UTC
	Level slog.Level
	Text  string // the line in slog's text format (time=… level=… msg=… and the attributes), without a newline
}

// Handler is the slog.Handler of a node. Handlers derived from it with WithAttrs and WithGroup
// share its level and its retained lines.
type Handler struct {
	*sharedState
	next slog.Handler // writes the actual log
	text slog.Handler // formats records into sharedState.renderBuffer
}

type sharedState struct {
	level        slog.LevelVar
	mu           sync.Mutex // guards renderBuffer
	renderBuffer bytes.Buffer
	lines        *ringbuffer.Log[Line]

	repeats *repeatLimiter
}

// New returns a handler that forwards records at or above level to the next handler, and retains
// records at or above slog.LevelInfo.
func New(next slog.Handler, level slog.Level) *Handler {
	s := &sharedState{lines: ringbuffer.New[Line](linesMax), repeats: newRepeatLimiter()}
	s.level.Set(level)
	return &Handler{sharedState: s, next: next, text: slog.NewTextHandler(&s.renderBuffer, nil)}
}

// Level returns the minimum level of the records that are forwarded.
func (h *Handler) Level() slog.Level { return h.level.Level() }

// SetLevel sets the minimum level of forwarded records, for all handlers that share state with this
// one.
func (h *Handler) SetLevel(level slog.Level) { h.level.Set(level) }

// Lines returns the retained lines.
func (h *Handler) Lines() *ringbuffer.Log[Line] { return h.lines }

// Enabled reports whether a record at level would be retained or forwarded.
func (h *Handler) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelInfo || h.forwards(ctx, level)
}

func (h *Handler) forwards(ctx context.Context, level slog.Level) bool {
	return level >= h.level.Level() && h.next.Enabled(ctx, level)
}

// Handle retains and forwards r according to its level. Frequently repeated warnings and errors are
// counted instead.
func (h *Handler) Handle(ctx context.Context, r slog.Record) error {
	if h.isSuppressed(ctx, r) {
		return nil
	}
	return h.log(ctx, r)
}

// HandleUnfiltered retains and forwards r regardless of the level. It is for records that the
// operator has turned on separately.
func (h *Handler) HandleUnfiltered(ctx context.Context, r slog.Record) error {
	r = withTraceID(ctx, r)
	h.retain(ctx, r)
	return h.next.Handle(ctx, r)
}

// withTraceID adds the ID of the trace that ctx carries, if any. It is called after the check for
// repeats, because the ID would make every line unique.
func withTraceID(ctx context.Context, r slog.Record) slog.Record {
	if id := trace.IDFromContext(ctx); id != "" {
		r = r.Clone()
		r.AddAttrs(slog.String("trace_id", id))
	}
	return r
}

func (h *Handler) log(ctx context.Context, r slog.Record) error {
	r = withTraceID(ctx, r)
	if r.Level >= slog.LevelInfo {
		h.retain(ctx, r)
	}
	if !h.forwards(ctx, r.Level) {
		return nil
	}
	return h.next.Handle(ctx, r)
}

func (h *Handler) retain(ctx context.Context, r slog.Record) {
	h.mu.Lock()
	defer h.mu.Unlock()
	text := h.render(ctx, r)
	h.lines.Add(Line{At: r.Time.UTC(), Level: r.Level, Text: strings.ToValidUTF8(string(text[:min(len(text), lineBytesMax)]), "")})
}

// render formats r as a line, which is valid until the next call. The caller must hold mu.
func (h *Handler) render(ctx context.Context, r slog.Record) []byte {
	h.renderBuffer.Reset()
	_ = h.text.Handle(ctx, r) // writing to a buffer cannot fail
	return bytes.TrimSuffix(h.renderBuffer.Bytes(), []byte("\n"))
}

// WithAttrs returns a handler that adds attrs to both forwarded and retained records.
func (h *Handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &Handler{sharedState: h.sharedState, next: h.next.WithAttrs(attrs), text: h.text.WithAttrs(attrs)}
}

// WithGroup returns a handler that applies the group to both forwarded and retained records.
func (h *Handler) WithGroup(name string) slog.Handler {
	return &Handler{sharedState: h.sharedState, next: h.next.WithGroup(name), text: h.text.WithGroup(name)}
}

// Mode is a log level with the name that settings and clients use for it.
type Mode struct {
	Name  string
	Level slog.Level
}

// Modes returns all modes, from the least to the most verbose. Even the mode "None" logs errors.
func Modes() [3]Mode {
	return [...]Mode{{"None", slog.LevelError}, {"Operations", slog.LevelWarn}, {"Information", slog.LevelInfo}}
}

// ParseMode returns the level of a mode, matching its name case-insensitively. For an unknown mode
// it returns slog.LevelWarn and false.
func ParseMode(mode string) (slog.Level, bool) {
	for _, m := range Modes() {
		if strings.EqualFold(m.Name, mode) {
			return m.Level, true
		}
	}
	return slog.LevelWarn, false
}
