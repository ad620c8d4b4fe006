package queryapi

import (
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// A stream returns any number of documents from one snapshot, in bounded memory: the handlers call
// web.Response.FlushIfFull after each result. The snapshot stays open for as long as the client
// reads, and an open snapshot keeps old pages in memory and journals on disk. A flush therefore
// disconnects a client that has stopped reading, or that is too slow while other requests need the
// memory.

// streamFormat is the output format of a stream.
type streamFormat uint8

const (
	streamJSON streamFormat = iota // one object, with the results last, in the property Results
	// streamJSONL writes one object per line. For a query, the first line contains the statistics,
	// and each further line contains a result as the property Item. For a document stream, it is
	// the same as streamBareLines.
	streamJSONL
	streamCSV       // CSV with a header row
	streamArray     // a bare array of results, for saving to a file
	streamBareLines // one bare result per line, for saving to a file
)

// readStreamFormat reads the parameter "format" and sets the matching content type.
func readStreamFormat(r *web.Request) (streamFormat, error) {
	text := r.Params.Get("format")
	switch unicode15.ToLower(text) {
	case "", "json":
		return streamJSON, nil
	case "jsonl":
		r.ContentType = "application/x-ndjson"
		return streamJSONL, nil
	case "lines":
		r.ContentType = "application/x-ndjson"
		return streamBareLines, nil
	case "array":
		return streamArray, nil
	case "csv":
		r.ContentType = "text/csv; charset=utf-8"
		return streamCSV, nil
	}
	return 0, &web.InvalidError{What: "parameter format", Value: text, Want: "json, jsonl, csv, array or lines"}
}

// getDocumentStream streams the documents with an ID prefix, sorted by ID. If the parameter
// "fromEtag" is present, it instead streams all documents written after that etag, in etag order.
func (h *handler) getDocumentStream(r *web.Request) error {
	format, err := readStreamFormat(r)
	if err != nil {
		return err
	}
	q := r.PrefixQuery()
	size := 0
	if q.Start, err = r.IntParam("start", 0); err != nil {
		return err
	}
	if size, err = r.IntParam("pageSize", int(web.MaxInt)); err != nil {
		return err
	}
	fromEtag, err := r.IntParam("fromEtag", 0)
	if err != nil {
		return err
	}
	return r.View(func(tx *storage.ReadTx) error {
		store, pins := r.DB.Store().Documents(), storage.NewScanPins(tx)
		docs := render.SkipTake(store.ScanPrefix(tx, q, pins), 0, size)
		if r.Params.Has("fromEtag") {
			docs = render.SkipTake(store.ScanSince(tx, int64(fromEtag), pins), q.Start, size)
		}
		if format == streamCSV {
			return writeCSV(r, nil, func(pass *csvPass) error {
				for doc, err := range docs {
					if err == nil {
						err = pass.addJSON(doc.AppendJSON(nil))
					}
					if err != nil {
						return err
					}
				}
				return nil
			})
		}
		if format == streamJSONL || format == streamBareLines {
			return writeDocumentLines(r.Response, docs, web.RereadFrom(tx, store))
		}
		prefix, suffix := `{"Results":[`, `]}`
		if format == streamArray {
			prefix, suffix = `[`, `]`
		}
		r.Str(prefix)
		if err := render.Documents(r.Response, docs, false, web.RereadFrom(tx, store)); err != nil {
			return err
		}
		r.Str(suffix)
		return nil
	})
}

// postQueryStream streams the results of the query in the body.
func (h *handler) postQueryStream(r *web.Request) error {
	req, err := ReadQueryFromBody(r)
	if err != nil {
		return err
	}
	return h.streamQuery(r, req)
}

// getQueryStream streams the results of the query in the URL.
func (h *handler) getQueryStream(r *web.Request) error {
	req, err := ReadQueryFromURL(r)
	if err != nil {
		return err
	}
	return h.streamQuery(r, req)
}

func (h *handler) streamQuery(r *web.Request, req executor.Request) error {
	format, err := readStreamFormat(r)
	if err != nil {
		return err
	}
	q, err := PlanQuery(h.env, r, req)
	if err != nil {
		return err
	}
	q.Stream = true
	q.Page.PlainDecimals = format == streamCSV
	q.Page.SeriesAsArray = format == streamJSON && r.Client().IsDotNet()
	start := h.now()
	return withQueryView(r, q, func(v executor.View) error {
		if format == streamCSV {
			return writeCSV(r, q.Plan, func(pass *csvPass) error { return pass.addResults(v) })
		}
		result, err := v.Run()
		if err != nil {
			return err
		}
		switch format {
		case streamBareLines:
			return writeRowLines(r.Response, result, "", "\n")
		case streamArray:
			return writeRowArray(r.Response, result)
		case streamJSONL:
			return h.writeResultLines(r, v, result, h.now().Sub(start))
		case streamJSON, streamCSV:
		}
		return h.writeResultObject(r, v, result)
	})
}

// writeRowArray appends the results of a query as a JSON array.
func writeRowArray(r *web.Response, result *query.Result) error {
	r.Str(`[`)
	err := writeRows(r, result, false)
	r.Str(`]`)
	return err
}

// writeResultObject appends the statistics, the results and the includes of a query as one JSON
// object.
func (h *handler) writeResultObject(r *web.Request, v executor.View, result *query.Result) error {
	writeStreamStats(r, `{`, result)
	r.Str(`,"Results":`)
	if err := writeRowArray(r.Response, result); err != nil {
		return err
	}
	// omit empty includes: a client that requested none fails on any property after Results
	if result.HasIncludes() {
		r.Str(`,`)
		if err := h.writeIncludes(r, result); err != nil {
			return err
		}
	}
	r.Str(`}`)
	return nil
}

// writeResultLines is like writeResultObject, but writes the statistics, each result and the
// includes on separate lines.
func (h *handler) writeResultLines(r *web.Request, v executor.View, result *query.Result, elapsed time.Duration) error {
	writeStreamStats(r, `{"Stats":{`, result)
	r.IntField(`,"DurationInMs":`, elapsed.Milliseconds())
	r.Warnings(v.Warnings())
	writeHints(r.Response, result.Hints)
	r.Str("}}\n")
	if err := writeRowLines(r.Response, result, `{"Item":`, "}\n"); err != nil || !result.HasIncludes() {
		return err
	}
	r.Str(`{`)
	err := h.writeIncludes(r, result)
	r.Str("}\n")
	return err
}

// writeStreamStats appends prefix and the statistics that precede the results of a stream, in the
// order in which clients read them.
func writeStreamStats(r *web.Request, prefix string, result *query.Result) {
	r.Str(prefix)
	r.IntField(`"ResultEtag":`, result.Etag)
	r.Str(`,"IsStale":`)
	r.Bool(result.Stale)
	r.Str(`,"IndexName":`)
	r.Quote(result.IndexName)
	r.IntField(`,"TotalResults":`, result.Total)
	r.Str(`,"IndexTimestamp":`)
	writeIndexTime(r.Response, result.IndexedAt)
}

// writeDocumentLines appends one line for each document.
func writeDocumentLines(r *web.Response, docs iter.Seq2[docstore.Document, error], reread web.RereadFunc) error {
	for doc, err := range docs {
		if err != nil {
			return err
		}
		if err := r.AppendDocument(doc, reread); err != nil {
			return err
		}
		r.Str("\n")
		if err := r.FlushIfFull(); err != nil {
			return err
		}
	}
	return nil
}

// writeRowLines appends each result of a query between prefix and suffix. The suffix must end the
// line.
func writeRowLines(r *web.Response, result *query.Result, prefix, suffix string) error {
	result.Output = r
	for row, err := range result.Rows() {
		if err != nil {
			return err
		}
		r.Str(prefix)
		if err := r.AppendRow(result, &row, r.Reread); err != nil {
			return err
		}
		r.Str(suffix)
		if err := r.FlushIfFull(); err != nil {
			return err
		}
	}
	return nil
}
