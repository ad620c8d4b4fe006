package rookery

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/remote"
)

// Load implements load.Destination.
func (d *destination) Load(ctx context.Context, r load.Rendered, at load.Checkpoint) error {
	rendered, ok := r.(*commands)
	if !ok || d.node == "" {
		return errors.New("the destination was not begun, or has not rendered the batch")
	}
	timeout := loadTimeout
	if seconds := d.o.Definition.LoadRequestTimeoutInSec; seconds != nil && *seconds > 0 {
		timeout = time.Duration(*seconds) * time.Second
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	sent, err := d.try(ctx, rendered, at, false)
	if isRefusal(err, mismatch) { // a document has moved to another collection
		sent, err = d.try(ctx, rendered, at, true)
	}
	refused, isRefused := errors.AsType[*remote.RefusedError](err)
	switch {
	case !isRefused || sent == nil:
		return err
	case isOfType(refused, "ConcurrencyException"):
		return d.explainConflict(ctx, at.Term, err)
	case isOfContent(refused) && len(sent.list) > 0:
		return sent.refusal(refused)
	}
	return err
}

// try fits the commands to what the destination has, and sends them. They are nil if it has not come that far.
func (d *destination) try(ctx context.Context, c *commands, at load.Checkpoint, lookAtAll bool) (*commands, error) {
	has, err := d.look(ctx, c, lookAtAll)
	if err == nil && has != nil {
		c, err = d.render(c.batch, has)
	}
	if err != nil {
		return nil, err
	}
	return c, d.post(ctx, d.node, d.opening(at, &d.vector), c)
}

// post sends a batch, and notes the change vector of the position.
func (d *destination) post(ctx context.Context, node string, opening []byte, c *commands) error {
	address := d.url(node, "/bulk_docs")
	if len(d.nodes) > 1 { // so that the node which takes over has it
		address += "?numberOfReplicasToWaitFor=majority&throwOnTimeoutInWaitForReplicas=false&waitForReplicasTimeout=" + replicasWait
	}
	body := io.MultiReader(bytes.NewReader(opening), bytes.NewReader(c.text), strings.NewReader(closing))
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, body)
	if err != nil {
		return err
	}
	if len(c.contents) == 0 {
		req.ContentLength = int64(len(opening) + len(c.text) + len(closing))
		return d.commit(req, "application/json")
	}
	form := startForm(body, c.contents)
	req.Body = form.reader
	err = d.commit(req, form.contentType)
	return cmp.Or(form.end(), err)
}

func (d *destination) commit(req *http.Request, contentType string) error {
	resp, err := d.send(req, contentType)
	if err != nil {
		return err
	}
	defer resp.Body.Close() //nolint:errcheck // it was only read
	vector, err := firstVector(resp.Body)
	if err == nil {
		d.vector = vector
		_, _ = io.CopyN(io.Discard, resp.Body, responseBytesMax) // so that the connection serves again
	}
	return err
}
