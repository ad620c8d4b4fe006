package api

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// crossOrigin protects against cross-site request forgery: it rejects browser requests from other
// origins unless they only read. This is needed because a browser presents client certificates
// automatically, and a node on the same machine may require none.
var crossOrigin http.CrossOriginProtection

// checkOrigin applies crossOrigin to r. A GET that writes, such as the request for a HiLo range, is
// checked like a POST.
func (h *Handler) checkOrigin(r *web.Request) error {
	req := r.HTTP
	if r.Route != nil && r.Route.Permission == access.WriteDatabase && r.Route.Method == http.MethodGet {
		req = &http.Request{Method: http.MethodPost, URL: req.URL, Host: req.Host, Header: req.Header}
	}
	if crossOrigin.Check(req) != nil && !h.env.IsFromAllowedOrigin(r) {
		return &web.OriginError{What: "send " + r.Method + " to", Origin: web.FirstValue(r.Header["Origin"]), Host: r.HTTP.Host}
	}
	return nil
}

// awaitRaftIndex waits until this node has applied the Raft index in the Known-Raft-Index header,
// and returns that index. It returns 0 without waiting if the header is absent or the caller is
// anonymous.
func (h *Handler) awaitRaftIndex(r *web.Request) (index uint64, err error) {
	text := web.FirstValue(r.Header["Known-Raft-Index"])
	// An anonymous caller could otherwise keep requests waiting and probe the length of the log.
	if text == "" || text == "0" || r.IsAnonymous() {
		return 0, nil
	}
	if index, err = strconv.ParseUint(web.Unquote(text), 10, 64); err != nil {
		return 0, &web.InvalidError{What: "header Known-Raft-Index", Value: text, Want: "an integer"}
	}
	return index, h.env.WaitRaftIndex(r, index)
}

// diskHeader is set on every response while the disk is stalled, so that clients can distinguish a
// stuck write from a slow one.
const diskHeader = "Rookery-Disk"

// Request limits.
const (
	// positionWaitMax is how long a request waits for writes that its client made on another node.
	// Replication usually takes milliseconds; after this long, the client is better off trying a
	// third node.
	positionWaitMax = 500 * time.Millisecond
)

// checkWriteID rejects the header web.WriteIDHeader on a route that would ignore it. A client sends
// an ID in that header so that its write is applied only once, and would wrongly assume that a
// retry is safe.
func checkWriteID(r *web.Request, rt *web.Route) error {
	if r.Header[web.WriteIDHeader] == nil || slices.Contains(rt.Headers, web.WriteIDHeader) {
		return nil
	}
	return &web.UnsupportedError{
		What: "the header " + web.WriteIDHeader + " on this route", Hint: "send the write as a batch, to bulk_docs",
	}
}

// awaitPosition provides read-your-writes consistency: it waits, for at most positionWaitMax, until
// this replica has the writes that the client made on other replicas. The client has received the
// position of each write, a change vector, in its response, and sends these positions in the header
// web.AfterPositionHeader.
func awaitPosition(r *web.Request) error {
	text := web.FirstValue(r.Header[web.AfterPositionHeader])
	if text == "" {
		return nil
	}
	position, err := changevector.Parse(text)
	if err != nil {
		return &web.InvalidError{
			What: "header " + web.AfterPositionHeader, Value: web.Truncate(text), Want: "values of " + web.PositionHeader + ", separated by commas",
		}
	}
	ctx, cancel := context.WithTimeout(r.HTTP.Context(), positionWaitMax)
	defer cancel()
	return r.DB.AwaitKnown(ctx, position)
}

