package queryapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const streamsPath = "/databases/db1/streams"

// lineIDs returns the document IDs in a JSON Lines response. If wrapperProperty is empty, each line
// is a document. Otherwise each line is an object that has the document in the property with that
// name.
func lineIDs(t *testing.T, resp apitest.Response, wrapperProperty string) (ids []string) {
	t.Helper()
	for line := range strings.Lines(resp.Body) {
		var doc map[string]any
		if err := json.Unmarshal([]byte(line), &doc); err != nil {
			t.Fatalf("line %q: %v", line, err)
		}
		if wrapperProperty != "" {
			doc, _ = doc[wrapperProperty].(map[string]any)
		}
		if meta, ok := doc["@metadata"].(map[string]any); ok {
			ids = append(ids, fmt.Sprint(meta["@id"]))
		}
	}
	return ids
}

func TestStreams_SelectAndFormatDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, id := range []string{"users/2", "users/1", "orders/1", "users/3"} {
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, `{"@metadata":{"@collection":"Any"}}`)
	}
	wantIDs := func(query string, want ...string) {
		t.Helper()
		resp := n.Want(http.StatusOK, "GET", streamsPath+"/docs?format=jsonl&"+query, "")
		if diff := cmp.Diff(want, lineIDs(t, resp, "")); diff != "" {
			t.Errorf("%s: streamed IDs (-want +got): %s", query, diff)
		}
	}
	wantIDs("startsWith=USERS/", "users/1", "users/2", "users/3")
	wantIDs("startsWith=users/&startAfter=users/1&pageSize=1&", "users/2")
	wantIDs("startsWith=users/&start=1&exclude=3", "users/2")
	wantIDs("startsWith=users/&pageSize=0")
	wantIDs("startsWith=users/&matches=4")
	wantIDs("", "orders/1", "users/1", "users/2", "users/3")
	wantIDs("fromEtag=1", "users/1", "orders/1", "users/3")
	resp := n.Want(http.StatusOK, "GET", streamsPath+"/docs?startsWith=users/", "")
	resp.WantField(t, "users/3", "Results", 2, "@metadata", "@id")
	if !strings.HasPrefix(resp.Body, `{"Results":[{`) || !strings.HasSuffix(resp.Body, `}]}`) {
		t.Errorf("stream = %s, want nothing before or after the Results array but the braces, because some clients expect its brackets at fixed positions", resp.Body)
	}
	if got, want := n.Want(http.StatusOK, "GET", streamsPath+"/docs?format=csv&startsWith=users/&pageSize=2", "").Body, "@id,@collection\nusers/1,Any\nusers/2,Any\n"; got != want {
		t.Errorf("as CSV: got %q, want %q", got, want)
	}
	if got, want := n.Want(http.StatusOK, "GET", streamsPath+"/docs?format=array&startsWith=users/", "").Body, strings.TrimSuffix(strings.TrimPrefix(resp.Body, `{"Results":`), `}`); got != want {
		t.Errorf("as an array: got %s, want %s", got, want)
	}
	n.Want(http.StatusBadRequest, "GET", streamsPath+"/docs?format=xml", "").WantError(t, "BadRequestException", "jsonl")
}

func TestStreams_CSVColumnsCanBeNamedAsInSelect(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const user = `{"Of":{"City":"Bern","At":{"X":1}},"Of.City":"other","Tags":[{"N":2},{},{"N":[3,4]}],"@metadata":{"@collection":"Users"}}`
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", user)
	for _, c := range []struct{ query, fields, want string }{
		{"", "Of.City,id()", "Bern,a"},
		{"select Tags[].N, Tags.Missing, Of[].City", "Tags[].N,Tags.Missing,Of[].City", "[2,[3,4]],[],Bern"},
		{"", "Tags[].N,Tags.Missing,Of[].City", "[2,[3,4]],[],Bern"},
		{"select Tags", "Tags.N,Tags[2].N[1]", "[2,[3,4]],4"},
		{"select Of.City, Of.At", "Of.City,Of.At.X,id()", "Bern,1,a"},
		{"select id(), Of, Of.City, Tags[0].N", "Of.City,id(),Tags[0].N", "Bern,a,2"},
		{"group by Of.At.X select Of.At.X, count()", "Of.At.X,Count", "1,1"},
	} {
		for _, isSpreadsheet := range []string{"false", "true"} {
			params := url.Values{"query": {"from Users " + c.query}, "field": strings.Split(c.fields, ","), "spreadsheet": {isSpreadsheet}}
			file := n.Want(http.StatusOK, "GET", streamsPath+"/queries?format=csv&"+params.Encode(), "").Body
			if _, got, _ := strings.Cut(strings.ReplaceAll(file, `"`, ""), "\n"); strings.TrimSpace(got) != c.want {
				t.Errorf("%v: got %q, want the row %q", params, file, c.want)
			}
		}
	}
}

