package taskapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const (
	modelKey       = "key-of-the-model"
	openAISettings = `"OpenAiSettings":{"Endpoint":"%s/v1","Model":"m","ApiKey":"` + modelKey + `"}`
	ollamaSettings = `"OllamaSettings":{"Uri":"%s","Model":"m"}`
	notePaths      = `"EmbeddingsPathConfigurations":[{"Path":"Text"}]`
	notesStats     = "/databases/db1/etl/stats?name=notes"
	textQuery      = "from Notes where vector.search(embedding.text(Text), $text, 0.99)"
)

// fakeModel serves the APIs of OpenAI and Ollama. A vector counts the letters of its text. The model
// rejects the text "forbidden", and returns OpenAI's results in reverse order.
type fakeModel struct {
	mu       sync.Mutex
	failures []int // the statuses of the next responses
	embedded []string
}

func (m *fakeModel) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var request struct{ Input []string }
	err := json.NewDecoder(r.Body).Decode(&request)
	switch {
	case len(m.failures) > 0:
		w.WriteHeader(m.failures[0])
		m.failures = m.failures[1:]
		return
	case err != nil || slices.Contains(request.Input, "forbidden"):
		http.Error(w, `{"error":{"message":"not allowed for `+modelKey+`"}}`, http.StatusBadRequest)
		return
	}
	var vectors, results []any
	for i, text := range request.Input {
		var counts [32]int
		for _, letter := range text {
			counts[letter%32]++
		}
		vectors = append(vectors, counts)
		results = append(results, map[string]any{"index": i, "embedding": counts})
	}
	slices.Reverse(results)
	m.embedded = append(m.embedded, request.Input...)
	switch r.URL.Path + r.Header.Get("Authorization") {
	case "/api/embed":
		_ = json.NewEncoder(w).Encode(map[string]any{"embeddings": vectors})
	case "/v1/embeddingsBearer " + modelKey:
		_ = json.NewEncoder(w).Encode(map[string]any{"data": results})
	}
}

type embeddingsNode struct {
	*apitest.Node
	model *fakeModel
}

func startEmbeddingsNode(t *testing.T, settings string, failures ...int) embeddingsNode {
	t.Helper()
	model := &fakeModel{failures: failures}
	server := httptest.NewServer(model)
	t.Cleanup(server.Close)
	n := apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), apitest.NewHandler, "--Outgoing.AllowLoopback=true")
	n.Want(200, "PUT", "/databases/db1/admin/connection-strings", `{"Name":"model","Type":"Ai",`+fmt.Sprintf(settings, server.URL)+"}")
	return embeddingsNode{n, model}
}

func notesTask(properties string) string {
	return `{"EtlType":"EmbeddingsGeneration","Name":"notes","ConnectionStringName":"model","Collection":"Notes",` + properties + "}"
}

func (n embeddingsNode) putNote(id, text string) {
	n.Want(201, "PUT", apitest.DocsPath+"?id="+id, `{"Text":`+text+`,"@metadata":{"@collection":"Notes"}}`)
}

func (n embeddingsNode) awaitVectors(count int) {
	n.T.Helper()
	awaitETL(n.Node, "/databases/db1/stats", fmt.Sprintf(`"CountOfAttachments":%d,`, count))
}

func (n embeddingsNode) wantFound(query, text, id string) {
	n.T.Helper()
	resp := n.Want(200, "POST", "/databases/db1/queries",
		fmt.Sprintf(`{"Query":%q,"QueryParameters":{"text":%q},"WaitForNonStaleResults":true}`, query, text))
	resp.WantField(n.T, 1.0, "TotalResults")
	resp.WantField(n.T, id, "Results", 0, "@metadata", "@id")
}

func (n embeddingsNode) wantEmbedded(want ...string) {
	n.T.Helper()
	n.model.mu.Lock()
	defer n.model.mu.Unlock()
	if got := slices.Sorted(slices.Values(n.model.embedded)); !slices.Equal(got, want) {
		n.T.Errorf("the model has embedded %q, want %q", got, want)
	}
}

