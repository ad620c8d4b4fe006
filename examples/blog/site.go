package main

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"html/template"
	"log/slog"
	"net/http"
	"time"

	"github.com/rookerydb/rookery/client/mask"
)

//go:embed web
var webFiles embed.FS

// contentPolicy allows no scripts. It is a second defense after the escaping of html/template.
const contentPolicy = "default-src 'none'; style-src 'self'; form-action 'self'; frame-ancestors 'none'"

// siteOptions configures a site. All fields are required.
type siteOptions struct {
	title     string
	publicURL string // the scheme and host for the links of the feed
	logger    *slog.Logger
}

// A site serves the blog over HTTP.
type site struct {
	siteOptions
	repo      *repository
	ring      *mask.Ring
	templates *template.Template
}

func newSite(ctx context.Context, repo *repository, options siteOptions) (*site, error) {
	ring, err := repo.loadRing(ctx)
	if err != nil {
		return nil, err
	}
	s := &site{siteOptions: options, repo: repo, ring: ring}
	s.templates, err = template.New("").Funcs(template.FuncMap{
		"siteTitle": func() string { return s.title },
		"postPath":  s.postPath,
		"monthName": monthName,
	}).ParseFS(webFiles, "web/*.html")
	return s, err
}

func (s *site) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /{$}", s.handle(s.serveList))
	mux.Handle("GET /posts/{id}", s.handle(s.servePost))
	mux.Handle("POST /posts/{id}", s.handle(s.addComment))
	mux.Handle("GET /feed.atom", s.handle(s.serveFeed))
	mux.HandleFunc("GET /style.css", func(w http.ResponseWriter, r *http.Request) {
		http.ServeFileFS(w, r, webFiles, "web/style.css")
	})
	mux.Handle("GET /", s.handle(func(http.ResponseWriter, *http.Request) error { return errNotFound }))
	return http.NewCrossOriginProtection().Handler(http.MaxBytesHandler(mux, formBytesMax))
}

// postPath returns the URL path of a post. It is the only place where an ID leaves the program.
func (s *site) postPath(post *Post) (string, error) {
	masked, err := s.ring.Mask(post.ID)
	return "/posts/" + masked, err
}

// A statusError is an error whose message is meant for the reader.
type statusError struct {
	status  int
	message string
}

func (e *statusError) Error() string { return e.message }

var errNotFound = &statusError{http.StatusNotFound, "There is no page at this address."}

// handle adapts a handler that returns an error. Any error but a *statusError is logged and not
// shown, because it can contain document IDs and the addresses of nodes.
func (s *site) handle(serve func(http.ResponseWriter, *http.Request) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		w.Header().Set("Content-Security-Policy", contentPolicy)
		w.Header().Set("X-Content-Type-Options", "nosniff")
		request := r.WithContext(ctx)
		err := serve(w, request)
		if err == nil || r.Context().Err() != nil {
			return
		}
		failure, ok := errors.AsType[*statusError](err)
		if !ok {
			s.logger.Error("failed to serve request", "route", r.Pattern, "error", err)
			failure = &statusError{http.StatusServiceUnavailable, "Please try again in a moment."}
		}
		data := page{Title: http.StatusText(failure.status), Message: failure.message}
		data.UnsavedText = request.PostForm.Get("text")
		if err := s.render(w, failure.status, "error.html", data); err != nil {
			http.Error(w, failure.message, failure.status)
		}
	}
}

// render sends a page. If the template fails, it sends nothing.
func (s *site) render(w http.ResponseWriter, status int, name string, data any) error {
	var body bytes.Buffer
	if err := s.templates.ExecuteTemplate(&body, name, data); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	w.Write(body.Bytes())
	return nil
}

// monthName converts "2026-03" to "March 2026". It returns other text unchanged.
func monthName(month string) string {
	t, err := time.Parse("2006-01", month)
	if err != nil {
		return month
	}
	return t.Format("January 2006")
}
