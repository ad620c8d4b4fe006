package logbuffer

import (
	"context"
	"hash/maphash"
	"log/slog"
	"sync"
	"time"
)

const (
	// repeatsLoggedMax is the number of similar warnings that are logged in each window of
	// repeatWindowDuration. Further warnings are only counted; otherwise a full disk would flood
	// the log with the same line.
	repeatsLoggedMax     = 3
	repeatWindowDuration = 30 * time.Second
)

// repeatLimiter suppresses repeated warnings and errors. In this file, the word "warning" includes
// errors. Two warnings count as repeats if their formatted lines differ only in digits, such as
// those of the timestamp.
type repeatLimiter struct {
	seed maphash.Seed
	mu   sync.Mutex // guards windows
	// windows holds the open windows, by the hashWithoutDigits of their lines.
	windows map[uint64]*repeatWindow
}

// repeatWindow counts the repeats of one warning within the current window.
type repeatWindow struct {
	count      int
	logSummary func(suppressed int) // logs the last suppressed line with the count; nil if none was suppressed
}

func newRepeatLimiter() *repeatLimiter {
	return &repeatLimiter{seed: maphash.MakeSeed(), windows: map[uint64]*repeatWindow{}}
}

// admit reports whether a line with this text should be logged now. If not, the logSummary of the
// last suppressed line is called at the end of the window, with the number of suppressed lines.
func (r *repeatLimiter) admit(text []byte, logSummary func(suppressed int)) bool {
	key := r.hashWithoutDigits(text)
	r.mu.Lock()
	defer r.mu.Unlock()
	window := r.windows[key]
	if window == nil {
		window = &repeatWindow{}
		r.windows[key] = window
		time.AfterFunc(repeatWindowDuration, func() { r.endWindow(key) })
	}
	window.count++
	if window.count <= repeatsLoggedMax {
		return true
	}
	window.logSummary = logSummary
	return false
}

// endWindow ends the window for key, and logs its summary if any lines were suppressed.
func (r *repeatLimiter) endWindow(key uint64) {
	r.mu.Lock()
	window := r.windows[key]
	delete(r.windows, key)
	r.mu.Unlock()
	if window.logSummary != nil {
		window.logSummary(window.count - repeatsLoggedMax)
	}
}

// hashWithoutDigits returns the hash of text, ignoring its digits.
func (r *repeatLimiter) hashWithoutDigits(text []byte) uint64 {
	var h maphash.Hash
	h.SetSeed(r.seed)
	start := 0
	for i, c := range text {
		if c >= '0' && c <= '9' {
			_, _ = h.Write(text[start:i]) // never fails
			start = i + 1
		}
	}
	_, _ = h.Write(text[start:])
	return h.Sum64()
}

// isSuppressed counts rec, and reports whether it is a repeat that should not be logged now.
func (h *Handler) isSuppressed(ctx context.Context, rec slog.Record) bool {
	if rec.Level < slog.LevelWarn {
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	text := h.render(ctx, rec)
	return !h.repeats.admit(text, func(suppressed int) {
		last := rec.Clone()
		last.AddAttrs(slog.Int("repeated", suppressed))
		_ = h.log(context.WithoutCancel(ctx), last) // as with any log line, there is nowhere to report the error
	})
}
