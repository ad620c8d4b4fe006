package api

import (
	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/jsonpatch"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/patch"
)

// patchDocument runs a script on one document, or tells what it would do.
func (h *handler) patchDocument(r *request) error {
	id, err := r.needID()
	if err != nil {
		return err
	}
	body, err := r.readObject()
	if err != nil {
		return err
	}
	c := database.Patch{In: patch.Request{ID: id, Expected: r.expected(), Show: patch.Show{Modified: true}}}
	if err := h.readPatch(r, body, &c.In); err != nil {
		return err
	}
	if c.In.SkipMismatch, err = r.boolParam("skipPatchIfChangeVectorMismatch"); err != nil {
		return err
	}
	debug, err := r.boolParam("debug")
	if err != nil {
		return err
	}
	test, err := r.boolParam("test")
	if err != nil {
		return err
	}
	respond := func(to *reply) {
		to.str(`{"Status":`)
		to.patched(&c.Out, debug || test)
	}
	once, err := r.readOnce(respond)
	switch {
	case err != nil:
	case test:
		c.In.Show.Original = true
		err = r.db.Test(r.http.Context(), &c)
	case once != nil:
		if err := r.db.Do(r.http.Context(), &database.Batch{Commands: []database.Command{&c}, Once: once}); err != nil {
			return err
		}
		return r.respondOnce(once)
	default:
		err = r.db.Do(r.http.Context(), &c)
	}
	if err != nil {
		return err
	}
	respond(r.reply)
	return nil
}

// patched appends the status and all that is told of one document, and ends the object.
func (r *reply) patched(out *patch.Outcome, debug bool) {
	r.patchOutcome(out, debug)
	r.str(`,"OriginalDocument":`)
	r.rawOrNull(out.Original)
	r.str(`}`)
}

// readPatch reads what a body or command says of scripts.
func (h *handler) readPatch(r *request, v jsondoc.Value, p *patch.Request) (err error) {
	if p.Change, err = changeMember(v, "Patch"); err != nil {
		return err
	}
	if f, ok := v.Field("JsonPatch"); ok && p.Change.Script == "" {
		return readJSONPatch(f, &p.Change)
	}
	if p.Change.Script == "" {
		return &invalidError{what: "property Patch", want: `an object with a "Script"`}
	}
	p.IfMissing, err = changeMember(v, "PatchIfMissing")
	p.Values = h.executor.Values(r.db)
	return err
}

// readJSONPatch reads {"Operations":[…]}, operations of RFC 6902.
func readJSONPatch(v jsondoc.Value, c *patch.Change) (err error) {
	f, ok := v.Field("Operations")
	if !ok {
		return memberError("JsonPatch", v, `an object with "Operations"`)
	}
	c.Operations, err = jsonpatch.Parse(f)
	return err
}

// changeMember reads {"Script":…,"Values":{…}}; the zero value when it was not sent.
func changeMember(v jsondoc.Value, name string) (c patch.Change, err error) {
	f, ok := v.Field(name)
	switch {
	case !ok || f.IsNull():
		return c, nil
	case f.Kind() != jsondoc.Object:
		return c, memberError(name, f, `an object with a "Script"`)
	}
	if c.Script, err = stringMember(f, "Script"); err != nil {
		return c, err
	}
	values, ok := f.Field("Values")
	switch {
	case !ok || values.IsNull() || values.Kind() == jsondoc.Object && values.Len() == 0:
		return c, nil
	case values.Kind() != jsondoc.Object:
		return c, memberError("Values", values, "a JSON object")
	}
	c.Args = values.Doc()
	return c, nil
}

// decodeJSONPatch reads a JsonPatch of a batch.
func (*bulk) decodeJSONPatch(v jsondoc.Value) (bulkCommand, error) {
	c, err := patchCommand(v)
	if err != nil {
		return bulkCommand{}, err
	}
	f, ok := v.Field("JsonPatch")
	if !ok {
		return bulkCommand{}, &invalidError{what: "property JsonPatch", want: `an object with "Operations"`}
	}
	return bulkCommand{c, func(r *reply) { r.patchResult("JsonPatch", c) }}, readJSONPatch(f, &c.In.Change)
}

