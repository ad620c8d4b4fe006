package api

import (
	"iter"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// Streams answer with as many documents as there are, in bounded memory and from one snapshot. How long a client may take is
// bounded where the answer flows: see reply.flow.

// streamFormat is how the rows of a stream are written.
type streamFormat uint8

const (
	streamJSON  streamFormat = iota // one object, whose last member Results has the rows
	streamLines                     // one object a line: what is known of all rows, then each row as the member Item
	streamCSV                       // a table with a header
	streamArray                     // an array of the rows, to be kept in a file
	streamPlain                     // one row a line, to be kept in a file
)

// streamFormat reads the parameter format.
func (r *request) streamFormat() (streamFormat, error) {
	text := r.params.get("format")
	switch strings.ToLower(text) {
	case "", "json":
		return streamJSON, nil
	case "jsonl":
		r.text = "application/x-ndjson"
		return streamLines, nil
	case "lines":
		r.text = "application/x-ndjson"
		return streamPlain, nil
	case "array":
		return streamArray, nil
	case "csv":
		r.text = "text/csv; charset=utf-8"
		return streamCSV, nil
	}
	return 0, &invalidError{what: "parameter format", value: text, want: "json, jsonl, csv, array or lines"}
}

// getDocumentStream streams the documents whose ids begin with a prefix, in the order of their ids; or all, in the order of their last writes,
// when an etag is given to begin after.
func (h *handler) getDocumentStream(r *request) error {
	format, err := r.streamFormat()
	if err != nil {
		return err
	}
	q := r.prefixQuery()
	size := 0
	if q.Start, err = r.intParam("start", 0); err != nil {
		return err
	}
	if size, err = r.intParam("pageSize", int(maxInt)); err != nil {
		return err
	}
	after, err := r.intParam("fromEtag", 0)
	if err != nil {
		return err
	}
	return r.view(func(tx *storage.ReadTx) error {
		store := r.db.Store()
		docs := skipTake(store.ByPrefix(tx, q), 0, size)
		if r.params.has("fromEtag") {
			docs = skipTake(store.Since(tx, int64(after), 0), q.Start, size)
		}
		if format == streamCSV {
			return r.csv(func(take func(row []byte) error) error {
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
			return r.lines(docs, readAgainIn(tx, r.db.Store().Documents()))
		}
		begin, end := `{"Results":[`, `]}`
		if format == streamArray {
			begin, end = `[`, `]`
		}
		r.str(begin)
		if err := r.documents(docs, false, readAgainIn(tx, r.db.Store().Documents())); err != nil {
			return err
		}
		r.str(end)
		return nil
	})
}

// postQueryStream streams the rows of the query in the body.
func (h *handler) postQueryStream(r *request) error {
	in, err := r.queryInBody()
	if err != nil {
		return err
	}
	return h.streamQuery(r, in)
}

// getQueryStream streams the rows of the query in the URL.
func (h *handler) getQueryStream(r *request) error {
	in, err := r.queryInURL()
	if err != nil {
		return err
	}
	return h.streamQuery(r, in)
}

func (h *handler) streamQuery(r *request, in executor.Question) error {
	format, err := r.streamFormat()
	if err != nil {
		return err
	}
	q, err := h.plan(r, in)
	if err != nil {
		return err
	}
	q.Stream = true
	begun := h.now()
	return r.viewQueried(q, func(v executor.View) error {
		if format == streamCSV {
			return r.csv(func(take func(row []byte) error) error { return runRows(v, take) })
		}
		result, err := v.Run()
		if err != nil {
			return err
		}
		switch format {
		case streamPlain:
			return r.rowLines(result, "", "\n")
		case streamArray:
			return r.rowArray(result)
		case streamLines:
			return h.describedLines(r, v, result, h.now().Sub(begun))
		case streamJSON, streamCSV:
		}
		return h.describedRows(r, v, result)
	})
}

// rowArray appends the rows of a query as an array.
func (r *reply) rowArray(result *query.Result) error {
	r.str(`[`)
	err := r.rows(result, false)
	r.str(`]`)
	return err
}

// describedRows appends what is known of a result, its rows, and what comes with them, as one object.
func (h *handler) describedRows(r *request, v executor.View, result *query.Result) error {
	r.streamStats(`{`, result)
	r.str(`,"Results":`)
	if err := r.rowArray(result); err != nil {
		return err
	}
	if result.HasIncludes() { // clients that ask for none take nothing behind the rows
		r.str(`,`)
		if err := h.queryIncludes(r, result); err != nil {
			return err
		}
	}
	r.str(`}`)
	return nil
}

// describedLines is describedRows with a line for each part.
func (h *handler) describedLines(r *request, v executor.View, result *query.Result, took time.Duration) error {
	r.streamStats(`{"Stats":{`, result)
	r.member(`,"DurationInMs":`, took.Milliseconds())
	r.warnings(v.Warnings())
	r.hints(result.Hints)
	r.str("}}\n")
	if err := r.rowLines(result, `{"Item":`, "}\n"); err != nil || !result.HasIncludes() {
		return err
	}
	r.str(`{`)
	err := h.queryIncludes(r, result)
	r.str("}\n")
	return err
}

// streamStats appends what is known of a result before its rows, in the order in which clients read it.
func (r *request) streamStats(begin string, result *query.Result) {
	r.str(begin)
	r.member(`"ResultEtag":`, result.Etag)
	r.str(`,"IsStale":`)
	r.bool(result.Stale)
	r.str(`,"IndexName":`)
	r.quote(result.IndexName)
	r.member(`,"TotalResults":`, result.Total)
	r.str(`,"IndexTimestamp":`)
	r.indexTime(result.IndexedAt)
}

// lines appends a line for each document.
func (r *reply) lines(docs iter.Seq2[docstore.Document, error], again readAgain) error {
	for doc, err := range docs {
		if err != nil {
			return err
		}
		if err := r.whole(doc, again); err != nil {
			return err
		}
		r.str("\n")
		if err := r.spill(); err != nil {
			return err
		}
	}
	return nil
}

// rowLines appends a line for each row of a query, between begin and end.
func (r *reply) rowLines(result *query.Result, begin, end string) error {
	for row, err := range result.Rows() {
		if err != nil {
			return err
		}
		r.str(begin)
		if err := r.row(result, &row, r.again); err != nil {
			return err
		}
		r.str(end)
		if err := r.spill(); err != nil {
			return err
		}
	}
	return nil
}
