package api

import (
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// pageSizeDefault is how many documents a listing has when the client does not say.
const pageSizeDefault = 25

// getDocuments serves the three readings of GET docs: by ids, by prefix, all of them newest first.
func (h *handler) getDocuments(r *request) error {
	switch {
	case r.params.has("id"):
		return h.loadDocuments(r, r.params.all("id"))
	case r.params.has("counter"):
		return &unsupportedError{what: "including counters in a listing", hint: "documents loaded by id can include them"}
	case r.params.has("cmpxchg"):
		return &unsupportedError{what: "including compare-exchange values in a listing", hint: "documents loaded by id can include them"}
	case r.params.has("startsWith"):
		return h.listByPrefix(r)
	}
	return h.listNewest(r)
}

// postDocuments loads by ids like getDocuments, for lists that do not fit into a URL.
func (h *handler) postDocuments(r *request) error {
	ids, err := r.postedIDs()
	if err != nil {
		return err
	}
	return h.loadDocuments(r, ids)
}

// postedIDs reads the list of IDs in the body.
func (r *request) postedIDs() ([]string, error) {
	body, err := r.readObject()
	if err != nil {
		return nil, err
	}
	list, err := arrayMember(body, "Ids", "document IDs")
	if err != nil {
		return nil, err
	}
	ids := make([]string, 0, list.Len())
	for item := range list.Items() {
		switch item.Kind() {
		case jsondoc.String:
			ids = append(ids, item.Str())
		case jsondoc.Null:
			ids = append(ids, "")
		default:
			return nil, &invalidError{what: "an entry of Ids", json: clip(string(item.Raw())), want: "a string or null"}
		}
	}
	return ids, nil
}

// loadDocuments answers with one entry for each id, in their order, null where there is no document.
func (h *handler) loadDocuments(r *request, ids []string) error {
	metadataOnly, err := r.boolParam("metadataOnly")
	if err != nil {
		return err
	}
	includes := r.params.all("include")
	if r.lease != "" && (r.params.has("cmpxchg") || r.isClusterWide()) {
		return &unsupportedError{what: "reading compare-exchange values and atomic guards on a snapshot", hint: "they are the cluster's, and not part of it"}
	}
	series, err := r.params.seriesIncludes()
	if err != nil {
		return err
	}
	return h.viewLoaded(r, ids, r.isClusterWide(), func(tx *storage.ReadTx, guards *loadGuards) error {
		store := r.db.Store().Documents()
		exchanges := r.params.all("cmpxchg")
		counters := r.params.all("counter")
		if len(ids) == 1 && len(includes)+len(exchanges)+len(series)+len(counters) == 0 && guards == nil && !wantsRevisions(r.params) {
			return loadOne(r, tx, store, ids[0], metadataOnly)
		}
		found := make([]foundDocument, len(ids))
		for i, id := range ids {
			if err := found[i].load(tx, store, id); err != nil {
				return err
			}
			if guards != nil && found[i].ok {
				found[i].doc.ChangeVector = guards.Vector(id, found[i].doc.ChangeVector)
			}
		}
		related, err := resolveIncludes(tx, store, found, includes)
		if err != nil {
			return err
		}
		revisions, err := includeRevisions(tx, store, found, r.params)
		if err != nil {
			return err
		}
		counted, err := includeCounters(tx, r.db.Store(), found, counters)
		if err != nil {
			return err
		}
		if len(exchanges)+len(series) == 0 && guards == nil && r.notModified(etagOf(found, related, states(revisions))+textEtag(counted)) {
			return nil
		}
		missing := guards.ofMissing(found, ids)
		if len(ids) == 1 && !found[0].ok && len(missing) == 0 {
			r.status, r.etag = http.StatusNotFound, ""
		}
		r.str(`{"Results":[`)
		for i := range found {
			if i > 0 {
				r.str(`,`)
			}
			if err := r.document(&found[i], metadataOnly); err != nil {
				return err
			}
		}
		r.str(`],"Includes":`)
		if err := r.includes(related); err != nil {
			return err
		}
		if wantsRevisions(r.params) {
			if err := r.revisionIncludes(revisions); err != nil {
				return err
			}
		}
		if len(series) > 0 {
			if err := r.seriesIncludes(tx, found, series); err != nil {
				return err
			}
		}
		if len(counters) > 0 {
			r.str(`,"CounterIncludes":`)
			r.raw(counted)
		}
		if len(exchanges)+len(missing) > 0 {
			r.str(`,"CompareExchangeValueIncludes":{`)
			r.guardIncludes(missing)
			if err := h.exchangeIncludes(r, found, exchanges, len(missing) == 0); err != nil {
				return err
			}
			r.str(`}`)
		}
		r.str(`}`)
		return nil
	})
}

// loadOne is loadDocuments for the commonest request: one id, nothing included. Its etag is the document's change vector.
func loadOne(r *request, tx *storage.ReadTx, store *docstore.Store, id string, metadataOnly bool) error {
	doc, ok, err := getDocument(tx, store, id)
	if err != nil {
		return err
	}
	if !ok {
		r.status = http.StatusNotFound
		r.str(`{"Results":[null],"Includes":{}}`)
		return nil
	}
	if r.notModified(doc.ChangeVector) {
		return nil
	}
	const begin, end = `{"Results":[`, `],"Includes":{}}`
	r.str(begin)
	switch {
	case metadataOnly:
		r.body = doc.AppendMetadataOnly(r.body)
	case r.isLarge(doc):
		text := newLargeText(doc.JSONParts(nil, nil))
		r.start(len(begin) + text.bytes() + len(end))
		if err := r.pass(text, doc.ID, nil, readAgainIn(tx, store)); err != nil {
			return err
		}
	default:
		r.body = doc.AppendJSON(r.body)
	}
	r.str(end)
	return nil
}

// getDocument reads one document; the empty id, which clients send for null, names none.
func getDocument(tx storage.Tx, store *docstore.Store, id string) (docstore.Document, bool, error) {
	if id == "" {
		return docstore.Document{}, false, nil
	}
	return store.Get(tx, id)
}

// listByPrefix answers with the documents whose ids begin with a prefix, in the order of their ids.
func (h *handler) listByPrefix(r *request) error {
	q := r.prefixQuery()
	var err error
	if q.Start, q.Limit, err = r.page(); err != nil {
		return err
	}
	metadataOnly, err := r.boolParam("metadataOnly")
	if err != nil {
		return err
	}
	return r.view(func(tx *storage.ReadTx) error {
		docs := r.db.Store().ByPrefix(tx, q)
		if q.Limit == 0 { // to the store that means all
			docs = skipTake(docs, 0, 0)
		}
		return r.listing(tx, docs, metadataOnly)
	})
}

// prefixQuery reads which documents are asked for by the beginning of their ids.
func (r *request) prefixQuery() docstore.PrefixQuery {
	return docstore.PrefixQuery{
		Prefix:     r.params.get("startsWith"),
		Matches:    r.params.get("matches"),
		Exclude:    r.params.get("exclude"),
		StartAfter: r.params.get("startAfter"),
	}
}

// listNewest answers with all documents, the last written first.
func (h *handler) listNewest(r *request) error {
	start, size, err := r.page()
	if err != nil {
		return err
	}
	metadataOnly, err := r.boolParam("metadataOnly")
	if err != nil {
		return err
	}
	return r.view(func(tx *storage.ReadTx) error {
		return r.listing(tx, skipTake(r.db.Store().NewestPast(tx, "", start), 0, size), metadataOnly)
	})
}

// page reads start and pageSize.
func (r *request) page() (start, size int, err error) {
	if start, err = r.intParam("start", 0); err != nil {
		return 0, 0, err
	}
	size, err = r.intParam("pageSize", pageSizeDefault)
	return start, size, err
}

// headDocument tells whether a document exists, and its change vector.
func (h *handler) headDocument(r *request) error {
	id, err := r.needID()
	if err != nil {
		return err
	}
	return h.loadDocuments(r, []string{id}) // so that all headers are those of GET
}

// putDocument stores one document under the id in the URL.
func (h *handler) putDocument(r *request) error {
	if !r.params.has("id") {
		return &invalidError{what: "parameter id", want: "the document ID (empty to generate one)"}
	}
	var doc jsondoc.Doc
	err := r.parseBody(func(text []byte) (err error) {
		doc, err = jsondoc.Parse(text)
		return err
	})
	if err != nil {
		return err
	}
	cmd := database.Put{In: docstore.Put{ID: r.params.get("id"), Expected: r.expected(), Data: doc}}
	if err := h.executor.Do(r.http.Context(), r.db, &cmd); err != nil {
		return err
	}
	r.status = http.StatusCreated
	r.str(`{"Id":`)
	r.quote(cmd.Out.ID)
	r.str(`,"ChangeVector":`)
	r.quote(cmd.Out.ChangeVector)
	r.str(`}`)
	return nil
}

// deleteDocument removes one document; a missing one is no error.
func (h *handler) deleteDocument(r *request) error {
	id, err := r.needID()
	if err != nil {
		return err
	}
	cmd := database.Delete{ID: id, Expected: r.expected()}
	if err := r.db.Do(r.http.Context(), &cmd); err != nil {
		return err
	}
	r.noContent()
	return nil
}

// needID returns the parameter id, which must not be empty.
func (r *request) needID() (string, error) {
	id := r.params.get("id")
	if id == "" {
		return "", &invalidError{what: "parameter id", want: "the document ID"}
	}
	return id, nil
}

// expected turns If-Match into what the document must be like for the write to happen. "If-Match: *" asks that there be one, "If-None-Match: *" that there be
// none, as in HTTP.
func (r *request) expected() docstore.Expected {
	cv, ok := r.expectedVector()
	switch {
	case first(r.header["If-Match"]) == "*":
		return docstore.Existing()
	case !ok && first(r.header["If-None-Match"]) == "*":
		return docstore.Missing()
	}
	return expectedOf(cv, ok)
}

// expectedOf follows the clients: nothing given means no check, an empty vector that the document must not exist.
func expectedOf(cv string, given bool) docstore.Expected {
	switch {
	case !given:
		return docstore.Any()
	case strings.TrimSpace(cv) == "":
		return docstore.Missing()
	}
	return docstore.At(cv)
}
