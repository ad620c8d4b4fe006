package query

import (
	"encoding/binary"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/sortkey"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// facetBucket is a facet value with the count and aggregates of the matches that have it.
type facetBucket struct {
	text string
	inverted.Bucket
}

func (f *facet) appendJSON(dst []byte, r *Result, matches *inverted.Result) ([]byte, error) {
	const remainingTerms = `],"RemainingTerms":[`
	dst = jsondoc.AppendString(append(dst, `{"Name":`...), f.name)
	dst = append(dst, `,"Values":[`...)
	position, remainingCount, remainingHits := -f.valuesOffset, 0, 0 // The page starts at position 0.
	err := f.visitBuckets(r, matches, func(b facetBucket) (err error) {
		switch {
		case position < 0:
		case position < f.valuesMax:
			for i := range f.aggregations {
				dst = f.aggregations[i].appendJSON(appendComma(dst, position+i), &b)
			}
		default:
			if remainingCount == 0 {
				dst = append(dst, remainingTerms...)
			}
			if f.includeRemaining {
				dst = jsondoc.AppendString(appendComma(dst, remainingCount), b.text)
			}
			remainingCount++
			remainingHits += b.Rows
		}
		position++
		dst, err = r.spoolSummary(dst)
		return err
	})
	if remainingCount == 0 {
		dst = append(dst, remainingTerms...)
	}
	dst = strconv.AppendInt(append(dst, `],"RemainingTermsCount":`...), int64(remainingCount), 10)
	dst = strconv.AppendInt(append(dst, `,"RemainingHits":`...), int64(remainingHits), 10)
	return append(dst, '}'), err
}

// visitBuckets calls visit with the buckets of the facet. Ranges are in query order, and terms in the
// order f.order. If the include clause names the facet's field, its terms are included as document IDs.
func (f *facet) visitBuckets(r *Result, matches *inverted.Result, visit func(facetBucket) error) error {
	if f.field == "" {
		return f.visitRangeBuckets(matches, visit)
	}
	info, err := r.db.Index.Reader.Field(f.field)
	if err != nil {
		return err
	}
	isIncluded := r.plan.includes != nil &&
		slices.ContainsFunc(r.plan.includes.documents, func(ref reference) bool { return ref.Label == f.field })
	for b, err := range matches.Buckets(f.field, f.appendBucketKey, f.aggregatedFields...) {
		if err != nil {
			return err
		}
		text := info.DisplayText(bucketLabel(b))
		if isIncluded {
			r.included.addID(text)
			r.included.addID(b.Text) // IDs distinguish σ from ς, and terms do not.
		}
		if err := visit(facetBucket{text, *b}); err != nil {
			return err
		}
	}
	return r.included.err
}

// bucketLabel returns the text of b. The bucket of null is labeled "NULL", the same string as noUpperBound.
func bucketLabel(b *inverted.Bucket) string {
	if b.Null {
		return noUpperBound
	}
	return b.Text
}

func (f *facet) appendBucketKey(dst []byte, b *inverted.Bucket) []byte {
	switch f.order {
	case "ValueDesc":
		start := len(dst)
		dst = sortkey.AppendString(dst, bucketLabel(b))
		for i := start; i < len(dst); i++ {
			dst[i] = ^dst[i]
		}
		return dst
	case "CountAsc":
		dst = binary.BigEndian.AppendUint32(dst, uint32(b.Rows))
	case "CountDesc":
		dst = binary.BigEndian.AppendUint32(dst, ^uint32(b.Rows))
	}
	return append(dst, bucketLabel(b)...)
}

func (f *facet) visitRangeBuckets(matches *inverted.Result, visit func(facetBucket) error) error {
	ranges := f.ranges
	if len(ranges) == 0 {
		ranges = []facetRange{{allResultsFacet, inverted.All{}}}
	}
	for _, rng := range ranges {
		b, err := matches.Bucket(rng.query, f.aggregatedFields...)
		if err == nil {
			err = visit(facetBucket{rng.text, b})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// appendJSON appends the count and the aggregates of one bucket.
func (a *facetAggregation) appendJSON(dst []byte, bucket *facetBucket) []byte {
	dst = append(dst, `{"Name":`...)
	if a.name == "" {
		dst = append(dst, "null"...)
	} else {
		dst = jsondoc.AppendString(dst, a.name)
	}
	dst = jsondoc.AppendString(append(dst, `,"Range":`...), bucket.text)
	dst = strconv.AppendInt(append(dst, `,"Count":`...), int64(bucket.Rows), 10)
	var aggregate inverted.Aggregate
	if a.fieldIndex < len(bucket.Aggregates) {
		aggregate = bucket.Aggregates[a.fieldIndex]
	}
	dst = appendAggregate(dst, "Sum", a.wantSum, aggregate.Total)
	dst = appendAggregate(dst, "Min", a.wantMin && aggregate.Count > 0, aggregate.Min)
	dst = appendAggregate(dst, "Max", a.wantMax && aggregate.Count > 0, aggregate.Max)
	dst = appendAggregate(dst, "Average", a.wantAverage && aggregate.Count > 0, aggregate.Mean())
	return append(dst, '}')
}

func appendAggregate(dst []byte, name string, wanted bool, n float64) []byte {
	dst = append(append(append(dst, `,"`...), name...), `":`...)
	if !wanted {
		return append(dst, "null"...)
	}
	return strconv.AppendFloat(dst, n, 'f', -1, 64)
}
