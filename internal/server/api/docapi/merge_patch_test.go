package docapi_test

import (
	"encoding/json"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The first cases are the examples of RFC 7396 in which both sides are objects.
func TestMergePatch_FollowsRFC7396(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const path, mediaType = apitest.DocsPath + "?id=a", "application/merge-patch+json"
	n.Want(404, "PATCH", path, `{"a":1}`, "Content-Type", mediaType)
	for _, c := range [][3]string{
		{`{"a":"b"}`, `{"a":"c"}`, `{"a":"c"}`},
		{`{"a":"b"}`, `{"b":"c"}`, `{"a":"b","b":"c"}`},
		{`{"a":"b"}`, `{"a":null}`, `{}`},
		{`{"a":"b","b":"c"}`, `{"a":null}`, `{"b":"c"}`},
		{`{"a":["b"]}`, `{"a":"c"}`, `{"a":"c"}`},
		{`{"a":"c"}`, `{"a":["b"]}`, `{"a":["b"]}`},
		{`{"a":{"b":"c"}}`, `{"a":{"b":"d","c":null}}`, `{"a":{"b":"d"}}`},
		{`{"a":[{"b":"c"}]}`, `{"a":[1]}`, `{"a":[1]}`},
		{`{"e":null}`, `{"a":1}`, `{"a":1,"e":null}`},
		{`{}`, `{"a":{"bb":{"ccc":null}}}`, `{"a":{"bb":{}}}`},
		{`{"a":[1]}`, `{"a":{"b":[{"c":null}]},"Patch":1}`, `{"Patch":1,"a":{"b":[{"c":null}]}}`},
	} {
		n.Want(201, "PUT", path, c[0])
		n.Want(200, "PATCH", path, c[1], "Content-Type", mediaType)
		doc, _ := n.Want(200, "GET", path, "").Get(t, "Results", 0).(map[string]any)
		delete(doc, "@metadata")
		if got, err := json.Marshal(doc); err != nil || string(got) != c[2] {
			t.Errorf("%s with %s = %s, %v, want %s", c[0], c[1], got, err, c[2])
		}
	}
	n.Want(400, "PATCH", path, `["c"]`, "Content-Type", mediaType)
	n.Want(409, "PATCH", path, `{"a":1}`, "Content-Type", mediaType, "If-Match", "A:1-AAAAAAAAAAAAAAAAAAAAAA")
}
