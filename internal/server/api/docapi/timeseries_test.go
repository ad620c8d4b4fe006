package docapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestTimeSeries_AppendReadDelete(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	missing := n.Want(http.StatusInternalServerError, "POST", apitest.SeriesPath+"?docId=users/1",
		`{"Name":"HR","Appends":[{"Timestamp":"2024-01-01T00:00:00Z","Values":[1]}]}`)
	missing.WantField(t, "Raven.Client.Exceptions.Documents.DocumentDoesNotExistException", "Type")
	missing.WantField(t, "Document users/1 does not exist: Cannot operate on time series of a missing document", "Message")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{"@metadata":{"@collection":"Users"}}`)
	n.Want(http.StatusNotFound, "GET", apitest.SeriesPath+"?docId=users/1&name=HR", "")

	n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=users/1", `{"Name":"HR","Deletes":null,"Increments":null,"Appends":[
		{"Timestamp":"2024-01-01T00:02:00.0000000Z","Values":[3,null]},{"Timestamp":"2024-01-01T00:00:00.0000000Z","Values":[1.5],"Tag":"watches/1"},
		{"Timestamp":"2024-01-01T00:01:00.0000000Z","Values":[2]}]}`)
	all := n.Want(http.StatusOK, "GET", apitest.SeriesPath+"?docId=users/1&name=hr", "")
	const want = `{"Entries":[{"Timestamp":"2024-01-01T00:00:00.0000000Z","Tag":"watches/1","Values":[1.5],"IsRollup":false},` +
		`{"Timestamp":"2024-01-01T00:01:00.0000000Z","Tag":null,"Values":[2],"IsRollup":false},` +
		`{"Timestamp":"2024-01-01T00:02:00.0000000Z","Tag":null,"Values":[3,"NaN"],"IsRollup":false}],"From":null,"To":null,"TotalResults":3}`
	if all.Body != want {
		t.Errorf("got  %s\nwant %s", all.Body, want)
	}
	page := n.Want(http.StatusOK, "GET", apitest.SeriesPath+"?docId=users/1&name=HR&start=1&pageSize=1", "")
	page.WantField(t, "2024-01-01T00:01:00.0000000Z", "From")
	page.WantField(t, "2024-01-01T00:01:00.0000000Z", "To")
	page.WantField(t, 3.0, "TotalResults")

	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=users/1", "").WantField(t, "HR", "Results", 0, "@metadata", "@timeseries", 0)
	stats := n.Want(http.StatusOK, "GET", apitest.SeriesPath+"/stats?docId=users/1", "")
	stats.WantField(t, 3.0, "TimeSeries", 0, "NumberOfEntries")
	stats.WantField(t, "2024-01-01T00:02:00.0000000Z", "TimeSeries", 0, "EndDate")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, 1.0, "CountOfTimeSeriesSegments")

	n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=users/1", `{"Name":"HR","Deletes":[{"From":null,"To":null}]}`)
	n.Want(http.StatusNotFound, "GET", apitest.SeriesPath+"?docId=users/1&name=HR", "")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=users/1", "").WantField(t, nil, "Results", 0, "@metadata", "@timeseries")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats/detailed", "").WantField(t, 1.0, "CountOfTimeSeriesDeletedRanges")
}

// One page runs across the requested ranges: start=1&pageSize=2 returns the second entry of HR and
// the first of its copy "B P", and omits the third range. The test also reads an incremental series
// (prefix "INC:"), whose increments at the same time are summed into one entry with the tag
// "TC:INC".
func TestTimeSeries_PagingSpansRanges(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=watches/1", `{"brand":"x"}`)
	n.Want(http.StatusCreated, "POST", "/databases/db1/bulk_docs", `{"Commands":[{"Type":"PUT","Id":"users/1","Document":{}},
		{"Type":"TimeSeries","Id":"users/1","TimeSeries":{"Name":"HR","Appends":[
			{"Timestamp":"2024-01-01T00:00:00Z","Values":[1],"Tag":"watches/1"},{"Timestamp":"2024-01-01T00:01:00Z","Values":[2]}]}},
		{"Type":"TimeSeriesCopy","Id":"users/1","Name":"HR","DestinationId":"users/1","DestinationName":"B P","From":null,"To":null},
		{"Type":"TimeSeriesWithIncrements","Id":"users/1","TimeSeries":{"Name":"INC:Likes","Increments":[
			{"Timestamp":"2024-01-01T00:00:00Z","Values":[2]},{"Timestamp":"2024-01-01T00:00:00Z","Values":[3,-1]}]}}]}`)
	ranges := n.Want(http.StatusOK, "GET",
		apitest.SeriesPath+"/ranges?docId=users/1&start=1&pageSize=2&name=HR&from=&to=&name=B%20P&from=&to=&name=none&from=&to=&includeTags=true",
		"")
	ranges.WantField(t, 2.0, "Values", "HR", 0, "Entries", 0, "Values", 0)
	ranges.WantField(t, 1.0, "Values", "B P", 0, "Entries", 0, "Values", 0)
	ranges.WantField(t, "x", "Values", "B P", 0, "Includes", "watches/1", "brand")
	ranges.WantField(t, "2024-01-01T00:00:00.0000000Z", "Values", "B P", 0, "To")
	ranges.WantField(t, nil, "Values", "none")
	all := n.Want(http.StatusOK, "GET", apitest.SeriesPath+"/ranges?docId=users/1&name=none&name=HR", "")
	all.WantField(t, 0.0, "Values", "none", 0, "TotalResults")
	all.WantField(t, 2.0, "Values", "HR", 0, "TotalResults")
	n.Want(http.StatusNotFound, "GET", apitest.SeriesPath+"/ranges?docId=none&name=HR", "")
	n.Want(http.StatusBadRequest, "GET", apitest.SeriesPath+"/ranges?docId=users/1", "")

	incremental := n.Want(http.StatusOK, "GET", apitest.SeriesPath+"?docId=users/1&name=INC:Likes&full=true", "")
	incremental.WantField(t, 5.0, "Entries", 0, "Values", 0)
	incremental.WantField(t, -1.0, "Entries", 0, "Values", 1)
	incremental.WantField(t, "TC:INC", "Entries", 0, "Tag")
}

// Clients cache the entries that they read, and treat From and To as the range that their cache
// covers.
func TestTimeSeries_PagesReportCoveredRange(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{}`)
	n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=users/1", `{"Name":"HR","Appends":[{"Timestamp":"1970-01-01T00:00:00Z","Values":[0]},
		{"Timestamp":"2024-01-01T00:01:00Z","Values":[1]},{"Timestamp":"2024-01-01T00:02:00Z","Values":[2]}]}`)
	n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=users/1",
		`{"Name":"INC:a","Increments":[{"Timestamp":"2024-01-01T00:01:00Z","Values":[1]}]}`)
	wantBody := func(query, want string) {
		t.Helper()
		if got := n.Want(http.StatusOK, "GET", apitest.SeriesPath+query, "").Body; got != want {
			t.Errorf("%s:\ngot  %s\nwant %s", query, got, want)
		}
	}
	const (
		HRQuery     = "?docId=users/1&name=HR"
		middleEntry = `{"Entries":[{"Timestamp":"2024-01-01T00:01:00.0000000Z","Tag":null,"Values":[1],"IsRollup":false}],`
	)
	wantBody(HRQuery+"&start=1&pageSize=1", middleEntry+`"From":"2024-01-01T00:01:00.0000000Z","To":"2024-01-01T00:01:00.0000000Z","TotalResults":3}`)
	wantBody(HRQuery+"&start=1&to=2024-01-01T00:01:30Z", middleEntry+`"From":"2024-01-01T00:01:00.0000000Z","To":"2024-01-01T00:01:30.0000000Z","TotalResults":2}`)
	// Pages that start beyond the last entry.
	wantBody(HRQuery+"&start=20", `{"Entries":[],"From":"2024-01-01T00:02:00.0010000Z","To":null,"TotalResults":3}`)
	wantBody("?docId=users/1&name=INC:a&start=20", `{"Entries":[],"From":"2024-01-01T00:01:00.0010000Z","To":null,"TotalResults":1}`)
	// Pages of size zero.
	wantBody(HRQuery+"&pageSize=0", `{"Entries":[],"From":null,"To":"1969-12-31T23:59:59.9990000Z","TotalResults":3}`)
	wantBody(HRQuery+"&start=1&pageSize=0", `{"Entries":[],"From":"1970-01-01T00:00:00.0010000Z","To":"2024-01-01T00:00:59.9990000Z","TotalResults":3}`)
	wantBody("/ranges"+HRQuery+"&from=&to=&pageSize=0", `{"Id":"users/1","Values":{}}`)
	wantBody("/ranges"+HRQuery+"&from=2024-01-01T00:01:00Z&to=2024-01-01T00:01:00Z&name=HR&pageSize=1",
		`{"Id":"users/1","Values":{"HR":[`+middleEntry+`"From":"2024-01-01T00:01:00.0000000Z","To":"2024-01-01T00:01:00.0000000Z","TotalResults":1}]}}`)
}

// Clients can also append to and delete from rollup series. A rollup is named after the original
// series and a policy, joined by "@", and has six aggregates for each original value.
func TestTimeSeries_AcceptsWritesToRollups(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{}`)
	n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=users/1", `{"Name":"HR@By6Hours","Appends":[
		{"Timestamp":"2024-01-01T06:00:00Z","Values":[1,2,3,4,5,6]},{"Timestamp":"2024-01-01T12:00:00Z","Values":[1,2,3,4,5,6]}]}`)
	n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=users/1", `{"Name":"HR@By6Hours","Deletes":[{"From":"2024-01-01T12:00:00Z","To":null}]}`)
	got := n.Want(http.StatusOK, "GET", apitest.SeriesPath+"?docId=users/1&name=HR@By6Hours", "")
	got.WantField(t, true, "Entries", 0, "IsRollup")
	got.WantField(t, 6.0, "Entries", 0, "Values", 5)
	got.WantField(t, 1.0, "TotalResults")
}

// Besides malformed entries and missing parameters, this test covers the rules for special names.
// The name of a rollup has exactly one "@" followed by a policy, and its entries have six values
// for each original value. A series accepts increments instead of appends if and only if its name
// begins with "INC:".
func TestTimeSeries_RejectsInvalidInput(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{}`)
	wantStatus := func(status int, body string) {
		t.Helper()
		n.Want(status, "POST", apitest.SeriesPath+"?docId=users/1", body)
	}
	wantStatus(http.StatusBadRequest, `{"Name":"HR@x@y","Appends":[{"Timestamp":"2024-01-01T00:00:00Z","Values":[1,2,3,4,5,6]}]}`)
	wantStatus(http.StatusBadRequest, `{"Name":"HR@","Appends":[{"Timestamp":"2024-01-01T00:00:00Z","Values":[1,2,3,4,5,6]}]}`)
	n.Want(http.StatusBadRequest, "POST", apitest.SeriesPath+"?docId=users/1", `{"Name":"HR@x","Appends":[{"Timestamp":"2024-01-01T00:00:00Z","Values":[1]}]}`).
		WantError(t, "InvalidOperationException", "six for each original one")
	wantStatus(http.StatusBadRequest, `{"Name":"HR","Appends":[{"Timestamp":"2024-01-01T00:00:00Z","Values":[]}]}`)
	wantStatus(http.StatusBadRequest, `{"Name":"HR","Appends":[{"Timestamp":"x","Values":[1]}]}`)
	wantStatus(http.StatusBadRequest, `{"Name":"HR","Appends":[{"Timestamp":"2024-01-01T00:00:00Z","Values":["x"]}]}`)
	wantStatus(http.StatusBadRequest, `{"Name":"HR","Increments":[{"Timestamp":"2024-01-01T00:00:00Z","Values":[1]}]}`)
	wantStatus(http.StatusBadRequest, `{"Name":"INC:a","Appends":[{"Timestamp":"2024-01-01T00:00:00Z","Values":[1]}]}`)
	wantStatus(http.StatusBadRequest, `{"Name":"HR","Appends":{}}`)
	n.Want(http.StatusBadRequest, "POST", apitest.SeriesPath, `{}`)
	n.Want(http.StatusBadRequest, "GET", apitest.SeriesPath+"?docId=users/1", "")
	n.Want(http.StatusBadRequest, "GET", apitest.SeriesPath+"?docId=users/1&name=HR&from=x", "")
}

func TestTimeSeries_Stream(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const stream = "/databases/db1/streams/timeseries?docId=a"
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusNoContent, "POST", "/databases/db1/timeseries?docId=a", `{"Name":"HR","Appends":[
		{"Timestamp":"2024-01-01T00:00:00Z","Values":[1]},{"Timestamp":"2024-01-03T00:00:00Z","Values":[3]}]}`)
	n.Want(http.StatusOK, "GET", stream+"&name=HR", "").WantField(t, 3.0, "Results", 1, "Values", 0)
	n.Want(http.StatusOK, "GET", stream+"&name=HR&from=2024-01-02T00:00:00Z", "").WantField(t, 3.0, "Results", 0, "Values", 0)
	for _, params := range []string{"&name=absent", "&name=HR&to=2023-01-01T00:00:00Z"} {
		if got := n.Want(http.StatusOK, "GET", stream+params, "").Body; got != `{"Results":[]}` {
			t.Errorf("%s: got %s, want no results", params, got)
		}
	}
	n.Want(http.StatusBadRequest, "GET", stream, "")
	n.Want(http.StatusNotImplemented, "GET", stream+"&name=HR&offset=02:00:00", "")
}
