package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"reflect"
)

// A LoadOption configures a load.
type LoadOption interface{ applyLoad(*loadSettings) }

type loadSettings struct {
	include   []string
	untracked bool
}

type includeOption []string

func (o includeOption) applyLoad(s *loadSettings) { s.include = append(s.include, o...) }

// Include returns an option that also fetches related documents in the same request. Each path,
// such as "Company" or "Lines[].Product", names a field of the loaded documents that holds document
// IDs. A later [Load] of an included document needs no request.
func Include(paths ...string) LoadOption { return includeOption(paths) }

// A ReadOption is an option that applies to both loads and queries.
type ReadOption interface {
	LoadOption
	QueryOption
}

type untrackedOption struct{}

func (untrackedOption) applyLoad(s *loadSettings)   { s.untracked = true }
func (untrackedOption) applyQuery(s *querySettings) { s.untracked = true }

// Untracked returns an option that makes a load or query return values that the session does not
// track. Such values use less memory, and changes to them are not saved.
func Untracked() ReadOption { return untrackedOption{} }

// Load returns the document with the given ID. If the document does not exist, ok is false.
//
// The session tracks the result. Loading the same ID again in the same session returns the same
// pointer without another request.
//
// T must be a struct, a map or [json.RawMessage]. If T is a struct, properties of the document that
// have no corresponding field are preserved when the document is saved.
func Load[T any](ctx context.Context, s *Session, id string, options ...LoadOption) (doc *T, ok bool, err error) {
	docs, err := LoadMany[T](ctx, s, []string{id}, options...)
	if err != nil {
		return nil, false, err
	}
	doc = docs[id]
	return doc, doc != nil, nil
}

// LoadMany is like [Load] but loads several documents in one request, or without a request if the
// session already has them all. The returned map has an entry for each ID, spelled as in ids. The
// entry is nil if the document does not exist.
func LoadMany[T any](ctx context.Context, s *Session, ids []string, options ...LoadOption) (map[string]*T, error) {
	settings := s.loadSettings(options)
	toFetch := s.idsToFetch(ids)
	if settings.untracked {
		toFetch = distinct(ids)
	}
	fetched := fetchResult{}
	if len(toFetch) > 0 {
		var err error
		if fetched, err = s.fetch(ctx, toFetch, settings.include); err != nil {
			return nil, err
		}
	}
	return loadResult[T](s, ids, fetched, settings)
}

func (s *Session) loadSettings(options []LoadOption) loadSettings {
	settings := loadSettings{untracked: s.options.Untracked}
	for _, o := range options {
		o.applyLoad(&settings)
	}
	return settings
}

// loadResult builds the result of a load of ids from the fetched documents and, unless the load is
// untracked, from the documents that the session already has.
func loadResult[T any](s *Session, ids []string, fetched fetchResult, settings loadSettings) (map[string]*T, error) {
	docs := make(map[string]*T, len(ids))
	for _, id := range ids {
		docs[id] = nil
	}
	if settings.untracked {
		return docs, decodeFetched(s, docs, fetched)
	}
	s.cacheFetched(fetched)
	for id := range docs {
		doc, err := loadFromSession[T](s, id)
		if err != nil {
			return nil, err
		}
		docs[id] = doc
	}
	return docs, nil
}

// decodeFetched decodes the fetched documents into docs, without tracking them.
func decodeFetched[T any](s *Session, docs map[string]*T, fetched fetchResult) error {
	for i, d := range fetched.results {
		if d == nil {
			continue
		}
		doc, err := decode[T](s, d)
		if err != nil {
			return err
		}
		docs[fetched.ids[i]] = doc
	}
	return nil
}

// distinct returns ids without empty strings and duplicates.
func distinct(ids []string) []string {
	var list []string
	seen := map[string]bool{"": true}
	for _, id := range ids {
		if !seen[id] {
			list = append(list, id)
		}
		seen[id] = true
	}
	return list
}

// idsToFetch returns the distinct IDs that the session has neither tracked nor cached.
func (s *Session) idsToFetch(ids []string) []string {
	var list []string
	seen := map[string]bool{}
	for _, id := range ids {
		s.useSharedInclude(id)
		key := idKey(id)
		_, tracked := s.byID[key]
		_, cached := s.undecoded[key]
		if !tracked && !cached && !seen[key] && id != "" {
			list = append(list, id)
		}
		seen[key] = true
	}
	return list
}

// A fetchResult holds the undecoded documents of a response to a load.
type fetchResult struct {
	ids      []string
	results  []*rawDocument // parallel to ids; nil for a missing document
	includes []*rawDocument
}

