package tlsport

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/server/mistake"
)

// plainBytesMax is how much is read of a request without TLS.
const plainBytesMax = 64 << 10

// answerPlain redirects a browser that came without TLS, and tells other clients what is wrong. It returns what to log.
func (p *Port) answerPlain(conn net.Conn) error {
	why := mistake.PlainOnTLS.Errorf("this port only accepts TLS")
	in := bufio.NewReader(io.LimitReader(conn, plainBytesMax))
	req, err := http.ReadRequest(in)
	if err != nil {
		return why
	}
	body, _ := json.Marshal(map[string]string{ // strings always have a text
		"Url": req.URL.Path, "Type": "Raven.Client.Exceptions.BadRequestException", "Message": why.Error(), "Error": why.Error(),
	})
	resp := http.Response{
		StatusCode: http.StatusBadRequest, ProtoMajor: 1, ProtoMinor: 1, Close: true, Request: req,
		Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(bytes.NewReader(body)), ContentLength: int64(len(body)),
	}
	if !p.o.NoRedirect && req.Method == http.MethodGet && strings.Contains(req.Header.Get("Accept"), "text/html") {
		resp.StatusCode = http.StatusTemporaryRedirect // browsers would remember a permanent one for the next program on this port
		resp.Header.Set("Location", "https://"+req.Host+req.URL.RequestURI())
	}
	if resp.Write(conn) == nil {
		_, _ = io.Copy(io.Discard, req.Body) // closing with unread data would reset the connection before the response is read
	}
	return why
}
