package iometrics

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"
)

// Export is a recording of the I/O of one database's environments, taken at one point in time.
type Export struct {
	Database string
	Node     string    // tag of the node that made the recording, such as "A"
	Taken    time.Time // time of the recording, UTC

	Environments []Environment
}

// Environment holds the events of one storage environment in an Export.
type Environment struct {
	Name string // unique within the database
	Type string // what the environment stores, such as "Documents"
	Path string // directory on the node
	Lost uint64 // number of earlier events that had already been overwritten

	Events []Event // oldest first
}

// AppendHead appends the first line of an export file.
func AppendHead(dst []byte, export Export) []byte {
	dst = append(dst, `{"Format":"`+FormatName+`","Version":`...)
	dst = strconv.AppendInt(dst, FormatVersion, 10)
	dst = append(dst, `,"Database":`...)
	dst = appendString(dst, export.Database)
	dst = append(dst, `,"Node":`...)
	dst = appendString(dst, export.Node)
	dst = append(dst, `,"Taken":`...)
	dst = AppendTime(dst, export.Taken)
	return append(dst, "}\n"...)
}

// AppendEnvironment appends the line that precedes the events of env. The caller appends the
// events, each with AppendEvent and a newline.
func AppendEnvironment(dst []byte, env Environment) []byte {
	dst = append(dst, `{"Environment":`...)
	dst = appendString(dst, env.Name)
	dst = append(dst, `,"Type":`...)
	dst = appendString(dst, env.Type)
	dst = append(dst, `,"Path":`...)
	dst = appendString(dst, env.Path)
	dst = append(dst, `,"Lost":`...)
	dst = strconv.AppendUint(dst, env.Lost, 10)
	return append(dst, "}\n"...)
}

// AppendEnd appends the last line of a file, which holds the total number of events. A file without
// this line is truncated.
func AppendEnd(dst []byte, events int) []byte {
	dst = append(dst, `{"Events":`...)
	dst = strconv.AppendInt(dst, int64(events), 10)
	return append(dst, "}\n"...)
}

// ReadExport reads an export file. It returns a *FormatError if the input is not an export file,
// has a newer version or is truncated. Errors from r are wrapped and returned.
func ReadExport(r io.Reader) (Export, error) {
	lines := bufio.NewScanner(r)
	lines.Buffer(make([]byte, 0, 4096), lineBytesMax)
	d := decoder{}
	for lines.Scan() {
		d.lineNumber++
		if reason := d.decode(lines.Bytes()); reason != "" {
			return Export{}, &FormatError{Line: d.lineNumber, Reason: reason}
		}
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return Export{}, &FormatError{Line: d.lineNumber + 1, Reason: fmt.Sprintf("longer than %d bytes", lineBytesMax)}
	case err != nil:
		return Export{}, fmt.Errorf("read recording: %w", err)
	case !d.sawLastLine:
		return Export{}, &FormatError{Line: d.lineNumber + 1, Reason: "the file ends before its last line"}
	}
	return d.export, nil
}

// decoder decodes an export file line by line.
type decoder struct {
	export      Export
	lineNumber  int
	eventCount  int
	sawLastLine bool
}

// decode consumes the next line. It returns the reason if the line is invalid, and "" otherwise.
func (d *decoder) decode(text []byte) (reason string) {
	if d.lineNumber == 1 {
		return d.decodeHead(text)
	}
	if d.sawLastLine {
		return "there is data after the last line"
	}
	var line bodyLine
	if err := json.Unmarshal(text, &line); err != nil {
		return err.Error()
	}
	switch {
	case line.Environment != nil:
		return d.addEnvironment(&line)
	case line.Sequence != nil:
		return d.addEvent(&line)
	case line.Events != nil:
		d.sawLastLine = true
		if *line.Events != d.eventCount {
			return fmt.Sprintf("%d events are declared, but %d are present", *line.Events, d.eventCount)
		}
		return ""
	}
	return "expected an environment, an event or the end marker"
}

func (d *decoder) decodeHead(text []byte) (reason string) {
	var h headLine
	if err := json.Unmarshal(text, &h); err != nil || h.Format != FormatName {
		return fmt.Sprintf("the first line must name the format %q", FormatName)
	}
	if h.Version < 1 || h.Version > FormatVersion {
		return fmt.Sprintf("version %d; this program reads up to %d", h.Version, FormatVersion)
	}
	if !isValidTime(h.Taken) {
		return "the time of recording is out of range"
	}
	d.export = Export{Database: h.Database, Node: h.Node, Taken: h.Taken.UTC()}
	return ""
}

func (d *decoder) addEnvironment(line *bodyLine) (reason string) {
	if len(d.export.Environments) == environmentsMax {
		return fmt.Sprintf("more than %d environments", environmentsMax)
	}
	d.export.Environments = append(d.export.Environments, Environment{Name: *line.Environment, Type: line.Type, Path: line.Path, Lost: line.Lost})
	return ""
}

func (d *decoder) addEvent(line *bodyLine) (reason string) {
	if len(d.export.Environments) == 0 {
		return "an event appears before the first environment"
	}
	if d.eventCount == fileEventsMax {
		return fmt.Sprintf("more than %d events", fileEventsMax)
	}
	e, reason := line.toEvent()
	if reason != "" {
		return reason
	}
	env := &d.export.Environments[len(d.export.Environments)-1]
	if n := len(env.Events); n > 0 && env.Events[n-1].Sequence >= e.Sequence {
		return "the sequence number does not increase"
	}
	env.Events = append(env.Events, e)
	d.eventCount++
	return ""
}
