package node_test

import (
	"net/http"
	"slices"
	"testing"
)

// By default, net/http refuses more than 500 values.
func TestNode_AcceptsManyHeaders(t *testing.T) {
	withSynctestNode(t, "", func(s *shopClient) {
		request, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.url+"/databases/Shop/stats", nil)
		if err != nil {
			s.t.Fatal(err)
		}
		request.Header["Cookie"] = slices.Repeat([]string{"a=b"}, 1000)
		response, err := s.http.Do(request)
		if err != nil {
			s.t.Fatal(err)
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			s.t.Errorf("got %s, want 200", response.Status)
		}
	})
}
