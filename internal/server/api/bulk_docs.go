package api

import (
	"fmt"
	"mime/multipart"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// bulkCommand is one entry of Commands: what it runs, and how its outcome is told, once it has one.
type bulkCommand struct {
	run    database.Command
	answer func(r *reply)
}

// bulk is what the entries of one batch share while they are read.
type bulk struct {
	h      *handler
	r      *request
	memory *bulkMemory

	completed map[string]*database.Put // by an id that the server completes: the last put of it, which later commands mean when they name it

	form     *multipart.Reader // behind the commands; nil when the body is JSON alone
	contents []*bundle.Content // of the attachments that are put, in the order of the form's parts
	uploads  *database.Uploads
}

// bulkKind is a type of command: its name, in any casing, and what reads such an entry.
type bulkKind struct {
	name   string
	decode func(b *bulk, v jsondoc.Value) (bulkCommand, error)
}

// bulkKinds are the types of commands that a batch can have.
func bulkKinds() []bulkKind {
	return []bulkKind{
		{"PUT", (*bulk).decodePut},
		{"DELETE", (*bulk).decodeDelete},
		{"ForceRevisionCreation", (*bulk).decodeSaveRevision},
		{"PATCH", (*bulk).decodePatch},
		{"BatchPATCH", (*bulk).decodeBatchPatch},
		{"JsonPatch", (*bulk).decodeJSONPatch},
		{"TimeSeries", (*bulk).decodeSeries},
		{"TimeSeriesWithIncrements", (*bulk).decodeSeries},
		{"TimeSeriesCopy", (*bulk).decodeSeriesCopy},
		{"AttachmentPUT", (*bulk).decodePutAttachment},
		{"AttachmentDELETE", (*bulk).decodeDeleteAttachment},
		{"AttachmentCOPY", (*bulk).decodeCopyAttachment},
		{"AttachmentMOVE", (*bulk).decodeMoveAttachment},
		{"Counters", (*bulk).decodeCounters},
	}
}

// postBulkDocs runs a batch of commands as one transaction: all of them, or none.
func (h *handler) postBulkDocs(r *request) error {
	memory, _ := bulkMemories.Get().(*bulkMemory)
	b := &bulk{h: h, r: r, memory: memory, completed: map[string]*database.Put{}, uploads: r.db.NewUploads()}
	defer b.uploads.Close()
	body, err := b.readBody()
	if err != nil {
		return err
	}
	mode, err := stringMember(body, "TransactionMode")
	if err != nil {
		return err
	}
	waiting, err := h.checkWaiting(r)
	if err != nil {
		return err
	}
	reads, hasRead, err := r.decodeReadSet(body)
	if err != nil {
		return err
	}
	if err := r.maySave(hasRead); err != nil {
		return err
	}
	switch {
	case mode == "" || mode == "SingleNode":
	case mode != "ClusterWide":
		return &invalidError{what: "property TransactionMode", value: mode, want: "SingleNode or ClusterWide"}
	case r.header[writeIDHeader] != nil:
		return &unsupportedError{what: "the header " + writeIDHeader + " in a cluster-wide transaction", hint: "use the parameter raft-request-id"}
	case hasRead:
		return &unsupportedError{what: "a ReadSet in a cluster-wide transaction", hint: "atomic guards check the documents that it writes"}
	default:
		if err := h.postClusterWide(r, body); err != nil {
			return err
		}
		return waiting.await(r, nil)
	}
	commands, err := b.decodeCommands(body)
	if err != nil {
		return err
	}
	if err := b.readContents(); err != nil {
		return err
	}
	if err := b.run(commands, reads, hasRead, &waiting); err != nil {
		return err
	}
	b.memory.release() // not after an error: somebody may still be at work for a client that has gone
	return nil
}

// run commits commands, waits for what the client has asked for, and answers.
func (b *bulk) run(commands []bulkCommand, reads database.ReadSet, hasRead bool, waiting *batchWait) error {
	r := b.r
	once, err := r.readOnce(func(kept *reply) { kept.batchResults(commands) })
	if err != nil {
		return err
	}
	batch := database.Batch{Reads: reads, Once: once, Commands: make([]database.Command, len(commands))}
	for i, c := range commands {
		batch.Commands[i] = c.run
	}
	if len(commands) > 0 || hasRead || once != nil {
		if err := b.h.executor.Do(r.http.Context(), r.db, &batch); err != nil {
			return err
		}
		collections := writtenIn(batch.Commands)
		if once != nil && once.Replayed {
			collections = nil
		}
		waiting.replicas.position = r.db.PositionOf(&batch)
		if err := waiting.await(r, collections); err != nil {
			return err
		}
	}
	r.status = http.StatusCreated
	if once != nil {
		return r.respondOnce(once)
	}
	r.batchResults(commands)
	return nil
}

func (r *reply) batchResults(commands []bulkCommand) {
	r.str(`{"Results":[`)
	for i, c := range commands {
		if i > 0 {
			r.str(`,`)
		}
		c.answer(r)
	}
	r.str(`]}`)
}

// decodeCommands reads the entries of Commands.
func (b *bulk) decodeCommands(body jsondoc.Value) ([]bulkCommand, error) {
	list, err := arrayMember(body, "Commands", "commands")
	if err != nil {
		return nil, err
	}
	commands := make([]bulkCommand, 0, list.Len())
	for item := range list.Items() {
		c, err := b.decodeCommand(item)
		if err != nil {
			return nil, fmt.Errorf("entry %d of Commands: %w", len(commands), err)
		}
		commands = append(commands, c)
	}
	return commands, nil
}

// decodeCommand reads one entry of "Commands".
func (b *bulk) decodeCommand(v jsondoc.Value) (bulkCommand, error) {
	if v.Kind() != jsondoc.Object {
		return bulkCommand{}, &invalidError{what: "a command", json: clip(string(v.Raw())), want: "a JSON object"}
	}
	typ, err := stringMember(v, "Type")
	if err != nil {
		return bulkCommand{}, err
	}
	for i := range b.h.bulkKinds {
		if strings.EqualFold(b.h.bulkKinds[i].name, typ) {
			return b.h.bulkKinds[i].decode(b, v)
		}
	}
	if strings.HasPrefix(strings.ToLower(typ), "compareexchange") {
		return bulkCommand{}, &invalidError{what: "property Type", value: typ, want: "TransactionMode ClusterWide for a batch with such a command"}
	}
	return bulkCommand{}, &invalidError{what: "property Type", value: typ, want: "one of " + b.h.bulkKindNames()}
}

// bulkKindNames lists the types of commands for an error.
func (h *handler) bulkKindNames() string {
	names := make([]string, len(h.bulkKinds))
	for i, k := range h.bulkKinds {
		names[i] = k.name
	}
	return strings.Join(names, ", ")
}
