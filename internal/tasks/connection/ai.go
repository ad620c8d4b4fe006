package connection

import (
	"cmp"
	"net/url"
	"strings"
)

// AISettings specifies a model that generates embeddings. Exactly one provider is set.
type AISettings struct {
	Identifier string          `json:",omitempty"` // stored for clients
	ModelType  string          `json:",omitempty"`
	OpenAI     *OpenAISettings `json:"OpenAiSettings,omitempty"`
	Ollama     *OllamaSettings `json:"OllamaSettings,omitempty"`
}

// OpenAISettings specifies a model of OpenAI, or of a server with the same API.
type OpenAISettings struct {
	APIKey         string `json:"ApiKey"`
	Endpoint       string
	Model          string
	Dimensions     int    `json:",omitempty"` // 0 means the model's default
	OrganizationID string `json:"OrganizationId,omitempty"`
	ProjectID      string `json:"ProjectId,omitempty"`
}

// OllamaSettings specifies a model of an Ollama server.
type OllamaSettings struct {
	URI   string `json:"Uri"`
	Model string
}

// textEmbeddings is the only supported ModelType.
const textEmbeddings = "TextEmbeddings"

// EmbeddingsURL returns the URL to which texts are posted.
func (s AISettings) EmbeddingsURL() string {
	trim := func(base string) string { return strings.TrimRight(strings.TrimSpace(base), "/") }
	switch {
	case s.Ollama != nil:
		return trim(s.Ollama.URI) + "/api/embed"
	case s.OpenAI == nil:
		return ""
	case trim(s.OpenAI.Endpoint) == "https://api.openai.com": // the official clients omit the version
		return "https://api.openai.com/v1/embeddings"
	}
	return trim(s.OpenAI.Endpoint) + "/embeddings"
}

// Model returns the name of the model.
func (s AISettings) Model() string {
	if s.Ollama != nil {
		return s.Ollama.Model
	}
	return cmp.Or(s.OpenAI, &OpenAISettings{}).Model
}

const azureHint = "; for Azure OpenAI, use OpenAiSettings with the Endpoint https://RESOURCE.openai.azure.com/openai/v1"

func (s AISettings) validate() error {
	u, err := url.Parse(s.EmbeddingsURL())
	switch {
	case (s.OpenAI == nil) == (s.Ollama == nil):
		return Invalidf("give either OpenAiSettings or OllamaSettings: this server has no built-in model, " +
			"and supports no other providers" + azureHint)
	case !strings.EqualFold(s.ModelType, textEmbeddings) && s.ModelType != "":
		return Invalidf("ModelType is %.40q: this server supports only %s", s.ModelType, textEmbeddings)
	case strings.ContainsAny(s.EmbeddingsURL(), "@?#"):
		return Invalidf("the URL of the provider has credentials or a query: use ApiKey" + azureHint)
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "":
		return Invalidf("Endpoint or Uri must be a URL such as https://api.openai.com/v1 or http://localhost:11434")
	case strings.TrimSpace(s.Model()) == "":
		return Invalidf("Model is missing")
	case s.OpenAI != nil && s.OpenAI.Dimensions < 0:
		return Invalidf("Dimensions must be positive")
	}
	return nil
}

func (s AISettings) mapSecrets(replace secretMapper) AISettings {
	if s.OpenAI != nil {
		s.OpenAI = new(*s.OpenAI)
		s.OpenAI.APIKey = replace("OpenAiSettings.ApiKey", s.OpenAI.APIKey)
	}
	return s
}
