package embeddings

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/chunking"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// A model returns the status for a request. 0 makes it hang, and -1 breaks the connection.
type model func(texts string) int

func (m model) RoundTrip(r *http.Request) (*http.Response, error) {
	var body struct{ Input []string }
	_ = json.NewDecoder(r.Body).Decode(&body)
	w := httptest.NewRecorder()
	switch w.Code = m(strings.Join(body.Input, "|")); w.Code {
	case -1:
		return nil, io.ErrUnexpectedEOF
	case 0:
		<-r.Context().Done()
		return nil, r.Context().Err()
	case http.StatusOK:
		w.Body.WriteString(`{"embeddings":[[1,2]` + strings.Repeat(",[1,2]", len(body.Input)-1) + "]}")
	case otherDimensions:
		w.Code = http.StatusOK
		w.Body.WriteString(`{"embeddings":[[1,2,3]]}`)
	default:
		w.Body.WriteString("<p>the reason</p>")
	}
	return w.Result(), nil
}

const otherDimensions = 1

func (m model) provider() *provider {
	p := &provider{client: &http.Client{Transport: m}}
	p.Ollama = &connection.OllamaSettings{URI: "http://model", Model: "m"}
	return p
}

// fetchDocument fetches ten ordinary chunks and the given one, and retries as a task does.
func fetchDocument(t *testing.T, m model, text string) (*document, error) {
	t.Helper()
	d, doc := destination{provider: m.provider(), fetcher: newFetcher(), quantization: embedding.Single}, &document{}
	for _, s := range append(strings.Split("abcdefghiz", ""), text) {
		doc.chunks = append(doc.chunks, d.newChunk("Text", s, &chunking.Options{}))
	}
	for range 1000 {
		if err := d.fetch(t.Context(), []update{{document: doc}}); err == nil || errors.As(err, new(*load.RefusedError)) {
			return doc, err
		}
	}
	t.Fatal("the task makes no progress")
	return nil, nil
}

func TestFetch_FindsTheTextWhateverTheFailure(t *testing.T) {
	for _, failure := range []int{400, 403, 429, 500, 0, -1, otherDimensions} {
		synctest.Test(t, func(t *testing.T) {
			restarting := 0
			m := func(texts string) int {
				if restarting--; restarting > 0 {
					return -1
				}
				if !strings.Contains(texts, "poison") && !strings.Contains(texts, strings.Repeat("x", 300)) {
					return http.StatusOK
				}
				if failure == -1 { // The text crashes the server.
					restarting = 10
				}
				return failure
			}
			if doc, err := fetchDocument(t, m, strings.Repeat("x", 1000)); err != nil || len(doc.chunks) != 14 {
				t.Errorf("%d: got %d chunks and %v, want the long one in quarters", failure, len(doc.chunks), err)
			}
			if _, err := fetchDocument(t, m, "poison"); err == nil || failure >= 400 && !strings.Contains(err.Error(), "the reason") {
				t.Errorf("%d: got %v, want a refusal with its reason", failure, err)
			}
		})
	}
}

func TestFetch_OutagesRefuseNothing(t *testing.T) {
	for _, pattern := range []string{"-+", "--+", "--++", strings.Repeat("-", 50) + "++"} {
		for _, failure := range []int{429, 500} {
			requests := 0
			wantNoRefusal(t, func(string) int {
				requests++
				return map[byte]int{'-': failure, '+': 200}[pattern[(requests-1)%len(pattern)]]
			})
		}
	}
}

func TestFetch_CachedProbeRefusesNothing(t *testing.T) {
	requests := 0
	wantNoRefusal(t, func(texts string) int {
		requests++
		return map[bool]int{true: 200, false: 503}[texts == probeText || requests > 100]
	})
}

func TestFetch_OverloadRefusesNothing(t *testing.T) {
	for _, failure := range []int{429, 503} {
		requests := 0
		wantNoRefusal(t, func(texts string) int {
			requests++
			return map[bool]int{true: 200, false: failure}[len(texts) < 50 || requests > 200]
		})
	}
}

func wantNoRefusal(t *testing.T, m model) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		if _, err := fetchDocument(t, m, strings.Repeat("tea ", 30)); err != nil {
			t.Error(err)
		}
	})
}

func TestEmbedWithRetries_WaitsForTheRateLimit(t *testing.T) {
	for _, limited := range []time.Duration{5 * time.Second, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			m := model(func(string) int { return map[bool]int{true: 429, false: 200}[time.Since(start) < limited] })
			_, err := embedWithRetries(t.Context(), m.provider(), []string{"tea"})
			if errors.As(err, new(*RateLimitError)) != (limited > queryTimeout) || time.Since(start) > queryTimeout {
				t.Errorf("limited for %v: got %v after %v", limited, err, time.Since(start))
			}
		})
	}
}
