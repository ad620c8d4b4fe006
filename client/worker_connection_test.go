package client

import (
	"bytes"
	"encoding/json"
	"sync/atomic"
	"testing"

	"github.com/rookerydb/rookery/client/internal/batchstream"
)

// FuzzBatchParser checks that a worker does not panic on any input, and that an item that is valid
// JSON is still valid JSON after its metadata is removed.
func FuzzBatchParser(f *testing.F) {
	f.Add([]byte("{\"Batch\":\"1\",\"Size\":2}\n{\"Item\":{\"a\":1,\"@metadata\":{\"@id\":\"x\"}},\"Try\":1}\n\n{\"Item\":{\"@metadata\":{\"@id\":\"y\"},\"b\":[]}}\n{\"EndOfBatch\":\"1\"}\n"))
	f.Add([]byte("{\"Batch\":\"1\",\"Size\":-1}\n{\"Item\": { \"@metadata\" : {\"@id\":\"y\"} , \"b\":2 } }\n{\"Includes\":{}}\n{\"EndOfBatch\":\"1\"}\n{\"Closed\":\"x\"}\n"))
	f.Fuzz(func(t *testing.T, stream []byte) {
		c := &connection{batches: make(chan *batchstream.Batch, 1)}
		if err := c.read(batchstream.NewLineReader(bytes.NewReader(stream), &atomic.Int64{})); err == nil {
			t.Fatal("read = nil, want an error that says why the stream ended")
		}
		if len(c.batches) == 0 {
			return
		}
		for _, item := range (<-c.batches).Items {
			if content := item.AppendContent(nil); json.Valid(item.JSON) && !json.Valid(content) {
				t.Errorf("item %s has content %s, want valid JSON", item.JSON, content)
			}
		}
	})
}
