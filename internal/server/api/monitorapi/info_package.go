package monitorapi

import (
	"archive/zip"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"runtime/pprof"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// debugFile describes a file in a debug package: its name, a description of its contents, and the
// route whose response it holds.
type debugFile struct{ name, description, route string }

// nodeDebugFiles and databaseDebugFiles must expose no documents and no secrets. That is why the
// database record, which may hold passwords, is not included.
var nodeDebugFiles = []debugFile{
	{"version.json", "server version", "/build/version"},
	{"node.json", "node, operating system and CPU", "/cluster/node-info"},
	{"cluster.json", "cluster topology", "/cluster/topology"},
	{"settings.json", "settings and their sources, without secrets", "/admin/configuration/settings"},
	{"figures.json", "current CPU, memory, request and disk metrics", "/admin/stats"},
	{"history.json", "memory and CPU over the last 30 minutes", "/admin/stats/history"},
	{"memory.json", "memory usage", "/admin/debug/memory/stats"},
	{"operations.json", "server operations", "/admin/operations"},
	{"databases.json", "database names", "/databases?namesOnly=true"},
}

var databaseDebugFiles = []debugFile{
	{"stats.json", "database statistics", "/stats/detailed"},
	{"collections.json", "collection sizes", "/collections/stats/detailed"},
	{"settings.json", "database settings, without secrets", "/admin/configuration/settings"},
	{"indexes.json", "index definitions", "/indexes"},
	{"index-stats.json", "index statistics", "/indexes/stats"},
	{"index-errors.json", "indexing errors, which may include document IDs", "/indexes/errors"},
	{"operations.json", "database operations", "/operations"},
	{"io.ndjson", "recent disk operations", "/debug/io-metrics?format=file"},
	{"writes.json", "write and commit statistics", "/debug/perf-metrics"},
	{"hints.json", "performance hints", "/debug/performance-hints"},
	{"transactions.json", "open transactions", "/debug/txinfo"},
	{"jobs.json", "background jobs", "/debug/jobs"},
	{"change-feed.json", "change feed consumers", "/debug/change-feed"},
	{"storage.json", "storage report", "/debug/storage/report"},
	{"revisions.json", "revisions configuration", "/revisions/config"},
	{"expiration.json", "expiration configuration", "/expiration/config"},
	{"refresh.json", "refresh configuration", "/refresh/config"},
	{"compression.json", "compression configuration", "/documents-compression/config"},
	{"time-series.json", "time series configuration", "/timeseries/config"},
}

// getInfoPackage returns the debug package, a ZIP archive for remote troubleshooting, which the
// route calls "info package". It covers the node and all open databases, or the node and the
// databases named in the request.
func (h *handler) getInfoPackage(r *web.Request) error {
	names := r.Params.All("database")
	if len(names) == 0 {
		for _, db := range h.server.OpenDatabases() {
			names = append(names, db.Name())
		}
	}
	return h.serveDebugPackage(r, "node", func(p *debugPackage) {
		p.addRoutes("", "", nodeDebugFiles)
		p.addFile("log.txt", "recent log messages", func(w io.Writer) error { return h.writeLog(w, time.Time{}, h.now().Add(time.Hour)) })
		p.addFile("queries.json", "running queries, without parameter values",
			func(w io.Writer) error { return json.NewEncoder(w).Encode(h.queriesWithoutValues()) })
		p.addFile("goroutines.txt", "stack traces of all goroutines", func(w io.Writer) error { return pprof.Lookup("goroutine").WriteTo(w, 1) })
		p.addFile("heap.pprof", "heap profile", func(w io.Writer) error { return pprof.Lookup("heap").WriteTo(w, 0) })
		for _, name := range names {
			p.addRoutes("databases/"+url.PathEscape(name)+"/", "/databases/"+url.PathEscape(name), databaseDebugFiles)
		}
	})
}

// getDatabaseInfoPackage returns the debug package of only the database in the path.
func (h *handler) getDatabaseInfoPackage(r *web.Request) error {
	return h.serveDebugPackage(r, r.DB.Name(), func(p *debugPackage) {
		p.addRoutes("", "/databases/"+url.PathEscape(r.DB.Name()), databaseDebugFiles)
	})
}

// queriesWithoutValues returns the running queries without their parameter values.
func (h *handler) queriesWithoutValues() []render.DatabaseQueries {
	list := render.ListRunningQueries(h.env, "")
	for _, db := range list {
		for i := range db.RunningQueries {
			db.RunningQueries[i].QueryInfo.QueryParameters = nil
		}
	}
	return list
}

// serveDebugPackage responds with the archive that fill builds. If the query parameter "list" is
// true, it responds with only the names and descriptions of the files. subject becomes part of the
// archive's file name.
func (h *handler) serveDebugPackage(r *web.Request, subject string, fill func(*debugPackage)) error {
	p := debugPackage{handler: h, request: r}
	listOnly, err := r.BoolParam("list")
	if err != nil {
		return err
	}
	if listOnly {
		fill(&p)
		return r.JSON(struct{ Files []listedFile }{p.listedFiles})
	}
	setDownloadHeaders(r.Response, "application/zip",
		"rookery-info-"+url.PathEscape(subject)+"-"+h.now().UTC().Format("2006-01-02-15-04-05")+".zip")
	p.archive = zip.NewWriter(web.BodyWriter{Response: r.Response})
	fill(&p)
	if p.err != nil {
		return p.err
	}
	return p.archive.Close()
}

// debugPackage is a debug package that is being written. If a file cannot be produced, its error is
// written in place of the contents. Only a client disconnect aborts the archive.
type debugPackage struct {
	handler     *handler
	request     *web.Request
	archive     *zip.Writer // nil if files are only listed
	listedFiles []listedFile
	// the error that aborted the archive; no more files are added once it is set
	err error
}

// listedFile is an entry in the list of a debug package's files. Holds describes the contents.
type listedFile struct{ Name, Holds string }

// addRoutes adds a file below dir for each entry of list, with the response of the route at
// pathPrefix + route.
func (p *debugPackage) addRoutes(dir, pathPrefix string, list []debugFile) {
	for _, file := range list {
		p.addFile(dir+file.name, file.description, func(w io.Writer) error {
			text, err := p.handler.dispatchGet(p.request, pathPrefix+file.route)
			if err == nil {
				_, err = w.Write(text)
			}
			return err
		})
	}
}

func (p *debugPackage) addFile(name, description string, write func(io.Writer) error) {
	if p.archive == nil {
		p.listedFiles = append(p.listedFiles, listedFile{name, description})
		return
	}
	if p.err == nil {
		p.err = p.request.HTTP.Context().Err()
	}
	if p.err != nil {
		return
	}
	w, err := p.archive.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: p.handler.now().UTC()})
	if err != nil {
		p.err = err
		return
	}
	if err := write(w); err != nil {
		_, p.err = io.WriteString(w, "error: "+err.Error()+"\n")
	}
}

// dispatchGet runs an internal GET request for target with the credentials of outer, and returns
// the response body.
func (h *handler) dispatchGet(outer *web.Request, target string) ([]byte, error) {
	path, query, _ := strings.Cut(target, "?")
	path, err := url.PathUnescape(path)
	if err != nil {
		return nil, err
	}
	inner := &web.Request{
		Response: &web.Response{}, Method: http.MethodGet, Path: path, RawQuery: query, Params: web.ParseParams(query),
		Header: http.Header{}, HTTP: outer.HTTP,
	}
	err = web.CallWithRecover(inner, h.env.Dispatcher.Dispatch)
	return inner.Buf, err
}
