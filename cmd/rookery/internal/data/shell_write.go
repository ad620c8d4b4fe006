package data

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

const (
	// previewIDsMax is the number of IDs that the shell lists before a delete by query.
	previewIDsMax = 5
	// exactDeletesMax is the number of matches up to which the shell deletes the versions that it has counted.
	exactDeletesMax = 10_000
)

// showTrial runs the preview of a write by query, which may wait for an index for a long time.
func (s *shell) showTrial(trial byQueryTrial) (preview byQueryPreview, err error) {
	err = s.cancelOnInterrupt(s.cmd.Context(), func(ctx context.Context) (err error) {
		preview, err = trial.show(ctx, s.cmd)
		return err
	})
	return preview, err
}

func (s *shell) patchByQuery(text string) error {
	query := cli.Object{"Query": text, "QueryParameters": s.params}
	preview, err := s.showTrial(byQueryTrial{db: s.db, query: query, send: sendPatchTrial})
	if err != nil {
		return err
	}
	if first := preview.Patched; first != nil {
		first.printScriptOutput(s.cmd)
		var original documentVersion
		_ = json.Unmarshal(first.OriginalDocument, &original) // The ID is only shown.
		cli.Notef(s.cmd, "The script runs on every match. This is its effect on the first, %q:", original.Metadata.ID)
		s.showChanges(first.OriginalDocument, first.ModifiedDocument)
		for _, action := range first.Debug.Actions {
			cli.Notef(s.cmd, "calls %s with %s", action.Name, action.Arguments)
		}
	}
	o := cli.Operation{Name: "patch", Remote: s.db, Method: http.MethodPatch, Body: cli.Object{"Query": query}}
	return s.confirmOperation(o, preview, "patched")
}

func (s *shell) deleteByQuery(text string) error {
	query := cli.Object{"Query": text, "QueryParameters": s.params}
	preview, err := s.showTrial(byQueryTrial{db: s.db, query: query, send: sendDeleteTrial})
	if err != nil {
		return err
	}
	var page struct{ Results []documentVersion }
	firstPage := cli.Object{"Query": text, "QueryParameters": s.params, "PageSize": exactDeletesMax}
	params := cli.Params("metadataOnly", "true", "allowHints", "true")
	err = s.cancelOnInterrupt(s.cmd.Context(), func(ctx context.Context) error {
		return s.db.SendJSON(ctx, http.MethodPost, "/queries", params, firstPage, &page)
	})
	if err != nil {
		return err
	}
	for _, doc := range page.Results[:min(len(page.Results), previewIDsMax)] {
		cli.Notef(s.cmd, "- %s", cli.OneLine(doc.Metadata.ID))
	}
	if rest := preview.TotalResults - previewIDsMax; rest > 0 {
		cli.Notef(s.cmd, "and %d more", rest)
	}
	if n := len(page.Results); n > 0 && int64(n) == preview.TotalResults && !preview.IsStale {
		if err := preview.confirm(s.cmd, "delete"); err != nil {
			return err
		}
		return cli.PrintIfOK(s.cmd, s.deleteVersions(page.Results...), "Documents deleted: %d.", n)
	}
	return s.confirmOperation(cli.Operation{Name: "delete", Remote: s.db, Method: http.MethodDelete, Body: query}, preview, "deleted")
}

func (s *shell) confirmOperation(o cli.Operation, preview byQueryPreview, pastVerb string) error {
	if preview.TotalResults == 0 && !preview.IsStale && len(preview.RefusedKinds) == 0 {
		return cli.PrintIfOK(s.cmd, nil, "No documents match.")
	}
	cli.Notef(s.cmd, "The query runs again when you confirm, and may then match other documents.")
	if err := preview.confirm(s.cmd, o.Name); err != nil {
		return err
	}
	return new(byQueryFlags).run(s.cmd, o, preview.Hints, pastVerb)
}

// documentVersion identifies a version of a document. It is zero for a missing document.
type documentVersion struct {
	Metadata struct {
		ID           string `json:"@id"`
		Collection   string `json:"@collection"`
		ChangeVector string `json:"@change-vector"`
	} `json:"@metadata"`
}

// loadDocument returns nil if the document does not exist.
func (s *shell) loadDocument(id string) (doc json.RawMessage, version documentVersion, err error) {
	var loaded struct{ Results [1]json.RawMessage }
	err = s.cancelOnInterrupt(s.cmd.Context(), func(ctx context.Context) error {
		return s.db.Get(ctx, "/docs", cli.Params("id", id), &loaded)
	})
	if remoteErr, ok := errors.AsType[*cli.RemoteError](err); ok && remoteErr.StatusCode == http.StatusNotFound {
		return nil, version, nil
	}
	if err == nil {
		err = json.Unmarshal(loaded.Results[0], &version)
	}
	return loaded.Results[0], version, err
}

