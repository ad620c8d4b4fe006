package docapi

import (
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/jsonpatch"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

const mergePatchType = "application/merge-patch+json"

// patchDocument applies a script, a JSON Patch or a JSON Merge Patch to one document.
func (h *handler) patchDocument(r *web.Request) error {
	mediaType, _, _ := strings.Cut(web.FirstValue(r.Header["Content-Type"]), ";")
	isMerge := strings.EqualFold(strings.TrimSpace(mediaType), mergePatchType)
	// The official clients expect a document in every response with the status 200.
	missingIsNotFound := isMerge || r.FromOfficialClient()
	return runPatch(r, missingIsNotFound, func(body jsondoc.Value, p *patch.Request) error {
		if isMerge {
			p.Change.Operations = []jsonpatch.Operation{jsonpatch.Merge(body)}
			return nil
		}
		return h.readPatch(r, body, p)
	})
}

// patchWithOperations applies the JSON Patch in the body to one document. A missing document gets the
// status 200, because the official clients read the result of this operation only from such a response.
func (h *handler) patchWithOperations(r *web.Request) error {
	return runPatch(r, false, func(body jsondoc.Value, p *patch.Request) error { return readJSONPatch(body, &p.Change) })
}

// runPatch applies the patch that decode reads from the body to one document. With test=true it only
// reports what the patch would do. missingIsNotFound selects the status 404 for a missing document.
func runPatch(r *web.Request, missingIsNotFound bool, decode func(jsondoc.Value, *patch.Request) error) error {
	id, err := requiredID(r)
	if err != nil {
		return err
	}
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	cmd := database.Patch{In: patch.Request{ID: id, Expected: readPrecondition(r), Show: patch.Show{Modified: true}}}
	if err := decode(body, &cmd.In); err != nil {
		return err
	}
	if cmd.In.SkipMismatch, err = r.BoolParam("skipPatchIfChangeVectorMismatch"); err != nil {
		return err
	}
	debug, err := r.BoolParam("debug")
	if err != nil {
		return err
	}
	dryRun, err := r.BoolParam("test")
	if err != nil {
		return err
	}
	respond := func(resp *web.Response) {
		if missingIsNotFound && cmd.Out.Status == patch.DocumentDoesNotExist {
			resp.Status = http.StatusNotFound
		}
		resp.Str(`{"Status":`)
		render.PatchResponse(resp, &cmd.Out, debug || dryRun)
	}
	idempotency, err := readIdempotency(r, respond)
	switch {
	case err != nil:
	case dryRun:
		cmd.In.Show.Original = true
		err = r.DB.DryRunPatch(r.HTTP.Context(), &cmd)
	case idempotency != nil:
		if err := r.DB.Do(r.HTTP.Context(), &database.Batch{Commands: []database.Command{&cmd}, Idempotency: idempotency}); err != nil {
			return err
		}
		return respondWithReceipt(r, idempotency)
	default:
		err = r.DB.Do(r.HTTP.Context(), &cmd)
	}
	if err != nil {
		return err
	}
	respond(r.Response)
	return nil
}

// readPatch reads a patch from v, a request body or a batch command, into p. The patch is either
// the script in the property Patch, with an optional script PatchIfMissing for a document that does
// not exist, or else a JSON Patch. For a script, readPatch also sets p.Values, through which the
// script reads compare-exchange values.
func (h *handler) readPatch(r *web.Request, v jsondoc.Value, p *patch.Request) (err error) {
	if p.Change, err = scriptField(v, "Patch"); err != nil {
		return err
	}
	if f, ok := v.Field("JsonPatch"); ok && p.Change.Script == "" {
		return readJSONPatch(f, &p.Change)
	}
	if p.Change.Script == "" {
		return &web.InvalidError{What: "property Patch", Want: `an object with a "Script"`}
	}
	p.IfMissing, err = scriptField(v, "PatchIfMissing")
	p.Values = h.executor.Values(r.DB)
	return err
}

// readJSONPatch reads {"Operations":[…]}, a list of RFC 6902 operations.
func readJSONPatch(v jsondoc.Value, c *patch.Change) (err error) {
	f, ok := v.Field("Operations")
	if !ok {
		return web.FieldError("JsonPatch", v, `an object with "Operations"`)
	}
	c.Operations, err = jsonpatch.Parse(f)
	return err
}

// scriptField reads a property of the form {"Script":…,"Values":{…}}, where Values holds the
// arguments of the script. It returns the zero value if the property is absent or null.
func scriptField(v jsondoc.Value, name string) (change patch.Change, err error) {
	field, ok := v.Field(name)
	switch {
	case !ok || field.IsNull():
		return change, nil
	case field.Kind() != jsondoc.Object:
		return change, web.FieldError(name, field, `an object with a "Script"`)
	}
	if change.Script, err = web.StringField(field, "Script"); err != nil {
		return change, err
	}
	values, ok := field.Field("Values")
	switch {
	case !ok || values.IsNull() || values.Kind() == jsondoc.Object && values.Len() == 0:
		return change, nil
	case values.Kind() != jsondoc.Object:
		return change, web.FieldError("Values", values, "a JSON object")
	}
	change.Args = values.Doc()
	return change, nil
}

// decodeJSONPatch decodes a JsonPatch command of a batch.
func (b *bulkRequest) decodeJSONPatch(v jsondoc.Value) (bulkCommand, error) {
	c, err := newPatchCommand(v)
	if err != nil {
		return bulkCommand{}, err
	}
	f, ok := v.Field("JsonPatch")
	if !ok {
		return bulkCommand{}, &web.InvalidError{What: "property JsonPatch", Want: `an object with "Operations"`}
	}
	return bulkCommand{c, func(r *web.Response) { b.writePatchResult(r, "JsonPatch", c) }}, readJSONPatch(f, &c.In.Change)
}

// decodePatch decodes a PATCH command of a batch. Its optional property CreateIfMissing is a
// document that is stored, without running the script, if the ID does not exist.
func (b *bulkRequest) decodePatch(v jsondoc.Value) (bulkCommand, error) {
	c, err := newPatchCommand(v)
	if err == nil {
		err = b.h.readPatch(b.r, v, &c.In)
	}
	if err != nil {
		return bulkCommand{}, err
	}
	if f, ok := v.Field("CreateIfMissing"); ok && !f.IsNull() {
		if f.Kind() != jsondoc.Object {
			return bulkCommand{}, web.FieldError("CreateIfMissing", f, "a JSON object or null")
		}
		c.In.Create = f.Doc()
	}
	return bulkCommand{c, func(r *web.Response) { b.writePatchResult(r, "PATCH", c) }}, nil
}

// newPatchCommand returns a patch command with the properties that all single-document patches
// share: Id, ChangeVector and ReturnDocument.
func newPatchCommand(v jsondoc.Value) (*database.Patch, error) {
	id, err := web.StringField(v, "Id")
	if err != nil {
		return nil, err
	}
	if id == "" {
		return nil, &web.InvalidError{What: "property Id of a patch", Want: "the document ID"}
	}
	c := &database.Patch{In: patch.Request{ID: id}}
	if c.In.Expected, err = preconditionField(v); err != nil {
		return nil, err
	}
	c.In.Show.Modified, err = web.BoolField(v, "ReturnDocument")
	return c, err
}

// decodeBatchPatch decodes a BatchPATCH, which runs one script on many documents.
func (b *bulkRequest) decodeBatchPatch(v jsondoc.Value) (bulkCommand, error) {
	var shared patch.Request
	if err := b.h.readPatch(b.r, v, &shared); err != nil {
		return bulkCommand{}, err
	}
	list, err := web.ArrayField(v, "Ids", `objects with an "Id"`)
	if err != nil {
		return bulkCommand{}, err
	}
	batch := &database.Batch{Commands: make([]database.Command, 0, list.Len())}
	for item := range list.Items() {
		if item.Kind() != jsondoc.Object {
			return bulkCommand{}, web.FieldError("Ids", item, `objects with an "Id"`)
		}
		c, err := newPatchCommand(item)
		if err != nil {
			return bulkCommand{}, err
		}
		c.In.Change, c.In.IfMissing, c.In.Values = shared.Change, shared.IfMissing, shared.Values
		batch.Commands = append(batch.Commands, c)
	}
	return bulkCommand{batch, func(r *web.Response) { r.Str(`{"Type":"BatchPATCH"}`) }}, nil
}

// writePatchResult writes the result of a PATCH or a JsonPatch. For official clients it omits a null
// ModifiedDocument, because the Java client casts that property to an object if it is present.
func (b *bulkRequest) writePatchResult(r *web.Response, typ string, c *database.Patch) {
	r.Str(`{"Type":`)
	r.Quote(typ)
	r.Str(`,"Id":`)
	r.Quote(c.Out.ID)
	r.Str(`,"PatchStatus":`)
	render.PatchOutcome(r, &c.Out, false)
	if len(c.Out.Modified) > 0 || !b.r.FromOfficialClient() {
		r.Str(`,"ModifiedDocument":`)
		r.RawOrNull(c.Out.Modified)
	}
	r.Str(`}`)
}