// supportsSnapshot reports whether a route accepts the header web.SnapshotHeader, with which a
// client selects a snapshot that it opened earlier. The other routes read data that is not part of
// a snapshot. They reject the header, so that a client cannot mistake the latest state for the one
// it requested.
func supportsSnapshot(rt *web.Route) bool {
	switch rt.Method + " " + rt.Path {
	case "GET /databases/{db}/docs", "POST /databases/{db}/docs", "HEAD /databases/{db}/docs", "POST /databases/{db}/multi_get",
		"GET /databases/{db}/queries", "POST /databases/{db}/queries",
		"GET /databases/{db}/streams/docs", "GET /databases/{db}/streams/queries", "POST /databases/{db}/streams/queries",
		"GET /databases/{db}/counters", "GET /databases/{db}/revisions", "GET /databases/{db}/revisions/bin", "GET /databases/{db}/revisions/count",
		"GET /databases/{db}/timeseries", "GET /databases/{db}/timeseries/ranges", "GET /databases/{db}/timeseries/stats",
		"GET /databases/{db}/streams/timeseries",
		"GET /databases/{db}/collections/stats", "GET /databases/{db}/collections/stats/detailed",
		"GET /databases/{db}/studio/collections/preview", "GET /databases/{db}/studio/collections/fields",
		"PUT /databases/{db}/snapshots", "DELETE /databases/{db}/snapshots",
		"POST /databases/{db}/bulk_docs": // only for a batch with a read set; see postBulkDocs in package docapi
		return true
	}
	return false
}

// parseSnapshotHeader validates the snapshot header, if there is one, and stores its token in r.
func parseSnapshotHeader(r *web.Request, rt *web.Route) error {
	token, present := r.Header[web.SnapshotHeader]
	switch {
	case !present:
		return nil
	case !supportsSnapshot(rt):
		return &web.SnapshotRouteError{Method: r.Method, Path: r.Path}
	case web.FirstValue(token) == "":
		return &web.InvalidError{What: "header " + web.SnapshotHeader, Want: "the token of a snapshot"}
	}
	r.SnapshotToken = web.FirstValue(token)
	return nil
}

// addRefreshHeaders sets the response headers that make a client reload its topology or its client
// configuration, if its copy is out of date. The client sends the versions of its copies in the
// headers Topology-Etag and Client-Configuration-Etag. These etags are unrelated to the etags of
// documents.
func (h *Handler) addRefreshHeaders(r *web.Request) {
	topologyEtag, clientConfigEtag := r.Header["Topology-Etag"], r.Header["Client-Configuration-Etag"]
	if topologyEtag == nil && clientConfigEtag == nil {
		return
	}
	st := h.server.Cluster().State()
	db, ok := st.Database(r.DBName)
	if !ok {
		return
	}
	if isStaleEtag(topologyEtag, st.DatabaseTopologyEtag(db)) {
		r.SetHeader("Refresh-Topology", "true")
	}
	// This etag can also decrease: when the database loses its own configuration, and an older
	// server-wide one applies again.
	current := st.ClientConfigurationEtag(db)
	if held, ok := parseEtag(clientConfigEtag); ok && current != 0 && held != int64(current) {
		r.SetHeader("Refresh-Client-Configuration", "true")
	}
}

// addClusterRefreshHeader makes a client reload its list of the cluster's nodes, if the header
// Cluster-Topology-Etag shows that the list is out of date. The request that reloads the list is
// exempt, because it still carries the old etag.
func (h *Handler) addClusterRefreshHeader(r *web.Request) {
	if r.Route.Path != "/cluster/topology" && !r.IsAnonymous() &&
		isStaleEtag(r.Header["Cluster-Topology-Etag"], h.server.Cluster().State().TopologyEtag) {
		r.SetHeader("Refresh-Topology", "true")
	}
}

// isStaleEtag reports whether the possibly quoted etag in a header is older than the current etag.
func isStaleEtag(header []string, current uint64) bool {
	held, ok := parseEtag(header)
	return ok && held < int64(current)
}

// parseEtag returns the possibly quoted etag in a header, and whether there is one.
func parseEtag(header []string) (int64, bool) {
	if len(header) == 0 {
		return 0, false
	}
	n, err := strconv.ParseInt(web.Unquote(header[0]), 10, 64)
	return n, err == nil
}
