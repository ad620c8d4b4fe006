package audit

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// Report is the result of verifying a log.
type Report struct {
	Entries  uint64
	Anchored uint64   // newest entry confirmed by an anchor; 0 if none
	Problems []string // empty if the log is intact
}

func (r *Report) add(format string, args ...any) {
	switch n := len(r.Problems); {
	case n < problemsMax:
		r.Problems = append(r.Problems, fmt.Sprintf(format, args...))
	case n == problemsMax:
		r.Problems = append(r.Problems, "there are more problems")
	}
}

// Verify checks the files against the hash chain, the anchor, and the newest entry that this
// process has written.
func (l *Log) Verify(ctx context.Context) (Report, error) {
	l.deleteMu.RLock()
	defer l.deleteMu.RUnlock()
	var anchor Anchor
	if l.o.Anchors != nil {
		anchor, _ = l.o.Anchors.Load()
	}
	head, waiting, writeErr := l.state()
	report, err := verify(ctx, l.o.FS, l.o.Dir, anchor, head)
	if waiting > 0 {
		report.add("%d entries are waiting in memory: %v", waiting, writeErr)
	}
	return report, err
}

// Verify checks the log in dir without modifying it. With a zero anchor, it cannot detect
// truncation at either end, or a rewritten log with a recomputed chain.
func Verify(ctx context.Context, disk vfs.FS, dir string, anchor Anchor) (Report, error) {
	return verify(ctx, disk, dir, anchor, Anchor{})
}

func verify(ctx context.Context, disk vfs.FS, dir string, anchor, head Anchor) (Report, error) {
	files, err := listFiles(disk, dir)
	if err != nil {
		return Report{}, err
	}
	v := verifier{anchor: anchor, head: head}
	if len(files) > 0 {
		v.last.Number, v.linked = files[0].first-1, files[0].first == 1
		if anchor.First != 0 && files[0].first > anchor.First {
			v.add("%s", describeMissing(anchor.First, v.last.Number))
		}
	}
	for i, f := range files {
		if err := ctx.Err(); err != nil {
			return Report{}, err
		}
		data, err := f.read(disk, dir)
		if err != nil {
			return Report{}, err
		}
		v.checkFile(f, data, i == len(files)-1)
	}
	if end := max(anchor.Number, head.Number); v.last.Number < end {
		v.add("the end of the log was cut off: %s", describeMissing(v.last.Number+1, end))
	} else if v.Anchored != anchor.Number && len(v.Problems) == 0 {
		v.add("entry %d, which has the anchor, is missing", anchor.Number)
	}
	return v.Report, nil
}

// verifier checks the files of a log in order. last is the last entry that it has seen.
type verifier struct {
	Report
	anchor, head Anchor
	last         Anchor
	linked       bool // whether last.Hash is known
}

func (v *verifier) checkFile(f logFile, data []byte, newest bool) {
	if len(data) > fileBytesMax {
		v.add("%s is larger than the server makes its files", f.name)
	}
	if end := bytes.LastIndexByte(data, '\n') + 1; newest && len(data)-end <= lineBytesMax {
		data = data[:end] // the partial last line is being written, or was cut short by a crash
	}
	n := 0
	for line := range bytes.Lines(data) {
		n++
		e, ok := decode(line)
		switch {
		case !ok:
			v.add("line %d of %s is not an entry", n, f.name)
			v.last.Number, v.linked = v.last.Number+1, false
			continue
		case e.Number > v.last.Number+1:
			v.add("%s", describeMissing(v.last.Number+1, e.Number-1))
		case e.Number <= v.last.Number:
			v.add("entry %d in %s comes after entry %d", e.Number, f.name, v.last.Number)
		case v.linked && e.Previous != v.last.Hash:
			v.add("entry %d in %s does not continue the chain: it or the entry before it was changed", e.Number, f.name)
		case n == 1 && e.Number != f.first:
			v.add("%s begins with entry %d", f.name, e.Number)
		}
		v.checkEntry(e, hashOf(line))
	}
}

func (v *verifier) checkEntry(e Entry, hash string) {
	v.Entries++
	v.last, v.linked = Anchor{Number: e.Number, Hash: hash}, true
	switch {
	case e.Number == v.anchor.Number && hash != v.anchor.Hash:
		v.add("entry %d does not match its anchor: it or earlier entries were rewritten", e.Number)
	case e.Number == v.head.Number && hash != v.head.Hash:
		v.add("entry %d is not what the server wrote: it or earlier entries were rewritten", e.Number)
	case e.Number == v.anchor.Number:
		v.Anchored = e.Number
	}
	if e.Outcome == Damaged {
		v.add("entry %d reports damage at %s: %s", e.Number, e.Time.Format(time.RFC3339), sanitize(e.Reason, textBytesMax))
	}
}

func describeMissing(from, to uint64) string {
	if from == to {
		return fmt.Sprintf("entry %d is missing", from)
	}
	return fmt.Sprintf("entries %d to %d are missing", from, to)
}
