package queryapi

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getIndexStatus reports for each index whether it is running, paused or disabled.
func (h *handler) getIndexStatus(r *web.Request) error {
	set := r.DB.Indexes()
	r.Str(`{"Status":`)
	r.Quote(map[bool]string{false: "Running", true: "Paused"}[set.Paused()])
	r.Str(`,"Indexes":[`)
	for i, idx := range set.All() {
		if i > 0 {
			r.Str(`,`)
		}
		r.Str(`{"Name":`)
		r.Quote(idx.Definition().Name)
		r.Str(`,"Status":`)
		r.Quote(idx.Status())
		r.Str(`}`)
	}
	r.Str(`]}`)
	return nil
}

// requestedIndexes returns the indexes in the "name" parameters, or all indexes if the request
// names none.
func requestedIndexes(r *web.Request) ([]index.ListedIndex, error) {
	list, err := r.DB.Indexes().ByNames(slices.DeleteFunc(r.Params.All("name"), func(name string) bool { return name == "" }))
	return list, inspectionError(r, err)
}

// inspectionError avoids status 404 for the official clients, which discard the body of such a
// response, and so could not report which index is missing.
func inspectionError(r *web.Request, err error) error {
	if r.FromOfficialClient() {
		return dbdef.MapMissingIndex(err)
	}
	return err
}

// distinctCollections returns one item for each collection. An index has two positions in a
// collection that its maps both read and load documents from; the earlier position counts.
func distinctCollections(all []index.CollectionProgress) (list []index.CollectionProgress) {
	for _, c := range all {
		i := slices.IndexFunc(list, func(other index.CollectionProgress) bool { return other.Name == c.Name })
		if i < 0 {
			list = append(list, c)
		} else if c.DocumentLag+c.TombstoneLag > list[i].DocumentLag+list[i].TombstoneLag {
			list[i] = c
		}
	}
	return list
}

// getIndexStats returns the statistics of the requested indexes, or of all indexes by default.
func (h *handler) getIndexStats(r *web.Request) error {
	list, err := requestedIndexes(r)
	if err != nil {
		return err
	}
	r.Str(`{"Results":[`)
	for i, idx := range list {
		if i > 0 {
			r.Str(`,`)
		}
		s, err := idx.DetailedStats()
		if err != nil {
			return err
		}
		writeIndexStats(r.Response, &s, idx.Status())
	}
	r.Str(`]}`)
	return nil
}

// writeIndexStats appends the statistics of one index as a JSON object in RavenDB's format.
// Properties that have no counterpart in Rookery get a fixed value: null, 0 or false. The search
// engine of RavenDB is the one that the definition names, which has no effect.
func writeIndexStats(r *web.Response, s *index.Stats, status string) {
	d := s.Definition
	r.Str(`{"Name":`)
	r.Quote(s.Name)
	r.IntField(`,"MapAttempts":`, s.Attempts)
	r.IntField(`,"MapSuccesses":`, s.Attempts-s.Failures)
	r.IntField(`,"MapErrors":`, s.Failures)
	r.Str(`,"MapReferenceAttempts":null,"MapReferenceSuccesses":null,"MapReferenceErrors":null`)
	if s.Type.Reduces() {
		r.IntField(`,"ReduceAttempts":`, s.ReduceAttempts)
		r.IntField(`,"ReduceSuccesses":`, s.ReduceAttempts-s.ReduceFailures)
		r.IntField(`,"ReduceErrors":`, s.ReduceFailures)
	} else {
		r.Str(`,"ReduceAttempts":null,"ReduceSuccesses":null,"ReduceErrors":null`)
	}
	writeStringOrNull(r, `,"ReduceOutputCollection":`, d.OutputReduceToCollection)
	writeStringOrNull(r, `,"ReduceOutputReferencePattern":`, d.PatternForOutputReduceToCollectionReferences)
	writeStringOrNull(r, `,"PatternReferencesCollectionName":`, d.PatternReferencesCollectionName)
	r.Str(`,"MappedPerSecondRate":`)
	r.Buf = strconv.AppendFloat(r.Buf, s.MappedPerSecond, 'f', 2, 64)
	r.Str(`,"ReducedPerSecondRate":0.0`)
	r.IntField(`,"MaxNumberOfOutputsPerDocument":`, s.MaxEntriesPerDocument)
	if len(s.Compounds) > 0 {
		compounds, _ := json.Marshal(s.Compounds) // strings and booleans cannot fail
		r.Str(`,"Compounds":` + string(compounds))
	}
	r.Str(`,"Collections":{`)
	for i, c := range distinctCollections(s.Collections) {
		if i > 0 {
			r.Str(`,`)
		}
		r.Quote(c.Name)
		r.IntField(`:{"LastProcessedDocumentEtag":`, c.DocumentEtag)
		r.IntField(`,"LastProcessedTombstoneEtag":`, c.TombstoneEtag)
		r.IntField(`,"DocumentLag":`, c.DocumentLag)
		r.IntField(`,"TombstoneLag":`, c.TombstoneLag)
		r.Str(`}`)
	}
	r.Str(`}`)
	r.TimeField(`,"LastQueryingTime":`, s.QueriedAt)
	render.IndexState(r, s)
	r.TimeField(`,"CreatedTimestamp":`, s.CreatedAt)
	engine := "Corax"
	if strings.EqualFold(d.Configuration["Indexing.Static.SearchEngineType"], "Lucene") {
		engine = "Lucene"
	}
	r.Str(`,"SearchEngineType":"` + engine + `","Status":`)
	r.Quote(status)
	r.IntField(`,"EntriesCount":`, int64(s.Entries))
	r.IntField(`,"ErrorsCount":`, int64(s.StoredFailures))
	r.Str(`,"IsTestIndex":false,"Stale":`)
	r.Bool(s.Stale)
	r.Str(`}`)
}

