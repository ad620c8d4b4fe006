package archive

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"slices"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Stream describes a file of any length that is read sequentially: the export of a logical backup,
// or cluster data.
type Stream struct {
	Object
	Packed bool // false if the file holds the written bytes unchanged
}

// StreamWriter writes a stream. Without compression and without a key it stores the bytes
// unchanged, so that the export of a logical backup remains a file that an ordinary import can
// read.
type StreamWriter struct {
	w      io.Writer
	hash   hash.Hash
	framer framer
	stream Stream
	err    error
}

// NewStreamWriter returns a writer that packs its input into w. The caller must call Finish.
func NewStreamWriter(w io.Writer, p Packing) *StreamWriter {
	s := &StreamWriter{w: w, hash: sha256.New()}
	if s.stream.Packed = p != (Packing{Compression: NoCompression}); s.stream.Packed {
		s.framer.reset(p, streamContent)
	}
	return s
}

// Write appends b to the stream. After an error, all further calls fail.
func (s *StreamWriter) Write(b []byte) (int, error) {
	if !s.stream.Packed {
		s.writeStored(b)
	} else {
		for chunk := range slices.Chunk(b, FrameBytes) {
			s.framer.write(chunk)
			s.drain()
		}
	}
	if s.err != nil {
		return 0, s.err
	}
	return len(b), nil
}

// Finish flushes the stream, and describes the file that was written to w. The caller names it with
// Manifest.ExportName or Manifest.ClusterName.
func (s *StreamWriter) Finish() (Stream, error) {
	if s.stream.Packed {
		s.framer.flush(lastFrame)
		s.drain()
	}
	s.stream.SHA256 = hex.EncodeToString(s.hash.Sum(nil))
	return s.stream, s.err
}

func (s *StreamWriter) drain() {
	s.writeStored(s.framer.out)
	s.framer.out = s.framer.out[:0]
}

func (s *StreamWriter) writeStored(b []byte) {
	if s.err == nil && len(b) > 0 {
		s.hash.Write(b)
		s.stream.Size += int64(len(b))
		_, s.err = s.w.Write(b)
	}
}

// OpenStream returns a reader of the bytes that were written to a stream. A damaged file ends with
// a *DamagedError instead of io.EOF, so the caller must read to the end.
func OpenStream(ctx context.Context, t objstore.Target, key *Key, s Stream) (io.ReadCloser, error) {
	r, err := Open(ctx, t, s.Object)
	if err != nil || !s.Packed {
		return r, err
	}
	unpacked, err := newStreamReader(s.Name, r, key)
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return struct {
		io.Reader
		io.Closer
	}{unpacked, r}, nil
}

// streamReader decodes a packed stream, one frame at a time. streamReader.unread holds the decoded
// bytes of the current frame that Read has not returned yet.
type streamReader struct {
	r io.Reader
	unpacker
	bufs                 frameBuffers
	encodedFrame, unread []byte
	// frameCount is the number of frames decoded so far.
	frameCount uint64
	err        error
}

func newStreamReader(name string, r io.Reader, key *Key) (*streamReader, error) {
	s := &streamReader{r: r, name: name, encodedFrame: make([]byte, headerBytes)}
	err := s.fill(s.encodedFrame)
	if err == nil {
		s.unpacker, err = newUnpacker(name, s.encodedFrame, key, streamContent)
	}
	return s, err
}

func (s *streamReader) Read(b []byte) (int, error) {
	for len(s.unread) == 0 && s.err == nil {
		s.err = s.readFrame()
	}
	if len(s.unread) == 0 {
		return 0, s.err
	}
	n := copy(b, s.unread)
	s.unread = s.unread[n:]
	return n, nil
}

// readFrame decodes the next frame into s.unread. With the last frame it returns io.EOF.
func (s *streamReader) readFrame() error {
	s.encodedFrame = s.encodedFrame[:frameHeaderBytes]
	if err := s.fill(s.encodedFrame); err != nil {
		return err
	}
	length, err := s.frameLength(s.encodedFrame)
	if err != nil {
		return err
	}
	s.encodedFrame = slices.Grow(s.encodedFrame, length-frameHeaderBytes)[:length]
	if err := s.fill(s.encodedFrame[frameHeaderBytes:]); err != nil {
		return err
	}
	raw, _, last, err := s.decodeFrame(&s.bufs, s.encodedFrame, s.frameCount)
	if err != nil {
		return err
	}
	s.frameCount++
	if last { // Reading the end of the file verifies its hash. Do that before returning the last bytes.
		var one [1]byte
		if _, err = io.ReadFull(s.r, one[:]); err == nil {
			return newDamagedError(s.name, "bytes follow its last frame")
		}
		if !errors.Is(err, io.EOF) {
			return err
		}
	}
	s.unread = raw
	return err
}

// fill reads exactly len(b) bytes. Unlike io.ReadFull, it distinguishes a short file from an
// io.ErrUnexpectedEOF that the target itself returns.
func (s *streamReader) fill(b []byte) error {
	for len(b) > 0 {
		n, err := s.r.Read(b)
		b = b[n:]
		if err == io.EOF && len(b) > 0 {
			return s.shortenedError()
		}
		if err != nil && err != io.EOF {
			return err
		}
	}
	return nil
}
