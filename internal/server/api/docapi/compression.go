package docapi

import (
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getCompressionConfiguration answers with the configuration as it was put.
func (h *handler) getCompressionConfiguration(r *web.Request) error {
	return h.recordField(r, "DocumentsCompression")
}

// postCompressionConfiguration replaces which documents are compressed with dictionaries, for all writes that begin after the answer.
func (h *handler) postCompressionConfiguration(r *web.Request) error {
	text, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	if _, err := docstore.ParseCompressionPolicy(text); err != nil {
		return err
	}
	return h.putRecordField(r, "DocumentsCompression", text)
}
