package rookery

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// commands is a batch rendered as bulk_docs commands.
type commands struct {
	batch    *load.Batch
	text     []byte // JSON of all commands, each preceded by a comma
	list     []command
	contents []load.Attachment // attachments to send, in the order of their commands

	requiredLookups []string // IDs whose commands depend on the documents at the destination
	// optionalLookups lists the IDs whose commands depend on the destination only if the document
	// there has attachments, counters or time series, or is in another collection.
	optionalLookups []string
}

// command locates one command in commands.text. start is its offset there, and change is the index
// of its change in the batch. kind is its Type, such as PUT, and target its collection; a dry run
// shows both.
type command struct {
	kind, target string
	start        int
	change       int
}

// Steps describes each command for a dry run.
func (c *commands) Steps() []load.Step {
	steps := make([]load.Step, len(c.list))
	for i, cmd := range c.list {
		end := len(c.text)
		if i+1 < len(c.list) {
			end = c.list[i+1].start
		}
		steps[i] = load.Step{Action: cmd.kind, Target: cmd.target, Text: string(c.text[cmd.start+len(",") : end])}
	}
	return steps
}

// renderer writes the commands of a batch.
type renderer struct {
	*commands
	dest *destination
	// existing is the known state of the destination, updated as commands are written. It is nil if
	// nothing was looked up.
	existing existingDocuments
	// change is the index of the change that is being rendered.
	change int
}