// fetch requests documents by ID from the server.
func (s *Session) fetch(ctx context.Context, ids, include []string) (fetchResult, error) {
	if err := s.countRequest(); err != nil {
		return fetchResult{}, err
	}
	resp, err := s.read(ctx, s.loadCall(ids, include))
	if err != nil {
		return fetchResult{}, err
	}
	return s.parseLoad(ids, resp)
}

// loadCall returns the request that loads documents by ID. A long list of IDs is sent in the body.
func (s *Session) loadCall(ids, include []string) *call {
	c := &call{method: http.MethodGet, path: "/docs", query: url.Values{}, effect: readOnly, cacheable: !s.options.ClusterWide}
	if s.options.ClusterWide {
		c.query.Set("txMode", clusterWide) // change vectors then include the atomic guard; see appendVersion
	}
	if len(include) > 0 {
		c.query["include"] = include
	}
	idBytes := 0
	for _, id := range ids {
		idBytes += len(id)
	}
	if idBytes < idsInURLBytesMax {
		c.query["id"] = ids
		return c
	}
	body, err := json.Marshal(struct {
		IDs []string `json:"Ids"`
	}{ids})
	if err != nil {
		panic("BUG: cannot encode document IDs as JSON: " + err.Error())
	}
	c.method, c.body = http.MethodPost, body
	return c
}

// parseLoad parses the response to loadCall, and adds the documents to the read set of a snapshot
// session.
func (s *Session) parseLoad(ids []string, resp *response) (fetchResult, error) {
	fetched, err := decodeLoadResponse(ids, resp)
	if err == nil {
		s.recordLoad(fetched)
	}
	return fetched, err
}

func decodeLoadResponse(ids []string, resp *response) (fetchResult, error) {
	fetched := fetchResult{ids: ids, results: make([]*rawDocument, len(ids))}
	if !resp.found() {
		return fetched, nil
	}
	results, includes, err := parseResults(resp)
	if err != nil {
		return fetched, err
	}
	if len(results) != len(ids) {
		return fetched, &AnswerError{resp.url, errResultCount}
	}
	return fetchResult{ids: ids, results: results, includes: includes}, nil
}

// cacheFetched caches the fetched documents in the session until they are decoded.
func (s *Session) cacheFetched(fetched fetchResult) {
	for i, id := range fetched.ids {
		s.cacheDocument(id, fetched.results[i])
	}
	s.cacheIncludes(fetched.includes)
}

func (s *Session) cacheIncludes(includes []*rawDocument) {
	for _, d := range includes {
		s.cacheDocument(d.id, d)
	}
}

// cacheDocument caches d in the session, or, if d is nil, the fact that the document does not
// exist. It does nothing if the document is tracked, because the tracked value may have unsaved
// changes.
func (s *Session) cacheDocument(id string, d *rawDocument) {
	if _, tracked := s.byID[idKey(id)]; !tracked {
		s.undecoded[idKey(id)] = d
	}
}

// loadFromSession returns a document that the session tracks or has cached. It returns nil if the
// document does not exist or is marked for deletion.
func loadFromSession[T any](s *Session, id string) (*T, error) {
	key := idKey(id)
	if e, ok := s.byID[key]; ok {
		return trackedValue[T](e)
	}
	d := s.undecoded[key]
	if d == nil {
		return nil, nil
	}
	return decodeAndTrack[T](s, d)
}

// trackedValue returns the tracked value of e as a *T, or nil if e is marked for deletion.
func trackedValue[T any](e *entity) (*T, error) {
	if e.deleted {
		return nil, nil
	}
	doc, ok := e.doc.(*T)
	if !ok {
		return nil, &TypeError{ID: e.id, Have: reflect.TypeOf(e.doc).String(), Want: reflect.TypeFor[*T]().String()}
	}
	return doc, nil
}

// decodeAndTrack decodes d into a new value and starts tracking it.
func decodeAndTrack[T any](s *Session, d *rawDocument) (*T, error) {
	doc, err := decode[T](s, d)
	if err != nil {
		return nil, err
	}
	e := &entity{id: d.id, doc: doc, changeVector: d.changeVector, metadata: d.metadata, conventions: &s.store.config.Conventions}
	if err := e.setBaseline(d.text); err != nil {
		return nil, err
	}
	s.track(e)
	return doc, nil
}

// decode decodes d into a new, untracked value.
func decode[T any](s *Session, d *rawDocument) (*T, error) {
	doc := new(T)
	if err := s.store.config.Conventions.unmarshal(d.text, doc, d.id); err != nil {
		return nil, err
	}
	return doc, nil
}
