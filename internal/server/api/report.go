package api

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// Report skips the checks of dispatch that concern a client's connection, because there is none.
func (d dispatcher) Report(ctx context.Context, request web.ReportRequest) ([]byte, error) {
	path, query, _ := strings.Cut(request.Route, "?")
	rt, _, allowed := d.h.router.Find(http.MethodGet, path)
	if rt == nil {
		return nil, noRouteError(http.MethodGet, path, allowed)
	}
	if err := request.Caller.Check(rt.Permission, request.Database); err != nil {
		return nil, err
	}
	path = strings.Replace(path, "{db}", request.Database, 1)
	hr := &http.Request{Method: http.MethodGet, URL: &url.URL{Path: path, RawQuery: query}, Header: http.Header{}}
	self, _ := d.h.server.Cluster().State().Node(d.h.server.NodeTag())
	if u, err := url.Parse(self.URL); err == nil {
		hr.Host, hr.URL.Scheme = u.Host, u.Scheme
	}
	r := &web.Request{
		Response: &web.Response{}, Method: hr.Method, Path: path, RawQuery: query, Params: web.ParseParams(query),
		Header: hr.Header, HTTP: hr.WithContext(ctx), Caller: request.Caller, Route: rt, DBName: request.Database,
	}
	if strings.Contains(rt.Path, "{db}") {
		db, err := d.h.server.ClusterTx().DatabaseAt(ctx, request.Database, 0)
		if err != nil {
			return nil, err
		}
		r.DB, r.Source = db, db
	}
	err := web.CallWithRecover(r, rt.Handler)
	return r.Buf, err
}
