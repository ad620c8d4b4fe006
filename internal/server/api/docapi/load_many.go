package docapi

import (
	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// loadMany is loadDocuments for very many IDs without includes. It keeps nothing of the documents, and
// so looks each up twice: for the ETag, and for the response.
func loadMany(r *web.Request, tx *storage.ReadTx, store *docstore.Store, ids []string, metadataOnly bool) error {
	pins := storage.NewScanPins(tx)
	var d render.LoadedDocument
	load := func(id string) (err error) {
		pins.ReleaseIfFull()
		d.Doc, d.Found, err = render.GetDocument(tx, store, id)
		return err
	}
	h := xxh3.New()
	for _, id := range ids {
		if err := load(id); err != nil {
			return err
		}
		hashVersion(h, &d)
	}
	if r.NotModified(finishEtag(h, nil, nil, nil) + etagSuffix(nil)) {
		return nil
	}
	r.Str(`{"Results":[`)
	for i, id := range ids {
		if err := load(id); err != nil {
			return err
		}
		r.Comma(i)
		if err := render.Document(r.Response, &d, metadataOnly); err != nil {
			return err
		}
	}
	r.Str(`],"Includes":{}}`)
	return nil
}
