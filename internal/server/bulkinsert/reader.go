package bulkinsert

import (
	"errors"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Command is one command as it was sent.
type Command struct {
	No   int    // from 1
	Off  int64  // of its first byte, from the beginning of the stream
	Text []byte // a pair of braces and what is between them; valid until the next use of the Reader
}

// Reader reads the commands of one stream.
type Reader struct {
	in   io.Reader
	buf  []byte // buf[next:] was read, and not used yet
	next int
	off  int64 // of buf[next] in the stream
	no   int   // of the last command
	raw  int64 // bytes behind it that are no command, and not read yet

	begun, ended bool

	commandBytesMax int
}

// NewReader returns a reader of in, from which it reads ahead.
func NewReader(in io.Reader) *Reader {
	return &Reader{in: in, buf: make([]byte, 0, bufferBytes), commandBytesMax: CommandBytesMax}
}

// Bound refuses commands of more than n bytes, if that is less than CommandBytesMax.
func (r *Reader) Bound(n int64) { r.commandBytesMax = int(min(n, CommandBytesMax)) }

// Next returns the next command, and io.EOF once it has seen the bracket that ends the stream: what may come behind it is neither
// waited for nor looked at. Before a command there may be one comma or none.
//
// *SyntaxError, and those of the underlying reader. After an error there is nothing more to read.
func (r *Reader) Next() (Command, error) {
	if err := r.dropRaw(); err != nil {
		return Command{}, err
	}
	if r.ended {
		return Command{}, io.EOF
	}
	c, err := r.peek()
	if err == nil && !r.begun {
		if c != '[' {
			return Command{}, r.wrong("a bulk insert begins with a bracket: [")
		}
		r.begun = true
		r.use(1)
		c, err = r.peek()
	} else if err == nil && c == ',' && r.no > 0 {
		r.use(1)
		if c, err = r.peek(); c == ']' {
			return Command{}, r.wrong("there must be a command behind a comma")
		}
	}
	switch {
	case err != nil:
		return Command{}, err
	case c == ']':
		r.use(1)
		r.ended = true
		return Command{}, io.EOF
	case c != '{':
		return Command{}, r.wrong("a command is a JSON object, and begins with a brace: {")
	}
	return r.command()
}

// command reads the command that begins at the next byte.
func (r *Reader) command() (Command, error) {
	var s scan
	n := s.end(r.buf[r.next:])
	for n == 0 {
		if s.i >= r.commandBytesMax {
			err := r.wrong(fmt.Sprintf("a command is larger than %d MiB", r.commandBytesMax>>20))
			err.tooLarge = true
			return Command{}, err
		}
		if err := r.fill(); err != nil {
			return Command{}, err
		}
		n = s.end(r.buf[r.next:])
	}
	r.no++
	c := Command{No: r.no, Off: r.off, Text: r.buf[r.next : r.next+n : r.next+n]}
	r.use(n)
	return c, nil
}

// Raw returns a reader of the next n bytes, which are no command: the content of an attachment stands so behind the command that
// tells of it. It is for use before Next, which passes over what was not read.
func (r *Reader) Raw(n int64) io.Reader {
	r.raw = n
	return (*rawReader)(r)
}

// rawReader is a Reader that reads raw bytes.
type rawReader Reader

func (r *rawReader) Read(p []byte) (int, error) {
	if r.raw == 0 {
		return 0, io.EOF
	}
	if len(p) == 0 {
		return 0, nil
	}
	if r.next == len(r.buf) {
		err := (*Reader)(r).fill()
		if _, cut := errors.AsType[*SyntaxError](err); cut {
			err = fault.Errorf(fault.Invalid,
				"the stream ends in the content behind the command, of which %d bytes are missing (is ContentLength right?)",
				r.raw)
		}
		if err != nil {
			return 0, err
		}
	}
	n := copy(p[:min(int64(len(p)), r.raw)], r.buf[r.next:])
	(*Reader)(r).use(n)
	r.raw -= int64(n)
	return n, nil
}

func (r *Reader) dropRaw() error {
	if r.raw == 0 {
		return nil
	}
	_, err := io.Copy(io.Discard, (*rawReader)(r))
	return err
}

// peek returns the next byte that is no white space, without using it.
func (r *Reader) peek() (byte, error) {
	for {
		for r.next < len(r.buf) {
			switch c := r.buf[r.next]; c {
			case ' ', '\t', '\n', '\r':
				r.use(1)
			default:
				return c, nil
			}
		}
		if err := r.fill(); err != nil {
			return 0, err
		}
	}
}

func (r *Reader) use(n int) {
	r.next += n
	r.off += int64(n)
}

// fill reads more behind what was not used yet. An empty read is tried again a few times, as io.Reader allows it.
func (r *Reader) fill() error {
	r.makeRoom()
	for range emptyReadsMax {
		n, err := r.in.Read(r.buf[len(r.buf):cap(r.buf)])
		r.buf = r.buf[:len(r.buf)+n]
		switch {
		case n > 0: // an error comes again
			return nil
		case errors.Is(err, io.EOF):
			return r.wrong("the stream ends before its closing bracket: ]")
		case err != nil:
			return err
		}
	}
	return io.ErrNoProgress
}

// makeRoom sees to it that there is room for a good read. What was not used yet moves only when that costs less than what was
// used before it, or what can be read behind it, so that each byte of a long command is copied a few times at most.
func (r *Reader) makeRoom() {
	rest := r.buf[r.next:]
	switch {
	case len(rest) <= bufferBytes/2 && cap(r.buf) > keepBytesMax: // of one long command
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

func (r *Reader) wrong(msg string) *SyntaxError {
	return &SyntaxError{No: r.no + 1, Off: r.off, Msg: msg}
}
