package docapi

import (
	"net/http"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// getDocuments serves the three forms of GET docs: load by ID, list by ID prefix, and list all
// documents, newest first.
func (h *handler) getDocuments(r *web.Request) error {
	switch {
	case r.Params.Has("id"):
		return h.loadDocuments(r, r.Params.All("id"))
	case r.Params.Has("counter"):
		return &web.UnsupportedError{What: "including counters in a listing", Hint: "documents loaded by ID can include them"}
	case r.Params.Has("cmpxchg"):
		return &web.UnsupportedError{
			What: "including compare-exchange values in a listing", Hint: "documents loaded by ID can include them",
		}
	case r.Params.Has("startsWith"):
		return h.listByPrefix(r)
	}
	return h.listNewest(r)
}

// postDocuments loads documents by ID like getDocuments, for lists of IDs that do not fit in a URL.
func (h *handler) postDocuments(r *web.Request) error {
	ids, err := PostedIDs(r)
	if err != nil {
		return err
	}
	return h.loadDocuments(r, ids)
}

// PostedIDs reads the list of IDs in the body's property Ids. A null becomes an empty ID, which
// matches no document.
func PostedIDs(r *web.Request) ([]string, error) {
	body, err := r.ReadObject()
	if err != nil {
		return nil, err
	}
	list, err := web.ArrayField(body, "Ids", "document IDs")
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
			return nil, &web.InvalidError{What: "an entry of Ids", JSON: web.Truncate(string(item.Raw())), Want: "a string or null"}
		}
	}
	return ids, nil
}

// loadDocuments responds with one entry for each ID, in the order requested, with null for a
// missing document. It also writes the includes that the request selects. The status is 404 only if
// a single document was requested, and neither it nor an atomic guard for it exists.
//
// A load of a cluster-wide session gets change vectors that include the documents' atomic guards
// (see clusterBatch), and the guards that remain for missing documents.
//
// The response's ETag is a hash of the returned documents, revisions and counters (see
// combinedEtag). A response with compare-exchange values, time series or atomic guards gets no
// ETag, because the hash does not cover them.
func (h *handler) loadDocuments(r *web.Request, ids []string) error {
	metadataOnly, err := r.BoolParam("metadataOnly")
	if err != nil {
		return err
	}
	includePaths := r.Params.All("include")
	if r.SnapshotToken != "" && (r.Params.Has("cmpxchg") || IsClusterWide(r)) {
		return &web.UnsupportedError{
			What: "reading compare-exchange values and atomic guards on a snapshot", Hint: "they are stored in the cluster, and a snapshot does not include them",
		}
	}
	seriesIncludes, err := parseSeriesIncludes(r.Params)
	if err != nil {
		return err
	}
	return ViewWithGuards(h.env, r, ids, IsClusterWide(r), func(tx *storage.ReadTx, guards *LoadGuards) error {
		store := r.DB.Store().Documents()
		exchangePaths := r.Params.All("cmpxchg")
		counterNames := r.Params.All("counter")
		isPlain := len(includePaths)+len(exchangePaths)+len(seriesIncludes)+len(counterNames) == 0 && guards == nil && !wantsRevisions(r.Params)
		switch {
		case isPlain && len(ids) == 1:
			return loadOne(r, tx, store, ids[0], metadataOnly)
		case isPlain && len(ids) > keptDocumentsMax:
			return loadMany(r, tx, store, ids, metadataOnly)
		}
		loader := render.NewDocumentLoader(r, tx)
		loaded, err := loader.LoadAll(ids)
		if err != nil {
			return err
		}
		for i, id := range ids {
			if guards != nil && loaded[i].Found {
				loaded[i].Doc.ChangeVector = guards.Vector(id, loaded[i].Doc.ChangeVector)
			}
		}
		related, err := resolveIncludes(loader, loaded, includePaths)
		if err != nil {
			return err
		}
		revisions, err := includeRevisions(r, tx, loaded)
		if err != nil {
			return err
		}
		counterIncludes, err := includeCounters(r, tx, loaded, counterNames)
		if err != nil {
			return err
		}
		if len(exchangePaths)+len(seriesIncludes) == 0 && guards == nil &&
			r.NotModified(combinedEtag(loaded, related, revisionDocuments(revisions))+etagSuffix(counterIncludes)) {
			return nil
		}
		orphanedGuards := guards.findOrphaned(loaded, ids)
		if len(ids) == 1 && !loaded[0].Found && len(orphanedGuards) == 0 {
			if cached := setDocumentNotFound(r); cached {
				return nil
			}
		}
		r.Str(`{"Results":[`)
		for i := range loaded {
			if i > 0 {
				r.Str(`,`)
			}
			if err := render.Document(r.Response, &loaded[i], metadataOnly); err != nil {
				return err
			}
		}
		r.Str(`],"Includes":`)
		if err := render.Includes(r.Response, related); err != nil {
			return err
		}
		if wantsRevisions(r.Params) {
			if err := render.RevisionIncludes(r.Response, revisions); err != nil {
				return err
			}
		}
		if len(seriesIncludes) > 0 {
			if err := writeSeriesIncludes(r, tx, loaded, seriesIncludes); err != nil {
				return err
			}
		}
		if len(counterNames) > 0 {
			r.Str(`,"CounterIncludes":`)
			if err := r.RawLarge(counterIncludes); err != nil {
				return err
			}
		}
		if len(exchangePaths)+len(orphanedGuards) > 0 {
			r.Str(`,"CompareExchangeValueIncludes":{`)
			writeGuardIncludes(r.Response, orphanedGuards)
			if err := h.writeExchangeIncludes(r, loaded, exchangePaths, len(orphanedGuards) == 0); err != nil {
				return err
			}
			r.Str(`}`)
		}
		r.Str(`}`)
		return nil
	})
}

