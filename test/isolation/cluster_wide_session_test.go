package isolation_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
)

// clusterWideSession implements a cluster-wide session over raw HTTP, as RavenDB's official clients
// do.
type clusterWideSession struct {
	h         *harness
	documents map[string]*clusterWideDocument
	commands  []map[string]any // commands for the next save, which adds a put for each changed document
}

type clusterWideDocument struct {
	vector  *string // the change vector at the time of the load; nil if the document did not exist
	values  []int
	changed bool
}

func (h *harness) newClusterWideSession() *clusterWideSession {
	return &clusterWideSession{h: h, documents: map[string]*clusterWideDocument{}}
}

// request sends a request to the database "lists", with the argument "in" as its JSON body, and
// decodes the response into "out". It returns the response status, or 0 if there was no response.
func (s *clusterWideSession) request(method, path string, in, out any) int {
	s.h.t.Helper()
	body, err := json.Marshal(in)
	if err != nil {
		s.h.t.Fatal(err)
	}
	req, err := http.NewRequestWithContext(s.h.t.Context(), method, s.h.url+"/databases/lists"+path, bytes.NewReader(body))
	if err != nil {
		s.h.t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		s.h.t.Error(err)
		return 0
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(resp.Body).Decode(out); err != nil {
		s.h.t.Error(err)
	}
	return resp.StatusCode
}

// load returns the document with the given ID. Only the first call for an ID reads it from the
// server.
func (s *clusterWideSession) load(id string) *clusterWideDocument {
	s.h.t.Helper()
	if d := s.documents[id]; d != nil {
		return d
	}
	var body struct {
		Results []*struct {
			Values   []int
			Metadata map[string]any `json:"@metadata"`
		}
	}
	s.request("GET", "/docs?txMode=ClusterWide&id="+url.QueryEscape(id), nil, &body)
	d := &clusterWideDocument{}
	if len(body.Results) == 1 && body.Results[0] != nil {
		vector, _ := body.Results[0].Metadata["@change-vector"].(string)
		d.vector, d.values = &vector, body.Results[0].Values
	}
	s.documents[id] = d
	return d
}

// put adds a command that stores document. The command succeeds only if the stored document still
// has the given change vector or, if vector is nil, does not exist.
func (s *clusterWideSession) put(id string, vector *string, document any) {
	s.commands = append(s.commands, map[string]any{"Type": "PUT", "Id": id, "OriginalChangeVector": vector, "Document": document})
}

// addFailingCommand makes the next save fail. It adds a compare-exchange command that expects Raft
// index 7 for a nonexistent key.
func (s *clusterWideSession) addFailingCommand() {
	s.commands = append(s.commands, map[string]any{"Type": "CompareExchangePUT", "Id": "none", "Index": 7, "Document": map[string]any{"Object": 1}})
}

// save sends the changes, and reports whether they were committed.
func (s *clusterWideSession) save() bool {
	s.h.t.Helper()
	for id, d := range s.documents {
		if d.changed {
			s.put(id, d.vector, list{d.values})
		}
	}
	if len(s.commands) == 0 {
		return true
	}
	var response map[string]any
	status := s.request("POST", "/bulk_docs", map[string]any{"TransactionMode": "ClusterWide", "Commands": s.commands}, &response)
	if status != http.StatusCreated && status != http.StatusConflict {
		s.h.t.Error(fmt.Sprint("a save must return 201 or 409, but returned the status ", status, ": ", response))
	}
	return status == http.StatusCreated
}
