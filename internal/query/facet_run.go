package query

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// facetBucket is a facet value with the count and aggregates of the matches that have it.
type facetBucket struct {
	text string
	inverted.Bucket
}

func (f *facet) appendJSON(dst []byte, r *Result, matches *inverted.Result) ([]byte, error) {
	buckets, err := f.computeBuckets(matches)
	if err != nil {
		return dst, err
	}
	if f.field != "" {
		info, err := r.db.Index.Reader.Field(f.field)
		if err != nil {
			return dst, err
		}
		for i := range buckets {
			buckets[i].text = info.DisplayText(buckets[i].text)
		}
	}
	r.includeFacetTerms(f.field, buckets)
	page := buckets[min(f.valuesOffset, len(buckets)):]
	rest := page[min(f.valuesMax, len(page)):]
	page = page[:len(page)-len(rest)]
	dst = jsondoc.AppendString(append(dst, `{"Name":`...), f.name)
	dst = append(dst, `,"Values":[`...)
	for i, v := range page {
		for j := range f.aggregations {
			if i+j > 0 {
				dst = append(dst, ',')
			}
			dst = f.aggregations[j].appendJSON(dst, &v)
		}
	}
	dst = append(dst, `],"RemainingTerms":[`...)
	remainingHits := 0
	for i, v := range rest {
		remainingHits += v.Rows
		if !f.includeRemaining {
			continue
		}
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = jsondoc.AppendString(dst, v.text)
	}
	dst = strconv.AppendInt(append(dst, `],"RemainingTermsCount":`...), int64(len(rest)), 10)
	dst = strconv.AppendInt(append(dst, `,"RemainingHits":`...), int64(remainingHits), 10)
	return append(dst, '}'), nil
}

// computeBuckets returns the buckets of the facet. Ranges are in query order, and terms in the
// order f.order. The bucket of null is labeled "NULL", the same string as noUpperBound.
func (f *facet) computeBuckets(matches *inverted.Result) ([]facetBucket, error) {
	if f.field == "" {
		return f.computeRangeBuckets(matches)
	}
	buckets, err := matches.Buckets(f.field, f.aggregatedFields...)
	if err != nil {
		return nil, err
	}
	result := make([]facetBucket, len(buckets))
	for i, b := range buckets {
		result[i] = facetBucket{b.Text, b}
		if b.Null {
			result[i].text = noUpperBound
		}
	}
	slices.SortStableFunc(result, func(a, b facetBucket) int {
		byText := strings.Compare(a.text, b.text)
		switch f.order {
		case "ValueDesc":
			return -byText
		case "CountAsc":
			return cmp.Or(cmp.Compare(a.Rows, b.Rows), byText)
		case "CountDesc":
			return cmp.Or(cmp.Compare(b.Rows, a.Rows), byText)
		}
		return byText
	})
	return result, nil
}

func (f *facet) computeRangeBuckets(matches *inverted.Result) ([]facetBucket, error) {
	ranges := f.ranges
	if len(ranges) == 0 {
		ranges = []facetRange{{allResultsFacet, inverted.All{}}}
	}
	result := make([]facetBucket, len(ranges))
	for i, rng := range ranges {
		b, err := matches.Bucket(rng.query, f.aggregatedFields...)
		if err != nil {
			return nil, err
		}
		result[i] = facetBucket{rng.text, b}
	}
	return result, nil
}

// includeFacetTerms treats the terms of a facet as document IDs and includes those documents, if
// the include clause names the facet's field.
func (r *Result) includeFacetTerms(field string, buckets []facetBucket) {
	includes := r.plan.includes
	if includes == nil || field == "" {
		return
	}
	for i := range includes.documents {
		if includes.documents[i].Label != field {
			continue
		}
		for _, v := range buckets {
			r.included.addID(v.text)
			r.included.addID(v.Text) // IDs distinguish σ from ς, and terms do not.
		}
	}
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
