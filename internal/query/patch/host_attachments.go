package patch

import (
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/query/script"
)

// attachments dispatches calls of the form attachments(document, name).method(…). c.args holds the
// document's ID and the attachment's name, followed by the arguments of the method.
func (h *host) attachments(c call) (script.Value, error) {
	id, err := c.stringArg(0, "the document")
	if err != nil {
		return script.Value{}, err
	}
	name, err := c.stringArg(1, "the name of the attachment")
	if err != nil {
		return script.Value{}, err
	}
	switch c.name {
	case "attachments.delete":
		h.plan.add(Write{ID: id, DeleteAttachment: name})
		return script.Value{}, nil
	case "attachments.copyFrom":
		from, err := c.stringArg(2, "the id of the other document")
		if err != nil {
			return script.Value{}, err
		}
		fromName, err := c.stringArg(3, "the name of the other attachment")
		if err != nil {
			return script.Value{}, err
		}
		h.plan.add(Write{ID: id, CopyAttachment: &bundle.AttachmentTransfer{DocumentID: from, Name: fromName, ToID: id, ToName: name}})
		return script.Value{}, nil
	}
	return script.Value{}, &script.UnavailableFunctionError{Name: c.name}
}
