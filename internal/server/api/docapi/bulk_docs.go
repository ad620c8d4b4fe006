package docapi

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// bulkCommand is a decoded entry of a batch's Commands: the database command, and a function that
// writes its result after it has run.
type bulkCommand struct {
	cmd         database.Command
	writeResult func(r *web.Response) // nil for deletes and counters; see writeBatchResults
}

// bulkCommands holds the fields of each bulkCommand in two lists, so that a database.Batch can use the
// first without a copy.
type bulkCommands struct {
	list          []database.Command
	resultWriters []func(r *web.Response)
}

// bulkRequest holds the state of one bulk_docs request while its commands are decoded and run.
type bulkRequest struct {
	h       *handler
	r       *web.Request
	buffers *bulkBuffers

	// generatedPuts maps an ID that the server may complete, such as "users/", to the last put with
	// that ID. A later AttachmentPUT that uses the same ID refers to that put's document.
	generatedPuts map[string]*database.Put

	// reads is the property ReadSet, with the documents of all BatchTrackChanges commands.
	reads database.ReadSet

	form *web.MultipartReader // positioned after the commands; nil if the body is plain JSON
	// where readContents stores the content of each AttachmentPUT, in the order of the form's parts
	contents []*bundle.Content
	// uploads writes the attachment contents to the database before the commands that attach them
	// run.
	uploads *database.Uploads
}

// bulkKind is a type of batch command, with its case-insensitive name and its decoder.
type bulkKind struct {
	name   string
	decode func(b *bulkRequest, v jsondoc.Value) (bulkCommand, error)
}

// newBulkKinds returns the types of commands that a batch can contain.
func newBulkKinds() []bulkKind {
	return []bulkKind{
		{"PUT", (*bulkRequest).decodePut},
		{"DELETE", (*bulkRequest).decodeDelete},
		{"ForceRevisionCreation", (*bulkRequest).decodeSaveRevision},
		{"PATCH", (*bulkRequest).decodePatch},
		{"BatchPATCH", (*bulkRequest).decodeBatchPatch},
		{"JsonPatch", (*bulkRequest).decodeJSONPatch},
		{"TimeSeries", (*bulkRequest).decodeSeries},
		{"TimeSeriesWithIncrements", (*bulkRequest).decodeSeries},
		{"TimeSeriesCopy", (*bulkRequest).decodeSeriesCopy},
		{"AttachmentPUT", (*bulkRequest).decodePutAttachment},
		{"AttachmentDELETE", (*bulkRequest).decodeDeleteAttachment},
		{"AttachmentCOPY", (*bulkRequest).decodeCopyAttachment},
		{"AttachmentMOVE", (*bulkRequest).decodeMoveAttachment},
		{"Counters", (*bulkRequest).decodeCounters},
		{"BatchTrackChanges", (*bulkRequest).decodeTrackedReads},
	}
}

// postBulkDocs runs a batch of commands atomically, in one transaction on this node. If the body
// has the TransactionMode ClusterWide, it passes the batch to postClusterWide instead.
func (h *handler) postBulkDocs(r *web.Request) error {
	buffers, _ := bulkBufferPool.Get().(*bulkBuffers)
	b := &bulkRequest{h: h, r: r, buffers: buffers, generatedPuts: map[string]*database.Put{}, uploads: r.DB.NewUploads()}
	defer b.uploads.Close()
	body, err := b.readBody()
	if err != nil {
		return err
	}
	if err := b.reserveCommands(body); err != nil {
		return err
	}
	mode, err := web.StringField(body, "TransactionMode")
	if err != nil {
		return err
	}
	wait, err := h.readBatchWait(r)
	if err != nil {
		return err
	}
	readSet, hasReadSet, err := decodeReadSet(r, body)
	if err != nil {
		return err
	}
	if err := checkSnapshotWrite(r, hasReadSet); err != nil {
		return err
	}
	switch {
	case mode == "" || mode == "SingleNode":
	case mode != "ClusterWide":
		return &web.InvalidError{What: "property TransactionMode", Value: mode, Want: "SingleNode or ClusterWide"}
	case r.Header[web.WriteIDHeader] != nil:
		return &web.UnsupportedError{
			What: "the header " + web.WriteIDHeader + " in a cluster-wide transaction", Hint: "use the parameter raft-request-id",
		}
	case hasReadSet:
		return &web.UnsupportedError{
			What: "a ReadSet in a cluster-wide transaction", Hint: "atomic guards check the documents that it writes",
		}
	default:
		if err := h.postClusterWide(r, body); err != nil {
			return err
		}
		return wait.await(r, nil)
	}
	b.reads = readSet
	commands, err := b.decodeCommands(body)
	if err != nil {
		return err
	}
	if buffers.isLarge() {
		b.buffers = nil // The body is garbage now, unless a command refers to it.
	}
	if err := b.readContents(); err != nil {
		return err
	}
	if err := b.run(commands, hasReadSet, &wait); err != nil {
		return err
	}
	// Release the buffers only on success. After an error, such as a client disconnect, the write
	// may still be using them.
	if b.buffers != nil {
		b.buffers.release()
	}
	return nil
}