// putDocument runs .put. The write fails if the document changes after the preview.
func (s *shell) putDocument(argument string) error {
	id, text := cutID(argument)
	doc := json.RawMessage(text)
	var given documentVersion
	if id == "" || !strings.HasPrefix(text, "{") || json.Unmarshal(doc, &given) != nil {
		return cli.Usagef(`.put needs an ID and a JSON object: .put users/1 {"Name": "Ada", "@metadata": {"@collection": "Users"}}`)
	}
	old, version, err := s.loadDocument(id)
	if err == nil && given.Metadata.Collection == "" {
		doc, err = setCollection(doc, version.Metadata.Collection)
	}
	if err != nil {
		return err
	}
	s.showChanges(old, doc)
	if old == nil && given.Metadata.Collection == "" {
		cli.Notef(s.cmd, `warning: without "@metadata": {"@collection": …}, the document is in no collection`)
	}
	if err := cli.Confirm(s.cmd, "save the document %q", id); err != nil {
		return err
	}
	expected := &version.Metadata.ChangeVector
	if strings.HasSuffix(id, "|") {
		expected = nil // Without a precondition, the server skips the numbers that are taken.
	}
	id, err = storeDocument(s.cmd, s.db, id, doc, expected)
	return cli.PrintIfOK(s.cmd, explainConflict(err), "Document %q saved.", id)
}

// deleteDocuments runs .delete, whose argument is one ID or a query.
func (s *shell) deleteDocuments(argument string) error {
	id, rest := cutID(argument)
	switch {
	case id == "":
		return cli.Usagef(".delete needs an ID or a query: .delete from Orders where Freight = 0")
	case rest != "":
		return s.deleteByQuery(argument)
	}
	old, version, err := s.loadDocument(id)
	if err != nil || old == nil {
		return cmp.Or(err, fmt.Errorf("document %q does not exist", id))
	}
	s.showChanges(old, nil)
	s.showDeletedExtensions(old)
	if err := cli.Confirm(s.cmd, "delete the document %q", id); err != nil {
		return err
	}
	return cli.PrintIfOK(s.cmd, s.deleteVersions(version), "Document %q deleted.", id)
}

// showDeletedExtensions prints how many attachments, counters and time series are deleted with doc.
func (s *shell) showDeletedExtensions(doc json.RawMessage) {
	var stored struct {
		Metadata map[string]any `json:"@metadata"`
	}
	_ = json.Unmarshal(doc, &stored) // It was decoded from JSON.
	for _, name := range []string{"@attachments", "@counters", "@timeseries"} {
		if list, _ := stored.Metadata[name].([]any); len(list) > 0 {
			cli.Notef(s.cmd, "- %s (%d)", name, len(list))
		}
	}
}

// deleteVersions deletes nothing if any of the documents has changed.
func (s *shell) deleteVersions(versions ...documentVersion) error {
	var commands []cli.Object
	for _, v := range versions {
		commands = append(commands, cli.Object{"Type": "DELETE", "Id": v.Metadata.ID, "ChangeVector": v.Metadata.ChangeVector})
	}
	return explainConflict(s.db.SendJSON(s.cmd.Context(), http.MethodPost, "/bulk_docs", nil, cli.Object{"Commands": commands}, nil))
}

// explainConflict says what an outdated change vector means to a user, who has not given one.
func explainConflict(err error) error {
	if remoteErr, ok := errors.AsType[*cli.RemoteError](err); ok && remoteErr.IsException("Concurrency") {
		return fmt.Errorf("nothing was changed, because a document was written after the preview: %w", err)
	}
	return err
}

// cutID splits the argument of a dot command after its first word, which may be in quotes.
func cutID(argument string) (id, rest string) {
	argument = strings.TrimSuffix(argument, ";")
	if strings.IndexAny(argument, `'"`) != 0 {
		return cutWord(argument)
	}
	id, rest, _ = strings.Cut(argument[1:], argument[:1])
	return id, strings.TrimSpace(rest)
}

// showChanges prints the fields that differ between two documents, either of which may be nil.
func (s *shell) showChanges(before, after json.RawMessage) {
	removed, added := writableFields(before), writableFields(after)
	if maps.Equal(removed, added) {
		cli.Notef(s.cmd, "(no field changes)")
	}
	all := maps.Clone(removed)
	maps.Copy(all, added)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if value, ok := removed[name]; ok && value != added[name] {
			cli.Notef(s.cmd, "- %s: %s", cli.OneLine(name), value)
		}
		if value, ok := added[name]; ok && value != removed[name] {
			cli.Notef(s.cmd, "+ %s: %s", cli.OneLine(name), value)
		}
	}
}

// writableFields returns the compact JSON of each field, without the metadata that the server maintains.
func writableFields(doc json.RawMessage) map[string]string {
	var fields, meta map[string]json.RawMessage
	_ = json.Unmarshal(doc, &fields) // A missing document has no fields.
	_ = json.Unmarshal(fields["@metadata"], &meta)
	delete(fields, "@metadata")
	maintained := strings.Fields("@id @change-vector @last-modified @flags @attachments @counters @timeseries")
	for name, value := range meta {
		if !slices.Contains(maintained, name) {
			fields["@metadata."+name] = value
		}
	}
	texts := map[string]string{}
	for name, value := range fields {
		var text bytes.Buffer
		_ = json.Compact(&text, value) // It was decoded from JSON.
		texts[name] = string(cli.UnescapeHTML(text.Bytes()))
	}
	return texts
}
