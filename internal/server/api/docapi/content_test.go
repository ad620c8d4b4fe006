package docapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// A document is returned as it was sent: numbers keep their notation, strings their characters, and
// properties their order. Only white space between tokens is removed, and unnecessary escape
// sequences are replaced with their characters.
func TestPutDocument_KeepsContent(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, content := range []string{
		`"n":1.0`, `"n":-0`, `"n":1E+2`, `"n":12345678901234567890123`, `"n":0.1000000000000000055511151231257827`,
		`"n":9223372036854775807`, `"n":-9223372036854775808`, `"n":1e-400`,
		`"z":1,"a":2,"M":3`, `"":"the empty name"`, `"a":[],"b":{},"c":null,"d":[[],[{}]],"e":[null,false,true]`,
		`"s":"\u0000 \ud800 \udc00x"`, `"\u0000":"name"`, `"s":"😀 Привет 你好 שלום"`, `"s":"` + strings.Repeat("long ", 20_000) + `"`,
		`"@id":"not metadata","id":7,"Id":8`, `"a":{"@metadata":{"@id":"inside"}}`,
		`"deep":` + strings.Repeat(`[`, 127) + "1" + strings.Repeat(`]`, 127),
	} {
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{`+content+`}`)
		got := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "")
		if !strings.HasPrefix(got.Body, `{"Results":[{`+content+`,"@metadata":{`) {
			t.Errorf("%.100s came back as %.200s, want it unchanged", content, got.Body)
		}
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", "\r\n\t { \"a\" : [ 1 ,\n2 ] } \n")
	if got := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").Body; !strings.HasPrefix(got, `{"Results":[{"a":[1,2],`) {
		t.Errorf("indented JSON came back as %s, want it without white space", got)
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"s":"\u00e9\/\ud83d\ude00"}`)
	if got := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").Body; !strings.Contains(got, `"s":"é/😀"`) {
		t.Errorf("escapes came back as %s, want the unescaped characters", got)
	}
	n.CheckStorage()
}

// An invalid document is rejected with the position and the reason, and the stored document is
// unchanged.
func TestPutDocument_RejectsInvalidContent(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	wantRejected := func(class, substring, body string) {
		t.Helper()
		n.Want(http.StatusBadRequest, "PUT", apitest.DocsPath+"?id=a", body).WantError(t, class, substring)
		n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, 1.0, "Results", 0, "v")
	}
	const parseError, badRequest = "Documents.DocumentParseException", "BadRequestException"
	wantRejected(parseError, "line 1, column 1: the text is empty", "")
	wantRejected(parseError, "the text is empty", " \n")
	wantRejected(parseError, "byte order mark", "\ufeff{}")
	wantRejected(parseError, "UTF-16", "\xff\xfe{\x00}\x00")
	wantRejected(parseError, "invalid UTF-8", "{\"s\":\"\xff\"}")
	wantRejected(parseError, "invalid UTF-8", "{\"s\":\"\xed\xa0\x80\"}") // a surrogate outside an escape
	wantRejected(parseError, `line 2, column 2: property "a" appears twice`, "{\"a\":1,\n \"a\":2}")
	wantRejected(parseError, "128 levels deep", `{"a":`+strings.Repeat(`[`, 128)+"1"+strings.Repeat(`]`, 128)+`}`)
	wantRejected(parseError, "1e400", `{"n":1e400}`)
	wantRejected(parseError, "line 1", `{"n":01}`)
	wantRejected(parseError, "line 1", `{"n":+1}`)
	wantRejected(parseError, "line 1", `{"n":NaN}`)
	wantRejected(parseError, "line 1", `{"a":1,}`)
	wantRejected(parseError, "line 1", `{'a':1}`)
	wantRejected(parseError, "line 1", `{"a":"`+"\n"+`"}`)
	wantRejected(parseError, "truncated", `{"a":1`)
	wantRejected(parseError, "nothing after", `{} {}`)
	wantRejected(badRequest, "object", `[1]`)
	wantRejected(badRequest, "object", `null`)
	wantRejected(badRequest, "object", `"text"`)
	wantRejected(badRequest, "@metadata", `{"@metadata":1}`)
	wantRejected(badRequest, "@metadata", `{"@metadata":[]}`)
	wantRejected(badRequest, "@collection", `{"@metadata":{"@collection":1}}`)
	wantRejected(badRequest, "@collection", `{"@metadata":{"@collection":{}}}`)
	wantRejected(badRequest, "control character", `{"@metadata":{"@collection":"a\u0000b"}}`)
	n.Want(http.StatusNotImplemented, "PUT", apitest.DocsPath+"?id=a", "\x1f\x8b", "Content-Encoding", "br").WantError(t, "NotSupportedException", "br")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`, "Content-Encoding", "identity", "Content-Type", "text/plain;charset=UTF-16")
}

// Metadata properties that the server owns are ignored in a put. All others are stored unchanged.
func TestPutDocument_IgnoresServerOwnedMetadata(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"@metadata":{
		"@id":"other","@change-vector":"A:99-x","@last-modified":"1999-01-01","@flags":"HasAttachments","@index-score":1,"@projection":true,
		"@attachments":[{"name":"x","hash":"h","contentType":"","size":1}],"@counters":["likes"],"@timeseries":["HR"],
		"@collection":"Users","Raven-Node-Type":null,"@nested-object-types":{"a.0":"date"},"@expires":"2030-01-01","@odd":1,"text":"","no":false,"l":[0,{}]}}`)
	resp := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "")
	if !strings.Contains(resp.Body, `"@metadata":{"@collection":"Users","Raven-Node-Type":null,"@nested-object-types":{"a.0":"date"},`+
		`"@expires":"2030-01-01","@odd":1,"text":"","no":false,"l":[0,{}],"@change-vector":"A:1-`) {
		t.Errorf("metadata came back as %s, want the client's properties unchanged", resp.Body)
	}
	resp.WantField(t, "a", "Results", 0, "@metadata", "@id")
	for _, dropped := range []string{"@flags", "@attachments", "@counters", "@timeseries", "@index-score", "@projection"} {
		resp.WantField(t, nil, "Results", 0, "@metadata", dropped)
	}
	for _, body := range []string{
		`{}`, `{"@metadata":{}}`, `{"@metadata":{"@collection":null}}`, `{"@metadata":{"@collection":""}}`, `{"@metadata":{"@collection":"@empty"}}`,
	} {
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=b", body)
		if got := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=b", ""); strings.Contains(got.Body, "@collection") {
			t.Errorf("%s came back with a collection: %s", body, got.Body)
		}
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=c", `{"@metadata":{"@collection":"USERS"}}`)
	// A collection keeps the casing with which it was first written.
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=c", "").WantField(t, "Users", "Results", 0, "@metadata", "@collection")
	n.Want(http.StatusBadRequest, "PUT", apitest.DocsPath+"?id=c", `{"@metadata":{"@collection":"Orders"}}`).
		WantError(t, "DocumentCollectionMismatchException", `"Users"`)
}
