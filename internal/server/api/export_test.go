package api

import (
	"context"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/server/openapi"
)

// ParseParams gives tests the decoded parameters of a query string as pairs of name and value.
func ParseParams(raw string) [][2]string {
	var out [][2]string
	for _, p := range parseParams(raw) {
		out = append(out, [2]string{p.name, p.value})
	}
	return out
}

// ParseBodyIn reads a body of a request with room for it, and returns what is left as room for the next answer, with the text that was parsed.
func ParseBodyIn(room []byte, body string) (left []byte, text string, err error) {
	r := request{content: strings.NewReader(body), length: int64(len(body))}
	err = r.parseBodyIn(&room, func(b []byte) error { text = string(b); return nil })
	return room, text, err
}

// Routes gives tests the method, the path and the needs of every route.
func Routes() [][3]string {
	var out [][3]string
	for _, rt := range routes() {
		out = append(out, [3]string{rt.method, rt.path, rt.needs.String()})
	}
	return out
}

// NewWithoutEffects is New whose routes all answer 204.
func NewWithoutEffects(o Options) http.Handler {
	list := routes()
	for i := range list {
		list[i].handle = func(_ *handler, r *request) error { r.noContent(); return nil }
	}
	return newHandler(o, list)
}

// NewWithDefect is New with two more routes, GET /defect and the same of a database, whose handler writes something and then calls fail.
func NewWithDefect(o Options, fail func()) http.Handler {
	defect := func(_ *handler, r *request) error {
		r.set("X-Half", "done")
		r.str(`{"half":`)
		fail()
		return nil
	}
	return newHandler(o, append(routes(), route{"GET", "/defect", anyone, defect}, route{"GET", "/databases/{db}/defect", mayRead, defect}))
}

// Bounds of a request body, and of the requests inside a multi_get.
const (
	BodyBytesMax     = bodyBytesMax
	MultiGetCountMax = multiGetCountMax
)

// NewWithPace is New with feeds that go at another pace.
func NewWithPace(o Options, batchEvery, pingEvery, writeMax time.Duration) http.Handler {
	h := newHandler(o, routes())
	h.pace = pace{batchEvery: batchEvery, pingEvery: pingEvery, writeMax: writeMax}
	return h
}

// OpenSockets is how many WebSockets a handler of New serves.
func OpenSockets(h http.Handler) int { return len(h.(*handler).sockets) }

// TrafficWatchers is how many clients a handler of New tells of requests.
func TrafficWatchers(h http.Handler) int64 { return h.(*handler).traffic.watchers.Load() }

// SocketsMax is how many it may.
const SocketsMax = socketsMax

// AnswerTo returns the status and the type of the answer to an error.
func AnswerTo(err error) (status int, typ string) {
	a := answerTo(err)
	return a.status, a.typ
}

// FillBodyRoom takes the room that large bodies share, until release.
func FillBodyRoom(h http.Handler) (release func()) {
	room := h.(*handler).room
	n, _ := room.take(context.Background(), room.all) // all is free
	return func() { room.give(n) }
}

// BodiesWaiting is how many requests wait for that room.
func BodiesWaiting(h http.Handler) int {
	room := h.(*handler).room
	room.mu.Lock()
	defer room.mu.Unlock()
	return room.waiting
}

// LargeBodyBytes is from which length on they need it.
const LargeBodyBytes = largeBodyBytes

// Surface gives tests the description of every route.
func Surface() (*openapi.Surface, error) { return surface(routes(), "test") }

// FindRoute tells which route serves a request, as "GET /databases/{db}/docs"; empty when none does.
func FindRoute(method, path string) string {
	rt, _, _ := newRouter(routes()).find(method, path)
	if rt == nil {
		return ""
	}
	return rt.method + " " + rt.path
}

// MissingFeaturePaths lists the paths of features that are not there.
func MissingFeaturePaths() []string { return slices.Collect(maps.Keys(missingFeatures)) }

// ServePatiently returns a handler that gives serve a client who has to go on, as all routes have it.
func ServePatiently(most time.Duration, serve func(w io.Writer, body io.Reader)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, hr *http.Request) {
		in := patientReader{in: hr.Body, w: w, most: most}
		defer in.done()
		serve(&patientWriter{ResponseWriter: w, asked: hr, most: most}, &in)
	})
}
