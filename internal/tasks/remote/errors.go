package remote

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// RefusedError reports an unexpected response from another server.
type RefusedError struct {
	Status        int
	Type, Message string // empty unless the response is an error of a database server
}

func (e *RefusedError) Kind() fault.Kind { return fault.Unavailable }

func (e *RefusedError) Error() string {
	if e.Message == "" {
		return fmt.Sprintf("the response is %d %s, and does not come from a database server", e.Status, http.StatusText(e.Status))
	}
	return e.Message
}

// ReadRefusal converts a response to an error, and closes its body. It quotes only error responses
// of database servers, so that a task cannot be used to read from other services. It recognizes
// those responses by a property Type that ends in "Exception".
func ReadRefusal(resp *http.Response) *RefusedError {
	defer func() { _ = resp.Body.Close() }()
	var body struct {
		Type, Message string
		// Problem absorbs the lower-case "type" of RFC 9457 problem details. encoding/json ignores
		// case, and would otherwise decode that property into Type.
		Problem string `json:"type"`
	}
	if json.NewDecoder(io.LimitReader(resp.Body, responseBytesMax)).Decode(&body) != nil || !strings.HasSuffix(body.Type, "Exception") {
		return &RefusedError{Status: resp.StatusCode}
	}
	return &RefusedError{
		Status: resp.StatusCode, Type: body.Type, Message: strings.ToValidUTF8(body.Message[:min(len(body.Message), messageBytesMax)], ""),
	}
}

// addAdvice adds advice to connection and TLS handshake errors.
func addAdvice(err error) error {
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return fmt.Errorf("the port does not use TLS: use http://, or the https port (%w)", err)
	}
	if e, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return fmt.Errorf("%w: put certificates/ca.pem of the other cluster into the Authority of the connection string", e)
	}
	if e, ok := errors.AsType[x509.HostnameError](err); ok {
		return fmt.Errorf("%w: use one of these names, or add this one to Security.AllowedHosts of the other server", e)
	}
	// Do not wrap err, because it quotes the other service's output.
	if err != nil && strings.Contains(err.Error(), "malformed HTTP") {
		return errors.New("the server does not speak HTTP: check the port")
	}
	return err
}
