package cli

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

// These constants set how often progress is shown, and the width of the bar in characters. A bar is
// redrawn often enough to look smooth; lines are printed rarely enough not to flood a log.
const (
	barInterval  = 100 * time.Millisecond
	lineInterval = 5 * time.Second
	barWidth     = 30
)

// Progress shows the progress of a long-running operation: as a bar on a terminal, and otherwise as
// an occasional line.
type Progress struct {
	w io.Writer
	// Name is the label in front of the bar or percentage. The caller may change it between
	// updates.
	Name       string
	now        func() time.Time
	useBar     bool
	interval   time.Duration
	nextUpdate time.Time
	// shown is true once Update has written anything.
	shown bool
}

// NewProgress returns a progress display that writes to w. It stays silent for short work.
func NewProgress(w io.Writer, name string, now func() time.Time) *Progress {
	p := &Progress{w: w, Name: name, now: now, interval: lineInterval}
	if IsTerminal(w) {
		p.useBar, p.interval = true, barInterval
	}
	p.nextUpdate = now().Add(p.interval) // Delay the first update, so that short work shows no progress.
	return p
}

// IsTerminal reports whether w is a terminal rather than a file or a pipe. Any character device
// counts as a terminal, unless TERM is "dumb".
func IsTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0 && os.Getenv("TERM") != "dumb"
}

// Update shows the fraction done/total of the work as complete, unless the previous update was too
// recent.
func (p *Progress) Update(done, total int64) {
	now := p.now()
	if now.Before(p.nextUpdate) {
		return
	}
	p.nextUpdate, p.shown = now.Add(p.interval), true
	fraction := 0.0
	if total > 0 {
		fraction = min(1, float64(done)/float64(total))
	}
	if !p.useBar {
		fmt.Fprintf(p.w, "%s: %.0f %%\n", p.Name, fraction*100)
		return
	}
	filled := int(fraction * barWidth)
	fmt.Fprintf(p.w, "\r\x1b[K%s [%s%s] %3.0f %%", p.Name, strings.Repeat("#", filled), strings.Repeat("-", barWidth-filled), fraction*100)
}

// End erases the bar, so that later output starts on an empty line. Like Update, it uses
// "\r\x1b[K", which moves the cursor to the start of the line and clears the line.
func (p *Progress) End() {
	if p.useBar && p.shown {
		fmt.Fprint(p.w, "\r\x1b[K")
	}
}