// loadOne is the fast path of loadDocuments for the most common request: one ID and no includes.
// The ETag is the document's change vector.
func loadOne(r *web.Request, tx *storage.ReadTx, store *docstore.Store, id string, metadataOnly bool) error {
	doc, ok, err := render.BorrowDocument(tx, store, id)
	if err != nil {
		return err
	}
	if !ok {
		if cached := setDocumentNotFound(r); !cached {
			r.Str(`{"Results":[null],"Includes":{}}`)
		}
		return nil
	}
	if r.NotModified(doc.ChangeVector) {
		doc.Release()
		return nil
	}
	if err := store.DecompressCached(&doc); err != nil {
		return err
	}
	const begin, end = `{"Results":[`, `],"Includes":{}}`
	r.Str(begin)
	switch {
	case metadataOnly:
		r.Buf = doc.AppendMetadataOnly(r.Buf)
		doc.Release()
	case r.IsLarge(doc.Document):
		text := web.NewLargeText(doc.JSONParts(nil, nil))
		text.SetSource(&doc)
		r.BeginStream(len(begin) + text.Len() + len(end))
		if err := r.StreamLarge(text, doc.ID, nil, web.RereadFrom(tx, store)); err != nil {
			return err
		}
	default:
		r.Buf = doc.AppendJSON(r.Buf)
		doc.Release()
	}
	r.Str(end)
	return nil
}

// notFoundETag is the ETag under which official clients cache the absence of a document.
const notFoundETag = "404 Response"

// setDocumentNotFound sets the status and the ETag for a load whose only document is missing. It
// reports whether the client has cached that result, in which case the status is 304 instead of 404
// and no body may follow. HEAD never gets 304, from which clients conclude that the document exists.
func setDocumentNotFound(r *web.Request) (cached bool) {
	r.Status, r.ETag = http.StatusNotFound, ""
	if !r.FromOfficialClient() || r.Method == http.MethodHead {
		return false
	}
	// Inside a multi_get, clients cache a response with a body only if it has an ETag. The body
	// cannot be omitted, because the Node.js client fails without it.
	r.ETag = notFoundETag
	if web.Unquote(web.FirstValue(r.Header["If-None-Match"])) != notFoundETag {
		return false
	}
	r.Status = http.StatusNotModified
	return true
}

// listByPrefix responds with the documents whose IDs begin with a prefix, ordered by ID.
func (h *handler) listByPrefix(r *web.Request) error {
	q := r.PrefixQuery()
	var err error
	if q.Start, q.Limit, err = r.Page(); err != nil {
		return err
	}
	metadataOnly, err := r.BoolParam("metadataOnly")
	if err != nil {
		return err
	}
	return r.View(func(tx *storage.ReadTx) error {
		docs := r.DB.Store().ByPrefix(tx, q)
		if q.Limit == 0 { // The store treats a limit of 0 as unlimited.
			docs = render.SkipTake(docs, 0, 0)
		}
		return writeListing(r, tx, docs, metadataOnly)
	})
}

