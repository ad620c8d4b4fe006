package api

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/audit"
	"github.com/rookerydb/rookery/internal/server/logbook"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// Options says what New needs.
type Options struct {
	Server *server.Server
	Now    func() time.Time
	Logger *slog.Logger
	Logs   *logbook.Book // what Logger writes to; nil: there is nothing to look at
	Stop   func()        // ends the process as an operator would; nil: the node is a part of one, which goes on
}

// New returns the HTTP surface of one node.
func New(o Options) http.Handler {
	list := routes()
	return newHandler(o, list)
}

func newHandler(o Options, list []route) *handler {
	if o.Logs == nil {
		o.Logs = logbook.New(slog.DiscardHandler, slog.LevelError)
	}
	times, _ := o.Server.ProcessorTimes()
	return &handler{
		stop: o.Stop,
		logs: o.Logs, traffic: newTraffic(), begun: time.Now(), figures: figures{times: times},
		server: o.Server, executor: o.Server.Executor(), now: o.Now, log: o.Logger, list: list, router: newRouter(list), bulkKinds: bulkKinds(),
		pace: livePace, configuring: make(chan struct{}, 1), sockets: make(chan struct{}, socketsMax), contract: newContract(list, publicVersion(o.Server)),
		room: newBodyRoom(o.Server.MemoryLimit().Bytes), hosts: newHostGuard(o.Server.Config()),
		texts: newTextRoom(o.Server.MemoryLimit().Bytes), answers: newAnswerRoom(o.Server.MemoryLimit().Bytes), stall: o.Server.Config().StalledClientAfter,
	}
}

// handler serves every route. It is immutable but for what runs, sockets and the lock.
type handler struct {
	server *server.Server
	now    func() time.Time
	log    *slog.Logger
	list   []route
	router *router

	bulkKinds []bulkKind
	contract  func() (contract, error) // what /openapi.json answers

	executor *executor.Executor // of the server's
	traffic  *traffic
	figures  figures
	begun    time.Time

	logs    *logbook.Book
	logging atomic.Pointer[logConfiguration] // what was said of it; nil: nothing

	pace        pace          // of feeds
	configuring chan struct{} // holds an element while a part of a configuration is changed
	sockets     chan struct{} // an element for each WebSocket that is open
	room        *bodyRoom     // for those that are parsed
	texts       *bodyRoom     // for those that are received
	answers     *answerRoom
	stall       time.Duration // how long a client may take or send nothing
	hosts       *hostGuard

	stop   func()      // may be nil
	silent atomic.Bool // no route but the console answers
}

// request is what a handler gets: the decoded request and the reply to fill.
type request struct {
	*reply
	method  string
	path    string
	query   string // as it was sent, without "?"
	params  params
	header  http.Header
	content io.Reader // the body; nil when there is none
	length  int64     // of content, -1 when unknown
	http    *http.Request
	caller  access.Caller
	route   *route       // nil until it is found
	audit   *audit.Entry // of a request whose start is in the audit log

	room      *bodyRoom // nil for requests inside multi_get, whose bodies are part of its own
	roomTaken int64
	texts     *bodyRoom // likewise
	textTaken int64
	sender    patientReader

	db     *database.DB // of the path; nil when the path names none
	dbName string
	asks   string // the text of the query that is asked; empty when there is none

	lease string          // the snapshot that the request wants to read; empty for the newest state
	tx    *storage.ReadTx // the one that requests inside multi_get share; nil for others. See view.
	// opened is the index of a query inside multi_get; nil for all others.
	opened *executor.Opened
}

// ServeHTTP answers one request.
func (h *handler) ServeHTTP(w http.ResponseWriter, hr *http.Request) {
	buf := takeBody()
	rep := reply{body: *buf, answers: h.answers}
	rep.out.ResponseWriter, rep.out.asked, rep.out.most = w, hr, h.stall
	rep.w = &rep.out
	r := request{
		reply: &rep, method: hr.Method, path: hr.URL.Path, query: hr.URL.RawQuery, params: parseParams(hr.URL.RawQuery),
		header: hr.Header, content: hr.Body, length: hr.ContentLength, http: hr, room: h.room, texts: h.texts,
	}
	begun, whole := h.traffic.begin(), false
	rep.begun = begun
	defer func() {
		h.traffic.end(&r, begun, whole)
		if hr.TLS == nil && h.server.Security() != nil {
			h.traffic.unsecured.Add(1)
		}
		h.server.CountRequest()
		h.room.give(r.roomTaken)
		h.texts.give(r.textTaken)
	}()
	if h.server.DiskHangs() {
		w.Header().Set(diskHeader, "hangs")
	}
	h.serve(&r)
	rep.send(hr.Method == http.MethodHead)
	whole = true
	giveBody(buf, rep.body)
}

// serve runs the route of r and leaves the answer, good or bad, in its reply.
func (h *handler) serve(r *request) {
	err := guarded(r, h.dispatch)
	if h.endAudit(r, err); err == nil {
		return
	}
	if r.started || r.taken {
		// Part of the answer has gone out with a good status: cutting the connection is the one honest sign left.
		h.log.Error("response interrupted", "url", r.path, "err", err)
		panic(http.ErrAbortHandler)
	}
	r.maskSecrets(err)
	h.fail(r, err)
}

// guarded runs answer and turns a panic, a defect of ours, into an error: the caller gets an answer and the log the place.
func guarded(r *request, answer func(*request) error) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = &panicError{value: v, stack: debug.Stack()}
		}
	}()
	return answer(r)
}

