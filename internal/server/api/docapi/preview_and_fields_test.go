package docapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const studioCollectionsPath = "/databases/db1/studio/collections/"

func TestSchema_ReportsTypesAndSamples(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const schemaPath = "/databases/db1/collections/schema"
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"Lines":[{"Price":1.5},{"Price":null}],"@metadata":{"@collection":"Orders"}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=b", `{"Lines":[],"a.b":true,"@metadata":{"@collection":"Orders"}}`)
	for query, want := range map[string]string{
		"?name=orders": `{"Collection":"Orders","Documents":2,"Sampled":2,"Truncated":false,"Fields":[{"Path":"Lines","Count":2,"Types":{"array":2},"Samples":[]},` +
			`{"Path":"Lines[]","Count":1,"Types":{"object":1},"Samples":[]},{"Path":"Lines[].Price","Count":1,"Types":{"null":1,"number":1},"Samples":[1.5]},` +
			`{"Path":"'a.b'","Count":1,"Types":{"boolean":1},"Samples":[true]}]}`,
		"?name=None": `{"Collection":"None","Documents":0,"Sampled":0,"Truncated":false,"Fields":[]}`,
	} {
		if got := n.Want(http.StatusOK, "GET", schemaPath+query, "").Body; got != want {
			t.Errorf("%s:\n got %s\nwant %s", query, got, want)
		}
	}
	for _, query := range []string{"", "?name=a&sample=0", "?name=a&sample=10001", "?name=a&sample=all"} {
		n.Want(http.StatusBadRequest, "GET", schemaPath+query, "")
	}
}

// Values are limited to 256 bytes: a longer string is truncated, here to 128 two-byte characters,
// and a longer array becomes null. Cut lists both.
func TestPreview_ReturnsPagedRowsWithTruncatedValues(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	put := func(id, text string) {
		t.Helper()
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, text)
	}
	for i := range 30 {
		put(fmt.Sprintf("users/%02d", i), fmt.Sprintf(`{"Name":"N%d","Address":{"City":"Paris"},"@metadata":{"@collection":"Users"}}`, i))
		put(fmt.Sprintf("orders/%02d", i), `{"Total":1,"@metadata":{"@collection":"Orders"}}`)
	}
	long := strings.Repeat("é", 200)
	put("users/long", `{"Text":"`+long+`","List":["`+long+`"],"a.b":1,"@metadata":{"@collection":"Users"}}`)

	resp := n.Want(http.StatusOK, "GET", studioCollectionsPath+"preview", "")
	resp.WantField(t, 61.0, "TotalResults")
	resp.WantField(t, "users/long", "Results", 0, "Id")
	resp.WantField(t, strings.Repeat("é", 128), "Results", 0, "Values", "Text")
	resp.WantField(t, nil, "Results", 0, "Values", "List")
	resp.WantField(t, "List", "Results", 0, "Cut", 1)
	resp.WantField(t, "'a.b'", "AvailableColumns", 2)
	resp.WantField(t, "orders/29", "Results", 1, "Id")
	if cached := n.Want(http.StatusNotModified, "GET", studioCollectionsPath+"preview", "", "If-None-Match", resp.Header.Get("ETag")); cached.Body != "" {
		t.Errorf("304 with a body: %s", cached.Body)
	}

	resp = n.Want(http.StatusOK, "GET", studioCollectionsPath+"preview?collection=uSERS&start=11&pageSize=2&column=Address.City&column=None&column='a.b'", "")
	resp.WantField(t, 31.0, "TotalResults")
	resp.WantField(t, "users/19", "Results", 0, "Id")
	resp.WantField(t, "Users", "Results", 0, "Collection")
	resp.WantField(t, "Paris", "Results", 0, "Values", "Address.City")
	if len(resp.Get(t, "Results").([]any)) != 2 || len(resp.Get(t, "Results", 0, "Values").(map[string]any)) != 1 {
		t.Errorf("want two rows with one value each: %s", resp.Body)
	}
	for _, emptyPageQuery := range []string{"collection=Users&start=31", "collection=None", "start=9223372036854775807", "pageSize=0"} {
		if resp := n.Want(http.StatusOK, "GET", studioCollectionsPath+"preview?"+emptyPageQuery, ""); len(resp.Get(t, "Results").([]any)) != 0 {
			t.Errorf("%s: got %s, want no results", emptyPageQuery, resp.Body)
		}
	}
	n.Want(http.StatusBadRequest, "GET", studioCollectionsPath+"preview?"+strings.Repeat("column=a&", 129), "").WantError(t, "BadRequestException", "at most 128")
}

// The sample has 64 of the collection's 200 documents, including the oldest and the newest. The
// expected value for each field is the list of its types, followed by the number of sampled
// documents that have the field.
func TestFields_ListsSampledFields(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	if got := n.Want(http.StatusOK, "GET", studioCollectionsPath+"fields", "").Body; got != `{"DocumentsSampled":0,"Fields":[],"IsCut":false}` {
		t.Errorf("fields of an empty database = %s, want none", got)
	}
	for i := range 200 { // The oldest and the newest document each have fields that no other document has.
		text := `{"Name":"a","@metadata":{"@collection":"Users"}}`
		switch i {
		case 0:
			text = `{"Old":null,"Lines":[{"Product":{"first.name":1}},{"Product":"p"}],"@metadata":{"@collection":"Users"}}`
		case 199:
			text = `{"New":true,"@metadata":{"@collection":"Users"}}`
		}
		n.Want(http.StatusCreated, "PUT", fmt.Sprintf("%s?id=users/%d", apitest.DocsPath, i), text)
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=orders/1", `{"Total":1,"@metadata":{"@collection":"Orders"}}`)
	got := map[string]string{}
	resp := n.Want(http.StatusOK, "GET", studioCollectionsPath+"fields?collection=users", "")
	resp.WantField(t, 64.0, "DocumentsSampled")
	for _, f := range resp.Get(t, "Fields").([]any) {
		f := f.(map[string]any)
		got[f["Name"].(string)] = fmt.Sprint(f["Types"], f["Documents"])
	}
	want := map[string]string{
		"Old": "[Null] 1", "Lines": "[Array] 1", "Lines[]": "[Object] 1", "Lines[].Product": "[Object String] 1", "Lines[].Product.'first.name'": "[Number] 1",
		"Name": "[String] 62", "New": "[Boolean] 1", "@metadata": "[Object] 64", "@metadata.@collection": "[String] 64",
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
	n.Want(http.StatusOK, "GET", studioCollectionsPath+"fields?collection=orders", "").WantField(t, 1.0, "DocumentsSampled")
}

// An object whose property names are data, such as IDs, must not make the response grow without
// limit.
func TestFields_TruncatesLongList(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	text := &strings.Builder{}
	for i := range 5000 {
		fmt.Fprintf(text, `"f%d":[%d],`, i, i)
	}
	deep := strings.Repeat(`{"a":`, 100) + "1" + strings.Repeat("}", 100)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=1", `{`+text.String()+`"last":1}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=2", deep)
	resp := n.Want(http.StatusOK, "GET", studioCollectionsPath+"fields", "")
	resp.WantField(t, true, "IsCut")
	if fields := len(resp.Get(t, "Fields").([]any)); fields < 128 || fields > 2048 {
		t.Errorf("got %d fields, want 128 to 2048", fields)
	}
}
