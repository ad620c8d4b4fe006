package apitest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
)

// RoundTrip is a request and its response. The recorder of test/e2e writes it as JSON.
type RoundTrip struct {
	Method, Target string // Target is the path and query
	// Type and Body are the content type and body of the request.
	Type, Body string
	Status     int
	// AnswerType and Answer are the content type and body of the response.
	AnswerType string
	Answer     string
	// BodyCut and Cut are set if the request body or the response body, respectively, was not
	// recorded in full or is compressed. Such a body is not checked.
	BodyCut, Cut bool
}

// Contract checks requests and responses against the OpenAPI document, which is generated from the
// descriptions in the routes. A request body may have undescribed properties, which the server
// ignores, and its enum values are case-insensitive. A response must match the document exactly.
type Contract struct {
	mu        sync.Mutex
	doc       map[string]any
	requests  *jsonschema.Compiler
	responses *jsonschema.Compiler
	succeeded map[string]bool // routes that have returned a successful response
}

// NewContract returns the contract of all routes.
func NewContract() (*Contract, error) {
	spec := api.Describe(api.Routes(), "test")
	text, err := openapi.Document(spec)
	if err != nil {
		return nil, err
	}
	c := &Contract{succeeded: map[string]bool{}}
	if err := json.Unmarshal(text, &c.doc); err != nil {
		return nil, err
	}
	if c.requests, err = newCompiler(text, false); err != nil {
		return nil, err
	}
	c.responses, err = newCompiler(text, true)
	return c, err
}

// newCompiler returns a schema compiler for the OpenAPI document in text. If strict is set, objects
// may have only the properties that their schema lists. Otherwise, enum values match
// case-insensitively.
func newCompiler(text []byte, strict bool) (*jsonschema.Compiler, error) {
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	if strict {
		forbidAdditionalProperties(doc)
	} else {
		foldEnumCase(doc)
	}
	c := jsonschema.NewCompiler()
	c.AssertFormat()
	return c, c.AddResource("openapi.json", doc)
}

// forbidAdditionalProperties forbids additional properties in every object schema in v that lists
// properties and does not set additionalProperties itself.
func forbidAdditionalProperties(v any) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			forbidAdditionalProperties(item)
		}
	case map[string]any:
		if _, isSet := v["additionalProperties"]; v["type"] == "object" && v["properties"] != nil && !isSet {
			v["additionalProperties"] = false
		}
		for _, item := range v {
			forbidAdditionalProperties(item)
		}
	}
}

// foldEnumCase replaces every enum in v with a case-insensitive pattern of its string values.
func foldEnumCase(v any) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			foldEnumCase(item)
		}
	case map[string]any:
		if values, ok := v["enum"].([]any); ok {
			var alternatives []string
			for _, value := range values {
				if text, ok := value.(string); ok {
					alternatives = append(alternatives, regexp.QuoteMeta(text))
				}
			}
			delete(v, "enum")
			v["pattern"] = "^(?i:" + strings.Join(alternatives, "|") + ")$"
		}
		for _, item := range v {
			foldEnumCase(item)
		}
	}
}

// Check returns a description of each deviation of trip from the OpenAPI document. It checks the
// request only if it has succeeded, because tests send invalid requests on purpose.
func (c *Contract) Check(trip *RoundTrip) (problems []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	path, query, _ := strings.Cut(trip.Target, "?")
	path, _ = url.PathUnescape(path)
	route := FindRoute(trip.Method, path)
	if route == "" {
		if trip.Status < http.StatusBadRequest {
			problems = append(problems, "no route is described")
		}
		return problems
	}
	method, template, _ := strings.Cut(route, " ")
	op, ok := lookup(c.doc, "paths", template, openapi.OperationKey(method)).(map[string]any)
	if !ok {
		return []string{"the route is not in the document"}
	}
	pointer := "/paths/" + escapePointer(template) + "/" + openapi.OperationKey(method)
	if trip.Status < http.StatusBadRequest {
		c.succeeded[route] = true
		problems = append(problems, c.checkQuery(op, query)...)
		problems = append(problems, c.checkBody(op, pointer, trip)...)
	}
	return append(problems, c.checkResponse(op, pointer, trip)...)
}

// checkQuery checks a query string against the parameters of op, the route's operation object in
// the OpenAPI document. Parameter names are case-insensitive.
func (c *Contract) checkQuery(op map[string]any, query string) (problems []string) {
	received := map[string][]string{}
	for _, p := range web.ParseParams(query) {
		name := unicode15.ToLower(p.Name)
		received[name] = append(received[name], p.Value)
	}
	params, _ := op["parameters"].([]any)
	for i := range params {
		p, _ := params[i].(map[string]any)
		if p["in"] != "query" {
			continue
		}
		name, _ := p["name"].(string)
		values, sent := received[unicode15.ToLower(name)]
		delete(received, unicode15.ToLower(name))
		if !sent && p["required"] == true {
			problems = append(problems, fmt.Sprintf("parameter %s is missing, but the request succeeded", name))
		}
		s, _ := p["schema"].(map[string]any)
		if s["type"] == "array" {
			s, _ = s["items"].(map[string]any)
		}
		for _, v := range values {
			if v != "" && !matchesSchema(s, v) {
				problems = append(problems, fmt.Sprintf("parameter %s is %q, which does not match %v", name, v, s))
			}
		}
	}
	for name := range received {
		problems = append(problems, fmt.Sprintf("parameter %s is not described", name))
	}
	return problems
}

