package docapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const (
	revisionsPath       = "/databases/db1/revisions"
	revisionsConfigPath = "/databases/db1/admin/revisions/config"
)

// The configuration is null at first, and storing it returns a positive RaftCommandIndex. From then
// on, the last three versions of a document in Users are kept as revisions, and none of other
// documents.
func TestRevisions_ConfigurationAppliesToSubsequentWrites(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	if empty := n.Want(http.StatusOK, "GET", revisionsPath+"/config", ""); empty.Body != "null" {
		t.Errorf("initial configuration = %s, want null", empty.Body)
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{"v":0,"@metadata":{"@collection":"Users"}}`)
	configured := n.Want(http.StatusOK, "POST", revisionsConfigPath, `{"Collections":{"uSErs":{"MinimumRevisionsToKeep":3}}}`)
	if index, _ := configured.Get(t, "RaftCommandIndex").(float64); index < 1 {
		t.Errorf("configuration response = %s, want a positive RaftCommandIndex", configured.Body)
	}
	n.Want(http.StatusOK, "GET", revisionsPath+"/config", "").WantField(t, 3.0, "Collections", "uSErs", "MinimumRevisionsToKeep")
	var vectors []string
	for _, v := range []string{"1", "2", "3", "4"} {
		resp := n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{"v":`+v+`,"@metadata":{"@collection":"Users"}}`)
		vector, _ := resp.Get(t, "ChangeVector").(string)
		vectors = append(vectors, vector)
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=other/"+v, `{}`)
	}
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=users/1", "").WantField(t, "HasRevisions", "Results", 0, "@metadata", "@flags")

	list := n.Want(http.StatusOK, "GET", revisionsPath+"?id=USERS/1", "")
	list.WantField(t, 3.0, "TotalResults")
	for i, v := range []float64{4, 3, 2} {
		list.WantField(t, v, "Results", i, "v")
		list.WantField(t, vectors[int(v)-1], "Results", i, "@metadata", "@change-vector")
		list.WantField(t, "HasRevisions, Revision", "Results", i, "@metadata", "@flags")
	}
	page := n.Want(http.StatusOK, "GET", revisionsPath+"?id=users/1&start=1&pageSize=1&metadataOnly=true", "")
	page.WantField(t, vectors[2], "Results", 0, "@metadata", "@change-vector")
	page.WantField(t, 3.0, "TotalResults")
	n.Want(http.StatusOK, "GET", revisionsPath+"/count?id=users/1", "").WantField(t, 3.0, "RevisionsCount")
	n.Want(http.StatusOK, "GET", revisionsPath+"/count?id=other/1", "").WantField(t, 0.0, "RevisionsCount")

	byVector := n.Want(http.StatusOK, "GET", revisionsPath+"?changeVector="+percentEncodeAll(vectors[3])+"&changeVector=A:99&changeVector="+percentEncodeAll(vectors[1]), "")
	byVector.WantField(t, 4.0, "Results", 0, "v")
	byVector.WantField(t, nil, "Results", 1)
	byVector.WantField(t, 2.0, "Results", 2, "v")
	n.Want(http.StatusNotFound, "GET", revisionsPath+"?changeVector=invalid", "")
	for _, query := range []string{"?id=users/1", "?changeVector=" + percentEncodeAll(vectors[3])} {
		if resp := n.Want(http.StatusNotImplemented, "GET", revisionsPath+query+"&include=Company", ""); !strings.Contains(resp.Body, "include with revisions") {
			t.Errorf("response = %s, want an error about include with revisions", resp.Body)
		}
	}

	stats := n.Want(http.StatusOK, "GET", "/databases/db1/stats", "")
	stats.WantField(t, 3.0, "CountOfRevisionDocuments")
}