func TestStreams_WriteQueryResultsAsCSV(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for id, body := range map[string]string{"a": `"Name":"Ann, the first","Of":{"City":"Bern"}`, "b": `"Name":"Bob","Age":7`} {
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/"+id, `{`+body+`,"@metadata":{"@collection":"Users"}}`)
	}
	wantCSV := func(query, want string) {
		t.Helper()
		got := n.Want(http.StatusOK, "GET", streamsPath+"/queries?format=csv&query="+url.QueryEscape(query), "").Body
		if got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
	wantCSV("from Users order by Name", "@id,@collection,Name,Of.City,Age\nusers/a,Users,\"Ann, the first\",Bern,\nusers/b,Users,Bob,,7\n")
	wantCSV("from Users order by Name desc select Name as Who limit 1", "@id,@collection,Who\nusers/b,Users,Bob\n")
	wantCSV("from Nobody", "")
	if got := n.Want(http.StatusOK, "GET",
		streamsPath+"/queries?format=csv&field=Of.City&field=Name&query="+url.QueryEscape("from Users order by Name"),
		"").Body; got != "Of.City,Name\nBern,\"Ann, the first\"\n,Bob\n" {
		t.Errorf("CSV = %q, want only the columns Of.City and Name", got)
	}
	if got := n.Want(http.StatusOK, "GET",
		streamsPath+"/queries?format=csv&spreadsheet=true&field=@id&field=Of&query="+url.QueryEscape("from Users order by Name limit 1"),
		"").Body; !strings.HasPrefix(got, "\ufeff'@id,Of\r\nusers/a,\"{\"\"City") {
		t.Errorf("spreadsheet CSV = %q, want a byte order mark, an escaped @id and CRLF", got)
	}
	// A column that mixes types has its strings quoted. Otherwise an import would read the number 7
	// as a string, like the other cell of that column.
	if got := n.Want(http.StatusOK, "GET",
		streamsPath+"/queries?format=csv&field=V&query="+url.QueryEscape("from Users as u order by u.Name select { V: u.Name == 'Bob' ? 7 : 'x' }"),
		"").Body; got != "\"V\"\n\"x\"\n7\n" {
		t.Errorf("CSV with a column of two types = %q, want the strings quoted", got)
	}
	n.Want(http.StatusBadRequest, "GET", streamsPath+"/queries?format=csv&query="+url.QueryEscape("from Users where"), "")
	withParameters := streamsPath + "/queries?format=csv&query=" + url.QueryEscape("from Users where Name in ($names) select Name") + "&parameters="
	if got := n.Want(http.StatusOK, "GET", withParameters+url.QueryEscape(`{"names":["bob","Cy"]}`), "").Body; got != "@id,@collection,Name\nusers/b,Users,Bob\n" {
		t.Errorf("CSV of a query with parameters = %q, want only Bob", got)
	}
	n.Want(http.StatusBadRequest, "GET", withParameters+"[1]", "").WantError(t, "BadRequestException", `parameter parameters is "[1]": expected a JSON object`)
}

func TestStreams_WriteQueryResultsAsJSON(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, id := range []string{"users/2", "users/1"} {
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, `{"@metadata":{"@collection":"Users"}}`)
	}
	resp := n.Want(http.StatusOK, "POST", streamsPath+"/queries?format=jsonl", `{"Query":"from 'Users'","PageSize":2147483647,"QueryParameters":{}}`)
	if diff := cmp.Diff([]string{"users/2", "users/1"}, lineIDs(t, resp, "Item")); diff != "" {
		t.Error(diff)
	}
	if !strings.HasPrefix(resp.Body, `{"Stats":{"ResultEtag":`) {
		t.Errorf("stream = %s, want the statistics on the first line", resp.Body)
	}
	// The formats "lines" and "array" are meant for files, and have no envelope around the results.
	lines, array := n.Want(http.StatusOK, "GET", streamsPath+"/queries?format=lines&query=from+Users", ""), n.Want(http.StatusOK,
		"GET", streamsPath+"/queries?format=array&query=from+Users", "")
	if diff := cmp.Diff([]string{"users/2", "users/1"}, lineIDs(t, lines, "")); diff != "" {
		t.Error(diff)
	}
	if want := "[" + strings.ReplaceAll(strings.TrimSpace(lines.Body), "\n", ",") + "]"; array.Body != want {
		t.Errorf("as an array: got %s, want %s", array.Body, want)
	}
	resp = n.Want(http.StatusOK, "GET", streamsPath+"/queries?query=from+Users&pageSize=1", "")
	resp.WantField(t, 2.0, "TotalResults")
	resp.WantField(t, "users/2", "Results", 0, "@metadata", "@id")
	n.Want(http.StatusBadRequest, "POST", streamsPath+"/queries?format=jsonl", `{"Query":"from"}`).WantError(t, "InvalidQueryException", "line 1")
	// The includes come last, when all results are known.
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/3", `{"boss":"users/1","@metadata":{"@collection":"Users"}}`)
	const includeQuery = `{"Query":"from Users where id() = 'users/3' select boss include boss"}`
	resp = n.Want(http.StatusOK, "POST", streamsPath+"/queries?format=jsonl", includeQuery)
	rows := strings.Split(strings.TrimSpace(resp.Body), "\n")
	if last := rows[len(rows)-1]; !strings.HasPrefix(last, `{"Includes":{"users/1":{"@metadata":`) {
		t.Errorf("last line = %s, want the includes", last)
	}
	n.Want(http.StatusOK, "POST", streamsPath+"/queries", includeQuery).WantField(t, "users/1", "Includes", "users/1", "@metadata", "@id")
}
