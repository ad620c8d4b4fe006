package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// RemoteError is an error response from a server.
type RemoteError struct {
	Message string
	// Type classifies the error. For compatibility with RavenDB, the API uses the full names of
	// .NET exception classes for that (see IsException). Type is foreignResponseType if the
	// response is not from a Rookery server.
	Type string
	// Problem is the problem type of RFC 9457. The field exists because encoding/json matches names
	// case-insensitively, and would otherwise overwrite Type with the property "type".
	Problem    string            `json:"type"`
	Import     *transfer.Report  // the progress that a failed import had made
	Output     []string          // the lines that a failed console script had written
	Duplicates []json.RawMessage // the values that prevent a unique constraint
	StatusCode int
}

func (e *RemoteError) Error() string { return e.Message }

// Kind returns fault.Invalid if the server rejected a value or a query as malformed, so that the
// program exits as for any other usage error. A failed import does not count as a usage error.
func (e *RemoteError) Kind() fault.Kind {
	if e.StatusCode == http.StatusBadRequest && e.Import == nil && (e.IsException("BadRequest") || e.IsException("InvalidQuery")) {
		return fault.Invalid
	}
	return fault.Internal
}

// IsException reports whether the error has the given exception type. The name is given without its
// namespace and without the suffix "Exception", as in "DatabaseDisabled".
func (e *RemoteError) IsException(exception string) bool {
	return strings.HasSuffix(e.Type, "."+exception+"Exception")
}

// ReplaceNotFound replaces a 404 response of a Rookery server, which often has no message, with the
// formatted error. It returns other errors unchanged.
func ReplaceNotFound(err error, format string, args ...any) error {
	if remoteErr, ok := errors.AsType[*RemoteError](err); ok && remoteErr.StatusCode == http.StatusNotFound &&
		remoteErr.Type != foreignResponseType {
		return fmt.Errorf(format, args...)
	}
	return err
}

// foreignResponseType is the RemoteError.Type of a response that does not come from a Rookery
// server.
const foreignResponseType = "foreign"

// errorBytesMax bounds how much of an error response is read. It is far more than the report of an
// import needs.
const errorBytesMax = 16 << 20

// Do sends req with the credentials of its context, and returns a successful response. The caller
// must close the response body.
//
// Do returns a [*RemoteError] for a status of 300 or above, and also for an HTML page, which
// suggests that the address belongs to another kind of server. An HTML attachment, recognized by
// the header Attachment-Hash, is not such a page. The error carries the server's message if the
// body is an error of the API. Otherwise it describes the response, and quotes the body only if
// that is one line of plain text.
func Do(req *http.Request) (*http.Response, error) {
	resp, err := sendRequest(req)
	if err != nil {
		return nil, err
	}
	server := req.URL.Scheme + "://" + req.URL.Host
	contentType := resp.Header.Get("Content-Type")
	isHTMLPage := strings.HasPrefix(contentType, "text/html") && resp.Header.Get("Attachment-Hash") == ""
	if resp.StatusCode < http.StatusMultipleChoices && !isHTMLPage {
		return resp, nil
	}
	defer func() { _ = resp.Body.Close() }()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, errorBytesMax))
	remoteErr := &RemoteError{StatusCode: resp.StatusCode}
	switch line := strings.TrimSpace(string(text)); {
	case json.Unmarshal(text, remoteErr) == nil && remoteErr.Message != "":
		remoteErr.Message += errorHint(req.Context(), server, remoteErr, resp.Header.Get("Database-Missing"))
	case line == "" || strings.Contains(contentType, "json"):
		remoteErr.Message = fmt.Sprintf("%s returned %s for %s", server, resp.Status, req.URL.Path)
	case isHTMLPage || strings.ContainsAny(line, "<{\n"):
		remoteErr.Type, remoteErr.Message = foreignResponseType, fmt.Sprintf("%s returned a web page (%s): check that this is the address of a Rookery server",
			server, resp.Status)
	default:
		remoteErr.Type, remoteErr.Message = foreignResponseType, fmt.Sprintf("%s returned %s: %.200s", server, resp.Status, line)
	}
	return nil, remoteErr
}

// errorHint returns command-line advice to append to the server's error message, or "" if there is
// none. missingDatabase is the response header Database-Missing, in which the server names a
// database that does not exist.
func errorHint(ctx context.Context, server string, remoteErr *RemoteError, missingDatabase string) string {
	switch {
	case missingDatabase != "":
		return MissingDatabaseHint(ctx, server, missingDatabase)
	case remoteErr.IsException("DatabaseDisabled"):
		return "\nEnable it with 'rookery database enable'."
	case remoteErr.IsException("DatabaseNotRelevant"):
		return fmt.Sprintf("\n'rookery cluster status %s' shows the URLs of the nodes.", server)
	case remoteErr.IsException("DocumentConflict"):
		return "\nSee the versions with 'rookery document conflict show'."
	case remoteErr.IsException("RouteNotFound"):
		return "\nCheck the URL, and that the server is not older than this program."
	}
	return ""
}

// MissingDatabaseHint returns the text to append to the error for a database that does not exist.
// It suggests a similar name if the server has one.
func MissingDatabaseHint(ctx context.Context, server, name string) string {
	var resp struct{ Databases []string }
	_ = GetJSON(ctx, server+"/databases?namesOnly=true", &resp) // The hint is useful even without a suggested name.
	return fmt.Sprintf("%s\nList the databases with 'rookery database list %s', or create this one with 'rookery database create %[2]s/%s'.",
		DidYouMean(name, resp.Databases), server, url.PathEscape(name))
}