// A revision can be loaded by a date at which it was current; a date before the first revision
// gives no results. The bin lists the deleted documents that still have revisions, until they are
// created again.
func TestRevisions_LoadByDateAndListBin(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "POST", revisionsConfigPath, `{"Default":{}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	firstModified := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").Get(t, "Results", 0, "@metadata", "@last-modified").(string)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":2}`)
	atDate := n.Want(http.StatusOK, "GET", revisionsPath+"?id=a&before="+firstModified, "")
	atDate.WantField(t, 1.0, "Results", 0, "v")
	empty := n.Want(http.StatusOK, "GET", revisionsPath+"?id=a&before=2001-01-01T00:00:00", "")
	if empty.Body != `{"Results":[]}` {
		t.Errorf(`revisions before 2001 = %s, want {"Results":[]}`, empty.Body)
	}
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=a", "")
	bin := n.Want(http.StatusOK, "GET", revisionsPath+"/bin?pageSize=5", "")
	bin.WantField(t, "a", "Results", 0, "@metadata", "@id")
	bin.WantField(t, "HasRevisions, Revision, DeleteRevision", "Results", 0, "@metadata", "@flags")
	n.Want(http.StatusOK, "GET", revisionsPath+"/bin?etag=0&pageSize=20", "").WantField(t, "a", "Results", 0, "@metadata", "@id")
	if older := n.Want(http.StatusOK, "GET", revisionsPath+"/bin?etag=1", ""); older.Body != `{"Results":[]}` {
		t.Errorf("the bin up to etag 1 is not empty: %s", older.Body)
	}
	n.Want(http.StatusOK, "GET", revisionsPath+"?id=a", "").WantField(t, 3.0, "TotalResults")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":3}`)
	if bin := n.Want(http.StatusOK, "GET", revisionsPath+"/bin", ""); bin.Body != `{"Results":[]}` {
		t.Errorf("the document was created again, but the bin has %s", bin.Body)
	}
	n.Want(http.StatusBadRequest, "GET", revisionsPath, "").WantError(t, "BadRequestException", "parameter id")
	n.Want(http.StatusBadRequest, "GET", revisionsPath+"?id=a&before=yesterday", "").WantError(t, "BadRequestException", "parameter before")
}

func TestRevisions_RejectsInvalidConfigurations(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantRejected := func(substring, body string) {
		t.Helper()
		resp := n.Want(http.StatusBadRequest, "POST", revisionsConfigPath, body)
		resp.WantField(t, "System.InvalidOperationException", "Type")
		if !strings.Contains(resp.Body, substring) {
			t.Errorf("got %s, want %q in it", resp.Body, substring)
		}
		if empty := n.Want(http.StatusOK, "GET", revisionsPath+"/config", ""); empty.Body != "null" {
			t.Errorf("%s: the rejected configuration was stored: %s", body, empty.Body)
		}
	}
	wantRejected("is listed twice", `{"Collections":{"users":{},"USERS":{}}}`)
	wantRejected("MinimumRevisionsToKeep is -1", `{"Default":{"MinimumRevisionsToKeep":-1}}`)
	wantRejected(`MinimumRevisionAgeToKeep is`, `{"Default":{"MinimumRevisionAgeToKeep":"soon"}}`)
	wantRejected(`MinimumRevisionAgeToKeep is`, `{"Default":{"MinimumRevisionAgeToKeep":"1.-5:00:00"}}`)
	wantRejected("revisions configuration", `{"Default":[]}`)
}

