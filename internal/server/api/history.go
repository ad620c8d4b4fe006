package api

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/tasks/history"
)

// postRevertDocuments brings documents to states that revisions keep, all or none.
func (h *handler) postRevertDocuments(r *request) error {
	body, err := r.readObject()
	if err != nil {
		return err
	}
	states, ok := body.Field("IdToChangeVector")
	if !ok || states.Kind() != jsondoc.Object || states.Len() == 0 || states.Len() > revertedMax {
		return &invalidError{what: "property IdToChangeVector", want: "an object that maps 1 to 1024 document IDs to change vectors"}
	}
	batch := database.Batch{}
	for id, vector := range states.Fields() {
		if vector.Kind() != jsondoc.String {
			return memberError(id, vector, "a change vector")
		}
		batch.Commands = append(batch.Commands, &database.Revert{ID: id, ChangeVector: vector.Str()})
	}
	if err := r.db.Do(r.http.Context(), &batch); err != nil {
		return err
	}
	r.noContent()
	return nil
}

// revertProgress is what is told of a database on its way back, and when it is there.
type revertProgress struct {
	ScannedRevisions, ScannedDocuments, RevertedDocuments int64
	Warnings                                              map[string]string
}

func progressOfRevert(d history.Reverted) revertProgress {
	return revertProgress{ScannedRevisions: d.Revisions, ScannedDocuments: d.Documents, RevertedDocuments: d.Changed, Warnings: map[string]string{}}
}

// postRevert begins to bring a database, or some of its collections, to a point in time.
func (h *handler) postRevert(r *request) error {
	body, err := r.readObject()
	if err != nil {
		return err
	}
	in := history.Revert{}
	if in.To, err = dateMember(body, "Time", time.Time{}); err != nil {
		return err
	}
	if in.To.IsZero() {
		return &invalidError{what: "property Time", want: "a date such as 2024-01-02T03:04:05.0000000Z"}
	}
	seconds, err := wholeMember(body, "WindowInSec", int(revertWindow/time.Second))
	if err != nil {
		return err
	}
	in.Window = time.Duration(min(int64(seconds), windowSecondsMax)) * time.Second
	if in.Collections, err = stringsMember(body, "Collections"); err != nil {
		return err
	}
	db := r.db
	return h.startOnDatabase(r, "DatabaseRevert", "Revert to "+in.To.UTC().Format(time.RFC3339), func(ctx context.Context, report func(any)) (any, error) {
		done, err := history.RevertTo(ctx, db, in, func(d history.Reverted) { report(progressOfRevert(d)) })
		return progressOfRevert(done), err
	})
}

// removalProgress is what is told of revisions that go.
type removalProgress struct {
	ScannedDocuments, RemovedRevisions int64
	Warnings                           map[string]string
}

// postEnforceRevisions begins to remove all revisions that the configuration does not keep, or those of some collections.
func (h *handler) postEnforceRevisions(r *request) error {
	body, err := r.readObject()
	if err != nil {
		return err
	}
	var in docstore.Enforce
	if in.Collections, err = stringsMember(body, "Collections"); err != nil {
		return err
	}
	if in.Forced, err = boolMember(body, "IncludeForceCreated"); err != nil {
		return err
	}
	progress := func(d history.Removed) any {
		return removalProgress{ScannedDocuments: d.Documents, RemovedRevisions: d.Revisions, Warnings: map[string]string{}}
	}
	db := r.db
	return h.startOnDatabase(r, "EnforceRevisionConfiguration", "Enforce revisions configuration", func(ctx context.Context, report func(any)) (any, error) {
		done, err := history.Enforce(ctx, db, in, func(d history.Removed) { report(progress(d)) })
		return progress(done), err
	})
}

// startOnDatabase begins an operation of the request's database, and answers with its id.
func (h *handler) startOnDatabase(r *request, kind, description string, work operation.Work) error {
	id, err := h.server.Operations().Start(r.operationSpec(kind, description), asLoad(r.db, work))
	if err != nil {
		return err
	}
	h.operationStarted(r, id)
	return nil
}

// deleteRevisions removes revisions of the documents that the body names: all, those of a time, or those with some change vectors.
func (h *handler) deleteRevisions(r *request) error {
	body, err := r.readObject()
	if err != nil {
		return err
	}
	var states docstore.States
	if states.ChangeVectors, err = stringsMember(body, "RevisionsChangeVectors"); err != nil {
		return err
	}
	ids, err := stringsMember(body, "DocumentIds")
	if err != nil {
		return err
	}
	if len(ids) == 0 || len(ids) > revertedMax {
		return &invalidError{what: "property DocumentIds", want: "1 to 1024 document IDs"}
	}
	if states.From, err = dateMember(body, "From", time.Time{}); err != nil {
		return err
	}
	if states.To, err = dateMember(body, "To", time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)); err != nil {
		return err
	}
	n, err := history.Delete(r.http.Context(), r.db, ids, states)
	if err == nil {
		err = r.db.TrackCommitted(r.http.Context()) // an earlier attempt may have left nothing to delete
	}
	if err != nil {
		return err
	}
	r.member(`{"TotalDeletes":`, n)
	r.str(`}`)
	return nil
}

// dateMember reads a time; fallback when it was not sent.
func dateMember(v jsondoc.Value, name string, fallback time.Time) (time.Time, error) {
	text, err := stringMember(v, name)
	if err != nil || text == "" {
		return fallback, err
	}
	at, err := instant.ParseDate(text)
	if err != nil {
		return at, &invalidError{what: "property " + name, value: text, want: "a date such as 2024-01-02T03:04:05.0000000Z"}
	}
	return at, nil
}
