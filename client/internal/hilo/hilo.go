// Package hilo generates document IDs from ranges of numbers that the server reserves for one
// client (the HiLo algorithm). The caller sends the requests. The package starts no goroutines.
package hilo

import (
	"context"
	"errors"
	"strconv"
	"sync"
)

// Range is a reserved range of numbers, as in the response to GET /hilo/next.
type Range struct {
	Prefix      string
	Low, High   int64
	LastSize    int64
	ServerTag   string
	LastRangeAt string
}

// ReserveFunc requests the range that follows previous, which is zero for the first request.
type ReserveFunc func(ctx context.Context, prefix string, previous Range) (Range, error)

// ReleaseFunc returns the numbers after lastUsed, up to high, to the server.
type ReleaseFunc func(ctx context.Context, prefix string, lastUsed, high int64) error

// Generator holds the current range of each ID prefix. The zero value is ready to use, and its
// methods are safe for concurrent use.
type Generator struct {
	mu        sync.Mutex // guards the map, but not its values
	sequences map[string]*sequence
}

// sequence is the state of one prefix.
type sequence struct {
	// sem is a semaphore of capacity 1 that guards the fields below. It stays held during requests
	// to the server.
	sem chan struct{}
	Range
	lastUsed int64 // equal to High when the range is exhausted
}

// Next returns the next ID with a prefix. It calls reserve if the current range is exhausted.
func (g *Generator) Next(ctx context.Context, prefix string, reserve ReserveFunc) (string, error) {
	s := g.sequence(prefix)
	select {
	case s.sem <- struct{}{}:
	case <-ctx.Done():
		return "", ctx.Err()
	}
	defer func() { <-s.sem }()
	if s.lastUsed >= s.High {
		next, err := reserve(ctx, prefix, s.Range)
		if err != nil {
			return "", err
		}
		s.Range, s.lastUsed = next, next.Low-1
	}
	s.lastUsed++
	return s.Prefix + strconv.FormatInt(s.lastUsed, 10) + "-" + s.ServerTag, nil
}

func (g *Generator) sequence(prefix string) *sequence {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.sequences == nil {
		g.sequences = map[string]*sequence{}
	}
	s, ok := g.sequences[prefix]
	if !ok {
		s = &sequence{sem: make(chan struct{}, 1)}
		g.sequences[prefix] = s
	}
	return s
}

// ReleaseAll calls release for the unused part of each range. It waits for running calls of Next.
func (g *Generator) ReleaseAll(ctx context.Context, release ReleaseFunc) error {
	g.mu.Lock()
	sequences := g.sequences
	g.sequences = nil
	g.mu.Unlock()
	var errs []error
	for prefix, s := range sequences {
		select {
		case s.sem <- struct{}{}:
		case <-ctx.Done():
			return ctx.Err()
		}
		if s.lastUsed < s.High {
			errs = append(errs, release(ctx, prefix, s.lastUsed, s.High))
			s.lastUsed = s.High
		}
		<-s.sem
	}
	return errors.Join(errs...)
}
