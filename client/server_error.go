package client

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
)

// errorBody is what the client reads of the body of an answer with an error status.
type errorBody struct {
	class, message   string
	id               string
	expected, actual string // change vectors
	moved            []string
}

// parseErrorBody reads body. ok is false when it is not a JSON object. Names count letter by letter: beside Type there is the
// type of RFC 9457, which encoding/json would take for the same.
func parseErrorBody(text []byte) (body errorBody, ok bool) {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(text, &members); err != nil || members == nil {
		return errorBody{}, false
	}
	member := func(name string) (s string) {
		_ = json.Unmarshal(members[name], &s) // what is no text counts as not there
		return s
	}
	var moved struct {
		Documents []struct {
			ID string `json:"Id"`
		}
		Prefixes, Collections []string
	}
	_ = json.Unmarshal(members["Moved"], &moved)
	var names []string
	for _, d := range moved.Documents {
		names = append(names, d.ID)
	}
	return errorBody{
		moved: slices.Concat(names, moved.Prefixes, moved.Collections),
		class: member("Type"), message: member("Message"), id: cmp.Or(member("Id"), member("DocId")),
		expected: member("ExpectedChangeVector"), actual: member("ActualChangeVector"),
	}, true
}

// serverError makes the typed error of an answer with an error status. A body that is not ours, as of a proxy, is taken as
// the message.
func serverError(status int, header http.Header, text []byte, url, node string) error {
	body, ok := parseErrorBody(text)
	if !ok {
		body.message = plainText(text)
	}
	e := &ServerError{Status: status, Type: body.class, Message: body.message, URL: url, Node: node}
	if database := header.Get("Database-Missing"); database != "" {
		return &DatabaseMissingError{ServerError: e, Database: database}
	}
	if status == http.StatusTemporaryRedirect {
		return &movedError{e, header.Get("Location")}
	}
	if typed := byClass(e, body); typed != nil {
		return typed
	}
	switch status {
	case http.StatusConflict:
		return concurrencyError(e, body)
	case http.StatusNotImplemented:
		return &UnsupportedError{e}
	case http.StatusUnauthorized, http.StatusForbidden:
		return &AuthorizationError{e}
	}
	return e
}

// byClass is the typed error of the class that the server names; nil when it has none here.
func byClass(e *ServerError, body errorBody) error {
	switch e.Class() {
	case "ConcurrencyException", "ClusterTransactionConcurrencyException":
		return concurrencyError(e, body)
	case "DocumentConflictException":
		return &ConflictError{ServerError: e, ID: body.id}
	case "DatabaseDoesNotExistException":
		return &DatabaseMissingError{ServerError: e}
	case "DatabaseDisabledException", "DatabaseLoadFailureException", "DatabaseLoadTimeoutException", "DatabaseIdleException", "DatabaseRestoringException":
		return &DatabaseUnavailableError{e}
	case "SnapshotOverException":
		return &SnapshotOverError{e}
	case "RavenTimeoutException", "TimeoutException":
		return &TimeoutError{e}
	case "NotSupportedException", "RouteNotFoundException":
		return &UnsupportedError{e}
	case "JavaScriptException", "JavaScriptParseException":
		return &ScriptError{e}
	case "InvalidQueryException":
		return &QueryError{e}
	case "IndexDoesNotExistException":
		return &IndexMissingError{e}
	case "BulkInsertAbortedException", "OperationCancelledException":
		return &KilledError{e}
	case "DocumentDoesNotExistException":
		return &DocumentMissingError{e}
	case "AttachmentDoesNotExistException":
		return &AttachmentMissingError{e}
	case "CounterOverflowException":
		return &OverflowError{e}
	case "AuthorizationException", "AuthenticationException", "SecurityException":
		return &AuthorizationError{e}
	}
	return bySubscriptionClass(e)
}

func concurrencyError(e *ServerError, body errorBody) error {
	return &ConcurrencyError{ServerError: e, ID: body.id, Expected: body.expected, Actual: body.actual, Moved: body.moved}
}

// plainText is the beginning of a body that is not JSON.
func plainText(text []byte) string {
	const shown = 200
	s := strings.ToValidUTF8(strings.TrimSpace(string(text[:min(len(text), shown)])), "?")
	if len(text) > shown {
		s += "…"
	}
	return s
}
