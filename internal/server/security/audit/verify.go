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

func (r *Report) addProblem(format string, args ...any) {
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
	if l.opts.Anchors != nil {
		anchor, _ = l.opts.Anchors.Load()
	}
	head, backlogLen, writeErr := l.writeState()
	report, err := verify(ctx, l.opts.FS, l.opts.Dir, anchor, head)
	if backlogLen > 0 {
		report.addProblem("%d entries are waiting in memory: %v", backlogLen, writeErr)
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
		v.last.Number, v.lastHashKnown = files[0].firstNumber-1, files[0].firstNumber == 1
		if anchor.First != 0 && files[0].firstNumber > anchor.First {
			v.addProblem("%s", describeMissing(anchor.First, v.last.Number))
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
		v.addProblem("the end of the log was cut off: %s", describeMissing(v.last.Number+1, end))
	} else if v.Anchored != anchor.Number && len(v.Problems) == 0 {
		v.addProblem("entry %d, which has the anchor, is missing", anchor.Number)
	}
	return v.Report, nil
}

// verifier checks the files of a log in order. anchor is the stored anchor, and head is the newest
// entry that this process has written; either may be zero. last is the last entry that the verifier
// has seen.
type verifier struct {
	Report
	anchor, head  Anchor
	last          Anchor
	lastHashKnown bool // false after an invalid line, and at the start of a log whose first entries are gone
}

func (v *verifier) checkFile(f logFile, data []byte, isNewest bool) {
	if len(data) > fileBytesMax {
		v.addProblem("%s exceeds the maximum size of an audit file", f.name)
	}
	if end := bytes.LastIndexByte(data, '\n') + 1; isNewest && len(data)-end <= lineBytesMax {
		data = data[:end] // the partial last line is being written, or was cut short by a crash
	}
	lineNumber := 0
	for line := range bytes.Lines(data) {
		lineNumber++
		e, ok := decode(line)
		switch {
		case !ok:
			v.addProblem("line %d of %s is not an entry", lineNumber, f.name)
			v.last.Number, v.lastHashKnown = v.last.Number+1, false
			continue
		case e.Number > v.last.Number+1:
			v.addProblem("%s", describeMissing(v.last.Number+1, e.Number-1))
		case e.Number <= v.last.Number:
			v.addProblem("entry %d in %s comes after entry %d", e.Number, f.name, v.last.Number)
		case v.lastHashKnown && e.Previous != v.last.Hash:
			v.addProblem("entry %d in %s does not continue the chain: it or the entry before it was changed", e.Number, f.name)
		case lineNumber == 1 && e.Number != f.firstNumber:
			v.addProblem("%s begins with entry %d", f.name, e.Number)
		}
		v.checkEntry(e, hashLine(line))
	}
}

func (v *verifier) checkEntry(e Entry, hash string) {
	v.Entries++
	v.last, v.lastHashKnown = Anchor{Number: e.Number, Hash: hash}, true
	switch {
	case e.Number == v.anchor.Number && hash != v.anchor.Hash:
		v.addProblem("entry %d does not match its anchor: it or earlier entries were rewritten", e.Number)
	case e.Number == v.head.Number && hash != v.head.Hash:
		v.addProblem("entry %d is not what the server wrote: it or earlier entries were rewritten", e.Number)
	case e.Number == v.anchor.Number:
		v.Anchored = e.Number
	}
	if e.Outcome == Damaged {
		v.addProblem("entry %d reports damage at %s: %s", e.Number, e.Time.Format(time.RFC3339), sanitize(e.Reason, textBytesMax))
	}
}

func describeMissing(from, to uint64) string {
	if from == to {
		return fmt.Sprintf("entry %d is missing", from)
	}
	return fmt.Sprintf("entries %d to %d are missing", from, to)
}
