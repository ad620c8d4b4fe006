package api

import (
	"net/http"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// startSpan starts the span of a sampled request and adds it to the request's context. It returns
// nil for other requests, and for WebSockets, which may stay open for days.
func startSpan(tracer *trace.Tracer, r *web.Request) *trace.Span {
	if tracer == nil || r.Header["Sec-Websocket-Key"] != nil {
		return nil
	}
	var parent trace.SpanContext
	if values := r.Header[trace.Header]; len(values) == 1 { // a repeated header is invalid
		parent = trace.ParseTraceparent(values[0])
	}
	span := tracer.StartRequest(parent, "HTTP")
	if span != nil {
		r.HTTP = r.HTTP.WithContext(trace.NewContext(r.HTTP.Context(), span))
	}
	return span
}

// endSpan ends the span of r, which may be nil. The span gets the route instead of the URL, which
// may contain document IDs. By OpenTelemetry's convention, a 4xx status is not a server's failure.
func endSpan(span *trace.Span, r *web.Request, completed bool) {
	if span == nil {
		return
	}
	if route := r.Route; route != nil {
		span.Name = r.Method + " " + route.Path
		span.SetString("http.request.method", r.Method)
		span.SetString("http.route", route.Path)
	}
	if r.DB != nil {
		span.SetString(trace.DatabaseKey, r.DB.Name())
	}
	status := r.SentStatus()
	span.SetInt("http.response.status_code", int64(status))
	if !completed {
		span.Fail("interrupted")
	} else if status >= http.StatusInternalServerError {
		span.Fail(strconv.Itoa(status))
	}
	span.End(nil)
}
