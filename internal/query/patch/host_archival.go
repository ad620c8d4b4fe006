package patch

import (
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
)

// archival implements archived.archiveAt(document, time) and archived.unarchive(document).
func (h *host) archival(c call) (script.Value, error) {
	id, err := c.stringArg(0, "the document")
	if err != nil {
		return script.Value{}, err
	}
	w := Write{ID: id, Unarchive: c.name == "archived.unarchive"}
	if !w.Unarchive {
		text, _ := c.stringArg(1, "the time")
		at, err := timestamp.ParseDate(text)
		if err != nil {
			return script.Value{}, &ArgumentError{c.name, "the time must be a date such as 2024-01-02T03:04:05Z"}
		}
		w.ArchiveAt = &at
	}
	doc, exists, err := h.document(id)
	switch isTarget := equalID(id, h.plan.request.ID); {
	case err != nil:
		return script.Value{}, err
	case !exists && !isTarget:
		return script.Value{}, &ArgumentError{c.name, "document " + id + " does not exist"}
	case isTarget && (doc.Flags&docstore.Archived != 0) == w.Unarchive:
		h.plan.changesArchival = true
	}
	h.plan.add(w)
	return nullValue()
}
