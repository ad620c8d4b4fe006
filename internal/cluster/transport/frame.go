package transport

import (
	"encoding/binary"
	"hash/crc32"
	"io"
)

// A message consists of one or more frames, as docs/internals/format/cluster-connections.md also
// describes. Numbers are big endian.
//
//	off  bytes  what
//	  0      4  length of the body, at most 1 MiB
//	  4      1  kind of the message; 0 is a keepalive, which has no body
//	  5      1  flags; 1: the message continues in the next frame
//	  6      2  0
//	  8      4  CRC-32C of the preceding eight bytes and the body
//	 12         body
const (
	frameKindOff     = 4
	frameFlagsOff    = 5
	frameZeroOff     = 6
	frameChecksumOff = 8
	frameHeaderBytes = 12

	flagMore = 1

	kindKeepalive = 0
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// writeMessage writes a message of any length up to MessageBytesMax.
func writeMessage(w io.Writer, kind byte, body []byte) error {
	if len(body) > MessageBytesMax {
		return &MessageTooLargeError{Bytes: len(body)}
	}
	for {
		part := body[:min(len(body), frameBodyMax)]
		body = body[len(part):]
		if err := writeFrame(w, kind, part, len(body)); err != nil || len(body) == 0 {
			return err
		}
	}
}

// writeFrame writes a part of a message, of which remainingBytes follow in further frames.
func writeFrame(w io.Writer, kind byte, part []byte, remainingBytes int) error {
	var header [frameHeaderBytes]byte
	binary.BigEndian.PutUint32(header[:], uint32(len(part)))
	header[frameKindOff] = kind
	if remainingBytes > 0 {
		header[frameFlagsOff] = flagMore
	}
	sum := crc32.Update(crc32.Checksum(header[:frameChecksumOff], castagnoli), castagnoli, part)
	binary.BigEndian.PutUint32(header[frameChecksumOff:], sum)
	if _, err := w.Write(header[:]); err != nil {
		return err
	}
	_, err := w.Write(part)
	return err
}

// readMessage appends the next message to dst. dst grows one frame at a time, so a peer cannot
// cause a large allocation by announcing a large message. The error is io.EOF if the sender closed
// between two messages. Otherwise it is an error of kind fault.Invalid, a *MessageTooLargeError or
// the error of r.
func readMessage(r io.Reader, dst []byte, bytesMax int) (kind byte, body []byte, err error) {
	return readFrames(r, dst, bytesMax, nil)
}

// readFrames is like readMessage. If head is not nil, it gets all frames but the last instead of dst.
func readFrames(r io.Reader, dst []byte, bytesMax int, head io.Writer) (kind byte, body []byte, err error) {
	headBytes := 0
	for first := true; ; first = false {
		var header [frameHeaderBytes]byte
		if _, err := io.ReadFull(r, header[:]); err != nil {
			if !first && err == io.EOF {
				err = io.ErrUnexpectedEOF
			}
			return 0, dst, err
		}
		size := int(binary.BigEndian.Uint32(header[:]))
		more := header[frameFlagsOff] == flagMore
		switch {
		case size > frameBodyMax || header[frameFlagsOff] > flagMore || header[frameZeroOff] != 0 || header[frameZeroOff+1] != 0:
			return 0, dst, invalidFrame("its header is % x", header[:frameChecksumOff])
		case more && size == 0:
			return 0, dst, invalidFrame("it is empty, but marked as continued")
		case !first && header[frameKindOff] != kind:
			return 0, dst, invalidFrame("a new message started before the previous one ended")
		case headBytes+len(dst)+size > bytesMax:
			return 0, dst, &MessageTooLargeError{Bytes: headBytes + len(dst) + size}
		}
		kind = header[frameKindOff]
		start := len(dst)
		dst = append(dst, make([]byte, size)...)
		if _, err := io.ReadFull(r, dst[start:]); err != nil {
			if err == io.EOF {
				err = io.ErrUnexpectedEOF
			}
			return 0, dst, err
		}
		sum := crc32.Update(crc32.Checksum(header[:frameChecksumOff], castagnoli), castagnoli, dst[start:])
		if sum != binary.BigEndian.Uint32(header[frameChecksumOff:]) {
			return 0, dst, invalidFrame("its checksum does not match")
		}
		if !more {
			return kind, dst, nil
		}
		if head != nil {
			if _, err := head.Write(dst); err != nil {
				return 0, dst, err
			}
			headBytes += len(dst)
			dst = dst[:0]
		}
	}
}