func TestEmbeddings_QueryPrefersTaskThatListsThePath(t *testing.T) {
	t.Parallel()
	n := startEmbeddingsNode(t, ollamaSettings)
	n.putNote("a", `"lemon"`)
	script := notesTask(`"EmbeddingsTransformation":{"Script":"embeddings.generate({Other: 'peach'})"}`)
	n.Want(200, "PUT", etlPath, strings.Replace(script, `"notes"`, `"another"`, 1))
	n.Want(200, "PUT", etlPath, notesTask(notePaths))
	n.awaitVectors(2)
	n.wantFound(textQuery, "melon", "a")
}

func TestEmbeddings_SendsEachTextOnce(t *testing.T) {
	t.Parallel()
	for mode, settings := range map[string]string{"Available": ollamaSettings, "Strict": openAISettings} {
		n := startEmbeddingsNode(t, settings)
		n.Want(204, "PUT", "/databases/db1/admin/configuration/settings", `{"Consistency.Mode":"`+mode+`"}`)
		n.Want(200, "POST", "/databases/db1/admin/revisions/config", `{"Default":{}}`)
		n.putNote("a", `"lemon"`)
		n.putNote("b", `"peach"`)
		n.Want(200, "PUT", etlPath, notesTask(notePaths))
		n.awaitVectors(2)
		n.wantFound(textQuery, "melon", "a")

		n.putNote("b", `["peach","lime"]`)
		n.awaitVectors(3)
		n.wantFound(textQuery, "mile", "b")
		n.wantFound(textQuery, "Melon", "a")
		n.Want(204, "DELETE", apitest.DocsPath+"?id=b", "")
		n.awaitVectors(1)
		n.wantFound(textQuery, "Melon", "a")
		n.Want(200, "GET", "/databases/db1/revisions/count?id=embeddings/notes/b", "").WantField(t, 0.0, "RevisionsCount")
		n.wantEmbedded("Melon", "lemon", "lime", "melon", "mile", "peach")
		n.CheckStorage()
	}
}

func TestEmbeddings_ScriptFeedsStaticIndexes(t *testing.T) {
	t.Parallel()
	n := startEmbeddingsNode(t, openAISettings)
	n.Want(201, "PUT", "/databases/db1/admin/indexes", `{"Indexes":[
		{"Name":"Linq","Maps":["from n in docs.Notes select new { V = LoadVector(\"Words\", \"notes\") }"]},
		{"Name":"Script","Maps":["map('Notes', n => ({V: loadVector('Words', 'notes')}))"]}]}`)
	n.putNote("a", `"lemon peach"`)
	n.Want(200, "PUT", etlPath,
		notesTask(`"Quantization":"Int8","EmbeddingsTransformation":{"Script":"embeddings.generate({Words: text.split(this.Text, 2)})"}`))
	n.awaitVectors(2)
	n.wantFound("from index Linq where vector.search(V, $text, 0.99)", "melon", "a")
	n.wantFound("from index Script where vector.search(V, $text, 0.99)", "cheap", "a")
}

func TestEmbeddings_RetriesFailuresAndSetsRejectedTextAside(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := startEmbeddingsNode(t, openAISettings, http.StatusTooManyRequests, http.StatusInternalServerError, http.StatusOK)
	n.putNote("a", `"lemon"`)
	n.putNote("b", `"forbidden"`)
	n.putNote("c", `"peach"`)
	n.Want(200, "PUT", etlPath, notesTask(notePaths))
	n.awaitVectors(2)
	n.wantFound(textQuery, "cheap", "c")
	for path, want := range map[string]string{
		notesStats: `"DeadLetters":1`,
		"/databases/db1/etl/dead-letters?name=notes": "status 400: not allowed",
		"/databases/db1/admin/connection-strings":    "ApiKey",
		"/admin/databases?name=db1":                  "ApiKey",
	} {
		if got := awaitETL(n.Node, path, want).Body; strings.Contains(got, modelKey) {
			t.Errorf("%s reveals the key: %s", path, got)
		}
	}
}

func TestEmbeddings_ReplaceDocumentOfFormerCollection(t *testing.T) {
	t.Parallel()
	n := startEmbeddingsNode(t, ollamaSettings)
	n.Put("embeddings/notes/a", "@embeddings/Former")
	n.putNote("a", `"lemon"`)
	n.Want(200, "PUT", etlPath, notesTask(notePaths))
	n.awaitVectors(1)
	n.wantFound(textQuery, "melon", "a")
	n.CheckStorage()
}