// run commits commands, waits for the replicas and indexes that the client requested, and writes
// the response. A batch with no commands, no read set and no write ID skips the commit and the
// wait.
//
// If the request has a write ID, the response is stored in a receipt and sent from there. For a
// retry, the commands do not run again, so the collections that they wrote are unknown, and run
// waits as if they had written to all collections.
func (b *bulkRequest) run(commands bulkCommands, hasReadSet bool, wait *batchWait) error {
	r := b.r
	idempotency, err := readIdempotency(r, func(stored *web.Response) {
		_ = writeBatchResults(stored, commands) // Only sending can fail.
	})
	if err != nil {
		return err
	}
	batch := database.Batch{Reads: b.reads, Idempotency: idempotency, Commands: commands.list}
	if err := reserveResults(r, batch.Commands, true); err != nil {
		return err
	}
	if len(commands.list) > 0 || hasReadSet || idempotency != nil {
		if err := b.h.executor.Do(r.HTTP.Context(), r.DB, &batch); err != nil {
			return err
		}
		collections := writtenCollections(batch.Commands)
		if idempotency != nil && idempotency.Replayed {
			collections = nil
		}
		wait.replicas.position = r.DB.BatchPosition(&batch)
		if err := wait.await(r, collections); err != nil {
			return err
		}
	}
	r.Status = http.StatusCreated
	if idempotency != nil {
		return respondWithReceipt(r, idempotency)
	}
	return writeBatchResults(r.Response, commands)
}

func writeBatchResults(r *web.Response, commands bulkCommands) error {
	r.Str(`{"Results":[`)
	for i, c := range commands.list {
		if i > 0 {
			r.Str(`,`)
		}
		switch cmd := c.(type) {
		case *database.Delete: // A batch can have millions, so they have no closures.
			writeDeleteResult(r, cmd.ID, cmd.Out.Existed, cmd.Out.ChangeVector)
		case *database.ChangeCounters:
			if err := writeCountersResult(r, cmd); err != nil {
				return err
			}
		default:
			commands.resultWriters[i](r)
		}
		if len(commands.list) > keptDocumentsMax {
			if err := r.FlushResultsIfFull(); err != nil {
				return err
			}
		}
	}
	r.Str(`]}`)
	return nil
}

// reserveCommands reserves all that decoding the parsed body allocates: the commands, and the copies of
// their documents. It does so in one call, so that their sum is checked against the free memory.
func (b *bulkRequest) reserveCommands(body jsondoc.Value) error {
	bodyBytes := int64(len(b.buffers.body))
	b.r.KeepOnly(bodyBytes)
	minBytes, maxBytes := commandsBytes(body)
	return b.r.ReserveEstimate(bodyBytes+minBytes, bodyBytes+maxBytes)
}

// commandsBytes estimates the memory of a batch's commands and results, apart from its documents.
func commandsBytes(body jsondoc.Value) (minBytes, maxBytes int64) {
	list, _ := body.Field("Commands")
	for command := range list.Items() {
		count, listBytes := int64(1), int64(0)
		if size := int64(len(command.Raw())); size > commandBytes {
			document, _ := command.Field("Document")
			ids, _ := command.Field("Ids")
			count += int64(ids.Len())
			listBytes = size - int64(len(document.Raw()))
		}
		maxBytes += count*commandBytes + commandTextFactor*listBytes
		switch kind, _ := command.Field("Type"); string(kind.Raw()) {
		case `"DELETE"`:
			minBytes += deleteBytesMin
		case `"Counters"`: // Its operations take the place of the documents in the reservation for the body.
			minBytes += commandBytesMin
		default:
			minBytes += count*commandBytesMin + listBytes
		}
	}
	return minBytes, maxBytes
}

// decodeCommands decodes the entries of the property Commands.
func (b *bulkRequest) decodeCommands(body jsondoc.Value) (bulkCommands, error) {
	list, err := web.ArrayField(body, "Commands", "commands")
	if err != nil {
		return bulkCommands{}, err
	}
	commands := bulkCommands{
		list:          make([]database.Command, 0, list.Len()),
		resultWriters: make([]func(*web.Response), 0, list.Len()),
	}
	for item := range list.Items() {
		c, err := b.decodeCommand(item)
		if err != nil {
			return bulkCommands{}, fmt.Errorf("entry %d of Commands: %w", len(commands.list), err)
		}
		commands.list = append(commands.list, c.cmd)
		commands.resultWriters = append(commands.resultWriters, c.writeResult)
	}
	return commands, nil
}

// decodeCommand decodes one entry of Commands.
func (b *bulkRequest) decodeCommand(v jsondoc.Value) (bulkCommand, error) {
	if v.Kind() != jsondoc.Object {
		return bulkCommand{}, &web.InvalidError{What: "a command", JSON: web.Truncate(string(v.Raw())), Want: "a JSON object"}
	}
	typ, err := web.StringField(v, "Type")
	if err != nil {
		return bulkCommand{}, err
	}
	for i := range b.h.bulkKinds {
		if strings.EqualFold(b.h.bulkKinds[i].name, typ) {
			return b.h.bulkKinds[i].decode(b, v)
		}
	}
	if strings.HasPrefix(unicode15.ToLower(typ), "compareexchange") {
		return bulkCommand{}, &web.InvalidError{
			What: "property Type", Value: typ, Want: "TransactionMode ClusterWide for a batch with such a command",
		}
	}
	return bulkCommand{}, &web.InvalidError{What: "property Type", Value: typ, Want: "one of " + b.h.bulkKindNames()}
}

// bulkKindNames lists the command types for an error message.
func (h *handler) bulkKindNames() string {
	names := make([]string, len(h.bulkKinds))
	for i, k := range h.bulkKinds {
		names[i] = k.name
	}
	return strings.Join(names, ", ")
}
