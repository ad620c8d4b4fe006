package queryapi

import (
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// An analyzer splits a text into index terms, and a sorter computes the sort keys for "order by
// custom(...)" in a query. Users define both as named pieces of code (state.Code), either for one
// database or server-wide. Both kinds have the same routes, so they share their handlers.

func (h *handler) getAnalyzers(r *web.Request) error { return h.getCode(r, state.Analyzers) }
func (h *handler) getSorters(r *web.Request) error   { return h.getCode(r, state.Sorters) }

func (h *handler) deleteAnalyzer(r *web.Request) error { return h.deleteCode(r, state.Analyzers) }
func (h *handler) deleteSorter(r *web.Request) error   { return h.deleteCode(r, state.Sorters) }

func (h *handler) putAnalyzers(r *web.Request) error {
	return h.putCode(r, state.Analyzers, func(c state.Code) error { return index.CheckAnalyzer(c.Name, c.Code) })
}

func (h *handler) putSorters(r *web.Request) error {
	return h.putCode(r, state.Sorters, func(c state.Code) error {
		return query.CheckSorter(r.HTTP.Context(), h.server.Scripts(), c.Name, c.Code)
	})
}

// getCode lists the analyzers or sorters that the database can use, including the server-wide ones.
// On a server-wide route it lists only the server-wide ones.
func (h *handler) getCode(r *web.Request, kind state.CodeKind) error {
	list, err := h.executor.Code(r.DBName, kind)
	if err != nil {
		return err
	}
	var definedByDatabase map[string]bool
	if d, ok := h.server.Cluster().State().Database(r.DBName); ok {
		definedByDatabase = d.OwnCode(kind)
	}
	type code struct {
		state.Code
		ServerWide bool
	}
	results := make([]code, len(list))
	for i, c := range list {
		results[i] = code{c, !definedByDatabase[state.Key(c.Name)]}
	}
	return r.JSON(map[state.CodeKind][]code{kind: results})
}

// postAnalyzerTest returns the terms that an analyzer produces for a text. The request contains the
// analyzer's code, which is usually a recipe: JSON that names a tokenizer and a list of filters
// (text.Recipe). Nothing is stored.
func (h *handler) postAnalyzerTest(r *web.Request) error {
	var request struct{ Name, Code, Text string }
	if err := r.DecodeBody(&request, "an object with Code and Text"); err != nil {
		return err
	}
	if request.Code == "" {
		return &web.InvalidError{What: "property Code", Want: `a recipe such as {"Tokenizer": "Standard", "Filters": ["LowerCase"]}`}
	}
	if len(request.Text) > analyzedBytesMax {
		return &web.InvalidError{
			What: "property Text", Value: web.Truncate(request.Text), Want: fmt.Sprintf("at most %d KiB", analyzedBytesMax>>10),
		}
	}
	terms, truncated, err := index.DryRunAnalyzer(request.Name, request.Code, request.Text, analyzedTermsMax)
	if err != nil {
		return err
	}
	return r.JSON(struct {
		Terms     []string
		Truncated bool
	}{terms, truncated})
}

// putCode stores the analyzers or sorters in the body. If check rejects any of them, it stores
// none.
func (h *handler) putCode(r *web.Request, kind state.CodeKind, check func(state.Code) error) error {
	var request map[state.CodeKind][]state.Code
	want := "an object with " + string(kind) + ", an array of objects with Name and Code"
	if err := r.DecodeBody(&request, want); err != nil {
		return err
	}
	if len(request[kind]) == 0 {
		return &web.InvalidError{What: "property " + string(kind) + " of the body", Want: want}
	}
	byName := map[string]state.Code{}
	for _, c := range request[kind] {
		if c.Name == "" || c.Code == "" {
			return &web.InvalidError{What: "the Name or the Code of one of " + string(kind), Want: "both"}
		}
		if err := check(c); err != nil {
			return err
		}
		byName[c.Name] = c
	}
	text, err := json.Marshal(byName)
	if err != nil {
		return err
	}
	if err := h.changeCode(r, state.PutCode{Kind: kind, Put: text}); err != nil {
		return err
	}
	r.Status = http.StatusCreated
	return nil
}

func (h *handler) deleteCode(r *web.Request, kind state.CodeKind) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the name of one of " + string(kind)}
	}
	if err := h.changeCode(r, state.PutCode{Kind: kind, Remove: []string{name}}); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// changeCode applies cmd through the cluster to the database in the path. On a server-wide route
// r.DBName is empty, so cmd changes the server-wide analyzers or sorters.
func (h *handler) changeCode(r *web.Request, cmd state.PutCode) error {
	cmd.Name = r.DBName
	_, err := h.server.PutCode(r.HTTP.Context(), r.RaftRequestID(), cmd)
	return err
}
