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

// Load sends the batch and its position in one bulk_docs request. If a document turns out to be in
// another collection at the destination, Load tries once more, and this time includes the batch's
// optional lookups (commands.optionalLookups).
func (d *destination) Load(ctx context.Context, r load.Rendered, checkpoint load.Checkpoint) error {
	rendered, ok := r.(*commands)
	if !ok || d.node == "" {
		return errors.New("Load was called before Begin, or with a batch that this destination has not rendered")
	}
	timeout := defaultLoadTimeout
	if seconds := d.options.Definition.LoadRequestTimeoutInSec; seconds != nil && *seconds > 0 {
		timeout = time.Duration(*seconds) * time.Second
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	sent, err := d.tryLoad(ctx, rendered, checkpoint, false)
	if hasRemoteErrorType(err, collectionMismatch) { // A document has moved to another collection.
		sent, err = d.tryLoad(ctx, rendered, checkpoint, true)
	}
	refused, isRefused := errors.AsType[*remote.RefusedError](err)
	switch {
	case !isRefused || sent == nil:
		return err
	case hasErrorType(refused, "ConcurrencyException"):
		return d.conflictError(ctx, checkpoint.Term, err)
	case isContentError(refused) && len(sent.list) > 0:
		return sent.toLoadRefusal(refused)
	}
	return err
}

// tryLoad adapts the commands to the documents at the destination, and sends them. It returns the
// commands that it sent, or nil if it failed before sending.
func (d *destination) tryLoad(ctx context.Context, c *commands, checkpoint load.Checkpoint, lookUpAll bool) (*commands, error) {
	existing, err := d.lookUpExisting(ctx, c, lookUpAll)
	if err == nil && existing != nil {
		c, err = d.render(c.batch, existing)
	}
	if err != nil {
		return nil, err
	}
	return c, d.postBatch(ctx, d.node, d.batchPrefix(checkpoint, &d.positionVector), c)
}

// postBatch sends a batch to node, and records the new change vector of the position document.
// prefix is the result of batchPrefix, and c holds the commands that follow it.
func (d *destination) postBatch(ctx context.Context, node string, prefix []byte, c *commands) error {
	address := d.databaseURL(node, "/bulk_docs")
	// Wait for the destination's replicas, so that the batch is already there if the task has to
	// switch to another node.
	if len(d.nodes) > 1 {
		address += "?numberOfReplicasToWaitFor=majority&throwOnTimeoutInWaitForReplicas=false&waitForReplicasTimeout=" +
			waitForReplicasTimeout
	}
	body := io.MultiReader(bytes.NewReader(prefix), bytes.NewReader(c.text), strings.NewReader(batchSuffix))
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, body)
	if err != nil {
		return err
	}
	if len(c.contents) == 0 {
		req.ContentLength = int64(len(prefix) + len(c.text) + len(batchSuffix))
		return d.sendBatchRequest(req, "application/json")
	}
	multipartRequest := startMultipartBody(body, c.contents)
	req.Body = multipartRequest.reader
	err = d.sendBatchRequest(req, multipartRequest.contentType)
	return cmp.Or(multipartRequest.wait(), err)
}

// sendBatchRequest sends a bulk_docs request, and sets d.positionVector from the result of its
// first command.
func (d *destination) sendBatchRequest(req *http.Request, contentType string) error {
	resp, err := d.send(req, contentType)
	if err != nil {
		return err
	}
	defer resp.Body.Close() //nolint:errcheck // opened for reading only
	vector, err := readFirstChangeVector(resp.Body)
	if err == nil {
		d.positionVector = vector
		// drain the body, so that the connection can be reused
		_, _ = io.CopyN(io.Discard, resp.Body, responseBytesMax)
	}
	return err
}
