package docapi

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

func TestBulkBuffers_AllocatesOnceAndOnlyForDocuments(t *testing.T) {
	lines := strings.Repeat(`{"Product":"products/1","Quantity":1},`, web.PooledBytesMax/32)
	put := `{"Type":"PUT","Id":"a","Document":{"Lines":[` + lines + `{}]}}`
	deletes := strings.Repeat(`,{"Type":"DELETE","Id":"`+strings.Repeat("y", 100)+`","Document":null}`, web.PooledBytesMax/16)
	var b bulkBuffers
	body, err := b.parseObject([]byte(`{"Commands":[` + put + "," + put + deletes + `]}`))
	if err != nil {
		t.Fatal(err)
	}
	commands, _ := body.Field("Commands")
	document, _ := commands.At(0).Field("Document")

	first := b.document(document)
	b.document(document)

	if &first[0] != &b.documents[0] {
		t.Error("the buffer was allocated again for the second document")
	}
	if size := len(b.documents); cap(b.documents) > 2*size {
		t.Errorf("the buffer has a capacity of %d bytes for documents of %d bytes", cap(b.documents), size)
	}
}
