package client

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
)

// errorBody holds the fields that the client uses from the body of an error response.
type errorBody struct {
	class, message   string
	id               string
	expected, actual string // change vectors
	readSetConflicts []string
	otherID          string
	collection       string
	violations       *[]SchemaViolation
	hasMore          bool // violations
	constraint       struct {
		Name   string
		Fields []string
	}
}

// parseErrorBody parses the body of an error response. ok is false if it is not a JSON object.
//
// Property names are matched case-sensitively. The body contains both "Type" and the "type" of RFC
// 9457, which encoding/json would confuse when decoding into a struct.
func parseErrorBody(text []byte) (body errorBody, ok bool) {
	var properties map[string]json.RawMessage
	if err := json.Unmarshal(text, &properties); err != nil || properties == nil {
		return errorBody{}, false
	}
	stringProperty := func(name string) (s string) {
		_ = json.Unmarshal(properties[name], &s) // a value that is not a string counts as absent
		return s
	}
	var moved struct {
		Documents []struct {
			ID string `json:"Id"`
		}
		Prefixes, Collections []string
	}
	_ = json.Unmarshal(properties["Moved"], &moved)
	var names []string
	for _, d := range moved.Documents {
		names = append(names, d.ID)
	}
	_ = json.Unmarshal(properties["Constraint"], &body.constraint)
	_ = json.Unmarshal(properties["Violations"], &body.violations)
	return errorBody{
		readSetConflicts: slices.Concat(names, moved.Prefixes, moved.Collections),
		class:            stringProperty("Type"), message: stringProperty("Message"), id: cmp.Or(stringProperty("Id"), stringProperty("DocId")),
		expected: stringProperty("ExpectedChangeVector"), actual: stringProperty("ActualChangeVector"),
		otherID: stringProperty("OtherId"), constraint: body.constraint,
		collection: stringProperty("Collection"), violations: body.violations,
		hasMore: string(properties["HasMoreViolations"]) == "true",
	}, true
}

// serverError returns the typed error for an error response. If the body is not a JSON object, such
// as an error page from a proxy, it is used as the message.
func serverError(status int, header http.Header, text []byte, url, nodeTag string) error {
	body, ok := parseErrorBody(text)
	if !ok {
		body.message = bodyExcerpt(text)
	}
	e := &ServerError{Status: status, Type: body.class, Message: body.message, URL: url, Node: nodeTag}
	if database := header.Get("Database-Missing"); database != "" {
		return &DatabaseMissingError{ServerError: e, Database: database}
	}
	if status == http.StatusTemporaryRedirect {
		return &redirectError{e, header.Get("Location")}
	}
	if typed := errorForClass(e, body); typed != nil {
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

// errorForClass returns the typed error for the class of e, or nil if the class has no type of its
// own.
func errorForClass(e *ServerError, body errorBody) error {
	switch e.Class() {
	case "ConcurrencyException", "ClusterTransactionConcurrencyException":
		return concurrencyError(e, body)
	case "UniqueConstraintViolationException":
		return &UniqueError{
			ServerError: e, Constraint: body.constraint.Name, Fields: body.constraint.Fields, ID: body.id, OtherID: body.otherID,
		}
	case "SchemaValidationException":
		return &SchemaError{
			ServerError: e, ID: body.id, Collection: body.collection, violations: body.violations, HasMoreViolations: body.hasMore,
		}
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
	return subscriptionErrorForClass(e)
}

func concurrencyError(e *ServerError, body errorBody) error {
	return &ConcurrencyError{ServerError: e, ID: body.id, Expected: body.expected, Actual: body.actual, Moved: body.readSetConflicts}
}

// bodyExcerpt returns the beginning of a body that is not JSON, for use in an error message.
func bodyExcerpt(text []byte) string {
	const excerptBytesMax = 200
	s := strings.ToValidUTF8(strings.TrimSpace(string(text[:min(len(text), excerptBytesMax)])), "?")
	if len(text) > excerptBytesMax {
		s += "…"
	}
	return s
}
