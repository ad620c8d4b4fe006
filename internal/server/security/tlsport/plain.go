package tlsport

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/server/errcode"
)

// plainBytesMax limits how much of a request without TLS is read.
const plainBytesMax = 64 << 10

// respondPlainHTTP responds to a client that sent plain HTTP to the TLS port. Browsers are
// redirected to https, and other clients get an error response. It returns the error to log.
func (p *Port) respondPlainHTTP(conn net.Conn) error {
	cause := errcode.PlainOnTLS.Errorf("this port only accepts TLS")
	in := bufio.NewReader(io.LimitReader(conn, plainBytesMax))
	req, err := http.ReadRequest(in)
	if err != nil {
		return cause
	}
	body, _ := json.Marshal(map[string]string{ // encoding a map of strings cannot fail
		"Url": req.URL.Path, "Type": "Raven.Client.Exceptions.BadRequestException", "Message": cause.Error(), "Error": cause.Error(),
	})
	resp := http.Response{
		StatusCode: http.StatusBadRequest, ProtoMajor: 1, ProtoMinor: 1, Close: true, Request: req,
		Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(bytes.NewReader(body)),
		ContentLength: int64(len(body)),
	}
	if !p.opts.NoRedirect && req.Method == http.MethodGet && strings.Contains(req.Header.Get("Accept"), "text/html") {
		// Use a temporary redirect: browsers would cache a permanent one, and apply it to the next
		// program that uses this port.
		resp.StatusCode = http.StatusTemporaryRedirect
		resp.Header.Set("Location", "https://"+req.Host+req.URL.RequestURI())
	}
	if resp.Write(conn) == nil {
		// closing with unread data would reset the connection before the client reads the response
		_, _ = io.Copy(io.Discard, req.Body)
	}
	return cause
}
