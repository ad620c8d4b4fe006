package api

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// crossOrigin refuses what a page of another origin has a browser send, unless it only reads: a browser adds certificates by itself, and a node on the same machine asks for
// none.
var crossOrigin http.CrossOriginProtection

// checkOrigin applies crossOrigin. A GET that writes, as that of a HiLo range does, is judged like a POST.
func checkOrigin(r *web.Request) error {
	asked := r.HTTP
	if r.Route != nil && r.Route.Permission == access.WriteDatabase && r.Route.Method == http.MethodGet {
		asked = &http.Request{Method: http.MethodPost, URL: asked.URL, Host: asked.Host, Header: asked.Header}
	}
	if crossOrigin.Check(asked) != nil {
		return &web.OriginError{What: "send " + r.Method + " to", Origin: web.FirstValue(r.Header["Origin"]), Host: r.HTTP.Host}
	}
	return nil
}

// awaitRaftIndex makes the node catch up to what the client has seen, when it says so, and returns that index.
func (h *Handler) awaitRaftIndex(r *web.Request) (index uint64, err error) {
	text := web.FirstValue(r.Header["Known-Raft-Index"])
	if text == "" || text == "0" || r.IsAnonymous() { // a stranger could keep requests waiting, and learn how far the log is
		return 0, nil
	}
	if index, err = strconv.ParseUint(web.Unquote(text), 10, 64); err != nil {
		return 0, &web.InvalidError{What: "header Known-Raft-Index", Value: text, Want: "an integer"}
	}
	return index, h.env.WaitIndex(r, index)
}

// diskHeader is in each response while the disk hangs, so that clients can tell a write that is stuck from one that is slow.
const diskHeader = "Rookery-Disk"

// Bounds of a request.
const (
	// positionWaitMax is how long a request waits for writes that its client made on another node. They mostly take milliseconds; after this, a third node is the better bet.
	positionWaitMax = 500 * time.Millisecond
)

// checkWriteID refuses a write ID where it would have no effect: the client would think that a retry is safe.
func checkWriteID(r *web.Request, rt *web.Route) error {
	if r.Header[web.WriteIDHeader] == nil || rt.Path == "/databases/{db}/bulk_docs" || rt.Method == http.MethodPatch && rt.Path == "/databases/{db}/docs" {
		return nil
	}
	return &web.UnsupportedError{What: "the header " + web.WriteIDHeader + " on this route", Hint: "send the write as a batch, to bulk_docs"}
}

// awaitPosition holds a request until this replica has the writes that the client has made on others.
func awaitPosition(r *web.Request) error {
	text := web.FirstValue(r.Header[web.AfterHeader])
	if text == "" {
		return nil
	}
	position, err := changevector.Parse(text)
	if err != nil {
		return &web.InvalidError{What: "header " + web.AfterHeader, Value: web.Truncate(text), Want: "values of " + web.PositionHeader + ", separated by commas"}
	}
	ctx, cancel := context.WithTimeout(r.HTTP.Context(), positionWaitMax)
	defer cancel()
	return r.DB.AwaitKnown(ctx, position)
}

// readsSnapshot tells which routes can be asked with a snapshot. All others refuse the header: what they read is no part of it, and nobody
// shall take the newest state for the one that they asked for.
func readsSnapshot(rt *web.Route) bool {
	switch rt.Method + " " + rt.Path {
	case "GET /databases/{db}/docs", "POST /databases/{db}/docs", "HEAD /databases/{db}/docs", "POST /databases/{db}/multi_get",
		"GET /databases/{db}/queries", "POST /databases/{db}/queries",
		"GET /databases/{db}/streams/docs", "GET /databases/{db}/streams/queries", "POST /databases/{db}/streams/queries",
		"GET /databases/{db}/counters", "GET /databases/{db}/revisions", "GET /databases/{db}/revisions/bin", "GET /databases/{db}/revisions/count",
		"GET /databases/{db}/timeseries", "GET /databases/{db}/timeseries/ranges", "GET /databases/{db}/timeseries/stats",
		"GET /databases/{db}/collections/stats", "GET /databases/{db}/collections/stats/detailed",
		"GET /databases/{db}/studio/collections/preview", "GET /databases/{db}/studio/collections/fields",
		"PUT /databases/{db}/snapshots", "DELETE /databases/{db}/snapshots",
		"POST /databases/{db}/bulk_docs": // with a read set only: see postBulkDocs
		return true
	}
	return false
}

// chooseSnapshot notes which snapshot the request names.
func chooseSnapshot(r *web.Request, rt *web.Route) error {
	token, named := r.Header[web.SnapshotHeader]
	switch {
	case !named:
		return nil
	case !readsSnapshot(rt):
		return &web.SnapshotRouteError{Method: r.Method, Path: r.Path}
	case web.FirstValue(token) == "":
		return &web.InvalidError{What: "header " + web.SnapshotHeader, Want: "the token of a snapshot"}
	}
	r.SnapshotToken = web.FirstValue(token)
	return nil
}

// addRefreshHeaders tells a client that what it knows of the topology or of its configuration is old.
func (h *Handler) addRefreshHeaders(r *web.Request) {
	topology, client := r.Header["Topology-Etag"], r.Header["Client-Configuration-Etag"]
	if topology == nil && client == nil {
		return
	}
	st := h.server.Cluster().State()
	db, ok := st.Database(r.DBName)
	if !ok {
		return
	}
	if older(topology, st.DatabaseTopologyEtag(db)) {
		r.SetHeader("Refresh-Topology", "true")
	}
	if c := st.ClientConfiguration(db); c != nil && older(client, c.Etag) {
		r.SetHeader("Refresh-Client-Configuration", "true")
	}
}

// older tells whether the etag in a header, with or without quotes, is below current.
func older(header []string, current uint64) bool {
	if len(header) == 0 {
		return false
	}
	n, err := strconv.ParseInt(web.Unquote(header[0]), 10, 64)
	return err == nil && n < int64(current)
}
