package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"

	"github.com/rookerydb/rookery/client/internal/hilo"
)

// nextID generates an ID for a document of collection.
func (s *Store) nextID(ctx context.Context, collection string) (string, error) {
	return s.hilo.Next(ctx, s.config.Conventions.IDPrefix(collection), s.reserveRange)
}

// reserveRange requests the next range of IDs. It sends the size and time of the previous range, so
// that the server can hand out larger ranges when they are used up quickly. Repeating the request
// is harmless; it only leaves a gap in the numbers.
func (s *Store) reserveRange(ctx context.Context, prefix string, previous hilo.Range) (next hilo.Range, err error) {
	resp, err := s.do(ctx, &call{
		method: http.MethodGet, path: "/hilo/next", effect: idempotent,
		query: url.Values{
			"tag": {prefix}, "lastBatchSize": {strconv.FormatInt(previous.LastSize, 10)}, "lastRangeAt": {previous.LastRangeAt},
			"identityPartsSeparator": {s.config.Conventions.IDSeparator}, "lastMax": {strconv.FormatInt(previous.High, 10)},
		},
	})
	if err != nil {
		return next, err
	}
	if err := json.Unmarshal(resp.body, &next); err != nil {
		return next, &AnswerError{resp.url, err}
	}
	if next.Low < 1 || next.High < next.Low || next.Prefix == "" {
		return next, &AnswerError{resp.url, errors.New("the ID range is empty")}
	}
	return next, nil
}

// releaseRange returns the unused part of a range to the server.
func (s *Store) releaseRange(ctx context.Context, prefix string, lastUsed, high int64) error {
	_, err := s.do(ctx, &call{
		method: http.MethodPut, path: "/hilo/return", effect: idempotent,
		query: url.Values{"tag": {prefix}, "end": {strconv.FormatInt(high, 10)}, "last": {strconv.FormatInt(lastUsed, 10)}},
	})
	return err
}
