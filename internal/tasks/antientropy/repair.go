package antientropy

import (
	"cmp"
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// repairAll repairs differences, compares them again, and reports the outcomes.
func (v *verifier) repairAll(ctx context.Context, different []*suspect) (err error) {
	repair := v.mergeRows
	if v.part == bundle.DocumentPart {
		repair = v.repairDocument
	}
	for _, s := range different {
		if s.note, err = repair(ctx, s.digests); err != nil {
			return err
		}
	}
	remaining, changing, err := v.confirm(ctx, idsOf(different))
	statuses := map[string]Status{}
	for _, s := range slices.Concat(remaining, changing) {
		statuses[s.id] = Different
	}
	for _, s := range different {
		v.report.add(v.part, s, cmp.Or(statuses[s.id], Repaired))
	}
	return err
}

// mergeRows makes the replicas send their rows to each other.
func (v *verifier) mergeRows(ctx context.Context, digests []bundle.Digest) (note string, err error) {
	for i, d := range digests {
		if countEqual(digests[:i], d) > 0 {
			continue
		}
		if response, err := v.call(ctx, i, Request{Action: resend, Expected: d}); err != nil || response.Refusal != "" {
			return response.Refusal, err
		}
	}
	return "merged", nil
}

// repairDocument keeps each losing version as a revision, and then writes the winner again.
func (v *verifier) repairDocument(ctx context.Context, digests []bundle.Digest) (note string, err error) {
	if slices.ContainsFunc(digests, func(d bundle.Digest) bool { return d.InConflict }) {
		return "resolve its conflict first", nil
	}
	winner := chooseWinner(digests)
	var vectors []string
	for i, d := range digests {
		vectors = append(vectors, d.ChangeVector)
		if d.Hash == 0 || d.Hash == digests[winner].Hash || countEqual(digests[:i], d) > 0 {
			continue
		}
		response, err := v.call(ctx, i, Request{Action: saveLoser, Expected: d})
		if err != nil || response.Refusal != "" {
			return response.Refusal, err
		}
		vectors = append(vectors, response.Vector)
	}
	response, err := v.call(ctx, winner, Request{Action: supersede, Expected: digests[winner], Vectors: vectors})
	return cmp.Or(response.Refusal, "took the version of node "+v.Replicas[winner].Tag), err
}

// chooseWinner returns the position of the best version of a document. A version loses to its successors.
// Among the others, a document beats its absence, and then the one on more replicas wins, the one with more
// attachments, and the first.
func chooseWinner(digests []bundle.Digest) (winner int) {
	var best []int64
	for i, d := range digests {
		isSuccessor := func(other bundle.Digest) bool { return precedes(d.ChangeVector, other.ChangeVector) }
		if d.ChangeVector == "" || slices.ContainsFunc(digests, isSuccessor) {
			continue
		}
		rank := []int64{int64(min(d.Hash, 1)), int64(countEqual(digests, d)), d.Count}
		if slices.Compare(rank, best) > 0 {
			winner, best = i, rank
		}
	}
	return winner
}

// precedes compares two stored change vectors, which are valid.
func precedes(a, b string) bool {
	first, _ := changevector.Parse(a)
	second, _ := changevector.Parse(b)
	order, _ := changevector.CompareStates(first, second)
	return order == changevector.Before
}