// decodePatch reads a PATCH of a batch.
func (b *bulk) decodePatch(v jsondoc.Value) (bulkCommand, error) {
	c, err := patchCommand(v)
	if err == nil {
		err = b.h.readPatch(b.r, v, &c.In)
	}
	if err != nil {
		return bulkCommand{}, err
	}
	if f, ok := v.Field("CreateIfMissing"); ok && !f.IsNull() {
		if f.Kind() != jsondoc.Object {
			return bulkCommand{}, memberError("CreateIfMissing", f, "a JSON object or null")
		}
		c.In.Create = f.Doc()
	}
	return bulkCommand{c, func(r *reply) { r.patchResult("PATCH", c) }}, nil
}

// patchCommand reads what all patches of one document have.
func patchCommand(v jsondoc.Value) (*database.Patch, error) {
	id, err := stringMember(v, "Id")
	if err != nil {
		return nil, err
	}
	if id == "" {
		return nil, &invalidError{what: "property Id of a patch", want: "the document ID"}
	}
	c := &database.Patch{In: patch.Request{ID: id}}
	if c.In.Expected, err = expectedMember(v); err != nil {
		return nil, err
	}
	c.In.Show.Modified, err = boolMember(v, "ReturnDocument")
	return c, err
}

// decodeBatchPatch reads a BatchPATCH: one script for many documents.
func (b *bulk) decodeBatchPatch(v jsondoc.Value) (bulkCommand, error) {
	var all patch.Request
	if err := b.h.readPatch(b.r, v, &all); err != nil {
		return bulkCommand{}, err
	}
	list, err := arrayMember(v, "Ids", `objects with an "Id"`)
	if err != nil {
		return bulkCommand{}, err
	}
	batch := &database.Batch{Commands: make([]database.Command, 0, list.Len())}
	for item := range list.Items() {
		if item.Kind() != jsondoc.Object {
			return bulkCommand{}, memberError("Ids", item, `objects with an "Id"`)
		}
		c, err := patchCommand(item)
		if err != nil {
			return bulkCommand{}, err
		}
		c.In.Change, c.In.IfMissing, c.In.Values = all.Change, all.IfMissing, all.Values
		batch.Commands = append(batch.Commands, c)
	}
	return bulkCommand{batch, func(r *reply) { r.str(`{"Type":"BatchPATCH"}`) }}, nil
}

func (r *reply) patchResult(typ string, c *database.Patch) {
	r.str(`{"Type":`)
	r.quote(typ)
	r.str(`,"Id":`)
	r.quote(c.Out.ID)
	r.str(`,"PatchStatus":`)
	r.patchOutcome(&c.Out, false)
	r.str(`}`)
}

// patchOutcome appends the status and the members behind it that all answers to patches have.
func (r *reply) patchOutcome(out *patch.Outcome, debug bool) {
	r.quote(string(out.Status))
	if out.ChangeVector != "" {
		r.str(`,"ChangeVector":`)
		r.quote(out.ChangeVector)
		r.str(`,"LastModified":"`)
		r.body = instant.Append(r.body, out.LastModified)
		r.str(`","Collection":`)
		r.quote(out.Collection)
	} else {
		r.str(`,"ChangeVector":null,"LastModified":null,"Collection":null`)
	}
	r.str(`,"ModifiedDocument":`)
	r.rawOrNull(out.Modified)
	r.str(`,"Debug":`)
	if !debug {
		r.str(`null`)
		return
	}
	r.str(`{"Info":[`)
	for i, line := range out.Output {
		if i > 0 {
			r.str(`,`)
		}
		r.quote(line)
	}
	r.str(`],"Actions":[`)
	for i, a := range out.Actions {
		if i > 0 {
			r.str(`,`)
		}
		r.action(a)
	}
	r.str(`]}`)
}

func (r *reply) action(a patch.Action) {
	r.str(`{"Name":`)
	r.quote(a.Name)
	r.str(`,"Arguments":[`)
	for i, arg := range a.Args {
		if i > 0 {
			r.str(`,`)
		}
		if arg == nil {
			r.str(`null`)
		} else {
			r.raw(arg.Text())
		}
	}
	r.str(`]}`)
}

func (r *reply) rawOrNull(text []byte) {
	if text == nil {
		r.str(`null`)
		return
	}
	r.raw(text)
}
