package tlsport

import (
	"bufio"
	"bytes"
	"net"
	"net/http"
	"testing"
)

// bufferConn is a connection that supports only Read and Write.
type bufferConn struct {
	net.Conn
	in, out bytes.Buffer
}

func (c *bufferConn) Read(b []byte) (int, error) { return c.in.Read(b) }

func (c *bufferConn) Write(b []byte) (int, error) { return c.out.Write(b) }

// The response repeats parts of the request, which must not be able to add a header to it.
func FuzzRespondPlainHTTP(f *testing.F) {
	f.Add("GET /a%0d%0aX:y?b HTTP/1.1\r\nHost: db.example\r\nAccept: text/html\r\n\r\n")
	f.Add("PUT /docs HTTP/1.1\r\nHost: db.example\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n")
	f.Fuzz(func(t *testing.T, request string) {
		var conn bufferConn
		conn.in.WriteString(request)
		if new(Port).respondPlainHTTP(&conn) == nil {
			t.Error("got no error to log")
		}
		if conn.out.Len() == 0 {
			return
		}
		resp, err := http.ReadResponse(bufio.NewReader(&conn.out), nil)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		for _, name := range []string{"Connection", "Content-Length", "Content-Type", "Location"} {
			resp.Header.Del(name)
		}
		if len(resp.Header) > 0 {
			t.Errorf("got the extra headers %v", resp.Header)
		}
	})
}