// Render builds the commands of b without contacting the destination. Load renders them again if
// they depend on the documents there.
func (d *destination) Render(b *load.Batch) (load.Rendered, error) {
	c, err := d.render(b, nil)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// render builds the commands of b, given what is known of the destination's documents; existing may
// be nil. It sizes its buffer by allowing 96 bytes for the rest of each command.
func (d *destination) render(b *load.Batch, existing existingDocuments) (*commands, error) {
	size := 0
	for i := range b.Changes {
		for k := range b.Changes[i].Rows {
			size += len(b.Changes[i].Rows[k].Body.Text()) + len(b.Changes[i].ID) + 96
		}
	}
	r := renderer{
		commands: &commands{batch: b, text: make([]byte, 0, size), list: make([]command, 0, len(b.Changes))}, dest: d, existing: existing,
	}
	refused := &load.RefusedError{Changes: map[int]error{}}
	for r.change = range b.Changes {
		if err := r.renderChange(&b.Changes[r.change]); err != nil && fault.Of(err) == fault.Invalid {
			refused.Changes[r.change], refused.Err = err, err
		} else if err != nil {
			return nil, err
		}
		if len(r.text) > commandBytesMax && len(b.Changes) > 1 {
			return nil, &load.RefusedError{Err: errors.New("the commands of the batch are too large")}
		}
	}
	if refused.Err != nil {
		return nil, refused
	}
	return r.commands, nil
}

// renderChange writes the commands for one change. If the change replaces earlier versions, it
// first deletes all documents that were derived from the source document. It then writes each row,
// under the source's ID if the row stays in its collection, and otherwise under a derived ID, which
// is treated as not existing yet. If a replacing change has no row for the source's ID, that
// document is deleted. Changes to counters and time series come last.
func (r *renderer) renderChange(c *load.Change) error {
	id := c.ID + r.dest.options.Transform.DocumentIDPostfix
	if c.Replaces {
		for _, infix := range r.dest.ids.derivedInfixes {
			if len(id)+len(infix) < idBytesMax { // otherwise no derived ID can exist
				r.beginCommand("DELETE", strings.Trim(infix, "/"), id+infix)
				r.text = append(r.text, `,"IdPrefixed":true}`...)
			}
		}
	}
	keepsSourceID, derivedCounts := false, map[string]int{}
	for i := range c.Rows {
		var err error
		if row := &c.Rows[i]; strings.EqualFold(row.Target, c.Collection) {
			keepsSourceID, err = true, r.putUnderSourceID(id, c, row)
		} else {
			derivedCounts[fold(row.Target)]++
			err = r.put(derivedID(id, c, row.Target, derivedCounts[fold(row.Target)]), row.Target, row, &existingDocument{})
		}
		if err != nil {
			return err
		}
	}
	if c.Replaces && !keepsSourceID && r.dest.ids.mayKeepIDs() && idProblem(id) == "" {
		r.deleteUnderSourceID(id, c)
	}
	if len(c.Counters)+len(c.Series) == 0 || idProblem(id) != "" {
		return nil
	}
	r.requiredLookups = append(r.requiredLookups, id)
	existing := r.findExisting(id)
	// Skip the counters and time series if the destination does not have their document in this
	// collection: the script has filtered it out.
	if existing != nil && !(existing.exists && strings.EqualFold(existing.collection, c.Collection)) {
		return nil
	}
	return r.putCountersAndSeries(id, c.Collection, c.Counters, c.Series, existing)
}

// findExisting returns the destination's document with the given ID, or nil if the ID was not
// looked up.
func (r *renderer) findExisting(id string) *existingDocument {
	if r.existing == nil {
		return nil
	}
	return r.existing[fold(id)]
}

// beginCommand writes the start of a command, up to and including its ID.
func (r *renderer) beginCommand(kind, target, id string) {
	r.list = append(r.list, command{kind: kind, target: target, start: len(r.text), change: r.change})
	r.text = jsondoc.AppendString(append(append(append(r.text, `,{"Type":"`...), kind...), `","Id":`...), id)
}

// delete writes the command that deletes a document, and updates *existing, if given.
func (r *renderer) delete(id, collection string, existing *existingDocument) {
	r.beginCommand("DELETE", collection, id)
	if r.text = append(r.text, '}'); existing != nil {
		*existing = existingDocument{}
	}
}

// deleteUnderSourceID deletes the document that has the source's ID. It leaves a document in a
// collection outside the transform's targets, because that document belongs to another writer.
func (r *renderer) deleteUnderSourceID(id string, c *load.Change) {
	r.requiredLookups = append(r.requiredLookups, id)
	collection, existing := c.Collection, r.findExisting(id)
	if existing != nil && existing.exists {
		collection = existing.collection
	}
	if r.dest.ids.keepsIDsIn(collection) {
		r.delete(id, collection, existing)
	}
}

// putUnderSourceID writes the document that keeps the source's ID. It first deletes an existing
// document of another collection, and, if c replaces earlier versions, any stale attachments,
// counters and time series.
func (r *renderer) putUnderSourceID(id string, c *load.Change, row *load.Row) error {
	if len(row.Attachments)+len(row.Series) > 0 {
		r.requiredLookups = append(r.requiredLookups, id)
	} else {
		r.optionalLookups = append(r.optionalLookups, id)
	}
	existing := r.findExisting(id)
	if existing != nil && existing.exists && !strings.EqualFold(existing.collection, c.Collection) {
		r.delete(id, existing.collection, existing)
	}
	if existing != nil && c.Replaces {
		r.deleteStaleExtensions(id, c, row, existing)
	}
	return r.put(id, c.Collection, row, existing)
}

// put writes the commands for a document and its attachments, counters and time series, and updates
// *existing, if given.
func (r *renderer) put(id, collection string, row *load.Row, existing *existingDocument) error {
	if problem := idProblem(id); problem != "" {
		return &load.RefusedError{Err: fmt.Errorf("the ID %s at the destination %s", strconv.Quote(id[:min(len(id), 100)]), problem)}
	}
	r.beginCommand("PUT", collection, id)
	if r.text = append(appendDocument(append(r.text, `,"Document":`...), row.Body, collection), '}'); existing != nil {
		existing.exists, existing.collection = true, collection
	}
	r.putAttachments(id, collection, row.Attachments, existing)
	return r.putCountersAndSeries(id, collection, row.Counters, row.Series, existing)
}

// serverMetadata lists the metadata properties that describe a document in the source database.
// They are not copied.
var serverMetadata = []string{
	`"@collection"`, `"@id"`, `"@change-vector"`, `"@last-modified"`, `"@flags"`, `"@attachments"`, `"@counters"`, `"@timeseries"`,
}

// appendDocument appends body to dst. In the metadata, it omits the properties in serverMetadata,
// and sets the given collection.
func appendDocument(dst []byte, body jsondoc.Doc, collection string) []byte {
	text := body.Text()
	metadata, ok := body.Root().Field("@metadata")
	start, end := metadata.Span()
	if !ok {
		start, end = len(text)-1, len(text)-1
	}
	if dst = append(dst, text[:start]...); !ok && body.Root().Len() > 0 {
		dst = append(dst, ',')
	}
	if !ok {
		dst = append(dst, `"@metadata":`...)
	}
	dst = append(dst, '{')
	metadataStart := len(dst)
	if collection != noCollection {
		dst = jsondoc.AppendString(append(dst, `"@collection":`...), collection)
	}
	for i := 0; i < metadata.Len() && metadata.Kind() == jsondoc.Object; i++ {
		name, v := metadata.Entry(i)
		if slices.ContainsFunc(serverMetadata, func(reserved string) bool { return reserved == string(name.Raw()) }) {
			continue
		}
		if len(dst) > metadataStart {
			dst = append(dst, ',')
		}
		dst = v.AppendJSON(append(append(dst, name.Raw()...), ':'))
	}
	return append(append(dst, '}'), text[end:]...)
}