func TestRevisions_HugeAgeKeepsAll(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	// As a 64-bit count of nanoseconds, the first age would overflow to 84 ns.
	for i, age := range []string{"213503.23:34:33.7095517", "365000.00:00:00", "10675199.02:48:05.4775807"} {
		n.Want(http.StatusOK, "POST", revisionsConfigPath, `{"Default":{"MinimumRevisionAgeToKeep":"`+age+`"}}`)
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"age":"`+age+`"}`)
		n.Want(http.StatusOK, "GET", revisionsPath+"/count?id=a", "").WantField(t, float64(i+1), "RevisionsCount")
	}
}

func TestBulkDocs_SavesRevisions(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	wantRevisionCreated := func(created bool, commands string) {
		t.Helper()
		n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, `{"Commands":[`+commands+`]}`).WantField(t, created, "Results", 0, "RevisionCreated")
	}
	wantRevisionCreated(true, `{"Type":"ForceRevisionCreation","Id":"A"}`)
	wantRevisionCreated(false, `{"Type":"ForceRevisionCreation","Id":"a"}`)
	n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, `{"Commands":[{"Type":"PUT","Id":"a","Document":{"v":2}}]}`)
	n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath,
		`{"Commands":[{"Type":"PUT","Id":"a","Document":{"v":3},"ForceRevisionCreationStrategy":"Before"}]}`)
	list := n.Want(http.StatusOK, "GET", revisionsPath+"?id=a", "")
	list.WantField(t, 2.0, "Results", 0, "v")
	list.WantField(t, 1.0, "Results", 1, "v")
	list.WantField(t, 2.0, "TotalResults")
}

// Document b lists the change vector of one revision twice, and an invalid one, so exactly one
// revision is included. With revisionsBefore, the revision that was current at that date is
// included, and none for a date before the first revision.
func TestGetDocuments_IncludesRevisions(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "POST", revisionsConfigPath, `{"Default":{}}`)
	first := n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`).Get(t, "ChangeVector").(string)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":2}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=b", `{"old":{"cv":["`+first+`","none","`+first+`"]}}`)
	resp := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=b&revisions=old.cv", "")
	resp.WantField(t, 1.0, "RevisionIncludes", 0, "Revision", "v")
	resp.WantField(t, first, "RevisionIncludes", 0, "ChangeVector")
	resp.WantField(t, "a", "RevisionIncludes", 0, "Id")
	if list, _ := resp.Get(t, "RevisionIncludes").([]any); len(list) != 1 {
		t.Errorf("response = %s, want 1 entry in RevisionIncludes", resp.Body)
	}
	n.Want(http.StatusNotModified, "GET", apitest.DocsPath+"?id=b&revisions=old.cv", "", "If-None-Match", resp.Header.Get("ETag"))
	const later = "2100-01-01T00:00:00.0000000Z"
	dated := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a&id=zzz&revisionsBefore="+later, "")
	dated.WantField(t, later, "RevisionIncludes", 0, "Before")
	dated.WantField(t, 2.0, "RevisionIncludes", 0, "Revision", "v")
	if empty := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a&revisionsBefore=2001-01-01T00:00:00Z", ""); !strings.HasSuffix(empty.Body, `"RevisionIncludes":[]}`) {
		t.Errorf("response for revisionsBefore 2001 = %s, want it to end with an empty RevisionIncludes", empty.Body)
	}
	n.Want(http.StatusBadRequest, "GET", apitest.DocsPath+"?id=a&revisionsBefore=soon", "").WantError(t, "BadRequestException", "revisionsBefore")
}

// A query can include revisions by a path to change vectors, with or without alias and quotes, or
// by a query parameter that holds paths or a change vector.
func TestQueries_IncludeRevisionsByPath(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "POST", revisionsConfigPath, `{"Default":{}}`)
	first := n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1,"@metadata":{"@collection":"Us"}}`).Get(t, "ChangeVector").(string)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":2,"old":{"cv":["`+first+`"]},"@metadata":{"@collection":"Us"}}`)
	for _, include := range []string{"old.cv", "u.old.cv", "'old.cv'", "'u.old.cv'", "$path", "$vector"} {
		resp := n.Want(http.StatusOK, "POST", apitest.QueriesPath,
			`{"Query":"from Us as u include revisions(`+include+`)","QueryParameters":{"path":["none","old.cv"],"vector":"`+first+`"}}`)
		resp.WantField(t, 1.0, "RevisionIncludes", 0, "Revision", "v")
	}
	// An invalid date is rejected, and so are includes in a query with group by.
	for _, include := range []string{"revisions('2024-13-01')", "revisions('2024-01-01'), counters()", "counters('likes')", "timeseries('HeartRate')"} {
		text := "from Us group by v include " + include + " select key()"
		if resp := n.Want(http.StatusBadRequest, "POST", apitest.QueriesPath, `{"Query":"`+text+`"}`); !strings.Contains(resp.Body, "cannot be included") &&
			!strings.Contains(resp.Body, "neither a date") {
			t.Errorf("%s: got %s, want an error about the include", text, resp.Body)
		}
	}
}
