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

// SettingsError reports a connection string that cannot be used.
type SettingsError struct{ Why string }

// Kind implements the fault package's contract.
func (e *SettingsError) Kind() fault.Kind { return fault.Invalid }

func (e *SettingsError) Error() string { return e.Why }

// RefusedError is a response of another server that is not the expected one.
type RefusedError struct {
	Status        int
	Type, Message string // empty unless the server has answered as a database does
}

// Kind implements the fault package's contract.
func (e *RefusedError) Kind() fault.Kind { return fault.Unavailable }

func (e *RefusedError) Error() string {
	if e.Message == "" {
		return fmt.Sprintf("the response is %d %s, and not that of a database server", e.Status, http.StatusText(e.Status))
	}
	return e.Message
}

// Refusal reads and closes the body of a response. It quotes only the errors of database servers, so that a task is no means to read other services.
func Refusal(resp *http.Response) *RefusedError {
	defer func() { _ = resp.Body.Close() }()
	var body struct {
		Type, Message string
		Problem       string `json:"type"` // of RFC 9457, which would else be taken for Type
	}
	if json.NewDecoder(io.LimitReader(resp.Body, responseBytesMax)).Decode(&body) != nil || !strings.HasSuffix(body.Type, "Exception") {
		return &RefusedError{Status: resp.StatusCode}
	}
	return &RefusedError{Status: resp.StatusCode, Type: body.Type, Message: strings.ToValidUTF8(body.Message[:min(len(body.Message), messageBytesMax)], "")}
}

// explain adds what to do to the errors of a handshake.
func explain(err error) error {
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return fmt.Errorf("the port does not use TLS: use http://, or the https port (%w)", err)
	}
	if e, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return fmt.Errorf("%w: put certificates/ca.pem of the other cluster into the Authority of the connection string", e)
	}
	if e, ok := errors.AsType[x509.HostnameError](err); ok {
		return fmt.Errorf("%w: use one of these names, or add this one to Security.AllowedHosts of the other server", e)
	}
	if err != nil && strings.Contains(err.Error(), "malformed HTTP") { // it quotes what another service has sent
		return errors.New("the server does not speak HTTP: check the port")
	}
	return err
}
