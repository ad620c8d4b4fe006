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
	r, err := d.newRequest(ctx, http.MethodGet, request)
	if err != nil {
		return nil, err
	}
	err = web.CallWithRecover(r, r.Route.Handler)
	return r.Buf, err
}

// Call skips the checks of dispatch that concern the connection, because outer has passed them.
func (d dispatcher) Call(ctx context.Context, outer *web.Request, method, route, database string) ([]byte, error) {
	r, err := d.newRequest(ctx, method, web.ReportRequest{Route: route, Database: database, Caller: outer.Caller})
	if err != nil {
		return nil, err
	}
	r.HTTP.RemoteAddr = outer.HTTP.RemoteAddr
	if err := checkExclusion(r, d.h.server.Cluster().ExclusionError(), database); err != nil {
		return nil, err
	}
	if err := d.h.beginNestedAudit(r, outer.Audit); err != nil {
		return nil, err
	}
	err = web.CallWithRecover(r, r.Route.Handler)
	d.h.endAudit(r, err)
	return r.Buf, err
}

// newRequest returns an authorized request that has its route and database, but no connection.
func (d dispatcher) newRequest(ctx context.Context, method string, request web.ReportRequest) (*web.Request, error) {
	path, query, _ := strings.Cut(request.Route, "?")
	rt, _, allowed := d.h.router.Find(method, path)
	if rt == nil {
		return nil, noRouteError(method, path, allowed)
	}
	if err := request.Caller.Check(rt.Permission, request.Database); err != nil {
		return nil, err
	}
	path = strings.Replace(path, "{db}", request.Database, 1)
	hr := &http.Request{Method: method, URL: &url.URL{Path: path, RawQuery: query}, Header: http.Header{}}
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
	return r, nil
}