// matchesSchema reports whether the query parameter value v has the type that schema s requires.
func matchesSchema(s map[string]any, v string) bool {
	switch s["type"] {
	case "integer":
		_, err := strconv.ParseInt(v, 10, 64)
		return err == nil
	case "boolean":
		_, err := strconv.ParseBool(unicode15.ToLower(v))
		return err == nil
	}
	values, ok := s["enum"].([]any)
	return !ok || slices.Contains(values, any(v))
}

// checkBody checks the request body against op, the route's operation object. pointer is the JSON
// Pointer to op in the OpenAPI document.
func (c *Contract) checkBody(op map[string]any, pointer string, trip *RoundTrip) []string {
	if trip.Body == "" || trip.BodyCut {
		return nil
	}
	content, ok := lookup(op, "requestBody", "content").(map[string]any)
	if !ok {
		return nil // the route ignores the body
	}
	return validate(c.requests, "the request body", content, pointer+"/requestBody/content", trip.Type, trip.Body)
}

// checkResponse checks the status and the body of the response. op and pointer are as for
// checkBody.
//
// The "default" response of op describes the standard error body. An error response is checked
// against it if the route does not list its status, or if its body has the property Type. That
// property distinguishes a standard error from a listed response with the same status, such as the
// 404 of a missing document.
func (c *Contract) checkResponse(op map[string]any, pointer string, trip *RoundTrip) []string {
	status := strconv.Itoa(trip.Status)
	response, ok := lookup(op, "responses", status).(map[string]any)
	if !ok && trip.Status < http.StatusBadRequest {
		return []string{"status " + status + " is not described"}
	}
	if trip.Answer == "" || trip.Cut {
		return nil
	}
	if !ok || trip.Status >= http.StatusBadRequest && strings.Contains(trip.Answer, `"Type":`) {
		status = "default"
		response, _ = lookup(op, "responses", status).(map[string]any)
	}
	content, _ := response["content"].(map[string]any)
	return validate(c.responses, "the response", content, pointer+"/responses/"+status+"/content", trip.AnswerType, trip.Answer)
}

// validate checks a body against the schema of its media type, if there is one. content maps the
// described media types to their schemas, pointer is the JSON Pointer to content, and subject names
// the body in the problems that validate returns.
//
// If contentType is not described, the body is accepted if the route allows any type, and is
// otherwise checked as JSON. A body without a content type is also accepted on a route that
// describes only types other than JSON.
func validate(c *jsonschema.Compiler, subject string, content map[string]any, pointer, contentType, body string) []string {
	media, _, _ := mime.ParseMediaType(contentType)
	mediaSpec, ok := content[media].(map[string]any)
	if !ok && content["*/*"] != nil {
		return nil
	}
	if !ok { // Clients do not always send the right Content-Type.
		media = "application/json"
		if mediaSpec, ok = content[media].(map[string]any); !ok && contentType == "" && len(content) > 0 {
			return nil
		}
	}
	if !ok {
		return []string{fmt.Sprintf("%s is %q, which is not described", subject, contentType)}
	}
	if mediaSpec["schema"] == nil || media != "application/json" {
		return nil
	}
	schema, err := c.Compile("openapi.json#" + pointer + "/" + escapePointer(media) + "/schema")
	if err != nil {
		return []string{err.Error()}
	}
	value, err := jsonschema.UnmarshalJSON(strings.NewReader(body))
	if err != nil {
		return []string{subject + " is not valid JSON: " + err.Error()}
	}
	if err := schema.Validate(value); err != nil {
		return []string{subject + ": " + err.Error()}
	}
	return nil
}

// escapePointer escapes s for use as one segment of a JSON Pointer (RFC 6901) in a URL fragment.
func escapePointer(s string) string {
	return url.PathEscape(strings.ReplaceAll(strings.ReplaceAll(s, "~", "~0"), "/", "~1"))
}

// lookup returns the value at path in nested JSON objects, or nil if there is none.
func lookup(v any, path ...string) any {
	for _, name := range path {
		m, ok := v.(map[string]any)
		if !ok {
			return nil
		}
		v = m[name]
	}
	return v
}

var router = sync.OnceValue(func() *web.Router { return web.NewRouter(api.Routes()) })

// FindRoute returns the route that serves a request, as in "GET /databases/{db}/docs", or "" if
// there is none.
func FindRoute(method, path string) string {
	rt, _, _ := router().Find(method, path)
	if rt == nil {
		return ""
	}
	return rt.Method + " " + rt.Path
}

// SucceededCount returns the number of routes from which Check has seen a successful response.
func (c *Contract) SucceededCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.succeeded)
}

var sharedContract = sync.OnceValues(NewContract)

// checkRoundTrip fails the test if a request or its response deviates from the OpenAPI document.
func checkRoundTrip(t testing.TB, trip *RoundTrip) {
	t.Helper()
	if t.Name() == "TestMultiGet_BrokenElementsFailAlone" { // That test gets 200 for deliberately invalid requests.
		return
	}
	c, err := sharedContract()
	if err != nil {
		t.Fatal(err)
	}
	for _, problem := range c.Check(trip) {
		t.Errorf("%s %s with status %d does not match the route's description: %s", trip.Method, trip.Target, trip.Status, problem)
	}
}
