package api

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/rs/cors"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/admission"
	"github.com/rookerydb/rookery/internal/server/api/clusterapi"
	"github.com/rookerydb/rookery/internal/server/api/monitorapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor/export"
	"github.com/rookerydb/rookery/internal/server/monitor/export/raven"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/playground"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// Options configures a Handler.
type Options struct {
	Server *server.Server
	Now    func() time.Time
	Logger *slog.Logger
	Logs   *logbuffer.Handler // the buffer that Logger writes to; if nil, the log routes show nothing
	Stop   func()             // shuts the process down gracefully; nil for an embedded node

	MonitoringTokens *export.TokenFile      // nil without Monitoring.TokenFile
	Playground       *playground.Playground // nil unless the node is a playground

	FeedTiming web.FeedTiming // zero means web.DefaultFeedTiming
}

// Handler serves the HTTP API of one node.
type Handler struct {
	env    *web.Env
	server *server.Server
	log    *slog.Logger

	joinsCluster bool // whether the settings name a cluster to join

	routeTable []web.Route
	router     *web.Router
	openAPI    func() (openAPIDocument, error) // returns the body of /openapi.json

	admission *admission.Controller
	hosts     *hostGuard
	cors      *cors.Cors // nil without allowed origins
	traffic   *monitorapi.Traffic

	monitoringTokens *export.TokenFile // may be nil
	raven            *raven.Exporter

	idleTimeout time.Duration // how long a client may go without reading or sending
}

// New returns the HTTP API of o.Server.
func New(o Options) *Handler {
	return newHandler(o, admission.Options{
		Burst:       o.Server.Config().RequestBurst,
		MemoryBytes: o.Server.Monitor().MemoryLimit().Bytes,
	})
}

func newHandler(o Options, limits admission.Options) *Handler {
	if o.Logs == nil {
		o.Logs = logbuffer.New(slog.DiscardHandler, slog.LevelError)
	}
	h := &Handler{
		env:         web.NewEnv(o.Server, o.Now, o.Logger),
		server:      o.Server,
		log:         o.Logger,
		admission:   admission.New(limits),
		hosts:       newHostGuard(o.Server.Config()),
		traffic:     monitorapi.NewTraffic(o.Server.Config().TrafficWatch, o.Logs),
		idleTimeout: o.Server.Config().StalledClientTimeout,
	}
	h.cors = newCORS(o.Server.Config().AllowedOrigins)
	h.monitoringTokens = o.MonitoringTokens
	h.raven = monitorapi.NewRavenExporter(h.env)
	settings := o.Server.Config().Cluster
	h.joinsCluster = settings.JoinURL != "" || len(settings.Seeds) > 0
	h.env.Dispatcher = dispatcher{h}
	h.env.Playground = o.Playground
	if o.FeedTiming != (web.FeedTiming{}) {
		h.env.FeedTiming = o.FeedTiming
	}
	o.Server.Monitor().Sampler().AddSource(h.traffic.MetricsSource(h.env))
	o.Server.Monitor().Sampler().AddSource(sampler.Source{Name: "admission", Read: h.readAdmissionMetrics})
	h.routeTable = h.routes(o.Stop, monitorapi.Options{Raven: h.raven, Traffic: h.traffic, Logs: o.Logs})
	for i := range h.routeTable {
		h.routeTable[i].Name = h.routeTable[i].Method + " " + h.routeTable[i].Path
		h.routeTable[i].Class = web.Classify(&h.routeTable[i])
		h.routeTable[i].IsCompressible = o.Server.Config().CompressesResponses && returnsDocuments(&h.routeTable[i])
		h.routeTable[i].Needs = routeNeeds(&h.routeTable[i])
	}
	h.router = web.NewRouter(h.routeTable)
	o.Server.Diagnosis().SetPartSource(monitorapi.PeerParts(h.env, o.Logs))
	h.openAPI = lazyOpenAPIDocument(h.routeTable, web.PublicVersion(o.Server))
	return h
}

// returnsDocuments reports whether rt reads documents, their extensions or the results of queries as text.
func returnsDocuments(rt *web.Route) bool {
	subject, _, _ := strings.Cut(strings.TrimPrefix(rt.Path, "/databases/{db}/"), "/")
	subjects := []string{"docs", "queries", "streams", "multi_get", "revisions", "counters", "timeseries", "collections"}
	return rt.Permission == access.ReadDatabase && rt.Method != http.MethodHead && slices.Contains(subjects, subject)
}

// WithConn is the function for http.Server.ConnContext. Without it, a Handler cannot close the
// connection of a caller whose access was revoked, or detect that a slow client is still reading.
func WithConn(ctx context.Context, conn net.Conn) context.Context {
	return web.WithConn(web.WithProxy(ctx, conn), conn)
}

// RavenExporter returns the exporter behind RavenDB's monitoring routes, which the SNMP agent shares.
func (h *Handler) RavenExporter() *raven.Exporter { return h.raven }

// OpenSockets returns the number of open WebSockets.
func (h *Handler) OpenSockets() int { return h.env.OpenSockets() }

// TrafficWatchers returns the number of clients that are watching a live list of this node's
// requests.
func (h *Handler) TrafficWatchers() int64 { return h.traffic.Watchers() }

// dispatcher implements web.Dispatcher without adding to the exported methods of Handler.
type dispatcher struct{ h *Handler }

func (d dispatcher) Dispatch(r *web.Request) error       { return d.h.dispatch(r) }
func (d dispatcher) Fail(r *web.Request, err error)      { d.h.writeError(r, err) }
func (d dispatcher) StatusFor(err error) web.ErrorStatus { return statusFor(err) }

