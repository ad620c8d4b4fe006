package api

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/playground"
)

// sampleDatabase is the only database of a playground after a reset.
const sampleDatabase = "Northwind"

// dispatchWithLimits calls dispatch. In a playground, it applies the playground's limits first.
func (h *Handler) dispatchWithLimits(r *web.Request) error {
	p := h.env.Playground
	if p == nil {
		return h.dispatch(r)
	}
	rt, _, allowed := h.router.Find(r.Method, r.Path)
	r.Route = rt
	resource := playground.Request
	if rt != nil && playground.IsWebSocket(rt.Path) {
		resource = playground.WebSocket
	}
	// Probes must not fail because visitors have used up a limit, or wait for a reset.
	if rt != nil && (rt.Path == "/livez" || rt.Path == "/readyz" || rt.Path == "/setup/alive") {
		return h.dispatch(r)
	}
	release, err := p.Admit(r.HTTP, resource)
	if err != nil {
		return err
	}
	defer release()
	if rt == nil {
		return noRouteError(r.Method, r.Path, allowed)
	}
	if err := playground.CheckRoute(rt.Method, rt.Path); err != nil && !h.isPlaygroundScraper(r) {
		return err
	}
	transfer := r.Budget.Open(memory.Holder{Kind: memory.Transfer, Name: rt.Name})
	defer transfer.Close()
	spool := backpressure.NewSpool(transfer)
	defer spool.Reset()
	if err := limitBody(p, r, spool); err != nil {
		return err
	}
	return h.dispatchWithDeadline(r, playground.RunOptions{NoTimeout: resource == playground.WebSocket})
}

// isPlaygroundScraper reports whether a monitoring token opens the route of r. Unlike
// hasMonitoringToken, it does not require TLS, which a playground leaves to its proxy.
func (h *Handler) isPlaygroundScraper(r *web.Request) bool {
	token, ok := web.BearerToken(r.HTTP)
	return ok && h.monitoringTokens != nil && acceptsMonitoringToken(r.Route) && h.monitoringTokens.Contains(token)
}

// dispatchWithDeadline calls dispatch with a context that the playground cancels.
func (h *Handler) dispatchWithDeadline(r *web.Request, o playground.RunOptions) error {
	original := r.HTTP
	defer func() { r.HTTP = original }()
	if conn, ok := original.Context().Value(web.ConnKey{}).(net.Conn); ok {
		o.Interrupt = func() { _ = conn.Close() }
	}
	return h.env.Playground.Run(original.Context(), o, func(ctx context.Context) error {
		r.HTTP = original.WithContext(ctx)
		return h.dispatch(r)
	})
}

// limitBody replaces the body of r with a decompressed one of limited size. The limit thus also
// holds for handlers that stream their body, such as bulk inserts and attachments. The new body may
// read from spool.
func limitBody(p *playground.Playground, r *web.Request, spool *backpressure.Spool) error {
	if r.Body == nil || r.ContentLength == 0 {
		return nil
	}
	// The data between two decoders would have no limit.
	if encodings := r.Header["Content-Encoding"]; len(encodings) > 1 || strings.Contains(web.FirstValue(encodings), ",") {
		return playground.Deny("more than one Content-Encoding")
	}
	r.Body = p.LimitBody(r.Body)
	decompressed, err := r.BodyStream()
	if err != nil {
		return err
	}
	r.Header.Del("Content-Encoding")
	r.Body, r.PartBytesMax = p.LimitBody(decompressed), p.BodyBytesMax()
	// Clients end the body of a bulk insert only after its response. Other bodies are read now, so
	// that the upload does not count toward the time limit.
	if r.Route.Path == "/databases/{db}/bulk_insert" {
		return nil
	}
	if _, err := io.Copy(spool, r.Body); err != nil {
		return err
	}
	r.Body, r.ContentLength = spool.Reader(), spool.Size()
	if r.Route.Method != http.MethodPut || r.Route.Path != "/admin/databases" {
		return nil
	}
	record, err := io.ReadAll(r.Body)
	if err == nil {
		record, err = playground.CheckRecord(record)
	}
	r.Body, r.ContentLength = bytes.NewReader(record), int64(len(record))
	return err
}

// checkInnerEncodings rejects a multi_get with compressed inner requests in a playground, because
// their bodies could exceed the size limit.
func (h *Handler) checkInnerEncodings(outer *web.Request, requests jsondoc.Value) error {
	if h.env.Playground == nil {
		return nil
	}
	for entry := range requests.Items() {
		// An invalid entry is reported when it runs.
		if inner, _ := newInnerRequest(outer, entry, nil); inner.Header["Content-Encoding"] != nil {
			return playground.Deny("Content-Encoding inside multi_get")
		}
	}
	return nil
}

// checkInnerLimits applies the limits of a playground to an inner request of a multi_get.
func (h *Handler) checkInnerLimits(r *web.Request) error {
	p := h.env.Playground
	if p == nil {
		return nil
	}
	if err := context.Cause(r.HTTP.Context()); err != nil {
		return err
	}
	if err := p.CountRequest(r.HTTP); err != nil {
		return err
	}
	return playground.CheckRoute(r.Route.Method, r.Route.Path)
}

// ResetPlayground deletes all databases, and creates the sample database. It is the argument for
// playground.Playground.Start.
func (h *Handler) ResetPlayground(ctx context.Context) error {
	for d := range h.server.Cluster().State().Databases() {
		cmd := state.DeleteDatabases{Names: []string{d.Name}, HardDelete: true}
		if _, _, err := h.server.DeleteDatabases(ctx, "", cmd, 0); err != nil {
			return fmt.Errorf("delete database %q: %w", d.Name, err)
		}
	}
	h.server.Operations().ForgetFinished()
	if err := h.callRoute(ctx, http.MethodPut, "/admin/databases?name="+sampleDatabase); err != nil {
		return err
	}
	return h.callRoute(ctx, http.MethodPost, "/databases/"+sampleDatabase+"/studio/sample-data")
}

// callRoute dispatches a request without a body, and discards its response.
func (h *Handler) callRoute(ctx context.Context, method, url string) error {
	hr, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return err
	}
	r := &web.Request{
		Response: &web.Response{}, Method: method, Path: hr.URL.Path, Params: web.ParseParams(hr.URL.RawQuery),
		Header: hr.Header, HTTP: hr,
	}
	return web.CallWithRecover(r, h.dispatch)
}
