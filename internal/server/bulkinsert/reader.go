package bulkinsert

import (
	"errors"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/fault"
)

// Command is one unparsed command from the stream.
type Command struct {
	Number int    // position in the stream, starting at 1
	Offset int64  // offset of the command's first byte in the stream
	Text   []byte // the object, including its braces; valid until the Reader is used again
}

// Reader reads the commands of one stream.
type Reader struct {
	in           io.Reader
	buf          []byte // buf[next:] has been read but not yet consumed
	next         int
	offset       int64 // offset of buf[next] in the stream
	lastNumber   int   // Command.Number of the last command returned
	rawRemaining int64 // unread raw bytes that follow the last command

	// started and ended record whether the stream's opening and closing brackets have been read.
	started, ended bool

	commandBytesMax int

	// Memory, if set before the first call of Next, holds large commands while they arrive.
	Memory *backpressure.Input
}

// NewReader returns a Reader for src. It is buffered, and may read past the current command.
func NewReader(src io.Reader) *Reader {
	return &Reader{in: src, buf: make([]byte, 0, bufferBytes), commandBytesMax: CommandBytesMax}
}

// SetCommandBytesMax limits commands to n bytes, or to CommandBytesMax if that is less.
func (r *Reader) SetCommandBytesMax(n int64) { r.commandBytesMax = int(min(n, CommandBytesMax)) }

// Next returns the next command. The comma between commands is optional. Next returns io.EOF as
// soon as it sees the closing bracket of the stream; it neither waits for nor examines anything
// after that.
//
// Any other error is a *SyntaxError or comes from the underlying reader. After an error, the Reader
// must not be read further.
func (r *Reader) Next() (Command, error) {
	if err := r.discardRaw(); err != nil {
		return Command{}, err
	}
	if r.ended {
		return Command{}, io.EOF
	}
	c, err := r.peek()
	if err == nil && !r.started {
		if c != '[' {
			return Command{}, r.syntaxError("a bulk insert must begin with a bracket: [")
		}
		r.started = true
		r.advance(1)
		c, err = r.peek()
	} else if err == nil && c == ',' && r.lastNumber > 0 {
		r.advance(1)
		if c, err = r.peek(); c == ']' {
			return Command{}, r.syntaxError("expected a command after the comma")
		}
	}
	switch {
	case err != nil:
		return Command{}, err
	case c == ']':
		r.advance(1)
		r.ended = true
		return Command{}, io.EOF
	case c != '{':
		return Command{}, r.syntaxError("a command must be a JSON object, which begins with a brace: {")
	}
	return r.readCommand()
}

// readCommand reads the command that starts at the next byte.
func (r *Reader) readCommand() (Command, error) {
	var s scanner
	n := s.findEnd(r.buf[r.next:])
	for n == 0 {
		if r.Memory.SpilledBytes()+s.pos >= r.commandBytesMax {
			err := r.syntaxError(fmt.Sprintf("a command is larger than %d MiB", r.commandBytesMax>>20))
			err.tooLarge = true
			return Command{}, err
		}
		if r.Memory.ShouldSpill(s.pos) {
			if err := r.spill(); err != nil {
				return Command{}, err
			}
			s.pos = 0
		}
		if err := r.fill(); err != nil {
			return Command{}, err
		}
		n = s.findEnd(r.buf[r.next:])
	}
	text, err := r.Memory.Complete(r.buf[r.next : r.next+n : r.next+n])
	if err != nil {
		return Command{}, err
	}
	r.lastNumber++
	c := Command{Number: r.lastNumber, Offset: r.offset, Text: text}
	r.next += n
	r.offset += int64(len(text))
	return c, nil
}

// spill sets the buffered part of a command aside. The offset remains at the start of the command.
func (r *Reader) spill() error {
	err := r.Memory.Spill(r.buf[r.next:])
	r.buf, r.next = r.buf[:0], 0
	if cap(r.buf) > bufferBytes {
		r.buf = make([]byte, 0, bufferBytes)
	}
	return err
}

// Raw returns a reader for the next n bytes, which are not a command. The content of an attachment
// follows its command in this way. The reader is valid until the next call to Next, which skips any
// bytes that were not read.
func (r *Reader) Raw(n int64) io.Reader {
	r.rawRemaining = n
	return (*rawReader)(r)
}

// rawReader is a view of a Reader that reads the raw bytes after a command.
type rawReader Reader

func (r *rawReader) Read(p []byte) (int, error) {
	if r.rawRemaining == 0 {
		return 0, io.EOF
	}
	if len(p) == 0 {
		return 0, nil
	}
	if r.next == len(r.buf) {
		err := (*Reader)(r).fill()
		if _, truncated := errors.AsType[*SyntaxError](err); truncated {
			err = fault.Errorf(fault.Invalid,
				"the stream ends in the content after the command, of which %d bytes are missing (is ContentLength right?)",
				r.rawRemaining)
		}
		if err != nil {
			return 0, err
		}
	}
	n := copy(p[:min(int64(len(p)), r.rawRemaining)], r.buf[r.next:])
	(*Reader)(r).advance(n)
	r.rawRemaining -= int64(n)
	return n, nil
}

func (r *Reader) discardRaw() error {
	if r.rawRemaining == 0 {
		return nil
	}
	_, err := io.Copy(io.Discard, (*rawReader)(r))
	return err
}

// peek skips white space, and returns the next byte without consuming it.
func (r *Reader) peek() (byte, error) {
	for {
		for r.next < len(r.buf) {
			switch c := r.buf[r.next]; c {
			case ' ', '\t', '\n', '\r':
				r.advance(1)
			default:
				return c, nil
			}
		}
		if err := r.fill(); err != nil {
			return 0, err
		}
	}
}

func (r *Reader) advance(n int) {
	r.next += n
	r.offset += int64(n)
}

// fill appends more input to the buffer. It retries reads that return neither data nor an error,
// which io.Reader permits. The end of the input is a *SyntaxError, because fill is only called
// before the stream's closing bracket.
func (r *Reader) fill() error {
	r.prepareBuffer()
	for range emptyReadsMax {
		n, err := r.in.Read(r.buf[len(r.buf):cap(r.buf)])
		r.buf = r.buf[:len(r.buf)+n]
		switch {
		case n > 0: // If Read also returned an error, the next Read returns it again.
			return nil
		case errors.Is(err, io.EOF):
			return r.syntaxError("the stream ends before its closing bracket: ]")
		case err != nil:
			return err
		}
	}
	return io.ErrNoProgress
}

// prepareBuffer makes enough space in the buffer for a large read, by compacting or growing it. It
// moves the unconsumed bytes only when the cost is amortized by the bytes consumed before them or
// by the space gained after them, so each byte of a long command is copied only a few times.
func (r *Reader) prepareBuffer() {
	rest := r.buf[r.next:]
	switch {
	case len(rest) <= bufferBytes/2 && cap(r.buf) > retainedBufferBytesMax:
		// release the buffer of a very large command
		r.buf = append(make([]byte, 0, bufferBytes), rest...)
	case len(rest) == 0 || cap(r.buf)-len(r.buf) < bufferBytes/4 && len(rest) <= cap(r.buf)/2:
		r.buf = r.buf[:copy(r.buf[:cap(r.buf)], rest)]
	case cap(r.buf)-len(r.buf) < bufferBytes/4:
		r.buf = append(make([]byte, 0, 2*cap(r.buf)), rest...)
	default:
		return
	}
	r.next = 0
}

func (r *Reader) syntaxError(msg string) *SyntaxError {
	return &SyntaxError{Number: r.lastNumber + 1, Offset: r.offset, Msg: msg}
}
