package docapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsonerror"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/schemaaudit"
)

func (h *handler) getSchemaValidation(r *web.Request) error {
	record, ok := h.server.Cluster().State().Database(r.DBName)
	if !ok {
		return &state.DatabaseMissingError{Name: r.DBName}
	}
	text, err := validation.NormalizeConfiguration(record.ActiveField(state.SchemaValidationProperty))
	r.Raw(text)
	return err
}

func (h *handler) postSchemaValidation(r *web.Request) error {
	text, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	prepared, err := h.server.Schemas().Prepare(r.HTTP.Context(), text, r.DB.Store().Config().Schemas)
	if err != nil {
		return err
	}
	defer prepared.Close()
	return h.env.WithRecordEtag(r, func(expected uint64) error {
		return h.putRecordFieldIfMatch(r, state.SchemaValidationProperty, text, expected, validation.Warnings(text)...)
	})
}

func (h *handler) postSchemaAudit(r *web.Request) error {
	options, err := readAuditOptions(r)
	if err != nil {
		return err
	}
	db := r.DB
	return h.env.StartOperation(r, "ValidateSchema", "Validate "+options.Collection, func(ctx context.Context, report func(any)) (any, error) {
		return schemaaudit.Run(ctx, db, options, func(progress schemaaudit.Result) { report(progress) })
	})
}

func readAuditOptions(r *web.Request) (o schemaaudit.Options, err error) {
	text, err := r.ReadRawObject()
	if err != nil {
		return o, err
	}
	body := struct {
		SchemaDefinition, Collection      string
		MaxErrorMessages                  int
		MaxDocumentsToValidate, StartEtag int64
	}{MaxErrorMessages: schemaaudit.ErrorsDefault, MaxDocumentsToValidate: math.MaxInt64}
	if err := json.Unmarshal(text, &body); err != nil {
		return o, fault.Errorf(fault.Invalid, "the request body: %s", jsonerror.Describe(err))
	}
	o = schemaaudit.Options{
		Collection:   body.Collection,
		StartEtag:    body.StartEtag,
		DocumentsMax: body.MaxDocumentsToValidate,
		ErrorsMax:    body.MaxErrorMessages,
	}
	switch {
	case o.Collection == "":
		err = &web.InvalidError{What: "property Collection", Want: "the name of a collection"}
	case o.ErrorsMax < 0 || o.ErrorsMax > schemaaudit.ErrorsMax:
		err = fault.Errorf(fault.Invalid, "MaxErrorMessages must be from 0 to %d", schemaaudit.ErrorsMax)
	case o.DocumentsMax < 1 || o.StartEtag < 0:
		err = fault.Errorf(fault.Invalid, "MaxDocumentsToValidate must be positive, and StartEtag must not be negative")
	case body.SchemaDefinition != "":
		o.Schema, err = validation.Compile(r.HTTP.Context(), body.SchemaDefinition)
	default:
		if o.Schema = r.DB.Store().Schema(o.Collection); o.Schema == nil {
			err = &web.InvalidError{What: "property SchemaDefinition", Want: fmt.Sprintf("a schema, because none is enabled for %q", o.Collection)}
		}
	}
	return o, err
}

// WriteSchemaViolations adds the details of err to an error response, if a schema has caused it.
func WriteSchemaViolations(r *web.Request, err error) {
	if invalid, ok := errors.AsType[*validation.Error](err); ok {
		r.Str(`,"Id":`)
		r.Quote(invalid.ID)
		r.Str(`,"Collection":`)
		r.Quote(invalid.Collection)
		r.Str(`,"Violations":`)
		r.Raw(state.MustMarshal(invalid.Report.Violations))
		r.Str(`,"HasMoreViolations":`)
		r.Bool(invalid.Report.HasMore)
	}
}
