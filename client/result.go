package client

import (
	"encoding/json"
	"errors"
)

var errResultCount = errors.New("expected one result for each ID")

// parseResults parses the results and the included documents of a response. A null result becomes
// nil. Missing and conflicted includes are dropped, so that loading them contacts the server.
func parseResults(resp *response) (results, includes []*rawDocument, err error) {
	var body struct {
		Results  []json.RawMessage
		Includes map[string]json.RawMessage
	}
	if err := json.Unmarshal(resp.body, &body); err != nil {
		return nil, nil, &AnswerError{resp.url, err}
	}
	results = make([]*rawDocument, len(body.Results))
	for i, text := range body.Results {
		if results[i], err = parseOrNull(text); err != nil {
			return nil, nil, &AnswerError{resp.url, err}
		}
	}
	for _, text := range body.Includes {
		d, err := parseOrNull(text)
		if err != nil {
			return nil, nil, &AnswerError{resp.url, err}
		}
		if d != nil && d.id != "" && d.metadata["@conflict"] == nil {
			includes = append(includes, d)
		}
	}
	return results, includes, nil
}

func parseOrNull(text json.RawMessage) (*rawDocument, error) {
	if text == nil || string(text) == "null" {
		return nil, nil
	}
	d, err := parseDocument(text)
	if err != nil {
		return nil, err
	}
	return &d, nil
}
