package main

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
)

// remoteError is what a node answers when something failed.
type remoteError struct {
	Message string
	Type    string
	Problem string        `json:"type"` // of RFC 9457; without this field, it would end up in Type
	Import  *importReport // what an import did before it stopped
	status  int
}

func (e *remoteError) Error() string { return e.Message }

// Kind makes a value that the server refuses a mistake in the call, like one that the command refuses itself.
func (e *remoteError) Kind() fault.Kind {
	if e.status == http.StatusBadRequest && e.Import == nil && (e.is("BadRequest") || e.is("InvalidQuery")) {
		return fault.Invalid
	}
	return fault.Internal
}

func (e *remoteError) is(exception string) bool {
	return strings.HasSuffix(e.Type, "."+exception+"Exception")
}

// orMissing replaces the error of a status 404, which has no message where it is a result for clients.
func orMissing(err error, format string, args ...any) error {
	if failed, ok := errors.AsType[*remoteError](err); ok && failed.status == http.StatusNotFound && failed.Type != notRookery {
		return fmt.Errorf(format, args...)
	}
	return err
}

// notRookery is the Type of a response that comes from another program.
const notRookery = "foreign"

// errorBytesMax is far more than the report of an import takes.
const errorBytesMax = 16 << 20

// sendChecked is sendRequest with an error for every status but success.
func sendChecked(req *http.Request) (*http.Response, error) {
	resp, err := sendRequest(req)
	if err != nil {
		return nil, err
	}
	server := req.URL.Scheme + "://" + req.URL.Host
	kind := resp.Header.Get("Content-Type")
	isPage := strings.HasPrefix(kind, "text/html") && resp.Header.Get("Attachment-Hash") == ""
	if resp.StatusCode < http.StatusMultipleChoices && !isPage {
		return resp, nil
	}
	defer func() { _ = resp.Body.Close() }()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, errorBytesMax))
	failed := &remoteError{status: resp.StatusCode}
	switch line := strings.TrimSpace(string(text)); {
	case json.Unmarshal(text, failed) == nil && failed.Message != "":
		failed.Message += adviceFor(req.Context(), server, failed, resp.Header.Get("Database-Missing"))
	case line == "" || strings.Contains(kind, "json"):
		failed.Message = fmt.Sprintf("%s returned %s for %s", server, resp.Status, req.URL.Path)
	case isPage || strings.ContainsAny(line, "<{\n"):
		failed.Type, failed.Message = notRookery, fmt.Sprintf("%s returned a web page (%s): check that this is the address of a Rookery server", server, resp.Status)
	default:
		failed.Type, failed.Message = notRookery, fmt.Sprintf("%s returned %s: %.200s", server, resp.Status, line)
	}
	return nil, failed
}

// adviceFor returns what the command line can add to the message of a server.
func adviceFor(ctx context.Context, server string, failed *remoteError, missing string) string {
	switch {
	case missing != "":
		return adviceForMissing(ctx, server, missing)
	case failed.is("DatabaseDisabled"):
		return "\nEnable it with 'rookery database enable'."
	case failed.is("DatabaseNotRelevant"):
		return fmt.Sprintf("\n'rookery cluster status %s' shows the URLs of the nodes.", server)
	case failed.is("DocumentConflict"):
		return "\nSee the versions with 'rookery document conflict show'."
	case failed.is("RouteNotFound"):
		return "\nCheck the URL, and that the server is not older than this program."
	}
	return ""
}

func adviceForMissing(ctx context.Context, server, name string) string {
	var all struct{ Databases []string }
	_ = getJSON(ctx, server+"/databases?namesOnly=true", &all) // advice without a name is still advice
	return fmt.Sprintf("%s\nList the databases with 'rookery database list %s', or create this one with 'rookery database create %[2]s/%s'.",
		didYouMean(name, all.Databases), server, url.PathEscape(name))
}
