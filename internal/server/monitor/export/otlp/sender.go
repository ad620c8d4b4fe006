package otlp

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/rookerydb/rookery/internal/server/config"
)

const contentType = "application/x-protobuf"

// sender posts the requests of one signal. It is used by one goroutine.
type sender struct {
	*Exporter
	signal  config.OTLPSignal
	failing bool
}

// send posts request, and repeats it after a temporary failure until the timeout. During the
// shutdown, it makes one more attempt without a pause.
func (s *sender) send(ctx context.Context, request, response proto.Message) error {
	body, err := proto.Marshal(request)
	if err != nil {
		return err
	}
	if s.opts.Config.Gzip {
		var compressed bytes.Buffer
		w := gzip.NewWriter(&compressed)
		_, _ = w.Write(body) // writing to a buffer cannot fail
		_ = w.Close()
		body = compressed.Bytes()
	}
	ctx, cancel := context.WithTimeout(ctx, s.opts.Config.Timeout)
	defer cancel()
	for delay := retryDelayMin; ; delay *= 2 {
		retryAfter, err := s.post(ctx, body, response)
		if retryAfter == 0 {
			return err
		}
		select {
		case <-time.After(max(delay, retryAfter)):
		case <-s.closing:
			_, err = s.post(ctx, body, response)
			return err
		case <-ctx.Done():
			return err
		}
	}
}

// post sends body once. retryAfter is positive if OTLP allows the request to be repeated.
func (s *sender) post(ctx context.Context, body []byte, result proto.Message) (retryAfter time.Duration, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.signal.URL, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	request.Header.Set("User-Agent", "Rookery")
	maps.Copy(request.Header, s.signal.Header)
	request.Header.Set("Content-Type", contentType)
	if s.opts.Config.Gzip {
		request.Header.Set("Content-Encoding", "gzip")
	}
	response, err := s.transport.RoundTrip(request) // follows no redirects, which could leak the headers
	if err != nil {
		return retryDelayMin, err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(response.Body, responseBytesMax))
	if response.StatusCode/100 == 2 {
		if err == nil && response.Header.Get("Content-Type") == contentType {
			err = proto.Unmarshal(text, result)
		}
		return 0, err
	}
	switch response.StatusCode {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		seconds, _ := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 16) // 0 unless it is a number
		retryAfter = max(retryDelayMin, time.Duration(seconds)*time.Second)
	}
	// The error omits the body, which may quote the credentials.
	return retryAfter, fmt.Errorf("the collector responded with %d %s", response.StatusCode, http.StatusText(response.StatusCode))
}

// logOutcome logs the start and the end of an outage, given the outcome of each export.
func (s *sender) logOutcome(err error) {
	switch {
	case err != nil && !s.failing:
		s.opts.Logger.Warn("failed to export telemetry", "url", s.signal.URL, "err", err)
	case err == nil && s.failing:
		s.opts.Logger.Info("export of telemetry resumed", "url", s.signal.URL)
	}
	s.failing = err != nil
	s.outcomes.Store(s.signal.URL, err)
}
