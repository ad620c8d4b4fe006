package api_test

import (
	"archive/zip"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api"
)

// until reads messages up to the first that has part.
func until(next func() string, part string) string {
	for {
		if text := next(); strings.Contains(text, part) {
			return text
		}
	}
}

func TestTrafficWatch_TellsEveryRequest(t *testing.T) {
	n := startLiveNode(t)
	next, other := n.listen("/admin/traffic-watch"), n.listen("/admin/traffic-watch?resourceName=other")
	deaf := n.deafClient("/admin/traffic-watch")
	defer func() { _ = deaf.Close() }()
	n.wantWatchers(3)
	n.want(http.StatusCreated, "PUT", docs+"?id=a", `{"a":1}`)
	n.want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from Users"}`)
	n.want(http.StatusNotFound, "GET", docs+"?id=none", "")
	text := until(next, `/databases/db1/docs?id=a"`)
	for _, part := range []string{`"HttpMethod":"PUT"`, `"ResponseStatusCode":201`, `"DatabaseName":"db1"`, `"RequestSizeInBytes":7`, `"ClientIP":"127.0.0.1"`} {
		if !strings.Contains(text, part) {
			t.Errorf("no %s in %s", part, text)
		}
	}
	if !strings.Contains(text, `"CustomInfo":"from Users"`) {
		until(next, `"CustomInfo":"from Users"`)
	}
	n.want(http.StatusBadRequest, "POST", "/databases/db1/queries", `{"Query":"from Users where"}`)
	until(next, `"CustomInfo":"from Users where"`)
	n.want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from Users where id() = 'x`+strings.Repeat("y", 3000)+`'"}`)
	if got := until(next, "xyyy"); strings.Count(got, `"IsCut":true`) != 1 || strings.Contains(got, strings.Repeat("y", 2048)) {
		t.Errorf("a long query: %s", got)
	}
	n.want(http.StatusCreated, "PUT", "/admin/databases?name=other", `{"DatabaseName":"other"}`)
	n.want(http.StatusOK, "GET", "/databases/other/docs", "")
	if got := until(other, "Requests"); strings.Contains(got, "db1") || !strings.Contains(got, "/databases/other/docs") {
		t.Errorf("of another database: %s", got)
	}
}

// wantWatchers waits until so many watch the traffic.
func (n *node) wantWatchers(want int64) {
	n.t.Helper()
	for api.TrafficWatchers(n.handler) != want {
		if n.t.Context().Err() != nil {
			n.t.Fatal("nobody watches")
		}
	}
}

func TestLogs_AreWatchedAndConfigured(t *testing.T) {
	n := startLiveNode(t)
	const configuration = "/admin/logs/configuration"
	n.want(http.StatusOK, "GET", configuration, "").wantMember(t, "Operations", "CurrentMode")
	n.want(http.StatusNoContent, "POST", configuration, `{"Mode":"Information","RetentionTime":"1000.00:00:00","RetentionSize":1048576,"Compress":true}`)
	a := n.want(http.StatusOK, "GET", configuration, "")
	a.wantMember(t, "Information", "CurrentMode")
	a.wantMember(t, "Operations", "Mode")
	a.wantMember(t, "1000.00:00:00", "RetentionTime")
	a.wantMember(t, 1048576.0, "RetentionSize")
	a.wantMember(t, true, "Compress")
	n.want(http.StatusBadRequest, "POST", configuration, `{"Mode":"Loud"}`).wantError(t, "BadRequestException", "None, Operations or Information")
	n.want(http.StatusNotImplemented, "POST", configuration, `{"Mode":"None","Persist":true}`)

	next := n.listen("/admin/logs/watch")
	n.log.Info("something happens", "db", "db1")
	until(next, `msg=\"something happens\" db=db1`)
	files := n.archive("/admin/logs/download")
	if !strings.Contains(files["log.txt"], "something happens") {
		t.Errorf("downloaded: %v", files)
	}
	if files = n.archive("/admin/logs/download?to=2000-01-01T00:00:00Z"); files["log.txt"] != "" {
		t.Errorf("downloaded from another time: %v", files)
	}
	n.want(http.StatusBadRequest, "GET", "/admin/logs/download?from=yesterday", "").wantError(t, "BadRequestException", "yesterday")
}

