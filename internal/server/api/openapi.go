package api

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/server/api/taskapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// Describe returns the OpenAPI description of routes. Groups appear in the order of their first
// route.
func Describe(routes []web.Route, version string) *openapi.Spec {
	s := &openapi.Spec{
		Title:   "Rookery",
		Version: version,
		Summary: "A distributed JSON document database. Paths and parameter names are case-insensitive.",
		Types:   slices.Concat(sharedTypes(), taskapi.BackupTypes(), taskapi.ReplicationTypes(), taskapi.ETLTypes()),
		Headers: requestHeaders(),
		Failure: "Failure",
	}
	for _, rt := range routes {
		i := slices.IndexFunc(s.Groups, func(g openapi.Group) bool { return g.Name == rt.Group })
		if i < 0 {
			i = len(s.Groups)
			s.Groups = append(s.Groups, openapi.Group{Name: rt.Group})
		}
		s.Groups[i].Routes = append(s.Groups[i].Routes, openapi.Route{
			Pattern:    rt.Method + " " + rt.Path,
			Summary:    rt.Summary,
			Permission: rt.Permission.String(),
			IsPublic:   rt.Permission == access.Anyone,
			Query:      rt.Query,
			Headers:    rt.Headers,
			Bodies:     rt.Bodies,
			Responses:  rt.Responses,
		})
	}
	return s
}

// openAPIDocument is the encoded OpenAPI document of a node, with its ETag.
type openAPIDocument struct {
	text []byte
	etag string
}

// lazyOpenAPIDocument returns a function that builds the document on its first call and caches it.
func lazyOpenAPIDocument(routes []web.Route, version string) func() (openAPIDocument, error) {
	return sync.OnceValues(func() (openAPIDocument, error) {
		text, err := openapi.Document(Describe(routes, version))
		sum := sha256.Sum256(text)
		return openAPIDocument{text: text, etag: hex.EncodeToString(sum[:8])}, err
	})
}

// getOpenAPI responds with the OpenAPI document of all routes.
func (h *Handler) getOpenAPI(r *web.Request) error {
	doc, err := h.openAPI()
	if err != nil || r.NotModified(doc.etag) {
		return err
	}
	r.Raw(doc.text)
	return nil
}
