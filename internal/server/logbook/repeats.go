package logbook

import (
	"context"
	"hash/maphash"
	"log/slog"
	"sync"
	"time"
)

const (
	// repeatsLoggedMax is the number of similar warnings that are logged in each repeatsWindow.
	// Further ones are only counted; otherwise a full disk would flood the log with the same line.
	repeatsFree   = 3
	repeatsWindow = 30 * time.Second
)

// repeatLimiter suppresses repeated warnings. Two warnings count as repeats if their text differs
// only in digits.
type repeats struct {
	seed maphash.Seed
	mu   sync.Mutex // guards windows
	kind map[uint64]*kind
}

// repeatWindow counts the repeats of one warning within the current window.
type kind struct {
	count int
	tell  func(held int) // logs the last suppressed line with the count; nil if none was suppressed
}

func newRepeats() *repeats { return &repeats{seed: maphash.MakeSeed(), kind: map[uint64]*kind{}} }

// admit reports whether a line with this text should be logged now. If not, the logSummary of the
// last suppressed line is called at the end of the window, with the number of suppressed lines.
func (r *repeats) admit(text []byte, tell func(held int)) bool {
	key := r.keyOf(text)
	r.mu.Lock()
	defer r.mu.Unlock()
	k := r.kind[key]
	if k == nil {
		k = &kind{}
		r.kind[key] = k
		time.AfterFunc(repeatsWindow, func() { r.end(key) })
	}
	k.count++
	if k.count <= repeatsFree {
		return true
	}
	k.tell = tell
	return false
}

// endWindow ends the window for key, and logs its summary if any lines were suppressed.
func (r *repeats) end(key uint64) {
	r.mu.Lock()
	k := r.kind[key]
	delete(r.kind, key)
	r.mu.Unlock()
	if k.tell != nil {
		k.tell(k.count - repeatsFree)
	}
}

// keyOf returns the hash of text without its digits.
func (r *repeats) keyOf(text []byte) uint64 {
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
func (b *Book) isRepeated(ctx context.Context, rec slog.Record) bool {
	if rec.Level < slog.LevelWarn {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	text := b.render(ctx, rec)
	return !b.repeats.admit(text, func(held int) {
		last := rec.Clone()
		last.AddAttrs(slog.Int("repeated", held))
		_ = b.log(context.WithoutCancel(ctx), last) // as with any log line, there is nowhere to report the error
	})
}
