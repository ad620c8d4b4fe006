package embeddings

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// A fetcher requests vectors, and finds the texts that the model cannot take. Servers report such a text
// with any status, with an invalid vector, by hanging or by crashing, so only an experiment can tell it
// from an outage: after a failure, the fetcher waits until probeText works, and then sends half as many
// texts. It refuses a text that has failed alone several times, with a successful probe after each.
//
// A fetcher outlives its destination, which is closed after each error, so the experiment continues.
type fetcher struct {
	vectors map[string][]byte // those that are not stored yet, by name
	refused map[string]error  // by name
	// dimensions has the length of the first vector, by the URL and the name of the model.
	dimensions map[string]int

	chunksMax    int           // in the next request
	timeout      time.Duration // of a request other than the probe
	failure      error         // of the last request, until a probe succeeds
	suspect      string        // the name of the last chunk that has failed alone
	suspectBytes int
	suspicion    int       // the weight of its failures
	probedAt     time.Time // when a probe last succeeded
	busyCount    int       // of the consecutive responses with 429
}

func newFetcher() *fetcher {
	return &fetcher{
		vectors: map[string][]byte{}, refused: map[string]error{}, dimensions: map[string]int{},
		chunksMax: requestChunksMax, timeout: requestTimeoutMin,
	}
}

// probeText is a text that every working model accepts.
const probeText = "test"

// fetch adds each of the chunks to f.vectors or to f.refused, unless the model is unavailable.
func (f *fetcher) fetch(ctx context.Context, p *provider, quantization embedding.Type, chunks []chunk) error {
	isSettled := func(c chunk) bool { return f.vectors[c.name] != nil || f.refused[c.name] != nil }
	for {
		if chunks = slices.DeleteFunc(chunks, isSettled); len(chunks) == 0 {
			return nil
		}
		if f.failure != nil {
			if err := f.probe(ctx, p); err != nil {
				return err
			}
			continue
		}
		var texts []string
		for size := 0; len(texts) < min(len(chunks), f.chunksMax) && size < requestBytesMax; {
			size += len(chunks[len(texts)].text)
			texts = append(texts, chunks[len(texts)].text)
		}
		vectors, err := f.request(ctx, p, texts)
		if f.isRateLimited(ctx, p, err) || errors.Is(err, context.Canceled) {
			return err
		}
		for i, v := range vectors {
			f.vectors[chunks[i].name] = v.Convert(quantization).Data
		}
		f.record(chunks[:len(texts)], err)
	}
}

// request sends texts. It repeats a single text at once after an inconclusive failure, because a load
// balancer could otherwise always route the text to a broken server, and the probe to a working one.
func (f *fetcher) request(ctx context.Context, p *provider, texts []string) (vectors []embedding.Vector, err error) {
	ctx, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	for range textAttempts {
		vectors, err = f.embed(ctx, p, texts)
		if err == nil || len(texts) > 1 || isConclusive(err) || errors.As(err, new(*load.BusyError)) {
			break
		}
	}
	return vectors, err
}

// isRateLimited reports whether err is a 429 that the task should wait out. A text that exceeds the whole
// quota gets 429 forever, so a repeated one counts as the failure of its request if another text works.
func (f *fetcher) isRateLimited(ctx context.Context, p *provider, err error) bool {
	busy, ok := errors.AsType[*load.BusyError](err)
	if !ok {
		f.busyCount = 0
		return false
	}
	f.busyCount++
	return f.busyCount < busyCountMax || busy.RetryAfter > restartTimeMax || f.embedNewText(ctx, p, 0) != nil ||
		retry.Sleep(ctx, max(busy.RetryAfter, busyDelay)) != nil
}

// isConclusive reports whether a failure is worth few repetitions: the server blames the request, or the
// request has taken all of its time.
func isConclusive(err error) bool {
	return errors.As(err, new(*load.RefusedError)) || errors.Is(err, context.DeadlineExceeded)
}

// record adapts the size of requests to the outcome of one, and counts the failure of a single chunk.
func (f *fetcher) record(chunks []chunk, err error) {
	if f.failure = err; err == nil {
		f.chunksMax, f.suspect = min(2*f.chunksMax, requestChunksMax), ""
		return
	}
	f.chunksMax = max(1, len(chunks)/2)
	if len(chunks) > 1 {
		return
	}
	if f.suspect != chunks[0].name {
		f.suspect, f.suspectBytes, f.suspicion = chunks[0].name, len(chunks[0].text), 0
	}
	f.suspicion++
	if isConclusive(err) {
		f.suspicion++
	}
}

// probe checks that the model works. If it does, a suspect that has failed often enough is refused.
func (f *fetcher) probe(ctx context.Context, p *provider) error {
	err := f.embedProbe(ctx, p, probeText)
	// A text may have crashed the model. With the task's growing delays, finding it would take hours.
	for err != nil && !errors.As(err, new(*load.BusyError)) && time.Since(f.probedAt) < restartTimeMax &&
		retry.Sleep(ctx, time.Second) == nil {
		err = f.embedProbe(ctx, p, probeText)
	}
	if err == nil && f.suspect != "" && f.suspicion >= suspicionMax {
		timeout, size := f.timeout, 0
		if !isConclusive(f.failure) { // An overloaded model may still serve tiny requests.
			size = min(f.suspectBytes, splitBytesMin)
		}
		if err = f.embedNewText(ctx, p, size); err == nil && f.timeout < 2*timeout { // Otherwise the model is only slow.
			f.refused[f.suspect] = f.failure
		}
		f.suspect = ""
	}
	if err == nil {
		f.failure, f.probedAt = nil, time.Now()
	}
	return err
}

// embedNewText is like embedProbe for a text of at least the given size that no gateway has in its cache.
func (f *fetcher) embedNewText(ctx context.Context, p *provider, size int) error {
	words := strings.Repeat(probeText+" ", max(1, size/len(probeText+" ")))
	return f.embedProbe(ctx, p, fmt.Sprintf("%s%06d", words, rand.IntN(1e6)))
}

// embedProbe sends a text that every working model accepts, and adapts the timeout to the model's speed.
func (f *fetcher) embedProbe(ctx context.Context, p *provider, text string) error {
	start := time.Now()
	switch _, err := f.embed(ctx, p, []string{text}); {
	case errors.As(err, new(*load.BusyError)):
		return err
	case err != nil:
		return fault.Errorf(fault.Unavailable, "%v", err) // The error must not be a refusal.
	}
	f.timeout = min(max(f.timeout, 10*time.Since(start)), requestTimeoutMax)
	return nil
}

// embed is like provider.embed, but also requires the length of the model's first vector.
func (f *fetcher) embed(ctx context.Context, p *provider, texts []string) ([]embedding.Vector, error) {
	vectors, err := p.embed(ctx, texts)
	if err != nil || p.dimensions() > 0 {
		return vectors, err
	}
	model, got := p.EmbeddingsURL()+" "+p.Model(), vectors[0].Dimensions
	if first := f.dimensions[model]; first != 0 && first != got {
		return nil, fault.Errorf(fault.Unavailable,
			"the model has returned %d dimensions, but its first vector had %d: if the model has changed, "+
				"delete the documents in @embeddings, and reset the task and its indexes", got, first)
	}
	f.dimensions[model] = got
	return vectors, nil
}
