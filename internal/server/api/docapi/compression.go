package docapi

import (
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getCompressionConfiguration returns the compression configuration as it was stored.
func (h *handler) getCompressionConfiguration(r *web.Request) error {
	return h.writeRecordField(r, "DocumentsCompression")
}

// postCompressionConfiguration replaces the configuration that selects documents for dictionary
// compression. It applies to all writes that start after the response.
func (h *handler) postCompressionConfiguration(r *web.Request) error {
	text, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	if _, err := docpolicy.ParseCompression(text); err != nil {
		return err
	}
	return h.putRecordField(r, "DocumentsCompression", text)
}
