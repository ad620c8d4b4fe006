package queryapi

import (
	"iter"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// Streams answer with as many documents as there are, in bounded memory and from one snapshot. How long a client may take is
// bounded where the answer flows: see web.Response.FlushIfFull.

// streamFormat is how the rows of a stream are written.
type streamFormat uint8

const (
	streamJSON  streamFormat = iota // one object, whose last member Results has the rows
	streamLines                     // one object a line: what is known of all rows, then each row as the member Item
	streamCSV                       // a table with a header
	streamArray                     // an array of the rows, to be kept in a file
	streamPlain                     // one row a line, to be kept in a file
)

// readStreamFormat reads the parameter format.
func readStreamFormat(r *web.Request) (streamFormat, error) {
	text := r.Params.Get("format")
	switch strings.ToLower(text) {
	case "", "json":
		return streamJSON, nil
	case "jsonl":
		r.ContentType = "application/x-ndjson"
		return streamLines, nil
	case "lines":
		r.ContentType = "application/x-ndjson"
		return streamPlain, nil
	case "array":
		return streamArray, nil
	case "csv":
		r.ContentType = "text/csv; charset=utf-8"
		return streamCSV, nil
	}
	return 0, &web.InvalidError{What: "parameter format", Value: text, Want: "json, jsonl, csv, array or lines"}
}

// getDocumentStream streams the documents whose ids begin with a prefix, in the order of their ids; or all, in the order of their last writes,
// when an etag is given to begin after.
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
	after, err := r.IntParam("fromEtag", 0)
	if err != nil {
		return err
	}
	return r.View(func(tx *storage.ReadTx) error {
		store := r.DB.Store()
		docs := render.SkipTake(store.ByPrefix(tx, q), 0, size)
		if r.Params.Has("fromEtag") {
			docs = render.SkipTake(store.Since(tx, int64(after), 0), q.Start, size)
		}
		if format == streamCSV {
			return writeCSV(r, func(take func(row []byte) error) error {
				for doc, err := range docs {
					if err == nil {
						err = take(doc.AppendJSON(nil))
					}
					if err != nil {
						return err
					}
				}
				return nil
			})
		}
		if format == streamLines || format == streamPlain {
			return writeLines(r.Response, docs, web.RereadFrom(tx, r.DB.Store().Documents()))
		}
		begin, end := `{"Results":[`, `]}`
		if format == streamArray {
			begin, end = `[`, `]`
		}
		r.Str(begin)
		if err := render.Documents(r.Response, docs, false, web.RereadFrom(tx, r.DB.Store().Documents())); err != nil {
			return err
		}
		r.Str(end)
		return nil
	})
}

// postQueryStream streams the rows of the query in the body.
func (h *handler) postQueryStream(r *web.Request) error {
	in, err := ReadQueryFromBody(r)
	if err != nil {
		return err
	}
	return h.streamQuery(r, in)
}

// getQueryStream streams the rows of the query in the URL.
func (h *handler) getQueryStream(r *web.Request) error {
	in, err := ReadQueryFromURL(r)
	if err != nil {
		return err
	}
	return h.streamQuery(r, in)
}

func (h *handler) streamQuery(r *web.Request, in executor.Question) error {
	format, err := readStreamFormat(r)
	if err != nil {
		return err
	}
	q, err := PlanQuery(h.env, r, in)
	if err != nil {
		return err
	}
	q.Stream = true
	begun := h.now()
	return viewQueried(r, q, func(v executor.View) error {
		if format == streamCSV {
			return writeCSV(r, func(take func(row []byte) error) error { return runRows(v, take) })
		}
		result, err := v.Run()
		if err != nil {
			return err
		}
		switch format {
		case streamPlain:
			return writeRowLines(r.Response, result, "", "\n")
		case streamArray:
			return writeRowArray(r.Response, result)
		case streamLines:
			return h.describedLines(r, v, result, h.now().Sub(begun))
		case streamJSON, streamCSV:
		}
		return h.describedRows(r, v, result)
	})
}

// writeRowArray appends the rows of a query as an array.
func writeRowArray(r *web.Response, result *query.Result) error {
	r.Str(`[`)
	err := writeRows(r, result, false)
	r.Str(`]`)
	return err
}

// describedRows appends what is known of a result, its rows, and what comes with them, as one object.
func (h *handler) describedRows(r *web.Request, v executor.View, result *query.Result) error {
	streamStats(r, `{`, result)
	r.Str(`,"Results":`)
	if err := writeRowArray(r.Response, result); err != nil {
		return err
	}
	if result.HasIncludes() { // clients that ask for none take nothing behind the rows
		r.Str(`,`)
		if err := h.queryIncludes(r, result); err != nil {
			return err
		}
	}
	r.Str(`}`)
	return nil
}

// describedLines is describedRows with a line for each part.
func (h *handler) describedLines(r *web.Request, v executor.View, result *query.Result, took time.Duration) error {
	streamStats(r, `{"Stats":{`, result)
	r.IntField(`,"DurationInMs":`, took.Milliseconds())
	r.Warnings(v.Warnings())
	writeHints(r.Response, result.Hints)
	r.Str("}}\n")
	if err := writeRowLines(r.Response, result, `{"Item":`, "}\n"); err != nil || !result.HasIncludes() {
		return err
	}
	r.Str(`{`)
	err := h.queryIncludes(r, result)
	r.Str("}\n")
	return err
}

// streamStats appends what is known of a result before its rows, in the order in which clients read it.
func streamStats(r *web.Request, begin string, result *query.Result) {
	r.Str(begin)
	r.IntField(`"ResultEtag":`, result.Etag)
	r.Str(`,"IsStale":`)
	r.Bool(result.Stale)
	r.Str(`,"IndexName":`)
	r.Quote(result.IndexName)
	r.IntField(`,"TotalResults":`, result.Total)
	r.Str(`,"IndexTimestamp":`)
	writeIndexTime(r.Response, result.IndexedAt)
}

// writeLines appends a line for each document.
func writeLines(r *web.Response, docs iter.Seq2[docstore.Document, error], again web.RereadFunc) error {
	for doc, err := range docs {
		if err != nil {
			return err
		}
		if err := r.AppendDocument(doc, again); err != nil {
			return err
		}
		r.Str("\n")
		if err := r.FlushIfFull(); err != nil {
			return err
		}
	}
	return nil
}

// writeRowLines appends a line for each row of a query, between begin and end.
func writeRowLines(r *web.Response, result *query.Result, begin, end string) error {
	for row, err := range result.Rows() {
		if err != nil {
			return err
		}
		r.Str(begin)
		if err := r.AppendRow(result, &row, r.Reread); err != nil {
			return err
		}
		r.Str(end)
		if err := r.FlushIfFull(); err != nil {
			return err
		}
	}
	return nil
}