// crossOrigin refuses what a page of another origin has a browser send, unless it only reads: a browser adds certificates by itself, and a node on the same machine asks for
// none.
var crossOrigin http.CrossOriginProtection

// checkOrigin applies crossOrigin. A GET that writes, as that of a HiLo range does, is judged like a POST.
func (r *request) checkOrigin() error {
	asked := r.http
	if r.route != nil && r.route.needs == mayWrite && r.route.method == http.MethodGet {
		asked = &http.Request{Method: http.MethodPost, URL: asked.URL, Host: asked.Host, Header: asked.Header}
	}
	if crossOrigin.Check(asked) != nil {
		return &originError{what: "send " + r.method + " to", origin: first(r.header["Origin"]), host: r.http.Host}
	}
	return nil
}

func (h *handler) dispatch(r *request) error {
	if err := h.hosts.check(r.http); err != nil {
		return err
	}
	rt, name, allowed := h.router.find(r.method, r.path)
	r.route = rt
	if err := r.checkOrigin(); err != nil {
		return err
	}
	if rt == nil {
		return noRoute(r.method, r.path, allowed)
	}
	done, err := h.authorize(r, rt, name)
	if err != nil {
		return err
	}
	defer done()
	if err := h.beginAudit(r); err != nil {
		return err
	}
	if rt.needs >= isOperator && r.http.TLS != nil { // others handle no keys
		r.http = r.http.WithContext(server.OverTLS(r.http.Context()))
	}
	if h.silent.Load() && rt.path != consolePath {
		return &silentError{}
	}
	if err := r.checkExclusion(h.server.Cluster().Excluded(), name); err != nil {
		return err
	}
	known, err := h.awaitRaftIndex(r)
	if err != nil {
		return err
	}
	if err := r.chooseSnapshot(rt); err != nil {
		return err
	}
	if err := r.checkWriteID(rt); err != nil {
		return err
	}
	if name != "" {
		r.dbName = name
		db, err := h.server.DatabaseAt(r.http.Context(), name, known)
		if err != nil {
			return h.unlessRestoring(r, err)
		}
		r.db, r.source = db, db
		h.addRefreshHeaders(r)
		if err := r.awaitPosition(); err != nil {
			return err
		}
	}
	return h.handleWithWriteConcern(r, rt)
}

// awaitRaftIndex makes the node catch up to what the client has seen, when it says so, and returns that index.
func (h *handler) awaitRaftIndex(r *request) (index uint64, err error) {
	text := first(r.header["Known-Raft-Index"])
	if text == "" || text == "0" || r.isStranger() { // a stranger could keep requests waiting, and learn how far the log is
		return 0, nil
	}
	if index, err = strconv.ParseUint(unquote(text), 10, 64); err != nil {
		return 0, &invalidError{what: "header Known-Raft-Index", value: text, want: "an integer"}
	}
	return index, h.waitIndex(r, index)
}

func (h *handler) waitIndex(r *request, index uint64) error {
	ctx, cancel := context.WithTimeout(r.http.Context(), raftIndexWaitMax)
	defer cancel()
	return h.server.Cluster().WaitIndex(ctx, index)
}

// notModified answers 304 when the client has what etag stands for, and remembers etag for the answer either way.
func (r *request) notModified(etag string) bool {
	r.etag = etag
	if etag == "" || !hasTag(r.header["If-None-Match"], etag) {
		return false
	}
	r.status = http.StatusNotModified
	return true
}

// hasTag tells whether a header names etag: alone, with or without quotes, in a list, or by "*".
func hasTag(header []string, etag string) bool {
	for _, value := range header {
		if value == "*" || unquote(strings.TrimPrefix(value, "W/")) == etag { // proxies that compress make it weak
			return true
		}
		for {
			_, quoted, _ := strings.Cut(value, `"`)
			tag, rest, ok := strings.Cut(quoted, `"`)
			if !ok {
				break
			}
			if tag == etag {
				return true
			}
			value = rest
		}
	}
	return false
}

// expectedVector returns the change vector of If-Match; ok is false when the header was not sent.
func (r *request) expectedVector() (cv string, ok bool) {
	v, ok := r.header["If-Match"]
	if !ok || len(v) == 0 {
		return "", false
	}
	return unquote(v[0]), true
}

// intParam reads a whole number from 0 up; fallback when it is absent or empty.
func (r *request) intParam(name string, fallback int) (int, error) {
	text := r.params.get(name)
	if text == "" {
		return fallback, nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 {
		return 0, &invalidError{what: "parameter " + name, value: text, want: "a non-negative integer"}
	}
	return int(min(n, maxInt)), nil
}

// boolParam reads true or false; absent is false.
func (r *request) boolParam(name string) (bool, error) {
	text := r.params.get(name)
	switch {
	case text == "" || strings.EqualFold(text, "false"):
		return false, nil
	case strings.EqualFold(text, "true"):
		return true, nil
	}
	return false, &invalidError{what: "parameter " + name, value: text, want: "true or false"}
}

const maxInt = int64(^uint(0) >> 1)

func first(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return values[0]
}

func unquote(s string) string {
	if len(s) >= 2 && s[0] == '"' && s[len(s)-1] == '"' {
		return s[1 : len(s)-1]
	}
	return s
}

// baseURL is the address by which the client reached the server, unless a public one is configured.
func (h *handler) baseURL(r *request) string {
	if public := h.server.PublicURL(); public != "" {
		return public
	}
	if r.http.TLS != nil {
		return "https://" + r.http.Host
	}
	return "http://" + r.http.Host
}