// listNewest responds with a page of all documents, most recently written first.
func (h *handler) listNewest(r *web.Request) error {
	start, size, err := r.Page()
	if err != nil {
		return err
	}
	metadataOnly, err := r.BoolParam("metadataOnly")
	if err != nil {
		return err
	}
	return r.View(func(tx *storage.ReadTx) error {
		return writeListing(r, tx, render.SkipTake(r.DB.Store().NewestSkipping(tx, "", start), 0, size), metadataOnly)
	})
}

// headDocument responds with a status that shows whether a document exists, and with its change
// vector as the ETag.
func (h *handler) headDocument(r *web.Request) error {
	id, err := requiredID(r)
	if err != nil {
		return err
	}
	return h.loadDocuments(r, []string{id}) // Use the code of GET, so that both methods return the same headers.
}

// putDocument stores one document under the ID in the URL.
func (h *handler) putDocument(r *web.Request) error {
	if !r.Params.Has("id") {
		return &web.InvalidError{What: "parameter id", Want: "the document ID (empty to generate one)"}
	}
	var doc jsondoc.Doc
	err := r.ParseBody(web.DocumentBody, func(text []byte) (err error) {
		doc, err = jsondoc.ParsePooled(text)
		return err
	})
	if err != nil {
		return err
	}
	r.KeepOnly(int64(cap(doc))) // The commit reuses the memory of the text and the parser.
	if err := reserveUncompressed(r, doc); err != nil {
		return err
	}
	if r.Params.Has("collection") {
		if doc, err = withCollection(doc, r.Params.Get("collection")); err != nil {
			return err
		}
	}
	if len(r.DB.Store().Config().Schemas) > 0 {
		r.Memory() // Even a small document can need memory for its validation.
	}
	cmd := database.Put{In: docstore.Put{ID: r.Params.Get("id"), Expected: readPrecondition(r), Data: doc}}
	if err := h.executor.Do(r.HTTP.Context(), r.DB, &cmd); err != nil {
		return err
	}
	hints := h.putHints(r, &cmd)
	bufpool.Put(doc)
	r.Status = http.StatusCreated
	r.Str(`{"Id":`)
	r.Quote(cmd.Out.ID)
	r.Str(`,"ChangeVector":`)
	r.Quote(cmd.Out.ChangeVector)
	if len(hints) > 0 {
		r.Str(`,"Hints":`)
		r.Raw(state.MustMarshal(hints))
	}
	r.Str(`}`)
	return nil
}

// reserveUncompressed reserves for the commit of a document that is too large to be compressed. For
// other documents that cost is only an estimate, which never gets a request refused.
func reserveUncompressed(r *web.Request, doc jsondoc.Doc) error {
	if len(doc) <= zdict.RawBytesMax {
		return nil
	}
	return r.Reserve(database.CommitBytes(int64(len(doc))))
}

// deleteDocument deletes one document. It succeeds even if the document does not exist.
func (h *handler) deleteDocument(r *web.Request) error {
	id, err := requiredID(r)
	if err != nil {
		return err
	}
	cmd := database.Delete{ID: id, Expected: readPrecondition(r)}
	if err := r.DB.Do(r.HTTP.Context(), &cmd); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// requiredID returns the query parameter id, which must not be empty.
func requiredID(r *web.Request) (string, error) {
	id := r.Params.Get("id")
	if id == "" {
		return "", &web.InvalidError{What: "parameter id", Want: "the document ID"}
	}
	return id, nil
}

// readPrecondition converts the conditional headers of r into the precondition of a write. If-Match
// normally holds a change vector. As in standard HTTP, "If-Match: *" requires that the document
// exists, and "If-None-Match: *" that it does not.
func readPrecondition(r *web.Request) docstore.Expected {
	cv, ok := r.IfMatch()
	switch {
	case web.FirstValue(r.Header["If-Match"]) == "*":
		return docstore.Existing()
	case !ok && web.FirstValue(r.Header["If-None-Match"]) == "*":
		return docstore.Missing()
	}
	return expectedFromChangeVector(cv, ok)
}

// expectedFromChangeVector returns the precondition that clients mean by cv. If no change vector is
// present, there is no check. An empty change vector requires that the document does not exist.
func expectedFromChangeVector(cv string, present bool) docstore.Expected {
	switch {
	case !present:
		return docstore.Any()
	case strings.TrimSpace(cv) == "":
		return docstore.Missing()
	}
	return docstore.At(cv)
}

func formatInt64(n int64) string { return strconv.FormatInt(n, 10) }