// ServeHTTP serves one request.
func (h *Handler) ServeHTTP(w http.ResponseWriter, hr *http.Request) {
	if hr.Method == "Put" { // The Node.js client adds cluster nodes with this spelling.
		hr.Method = http.MethodPut
	}
	if h.cors != nil && h.serveCORS(w, hr) {
		return
	}
	var resp web.Response
	resp.TimeoutWriter.ResponseWriter, resp.TimeoutWriter.Request, resp.TimeoutWriter.Timeout = w, hr, h.idleTimeout
	resp.Writer = &resp.TimeoutWriter
	r := web.Request{
		Response: &resp, Method: hr.Method, Path: hr.URL.Path, RawQuery: hr.URL.RawQuery, Params: web.ParseParams(hr.URL.RawQuery),
		Header: hr.Header, Body: hr.Body, ContentLength: hr.ContentLength, HTTP: hr, Budget: h.server.Memory(),
	}
	start, completed := h.traffic.Begin(&r), false
	resp.StartedAt = start
	span := startSpan(h.server.Tracer(), &r)
	defer func() {
		h.traffic.End(&r, start, completed)
		if hr.TLS == nil && h.server.Security() != nil {
			h.traffic.Unsecured.Add(1)
		}
		h.server.CountRequest()
		if r.DB != nil && !r.Hijacked {
			h.raven.CountRequest(r.DB, start)
		}
		endSpan(span, &r, completed)
		if status := r.SentStatus(); status == http.StatusForbidden || status == http.StatusUnauthorized {
			h.server.Monitor().CountAuthRefusal()
		}
		if r.Admitted {
			h.admission.Done()
		}
		r.CloseMemory()
	}()
	if h.server.Monitor().DiskStalled() {
		w.Header().Set(diskHeader, "hangs")
	}
	h.serve(&r)
	resp.Send(hr.Method == http.MethodHead)
	completed = true
	resp.ReleaseBuffer()
}

// serve dispatches r and leaves the result or the error in r's response. It aborts the connection
// if an error occurs after the response has started.
func (h *Handler) serve(r *web.Request) {
	err := web.CallWithRecover(r, h.dispatchWithLimits)
	if h.endAudit(r, err); err == nil {
		return
	}
	if r.HeadersSent || r.Hijacked {
		// Part of the response was already sent with a success status, so closing the connection is
		// the only way left to signal the failure.
		h.errorLogger(r).ErrorContext(r.HTTP.Context(), "response interrupted", "url", r.Path, "err", err)
		panic(http.ErrAbortHandler)
	}
	maskSecrets(r, err)
	h.env.RefuseOperation(r, err)
	r.AcquireBuffer()
	h.writeError(r, err)
	if web.IsError[*admission.OverloadError](err) || memory.IsBusy(err) {
		r.CloseMemory()
		drainRefusedBody(r)
	}
}

// dispatch finds the route of r, runs the checks that all routes share, gets the database named in
// the path, if any, and calls the route's handler. If that database is being restored,
// serveFromBackup may serve the request instead. If a script in the admin console has silenced the
// node (web.Env.Silenced), dispatch rejects requests to every route but that console.
func (h *Handler) dispatch(r *web.Request) error {
	if err := h.hosts.check(r.HTTP); err != nil {
		return err
	}
	rt, dbName, allowed := h.router.Find(r.Method, r.Path)
	r.Route = rt
	h.traffic.Classify(r)
	if err := h.checkOrigin(r); err != nil {
		return err
	}
	if rt == nil {
		return noRouteError(r.Method, r.Path, allowed)
	}
	if err := h.checkJoined(r, dbName); err != nil {
		return err
	}
	done, err := h.authorize(r, rt, dbName)
	if err != nil {
		return err
	}
	defer done()
	if err := h.beginAudit(r); err != nil {
		return err
	}
	// The server lets a request carry encryption keys if its context is marked as having arrived
	// over TLS. Only routes for operators handle keys, so the other requests need no mark.
	if rt.Permission >= access.Operate && r.HTTP.TLS != nil {
		r.HTTP = r.HTTP.WithContext(server.WithTLS(r.HTTP.Context()))
	}
	if h.env.Silenced.Load() && rt.Path != clusterapi.ConsolePath {
		return fault.Errorf(fault.Unavailable,
			"a console script has made this node reject all requests: restart it")
	}
	if err := checkExclusion(r, h.server.Cluster().ExclusionError(), dbName); err != nil {
		return err
	}
	raftIndex, err := h.awaitRaftIndex(r)
	if err != nil {
		return err
	}
	if err := parseSnapshotHeader(r, rt); err != nil {
		return err
	}
	if err := checkWriteID(r, rt); err != nil {
		return err
	}
	if err := h.reserveDefinitions(r, rt); err != nil {
		return err
	}
	if dbName != "" {
		r.DBName = dbName
		db, err := h.server.ClusterTx().DatabaseAt(r.HTTP.Context(), dbName, raftIndex)
		if err != nil {
			return h.serveFromBackup(r, err)
		}
		r.DB, r.Source = db, db
		h.addRefreshHeaders(r)
		if err := h.checkServing(r, rt); err != nil {
			return err
		}
		if err := h.syncStrictRead(r, rt); err != nil {
			return err
		}
		if rt.Needs.Writer {
			h.server.ClusterTx().PrepareWrite(r.HTTP.Context(), db)
		}
		if err := awaitPosition(r); err != nil {
			return err
		}
	} else {
		h.addClusterRefreshHeader(r)
	}
	if rt.IsCompressible {
		r.AllowCompression()
	}
	// The two most frequent routes open their account only for a large document.
	if rt.Name != "GET /databases/{db}/docs" && rt.Name != "PUT /databases/{db}/docs" {
		r.Memory()
	}
	return h.handleWithAdmission(r, rt)
}