// archive reads the files of an archive.
func (n *node) archive(path string) map[string]string {
	n.t.Helper()
	body := n.want(http.StatusOK, "GET", path, "").body
	archive, err := zip.NewReader(strings.NewReader(body), int64(len(body)))
	if err != nil {
		n.t.Fatal(err)
	}
	files := map[string]string{}
	for _, f := range archive.File {
		if f.Modified.Year() < 2000 {
			n.t.Errorf("%s is of %v", f.Name, f.Modified)
		}
		r, err := f.Open()
		if err != nil {
			n.t.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err != nil {
			n.t.Fatal(err)
		}
		files[f.Name] = string(text)
	}
	return files
}

func TestFigures_TellHowANodeDoes(t *testing.T) {
	n := startLiveNode(t)
	next := n.listen("/admin/stats/live")
	next()
	n.want(http.StatusCreated, "PUT", docs+"?id=a", `{"a":1}`)
	text := until(next, `"Documents":1`)
	var got struct {
		Memory    struct{ Parts []any }
		Requests  struct{ Total, PerSecond, P99 float64 }
		IO        []struct{ Type string }
		Databases []struct{ Name string }
	}
	if err := json.Unmarshal([]byte(text), &got); err != nil {
		t.Fatal(err)
	}
	if len(got.Memory.Parts) == 0 || got.Requests.Total < 2 || len(got.Databases) != 1 || got.Databases[0].Name != "db1" {
		t.Errorf("got %s", text)
	}
	n.want(http.StatusOK, "GET", "/admin/stats", "").wantMember(t, "db1", "Databases", 0, "Name")
}

func TestLiveStats_FollowIndexes(t *testing.T) {
	n := startLiveNode(t)
	next := n.listen("/databases/db1/stats/live")
	if got := next(); got != `{"CountOfDocuments":0,"LastEtag":0,"Indexed":0,"WritesQueued":0,"Indexes":[]}` {
		t.Errorf("of an empty database: %s", got)
	}
	answered := n.holdQuery()
	until(next, `"Name":"Auto/Users/ByName","State":"Normal","Paused":true,"Stale":true,"Entries":1,"Errors":0`)
	n.want(http.StatusNoContent, "POST", "/databases/db1/admin/indexes/start", "")
	until(next, `"Paused":false,"Stale":false,"Entries":2`)
	<-answered
}

func TestSettings_TellWhereTheyComeFrom(t *testing.T) {
	n := startNodeWith(t, memfs.New(memfs.WithoutCrashes()), api.New, "--Cluster.OperationTimeoutInSec=7")
	find := func(path, key string) string {
		t.Helper()
		var in struct {
			Settings []struct{ Key, Value, Default, Source string }
		}
		if err := json.Unmarshal([]byte(n.want(http.StatusOK, "GET", path, "").body), &in); err != nil {
			t.Fatal(err)
		}
		for _, s := range in.Settings {
			if s.Key == key {
				return strings.Join([]string{s.Value, s.Default, s.Source}, " ")
			}
		}
		return "missing"
	}
	f := func(path, key, want string) {
		t.Helper()
		if got := find(path, key); got != want {
			t.Errorf("%s of %s: got %q, want %q", key, path, got, want)
		}
	}
	const ofNode, ofDatabase = "/admin/configuration/settings", "/databases/db1/admin/configuration/settings"
	f(ofNode, "Cluster.OperationTimeoutInSec", "7 15 CommandLine")
	f(ofNode, "RunInMemory", "false false Default")
	n.want(http.StatusNoContent, "PUT", ofDatabase, `{"Indexing.MapTimeoutInSec":"9","Etl.Sql.Password":"hidden"}`)
	f(ofDatabase, "Cluster.OperationTimeoutInSec", "7 15 CommandLine")
	f(ofDatabase, "Etl.Sql.Password", "***  DatabaseRecord")
	if got := find(ofDatabase, "Indexing.MapTimeoutInSec"); !strings.HasPrefix(got, "9 ") || !strings.HasSuffix(got, "DatabaseRecord") {
		t.Errorf("of the record: %q", got)
	}
}

// What a database may have of its own acts when it is opened the next time.
func TestSettings_OfADatabaseAct(t *testing.T) {
	n := startNode(t)
	const settings = "/databases/db1/admin/configuration/settings"
	const twenty = `{"Patch":{"Script":"for (let i = 0; i < 20; i++);"}}`
	n.want(http.StatusCreated, "PUT", docs+"?id=a", `{}`)
	n.want(http.StatusBadRequest, "PUT", settings, `{"patching.maxstepsforscript":"many"}`).wantError(t, "BadRequestException", "Patching.MaxStepsForScript")
	n.want(http.StatusNoContent, "PUT", settings, `{"patching.maxstepsforscript":"10","DataDir":"elsewhere"}`)
	told := n.want(http.StatusOK, "GET", settings, "").body
	for _, want := range []string{
		`{"Key":"Patching.MaxStepsForScript","Value":"10","Default":"10000","Source":"DatabaseRecord",`,
		`{"Key":"DataDir","Value":"elsewhere","Default":"rookery-data","Source":"DatabaseRecord",`,
	} {
		if !strings.Contains(told, want) {
			t.Errorf("%s is missing in %s", want, told)
		}
	}
	n.want(http.StatusOK, "PATCH", docs+"?id=a", twenty)
	for _, act := range []string{"disable", "enable"} {
		n.want(http.StatusOK, "POST", "/admin/databases/"+act, `{"DatabaseNames":["db1"]}`)
	}
	n.want(http.StatusInternalServerError, "PATCH", docs+"?id=a", twenty).wantError(t, "JavaScriptException", "10 steps")
}

// The package must hold all it promises, and neither a document nor a secret.
func TestInfoPackage_HasAllButDocumentsAndSecrets(t *testing.T) {
	n := startNode(t)
	n.want(http.StatusCreated, "PUT", docs+"?id=users/1", `{"Name":"Confidential","@metadata":{"@collection":"Users"}}`)
	n.want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from Users where Name = 'x'","WaitForNonStaleResults":true}`)
	n.want(http.StatusNoContent, "PUT", "/databases/db1/admin/configuration/settings", `{"Etl.Sql.Password":"hidden"}`)
	for path, want := range map[string][]string{
		"/admin/debug/info-package":               {"version.json", "settings.json", "goroutines.txt", "log.txt", "databases/db1/index-stats.json", "databases/db1/storage.json"},
		"/databases/db1/debug/info-package":       {"stats.json", "indexes.json", "io.ndjson"},
		"/admin/debug/info-package?database=none": {"version.json", "databases/none/stats.json"},
	} {
		files := n.archive(path)
		query := "?list=true"
		if strings.Contains(path, "?") {
			query = "&list=true"
		}
		listed, _ := n.want(http.StatusOK, "GET", path+query, "").get(t, "Files").([]any)
		if len(listed) != len(files) {
			t.Errorf("%s has %d files, and lists %d", path, len(files), len(listed))
		}
		for _, name := range want {
			if _, ok := files[name]; !ok {
				t.Errorf("%s has no %s", path, name)
			}
		}
		for name, text := range files {
			if failed := strings.HasPrefix(text, "error:"); failed != strings.HasPrefix(name, "databases/none/") {
				t.Errorf("%s: %s is %.200s", path, name, text)
			}
			if name != "heap.pprof" && slices.ContainsFunc([]string{"Confidential", "hidden"}, func(s string) bool { return strings.Contains(text, s) }) {
				t.Errorf("%s: %s tells too much: %s", path, name, text)
			}
		}
	}
}
