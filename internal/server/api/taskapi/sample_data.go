package taskapi

import (
	"bytes"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/sampledata"
)

// postSampleData fills an empty database with the sample documents and their pictures in one
// transaction. The parameter "operateOnTypes" selects what else to create. With RevisionDocuments,
// it saves a revision of each document that has a picture. With Indexes, or if the parameter is
// absent, it then creates the sample indexes.
func (h *handler) postSampleData(r *web.Request) error {
	kinds := r.Params.All("operateOnTypes")
	withRevisions, withIndexes := false, len(kinds) == 0
	for _, kind := range kinds {
		switch unicode15.ToLower(kind) {
		case "documents", "attachments", "":
		case "indexes":
			withIndexes = true
		case "revisiondocuments":
			withRevisions = true
		default:
			return &web.UnsupportedError{
				What: "sample data of type " + kind, Hint: "operateOnTypes accepts Documents, Attachments, Indexes and RevisionDocuments",
			}
		}
	}
	stats, err := r.DB.Stats()
	if err != nil {
		return err
	}
	if stats.Documents.Documents > 0 {
		return fault.Errorf(fault.Invalid,
			"the database already has %d documents: you can add sample data only to an empty database",
			stats.Documents.Documents)
	}
	var batch database.Batch
	for id, text := range sampledata.Documents() {
		doc, err := jsondoc.Parse(text)
		if err != nil {
			return fmt.Errorf("sample document %s: %w", id, err)
		}
		batch.Commands = append(batch.Commands, &database.Put{In: docstore.Put{ID: id, Expected: docstore.Missing(), Data: doc}})
	}
	uploads := r.DB.NewUploads()
	defer uploads.Close()
	for picture := range sampledata.Pictures() {
		content, err := uploads.Read(r.HTTP.Context(), bytes.NewReader(picture.Content))
		if err != nil {
			return err
		}
		batch.Commands = append(batch.Commands, &database.PutAttachment{In: bundle.PutAttachment{
			DocumentID: picture.DocumentID, Name: picture.Name, ContentType: sampledata.PictureType, Content: content,
		}})
		if withRevisions {
			batch.Commands = append(batch.Commands, &database.SaveRevision{ID: picture.DocumentID})
		}
	}
	if err := r.DB.Do(r.HTTP.Context(), &batch); err != nil {
		return err
	}
	if withIndexes {
		list, err := dbdef.ParseIndexes(sampledata.Indexes())
		if err != nil {
			return err
		}
		if _, err := dbdef.SaveIndexes(h.env, r, list); err != nil {
			return err
		}
	}
	r.NoContent()
	return nil
}
