package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"
)

// hilo generates the document IDs for one prefix, using ranges of numbers that the server reserves
// for this store (the HiLo algorithm).
//
// Each request for a range includes the size and time of the previous one, so that the server can
// hand out larger ranges when they are used up quickly.
type hilo struct {
	// sem is a semaphore of capacity 1 that guards the fields below. It stays held during requests
	// to the server.
	sem chan struct{}
	hiloRange
	lastUsed int64 // last number used; equal to High when the range is exhausted
}

// hiloRange is the response to GET /hilo/next.
type hiloRange struct {
	Prefix      string
	Low, High   int64
	LastSize    int64
	ServerTag   string
	LastRangeAt string
}

// nextID generates an ID for a document of collection.
func (s *Store) nextID(ctx context.Context, collection string) (string, error) {
	h := s.hiloGenerator(s.config.Conventions.IDPrefix(collection))
	select {
	case h.sem <- struct{}{}:
	case <-ctx.Done():
		return "", ctx.Err()
	}
	defer func() { <-h.sem }()
	if h.lastUsed >= h.High {
		if err := s.nextRange(ctx, s.config.Conventions.IDPrefix(collection), h); err != nil {
			return "", err
		}
	}
	h.lastUsed++
	return h.Prefix + strconv.FormatInt(h.lastUsed, 10) + "-" + h.ServerTag, nil
}

func (s *Store) hiloGenerator(prefix string) *hilo {
	s.hiloMu.Lock()
	defer s.hiloMu.Unlock()
	h, ok := s.hilo[prefix]
	if !ok {
		h = &hilo{sem: make(chan struct{}, 1)}
		s.hilo[prefix] = h
	}
	return h
}

// nextRange fetches the next range into h. Repeating the request is harmless; it only leaves a gap
// in the numbers.
func (s *Store) nextRange(ctx context.Context, prefix string, h *hilo) error {
	resp, err := s.do(ctx, &call{
		method: http.MethodGet, path: "/hilo/next", effect: idempotent,
		query: url.Values{
			"tag": {prefix}, "lastBatchSize": {strconv.FormatInt(h.LastSize, 10)}, "lastRangeAt": {h.LastRangeAt},
			"identityPartsSeparator": {s.config.Conventions.IDSeparator}, "lastMax": {strconv.FormatInt(h.High, 10)},
		},
	})
	if err != nil {
		return err
	}
	var next hiloRange
	if err := json.Unmarshal(resp.body, &next); err != nil {
		return &AnswerError{resp.url, err}
	}
	if next.Low < 1 || next.High < next.Low || next.Prefix == "" {
		return &AnswerError{resp.url, errors.New("the ID range is empty")}
	}
	h.hiloRange, h.lastUsed = next, next.Low-1
	return nil
}

// releaseRanges returns the unused part of each range to the server. It waits for running calls of
// nextID.
func (s *Store) releaseRanges(ctx context.Context) error {
	s.hiloMu.Lock()
	generators := s.hilo
	s.hilo = map[string]*hilo{}
	s.hiloMu.Unlock()
	var errs []error
	for prefix, h := range generators {
		select {
		case h.sem <- struct{}{}:
		case <-ctx.Done():
			return ctx.Err()
		}
		if h.lastUsed < h.High {
			_, err := s.do(ctx, &call{
				method: http.MethodPut, path: "/hilo/return", effect: idempotent,
				query: url.Values{"tag": {prefix}, "end": {strconv.FormatInt(h.High, 10)}, "last": {strconv.FormatInt(h.lastUsed, 10)}},
			})
			errs = append(errs, err)
			h.lastUsed = h.High
		}
		<-h.sem
	}
	return errors.Join(errs...)
}