// writeStringOrNull appends prefix, which is literal JSON such as `,"Name":`, and the quoted value.
// It appends null for an empty value.
func writeStringOrNull(r *web.Response, prefix, value string) {
	r.Str(prefix)
	if value == "" {
		r.Str(`null`)
	} else {
		r.Quote(value)
	}
}

// getIndexErrors lists the indexing errors of the requested indexes.
func (h *handler) getIndexErrors(r *web.Request) error {
	list, err := requestedIndexes(r)
	if err != nil {
		return err
	}
	r.Str(`{"Results":[`)
	for i, idx := range list {
		if i > 0 {
			r.Str(`,`)
		}
		failures, err := idx.Failures()
		if err != nil {
			return err
		}
		r.Str(`{"Name":`)
		r.Quote(idx.Definition().Name)
		r.Str(`,"Errors":`)
		writeFailures(r.Response, failures)
		r.Str(`}`)
	}
	r.Str(`]}`)
	return nil
}

// writeFailures appends a list of indexing errors as a JSON array.
func writeFailures(r *web.Response, list []index.Failure) {
	r.Str(`[`)
	for i, f := range list {
		r.Comma(i)
		r.TimeField(`{"Timestamp":`, f.Timestamp)
		writeStringOrNull(r, `,"Document":`, f.Document)
		r.Str(`,"Action":`)
		r.Quote(f.Action)
		r.Str(`,"Error":`)
		r.Quote(f.Error)
		r.Str(`}`)
	}
	r.Str(`]`)
}

// deleteIndexErrors clears the indexing errors of the requested indexes.
func (h *handler) deleteIndexErrors(r *web.Request) error {
	list, err := requestedIndexes(r)
	if err != nil {
		return dbdef.MapMissingIndex(err)
	}
	for _, idx := range list {
		if err := idx.ClearFailures(); err != nil {
			return err
		}
	}
	r.NoContent()
	return nil
}

// getIndexTerms lists the terms of an index field in sorted order.
func (h *handler) getIndexTerms(r *web.Request) error {
	name, err := requiredIndexName(r)
	if err != nil {
		return err
	}
	field := r.Params.Get("field")
	if field == "" {
		return &web.InvalidError{What: "parameter field", Want: "the name of a field of the index"}
	}
	size, err := r.IntParam("pageSize", termsMax)
	if err != nil {
		return err
	}
	idx, err := r.DB.Indexes().Index(name)
	if err != nil {
		return inspectionError(r, err)
	}
	snapshot, err := idx.OpenSnapshot()
	if err != nil {
		return err
	}
	defer snapshot.Close()
	r.Str(`{"Terms":[`)
	if err := writeTerms(r, snapshot.Reader, field, min(size, termsMax)); err != nil {
		return err
	}
	r.IntField(`],"ResultEtag":`, snapshot.Etag)
	r.Str(`,"IndexName":`)
	r.Quote(snapshot.Name)
	r.Str(`}`)
	return nil
}

// isArraySuffix ends the name of a pseudo-field whose terms RavenDB's clients may request:
// "X_IsArray" has the term "true" if field X contains arrays.
const isArraySuffix = "_IsArray"

// writeTerms appends at most limit terms of field, separated by commas. It starts after the term in
// the parameter "fromValue". If field ends in isArraySuffix and the index has no real field of that
// name, it is treated as the pseudo-field.
func writeTerms(r *web.Request, reader *inverted.Reader, field string, limit int) error {
	n := 0
	if limit == 0 {
		return nil
	}
	if baseField, ok := strings.CutSuffix(field, isArraySuffix); ok {
		info, err := reader.Field(field)
		if err == nil && info == nil {
			if info, err = reader.Field(baseField); info != nil && info.HasArrays && r.Params.Get("fromValue") == "" {
				r.Str(`"true"`)
			}
			return err
		}
	}
	for term, err := range reader.Terms(r.HTTP.Context(), field, r.Params.Get("fromValue")) {
		if err != nil {
			return err
		}
		if n++; n > 1 {
			r.Str(`,`)
		}
		r.Quote(term.Text)
		if err := r.FlushIfFull(); err != nil {
			return err
		}
		if n == limit {
			break
		}
	}
	return nil
}
