package rookery

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/remote"
)

// positionDocument is the document in which the destination stores the progress of a transform.
// Term, Batch and Position are the Term, Number and Position of the last load.Checkpoint; Source
// and Transform are only for human readers. The format is documented in
// docs/internals/format/position.md.
type positionDocument struct {
	Source    string
	Transform string
	Term      uint64
	Batch     uint64
	Position  string
	Metadata  struct {
		Collection   string `json:"@collection"`
		ChangeVector string `json:"@change-vector,omitempty"`
	} `json:"@metadata"`
}

func (d *destination) positionID() string { return docpolicy.EtlCollection + "/" + d.options.Task }

// readPosition reads the position document from node. It returns the zero position if there is
// none.
func (d *destination) readPosition(ctx context.Context, node string) (positionDocument, error) {
	var found struct{ Results []positionDocument }
	err := d.requestJSON(ctx, http.MethodGet, d.databaseURL(node, "/docs?id="+url.QueryEscape(d.positionID())), nil, &found)
	if refused, ok := errors.AsType[*remote.RefusedError](err); ok && refused.Status == http.StatusNotFound ||
		err == nil && len(found.Results) == 0 {
		return positionDocument{}, nil
	} else if err != nil {
		return positionDocument{}, err
	}
	return found.Results[0], nil
}

// batchPrefix returns the start of a request body, up to and including the command that writes the
// position. That command fails unless the document has the expected change vector. An empty change
// vector requires that the document does not exist, and nil matches any.
func (d *destination) batchPrefix(checkpoint load.Checkpoint, expected *string) []byte {
	p := positionDocument{Source: d.options.Source, Transform: d.options.Transform.Name, Term: checkpoint.Term, Batch: checkpoint.Number, Position: checkpoint.Position}
	p.Metadata.Collection = docpolicy.EtlCollection
	text, _ := json.Marshal(struct { // cannot fail for strings and numbers
		Type         string
		ID           string `json:"Id"`
		ChangeVector *string
		Document     positionDocument
	}{"PUT", d.positionID(), expected, p})
	return slices.Concat([]byte(`{"Commands":[`), text)
}

const batchSuffix = `]}`

// claim writes term into the position document on node, which fences previous owners: any batch
// that they still send to that node fails. It returns the position that was stored before.
func (d *destination) claim(ctx context.Context, node string, term uint64) (stored positionDocument, err error) {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	for range claimAttemptsMax {
		stored, err = d.readPosition(ctx, node)
		expected := &stored.Metadata.ChangeVector
		switch {
		case hasRemoteErrorType(err, "DocumentConflictException"):
			// The position was written on two nodes, and the database keeps conflicts. Overwrite it
			// unconditionally.
			expected = nil
		case err != nil:
			return stored, err
		case stored.Term > term:
			return stored, load.ErrFenced
		}
		err = d.postBatch(ctx, node, d.batchPrefix(load.Checkpoint{Term: term, Position: stored.Position}, expected), &commands{})
		if !hasRemoteErrorType(err, "ConcurrencyException") {
			break
		}
	}
	return stored, err
}

// conflictError returns the error for a position document that did not have the expected change
// vector. It is load.ErrFenced if a later term has claimed the document. Otherwise it wraps
// concurrencyErr, the server's response.
func (d *destination) conflictError(ctx context.Context, term uint64, concurrencyErr error) error {
	if stored, err := d.readPosition(ctx, d.node); err == nil && stored.Term > term {
		return load.ErrFenced
	}
	return fmt.Errorf("the document %s at the destination was changed by someone else: %w", d.positionID(), concurrencyErr)
}

// readFirstChangeVector returns the change vector of the first result in a bulk_docs response,
// without decoding the rest.
func readFirstChangeVector(response io.Reader) (string, error) {
	decoder := json.NewDecoder(io.LimitReader(response, responseBytesMax))
	for previous := json.Token(nil); ; {
		token, err := decoder.Token()
		if err != nil {
			return "", fmt.Errorf("reading the response of the destination: %w", err)
		}
		if previous == "Results" && token == json.Delim('[') {
			break
		}
		previous = token
	}
	var first struct {
		ChangeVector string `json:"@change-vector"`
	}
	if err := decoder.Decode(&first); err != nil || first.ChangeVector == "" {
		return "", errNotDatabaseServer
	}
	return first.ChangeVector, nil
}
