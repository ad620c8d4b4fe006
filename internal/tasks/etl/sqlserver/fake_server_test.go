package sqlserver

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"unicode/utf16"
)

// reply is the fake server's response to a statement.
type reply struct {
	// count is the number of affected rows.
	count       uint64
	rows        [][]string
	errorNumber int32 // 0 for success
}

var le = binary.LittleEndian

// serve implements enough of TDS 7.4 ([MS-TDS], the protocol of SQL Server) for a login without
// TLS, SQL batches, and calls of sp_executesql. It runs no SQL: it passes each statement to
// respond, and sends the reply as one packet of type 4 (tabular result). A statement with
// parameters is passed as "statement <- value value ...".
func serve(conn net.Conn, respond func(statement string) reply) {
	defer conn.Close()
	for {
		var message []byte
		var header [8]byte // type, status (1 marks the last packet), length
		for header[1]&1 == 0 {
			if _, err := io.ReadFull(conn, header[:]); err != nil {
				return
			}
			packet := make([]byte, binary.BigEndian.Uint16(header[2:])-8)
			if _, err := io.ReadFull(conn, packet); err != nil {
				return
			}
			message = append(message, packet...)
		}
		var out []byte
		switch header[0] {
		case 18: // PRELOGIN: version 16.0, no encryption
			out = []byte{0, 0, 11, 0, 6, 1, 0, 17, 0, 1, 255, 16, 0, 0, 0, 0, 0, 2}
		case 16: // LOGIN7: accept any login with a LOGINACK token (0xad), followed by an empty reply
			out = reply{}.appendTo([]byte{0xad, 12, 0, 1, 0x74, 0, 0, 4, 1, 'x', 0, 16, 0, 0, 0})
		case 1: // SQL batch; skip its headers
			out = respond(decodeUTF16(message[le.Uint32(message):])).appendTo(nil)
		case 3: // RPC: headers, procedure number, flags, then the statement, its declarations and its parameters
			values := decodeParameters(message[le.Uint32(message)+6:])
			out = respond(values[0] + " <- " + strings.Join(values[2:], " ")).appendTo(nil)
		}
		if _, err := conn.Write(append(binary.BigEndian.AppendUint16([]byte{4, 1}, uint16(8+len(out))), append([]byte{0, 0, 1, 0}, out...)...)); err != nil {
			return
		}
	}
}

// decodeParameters decodes the parameters of a call of sp_executesql as text. The first value is
// the statement, the second declares the types of its parameters, and the others are those
// parameters. Strings after the first are quoted, and binary values are in hex. The TDS types are
// 0x26 (integer) and 0xe7 (nvarchar); any other type is read as binary. A size of 0xffff means that
// the value comes in chunks, after its total length in 8 bytes.
func decodeParameters(b []byte) (values []string) {
	take := func(n int) []byte {
		taken := b[:n]
		b = b[n:]
		return taken
	}
	for len(b) > 0 {
		take(2*int(take(1)[0]) + 1) // name and status
		kind := take(1)[0]
		if kind == 0x26 { // an integer
			values = append(values, fmt.Sprint(int64(le.Uint64(take(10)[2:]))))
			continue
		}
		size := le.Uint16(take(2))
		if kind == 0xe7 {
			take(5) // the collation of an nvarchar
		}
		var content []byte
		if size != 0xffff {
			content = take(int(le.Uint16(take(2))))
		} else {
			take(8)
			for n := le.Uint32(take(4)); n > 0; n = le.Uint32(take(4)) {
				content = append(content, take(int(n))...)
			}
		}
		switch {
		case kind != 0xe7:
			values = append(values, fmt.Sprintf("0x%x", content))
		case len(values) == 0:
			values = append(values, decodeUTF16(content))
		default:
			values = append(values, "'"+decodeUTF16(content)+"'")
		}
	}
	return values
}

// appendTo appends the reply as TDS tokens: 0x81 (column metadata), 0xd1 (row), 0xaa (error) and
// 0xfd (done). An error has state 1, severity 16, the message "no" and line number 1, and sets the
// status of the done token to 0x02.
func (r reply) appendTo(out []byte) []byte {
	if len(r.rows) > 0 {
		out = le.AppendUint16(append(out, 0x81), uint16(len(r.rows[0])))
		for range r.rows[0] {
			out = append(out, 0, 0, 0, 0, 0, 0, 0xe7, 0x40, 0x1f, 0, 0, 0, 0, 0, 0) // nvarchar(4000) without a name
		}
	}
	for _, row := range r.rows {
		out = append(out, 0xd1)
		for _, value := range row {
			out = append(le.AppendUint16(out, uint16(len(encodeUTF16(value)))), encodeUTF16(value)...)
		}
	}
	status := byte(0x10) // the row count is valid
	if r.errorNumber != 0 {
		token := append(le.AppendUint32(nil, uint32(r.errorNumber)), 1, 16, 2, 0, 'n', 0, 'o', 0, 0, 0, 1, 0, 0, 0)
		out, status = append(le.AppendUint16(append(out, 0xaa), uint16(len(token))), token...), 0x02
	}
	return le.AppendUint64(append(out, 0xfd, status, 0, 0xc3, 0), r.count)
}

func encodeUTF16(text string) (b []byte) {
	for _, unit := range utf16.Encode([]rune(text)) {
		b = le.AppendUint16(b, unit)
	}
	return b
}

func decodeUTF16(b []byte) string {
	units := make([]uint16, len(b)/2)
	for i := range units {
		units[i] = le.Uint16(b[2*i:])
	}
	return string(utf16.Decode(units))
}
