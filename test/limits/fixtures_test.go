package limits

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"
)

// repeated returns a body that repeats an item between head and tail. Each "#" in the item becomes its
// number.
func repeated(head, item, separator, tail string) func(int) string {
	parts := strings.Split(item, "#")
	return func(size int) string {
		text := append(make([]byte, 0, size+1024), head...)
		for i := int64(0); ; i++ {
			text = append(text, parts[0]...)
			for _, part := range parts[1:] {
				text = append(strconv.AppendInt(text, i, 10), part...)
			}
			if len(text)+len(item) >= size {
				return string(append(text, tail...))
			}
			text = append(text, separator...)
		}
	}
}

func list(head, item, tail string) func(int) string { return repeated(head, item, ",", tail) }

// random returns a body with incompressible text between head and tail.
func random(head, tail string) func(int) string {
	return func(size int) string {
		data := make([]byte, size/4*3-size/64) // leaves room for the pages around the largest document
		_, _ = rand.NewChaCha8([32]byte{}).Read(data)
		return head + base64.RawURLEncoding.EncodeToString(data) + tail
	}
}

func gzipped(body func(int) string) func(int) string {
	return func(size int) string {
		var out bytes.Buffer
		w, _ := gzip.NewWriterLevel(&out, gzip.BestSpeed)
		_, _ = w.Write([]byte(body(size)))
		_ = w.Close()
		return out.String()
	}
}

// tripled is for routes that stream their body, and so have no limit on its size.
func tripled(body func(int) string) func(int) string {
	return func(size int) string { return body(3 * size) }
}

// prepare creates a database unless it exists. These names have content, given here for 512 MiB:
//   - large: a document of 42 MiB, with revisions, an attachment and a compare-exchange value
//   - wide: 15,000 documents of 20 KB
//   - many: 500,000 small documents with an index, and a document with many counters and entries
//   - attached: a document with revisions, which gets attachments
//   - vectors: 20,000 vectors
//   - each#: an empty database for each client
func (n *node) prepare(t *testing.T, database string) {
	t.Helper()
	if n.fixtures[database] {
		return
	}
	if strings.Contains(database, "#") {
		if n.isPlayground {
			t.Skip("a playground has too few databases")
		}
		for i := range clients {
			n.prepare(t, strings.ReplaceAll(database, "#", strconv.Itoa(i)))
		}
		return
	}
	n.fixtures[database] = true
	must := func(target, body string) { n.must(t, database, target, body) }
	must("PUT /admin/databases?name="+database, fmt.Sprintf(`{"DatabaseName":%q}`, database))
	size := min(n.bodyBytesMax, 64<<20)
	switch database {
	case "large", "backup": // Other cases let "large" grow, until the disk has no room for a copy for each client.
		must("POST admin/revisions/config", `{"Default":{"MinimumRevisionsToKeep":3}}`)
		must("PUT docs?id=large&collection=Logs", list(`{"Lines":[`, `"request r# by u# for o#"`, `]}`)(min(n.bodyBytesMax*2/3, 96<<20)))
		must("PUT docs?id=small&collection=Links", `{"Log":"large"}`)
		must("PUT attachments?id=large&name=a", random("", "")(size))
		must("PUT cmpxchg?key=large&index=0", random(`{"Object":"`, `"}`)(size/8))
		if !n.isPlayground {
			must("PUT admin/connection-strings", fmt.Sprintf(`{"Name":"lake","Type":"Olap","LocalSettings":{"FolderPath":%q}}`, n.dir+"/lake"))
		}
	case "attached":
		must("POST admin/revisions/config", `{"Default":{"MinimumRevisionsToKeep":3}}`)
		must("PUT docs?id=small&collection=Links", "{}")
	case "vectors":
		must("POST bulk_insert", list("[", putCommand("points/#", "Points", `"V":[1,#,3,0.#]`), "]")(size/32))
	case "wide":
		for range 5 {
			must("POST bulk_insert", list("[", putCommand("posts/", "Posts", `"N":#,"Text":"`+strings.Repeat("word ", 4000)+`"`), "]")(size))
		}
	case "many":
		must("POST bulk_insert", list("[", putCommand("items/#", "Items", `"N":#,"Name":"item #","Next":"items/#1"`), "]")(size))
		must("PUT admin/indexes", `{"Indexes":[{"Name":"Items","Maps":["from i in docs.Items select new { i.N, i.Name }"]}]}`)
		must("POST counters", counterBatch(size/64))
		must("POST timeseries?docId=items/1", seriesBatch(size/4))
	}
	if err := n.awaitIdle(t.Context(), database); err != nil {
		t.Fatal(err)
	}
}

func putCommand(id, collection, members string) string {
	return fmt.Sprintf(`{"Type":"PUT","Id":%q,"Document":{%s,"@metadata":{"@collection":%q}}}`, id, members, collection)
}

func counterBatch(size int) string {
	return list(`{"Documents":[{"DocumentId":"items/1","Operations":[`, `{"Type":"Increment","CounterName":"c#","Delta":1}`, `]}]}`)(size)
}

func seriesBatch(size int) string {
	var entries []string
	for i := range size / 64 {
		at := time.Unix(1e9+int64(i), 0).UTC().Format(time.RFC3339)
		entries = append(entries, fmt.Sprintf(`{"Timestamp":%q,"Values":[%d]}`, at, i))
	}
	return `{"Name":"s","Appends":[` + strings.Join(entries, ",") + `]}`
}
