package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
)

// A TLS record starts with its type (1 byte), a version (2) and its length (2). See RFC 8446, 5.1.
const (
	recordLengthOffset = 3
	recordHeaderBytes  = 5

	recordChangeCipherSpec = 20
	recordHandshake        = 22
)

// fault is one way to break a record.
type fault struct {
	name string
	// mutate returns the bytes to send instead of the record, which it may modify.
	mutate func(record []byte) []byte
	// end, if it is set, is called after those bytes are sent. No further record follows.
	end func(net.Conn)
	// tolerable is set if a correct server may still respond to the request at some points.
	tolerable bool
}

func allFaults() []fault {
	firstHalf := func(r []byte) []byte { return r[:len(r)/2] }
	halfClose := func(conn net.Conn) { _ = closeWrite(conn) } // closeWrite handles its failure
	return []fault{
		{name: "close", mutate: func([]byte) []byte { return nil }, end: halfClose},
		{name: "truncate", mutate: firstHalf, end: halfClose},
		{name: "reset", mutate: firstHalf, end: reset},
		{name: "stall", mutate: firstHalf, end: func(net.Conn) {}},
		{name: "corrupt", mutate: func(r []byte) []byte {
			r[len(r)-1] ^= 0xff
			return r
		}},
		{name: "garbage", mutate: func(r []byte) []byte {
			return append(r[:recordHeaderBytes], bytes.Repeat([]byte{0xff}, len(r)-recordHeaderBytes)...)
		}},
		{name: "unknown-type", mutate: func(r []byte) []byte {
			r[0] = 0xff
			return r
		}},
		{name: "oversize", mutate: func(r []byte) []byte {
			binary.BigEndian.PutUint16(r[recordLengthOffset:], 0xffff)
			return r
		}},
		{name: "empty", mutate: func(r []byte) []byte { return append(r[:recordLengthOffset], 0, 0) }},
		// TLS 1.3 ignores a second ChangeCipherSpec, and the first copy of a request is valid.
		{name: "repeat", mutate: func(r []byte) []byte { return slices.Concat(r, r) }, tolerable: true},
	}
}

// faultConn is the connection below a TLS client. It applies a fault to one outgoing record. The
// client is an ordinary one, so everything before that record is valid.
type faultConn struct {
	net.Conn
	fault    fault
	position int      // of the record to break, counted from 1; 0 breaks none
	records  []string // the names of the records that the client has written
}

// Write relies on crypto/tls to write only whole records.
func (c *faultConn) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; {
		size := recordHeaderBytes + int(binary.BigEndian.Uint16(rest[recordLengthOffset:]))
		if err := c.writeRecord(rest[:size]); err != nil {
			return len(b) - len(rest), err
		}
		rest = rest[size:]
	}
	return len(b), nil
}

func (c *faultConn) writeRecord(record []byte) error {
	c.records = append(c.records, c.recordName(record))
	switch n := len(c.records); {
	case n == c.position:
		record = c.fault.mutate(slices.Clone(record))
		if c.fault.end != nil {
			defer c.fault.end(c.Conn)
		}
	case n > c.position && c.fault.end != nil:
		return nil
	}
	_, err := c.Conn.Write(record)
	return err
}

func (c *faultConn) recordName(record []byte) string {
	switch {
	case record[0] == recordChangeCipherSpec:
		return "change-cipher-spec"
	case record[0] != recordHandshake || slices.Contains(c.records, "change-cipher-spec"):
		return "handshake" // the message type is encrypted
	}
	switch messageType := record[recordHeaderBytes]; messageType {
	case 1:
		return "client-hello"
	case 11:
		return "certificate"
	case 15:
		return "certificate-verify"
	case 16:
		return "key-exchange"
	default:
		return fmt.Sprintf("message-%d", messageType)
	}
}
