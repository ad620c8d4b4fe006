package docapi

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/history"
)

// postRevertDocuments atomically reverts documents to the given revisions.
func (h *handler) postRevertDocuments(r *web.Request) error {
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	targets, ok := body.Field("IdToChangeVector")
	if !ok || targets.Kind() != jsondoc.Object || targets.Len() == 0 || targets.Len() > revertDocumentsMax {
		return &web.InvalidError{What: "property IdToChangeVector", Want: "an object that maps 1 to 1024 document IDs to change vectors"}
	}
	batch := database.Batch{}
	for id, vector := range targets.Fields() {
		if vector.Kind() != jsondoc.String {
			return web.FieldError(id, vector, "a change vector")
		}
		batch.Commands = append(batch.Commands, &database.Revert{ID: id, ChangeVector: vector.Str()})
	}
	if err := r.DB.Do(r.HTTP.Context(), &batch); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// revertProgress is the progress report and the final result of a point-in-time revert. Warnings is
// always empty.
type revertProgress struct {
	ScannedRevisions, ScannedDocuments, RevertedDocuments int64
	Warnings                                              map[string]string
}

func newRevertProgress(progress history.RevertProgress) revertProgress {
	return revertProgress{
		ScannedRevisions: progress.Revisions, ScannedDocuments: progress.Documents, RevertedDocuments: progress.Changed, Warnings: map[string]string{},
	}
}

// postRevert starts an operation that reverts a database, or some of its collections, to a point in
// time. The property WindowInSec sets how far before that time the scan of revisions continues.
// That margin is needed because revisions from other nodes are not stored in time order.
func (h *handler) postRevert(r *web.Request) error {
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	opts := history.RevertOptions{}
	if opts.To, err = dateField(body, "Time", time.Time{}); err != nil {
		return err
	}
	if opts.To.IsZero() {
		return &web.InvalidError{What: "property Time", Want: "a date such as 2024-01-02T03:04:05.0000000Z"}
	}
	seconds, err := web.IntField(body, "WindowInSec", int(revertWindowDefault/time.Second))
	if err != nil {
		return err
	}
	opts.Window = time.Duration(min(int64(seconds), revertWindowSecondsMax)) * time.Second
	if opts.Collections, err = web.StringsField(body, "Collections"); err != nil {
		return err
	}
	db := r.DB
	return h.env.StartOperation(r, "DatabaseRevert", "Revert to "+opts.To.UTC().Format(time.RFC3339), func(ctx context.Context, report func(any)) (any, error) {
		final, err := history.RevertTo(ctx, db, opts, func(d history.RevertProgress) { report(newRevertProgress(d)) })
		return newRevertProgress(final), err
	})
}

// removalProgress is the progress report and the final result of enforcing the revisions
// configuration. Warnings is always empty.
type removalProgress struct {
	ScannedDocuments, RemovedRevisions int64
	Warnings                           map[string]string
}

// postEnforceRevisions starts an operation that deletes revisions no longer retained by the
// configuration, in all collections or in the given ones. In a collection without a configuration,
// revisions that were created on request (ForceRevisionCreation) are deleted only if the property
// IncludeForceCreated is true.
func (h *handler) postEnforceRevisions(r *web.Request) error {
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	if f, ok := body.Field("ContinuationParameters"); ok && !f.IsNull() {
		return &web.UnsupportedError{What: "ContinuationParameters", Hint: "start again: what is already enforced is only scanned"}
	}
	var opts history.EnforceOptions
	if opts.DocumentsPerSecond, err = web.IntField(body, "MaxOpsPerSecond", 0); err != nil {
		return err
	}
	if opts.Collections, err = web.StringsField(body, "Collections"); err != nil {
		return err
	}
	if opts.IncludeForced, err = web.BoolField(body, "IncludeForceCreated"); err != nil {
		return err
	}
	newProgress := func(d history.RemoveProgress) any {
		return removalProgress{ScannedDocuments: d.Documents, RemovedRevisions: d.Revisions, Warnings: map[string]string{}}
	}
	db := r.DB
	return h.env.StartOperation(r, "EnforceRevisionConfiguration", "Enforce revisions configuration", func(ctx context.Context, report func(any)) (any, error) {
		final, err := history.Enforce(ctx, db, opts, func(d history.RemoveProgress) { report(newProgress(d)) })
		return newProgress(final), err
	})
}

// deleteRevisions deletes revisions of the documents listed in the body: all of them, those in a
// time range, or those with the given change vectors. It keeps those that were created on request only
// if the property RemoveForceCreatedRevisions is present and false.
func (h *handler) deleteRevisions(r *web.Request) error {
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	var filter revision.Filter
	if filter.ChangeVectors, err = web.StringsField(body, "RevisionsChangeVectors"); err != nil {
		return err
	}
	ids, err := web.StringsField(body, "DocumentIds")
	if err != nil {
		return err
	}
	if len(ids) == 0 || len(ids) > revertDocumentsMax {
		return &web.InvalidError{What: "property DocumentIds", Want: "1 to 1024 document IDs"}
	}
	if filter.From, err = dateField(body, "From", time.Time{}); err != nil {
		return err
	}
	if filter.To, err = dateField(body, "To", time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)); err != nil {
		return err
	}
	removesForced, err := web.BoolField(body, "RemoveForceCreatedRevisions")
	if err != nil {
		return err
	}
	if f, ok := body.Field("RemoveForceCreatedRevisions"); ok && !f.IsNull() {
		filter.KeepsForced = !removesForced
	}
	n, err := history.Delete(r.HTTP.Context(), r.DB, ids, filter)
	if err == nil {
		// This request may be a retry that wrote nothing, because an earlier attempt had already
		// deleted the revisions. The write concern must still wait for those deletions to be
		// replicated.
		err = r.DB.TrackCommitted(r.HTTP.Context())
	}
	if err != nil {
		return err
	}
	r.IntField(`{"TotalDeletes":`, n)
	r.Str(`}`)
	return nil
}

// dateField reads a date property. It returns fallback if the property is absent or empty.
func dateField(v jsondoc.Value, name string, fallback time.Time) (time.Time, error) {
	text, err := web.StringField(v, name)
	if err != nil || text == "" {
		return fallback, err
	}
	at, err := timestamp.ParseDate(text)
	if err != nil {
		return at, &web.InvalidError{What: "property " + name, Value: text, Want: "a date such as 2024-01-02T03:04:05.0000000Z"}
	}
	return at, nil
}
