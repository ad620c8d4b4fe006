package board

import (
	"bytes"
	"cmp"
	"context"
	"crypto/subtle"
	"embed"
	"errors"
	"fmt"
	"html/template"
	"io"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/examples/statusboard/report"
)

//go:embed assets
var assets embed.FS

type handler struct {
	board     *Board
	token     string
	log       *slog.Logger
	templates *template.Template
}

// NewHandler returns the web interface of b. If token is not empty, reports must carry it as a
// bearer token. Reading needs no token.
func NewHandler(b *Board, token string, log *slog.Logger) http.Handler {
	templates := template.New("").Funcs(template.FuncMap{"seconds": formatSeconds, "time": formatTime})
	h := &handler{board: b, token: token, log: log, templates: template.Must(templates.ParseFS(assets, "assets/page.html"))}

	mux := http.NewServeMux()
	mux.Handle("GET /{$}", limitConcurrency(pagesMax, withSelection(h.servePage)))
	mux.Handle("GET /events", limitConcurrency(viewersMax, withSelection(h.serveEvents)))
	mux.Handle("POST /reports", limitConcurrency(uploadsMax, h.postReport))
	mux.Handle("GET /style.css", serveAsset("assets/style.css", "text/css"))
	mux.Handle("GET /live.js", serveAsset("assets/live.ts", "text/javascript"))
	return http.NewCrossOriginProtection().Handler(mux)
}

func (h *handler) postReport(w http.ResponseWriter, r *http.Request) {
	authorization := []byte(r.Header.Get("Authorization"))
	if h.token != "" && subtle.ConstantTimeCompare(authorization, []byte("Bearer "+h.token)) != 1 {
		w.Header().Set("WWW-Authenticate", "Bearer")
		http.Error(w, "the token is missing or wrong", http.StatusUnauthorized)
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, report.BytesMax))
	if _, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge {
		http.Error(w, fmt.Sprintf("the report is larger than %d bytes", report.BytesMax), http.StatusRequestEntityTooLarge)
		return
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	received, err := report.Decode(body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if err := h.board.Record(r.Context(), received); err != nil {
		h.writeError(w, r, err)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

func (h *handler) servePage(w http.ResponseWriter, r *http.Request, sel selection) {
	html, err := h.render(r.Context(), "page.html", sel)
	if err != nil {
		h.writeError(w, r, err)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'self'")
	_ = send(w, html) // An error means that the browser has gone.
}

// serveEvents sends the content of the page as a server-sent event after each report. The first
// change is always client.Watching, so a browser that reconnects catches up at once.
func (h *handler) serveEvents(w http.ResponseWriter, r *http.Request, sel selection) {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	for _, err := range h.board.store.Changes(r.Context(), client.Document(statusID)) {
		var html []byte
		if err == nil {
			html, err = h.render(r.Context(), "content", sel)
		}
		if err != nil {
			h.logError(r, err)
			return
		}
		// The data of an event ends at a line break, which HTML treats like any other white space.
		event := fmt.Appendf(nil, "data: %s\n\n", bytes.Map(replaceLineBreak, html))
		if send(w, event) != nil {
			return
		}
	}
}

func replaceLineBreak(r rune) rune {
	if r == '\n' || r == '\r' {
		return ' '
	}
	return r
}

func (h *handler) render(ctx context.Context, templateName string, sel selection) ([]byte, error) {
	p, err := h.board.loadPage(ctx, sel)
	if err != nil {
		return nil, err
	}
	var html bytes.Buffer
	err = h.templates.ExecuteTemplate(&html, templateName, p)
	return html.Bytes(), err
}

func (h *handler) writeError(w http.ResponseWriter, r *http.Request, err error) {
	if errors.Is(err, ErrRejected) {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	h.logError(r, err)
	http.Error(w, "the request failed; see the log of the board", http.StatusInternalServerError)
}

// logError logs err, unless the request was canceled.
func (h *handler) logError(r *http.Request, err error) {
	if r.Context().Err() == nil {
		h.log.Error("failed to handle request", "path", r.URL.Path, "error", err)
	}
}

// send writes and flushes data within writeTimeout.
func send(w http.ResponseWriter, data []byte) error {
	controller := http.NewResponseController(w)
	if err := controller.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	_, err := w.Write(data)
	return errors.Join(err, controller.Flush(), controller.SetWriteDeadline(time.Time{}))
}

// withSelection passes the selection in the query string to next.
func withSelection(next func(http.ResponseWriter, *http.Request, selection)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		number, err := strconv.Atoi(cmp.Or(query.Get("page"), "1"))
		if err != nil || number < 1 {
			http.Error(w, "page must be a positive integer", http.StatusBadRequest)
			return
		}
		next(w, r, selection{Group: cmp.Or(query.Get("group"), report.Overview), Filter: query.Get("filter"), Page: number})
	}
}

// limitConcurrency refuses requests while next is handling limit others.
func limitConcurrency(limit int, next http.HandlerFunc) http.HandlerFunc {
	slots := make(chan struct{}, limit)
	return func(w http.ResponseWriter, r *http.Request) {
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
			next(w, r)
		default:
			w.Header().Set("Retry-After", "5")
			http.Error(w, "the board is busy; try again", http.StatusServiceUnavailable)
		}
	}
}

func serveAsset(name, contentType string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", contentType+"; charset=utf-8")
		http.ServeFileFS(w, r, assets, name)
	}
}
