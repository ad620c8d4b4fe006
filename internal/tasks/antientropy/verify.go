package antientropy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// A Replica is a replica to compare.
type Replica struct {
	Tag  string
	Call func(context.Context, Request) (Response, error) // calls its Handler
}

// Options configures Verify. All fields but Repair are required.
type Options struct {
	Replicas []Replica
	Repair   bool
	Now      func() time.Time
	// AfterRange is called after each range, with the number of documents so far. It may delay the next
	// range, and its error ends the verification.
	AfterRange func(documents int64) error
}

// Verify compares the replicas, and sends the summary to each of them.
func Verify(ctx context.Context, o Options) (*Report, error) {
	v := verifier{Options: o, report: Report{Differences: []Difference{}}}
	for _, r := range o.Replicas {
		v.report.Nodes = append(v.report.Nodes, r.Tag)
	}
	for _, v.part = range bundle.Parts() {
		if err := v.verifyPart(ctx); err != nil {
			return nil, err
		}
	}
	v.report.EndedAt = o.Now().UTC()
	_, err := v.callAll(ctx, Request{Action: finish, Summary: v.report.Summary})
	return &v.report, err
}

type verifier struct {
	Options
	part   bundle.Part // the one being compared
	report Report
}

// A suspect is an ID at which the replicas have differed, perhaps only because one was lagging.
type suspect struct {
	id      string
	digests []bundle.Digest // one for each replica
	note    string          // see Difference
}

func (v *verifier) verifyPart(ctx context.Context) error {
	var ids []string
	for after := ""; ; {
		found, end, err := v.compareRange(ctx, after)
		if err == nil {
			err = v.AfterRange(v.report.Documents)
		}
		ids = append(ids, found...)
		if err == nil && (end == "" || len(ids) >= suspectsMax) {
			err = v.examine(ctx, ids)
			ids = nil
		}
		if err != nil || end == "" {
			return err
		}
		after = end
	}
}

// compareRange compares the range that follows an ID. It returns the IDs that differ, and the end of the
// range, which is empty for the last one.
func (v *verifier) compareRange(ctx context.Context, after string) (ids []string, end string, err error) {
	responses, err := v.callAll(ctx, Request{Action: summarize, After: after})
	if err != nil {
		return nil, "", err
	}
	first := responses[0]
	if !slices.ContainsFunc(responses, func(r Response) bool { return r.Hash != first.Hash || r.End != first.End }) {
		v.countDocuments(first.Count)
		return nil, first.End, nil
	}
	if responses, err = v.callAll(ctx, Request{Action: list, After: after}); err != nil {
		return nil, "", err
	}
	for _, r := range responses {
		if r.End != "" && (end == "" || r.End < end) {
			end = r.End
		}
	}
	holders := map[bundle.Digest]int{}
	for i, r := range responses {
		inRange := slices.DeleteFunc(r.Digests, func(d bundle.Digest) bool { return end != "" && d.ID > end })
		for _, d := range inRange {
			holders[d]++
		}
		if i == 0 {
			v.countDocuments(int64(len(inRange)))
		}
	}
	maps.DeleteFunc(holders, func(_ bundle.Digest, count int) bool { return count == len(responses) })
	for d := range holders {
		ids = append(ids, d.ID)
	}
	slices.Sort(ids)
	return slices.Compact(ids), end, nil
}

func (v *verifier) countDocuments(n int64) {
	if v.part == bundle.DocumentPart {
		v.report.Documents += n
	}
}

// examine adds the real differences among ids to the report, after repairing them if that was requested.
func (v *verifier) examine(ctx context.Context, ids []string) error {
	different, changing, err := v.confirm(ctx, ids)
	if err != nil {
		return err
	}
	for _, s := range changing {
		v.report.add(v.part, s, Changing)
	}
	if v.Repair {
		return v.repairAll(ctx, different)
	}
	for _, s := range different {
		v.report.add(v.part, s, Different)
	}
	return nil
}

// confirm separates differences from lag. It reads an ID on all replicas, waits until each has offered
// all its changes to the others, and reads the ID again. If no replica has changed it in between, each has
// seen the state of all others, so replication has nothing left that could make them equal.
func (v *verifier) confirm(ctx context.Context, ids []string) (different, changing []*suspect, err error) {
	changing, err = v.loadUnequal(ctx, ids)
	for round := 0; round < roundsMax && len(changing) > 0 && err == nil; round++ {
		if _, err := v.callAll(ctx, Request{Action: deliver, Nodes: v.report.Nodes}); err != nil {
			return nil, nil, err
		}
		before := map[string][]bundle.Digest{}
		for _, s := range changing {
			before[s.id] = s.digests
		}
		var unequal []*suspect
		unequal, err = v.loadUnequal(ctx, idsOf(changing))
		changing = nil
		for _, s := range unequal {
			if slices.Equal(s.digests, before[s.id]) {
				different = append(different, s)
			} else {
				changing = append(changing, s)
			}
		}
	}
	return different, changing, err
}

// loadUnequal returns those of the IDs at which the replicas differ now.
func (v *verifier) loadUnequal(ctx context.Context, ids []string) (unequal []*suspect, err error) {
	for batch := range slices.Chunk(ids, rangeIDsMax) {
		responses, err := v.callAll(ctx, Request{Action: load, IDs: batch})
		if err != nil {
			return nil, err
		}
		for i, id := range batch {
			s := &suspect{id: id}
			for _, r := range responses {
				s.digests = append(s.digests, r.Digests[i])
			}
			if countEqual(s.digests, s.digests[0]) < len(s.digests) {
				unequal = append(unequal, s)
			}
		}
	}
	return unequal, nil
}

func idsOf(suspects []*suspect) (ids []string) {
	for _, s := range suspects {
		ids = append(ids, s.id)
	}
	return ids
}

func countEqual(digests []bundle.Digest, d bundle.Digest) (n int) {
	for _, other := range digests {
		if other.Hash == d.Hash {
			n++
		}
	}
	return n
}

// callAll sends a request to all replicas at once.
func (v *verifier) callAll(ctx context.Context, request Request) ([]Response, error) {
	responses := make([]Response, len(v.Replicas))
	errs := make([]error, len(v.Replicas))
	var calls sync.WaitGroup
	for i := range v.Replicas {
		calls.Go(func() { responses[i], errs[i] = v.call(ctx, i, request) })
	}
	calls.Wait()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return responses, errors.Join(errs...)
}

func (v *verifier) call(ctx context.Context, replica int, request Request) (Response, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request.Part = v.part
	response, err := v.Replicas[replica].Call(ctx, request)
	if err == nil && len(response.Digests) < len(request.IDs) {
		err = errors.New("the response lacks digests")
	}
	if err != nil {
		return Response{}, fmt.Errorf("node %s: %w", v.Replicas[replica].Tag, err)
	}
	return response, nil
}
