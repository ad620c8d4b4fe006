package query

import (
	"cmp"
	"io"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// searchExtras holds the include items that request information about the search itself rather than
// related documents: highlights, explanations and timings.
type searchExtras struct {
	highlights     []highlight
	explanations   bool
	explanationKey string // the field whose value identifies a reduce result; empty means the ID
	timings        bool
}

// highlight requests the fragments of a field that contain search terms.
type highlight struct {
	name              string         // field name in the query
	field             string         // field name in the index
	path              fieldpath.Path // in the document
	fragmentLength    int            // in characters
	fragmentCount     int            // maximum number of fragments per row
	groupKey          string         // like searchExtras.explanationKey
	preTags, postTags []string
}

// These are the default highlight tags that clients expect. Each distinct term gets its own color.
var (
	highlightColors = []string{
		"yellow", "lawngreen", "aquamarine", "magenta", "palegreen", "coral", "wheat", "khaki", "lime", "deepskyblue",
	}
	highlightEndTag = []string{"</b>"}
)

// planSearchExtra plans a highlight, explanations or timings item of the include clause.
func (pl *planner) planSearchExtra(item rql.Include) {
	if pl.extras == nil {
		pl.extras = &searchExtras{}
	}
	switch x := item.(type) {
	case *rql.IncludeHighlight:
		pl.extras.highlights = append(pl.extras.highlights, pl.planHighlight(x))
	case *rql.IncludeExplanations:
		pl.extras.explanations = true
		if x.Options != nil {
			pl.extras.explanationKey = pl.evalOptions(x.Options).text("GroupKey", "")
		}
	case *rql.IncludeTimings:
		pl.extras.timings = true
	}
}

func (pl *planner) planHighlight(x *rql.IncludeHighlight) highlight {
	f := pl.scope.Bind(x.Field, binding.Search)
	pl.checkIndexable(x.Field, &f)
	h := highlight{name: x.Field.Text(), path: f.Path, postTags: highlightEndTag}
	h.fragmentLength = int(pl.evalNumber(x.FragmentLength, "a positive number of characters", 1, 1<<20))
	h.fragmentCount = int(pl.evalNumber(x.FragmentCount, "a positive number of fragments", 1, 1<<10))
	h.field = writtenName(x.Field, &f)
	if t := pl.lookupTranslator; t != nil && t.requirements != nil {
		h.field = t.indexField(x.Field, index.Search)
	}
	for _, color := range highlightColors {
		h.preTags = append(h.preTags, `<b style="background:`+color+`">`)
	}
	if x.Options == nil {
		return h
	}
	o := pl.evalOptions(x.Options)
	h.groupKey = o.text("GroupKey", "")
	if pre, post := o.stringList("PreTags"), o.stringList("PostTags"); len(pre) > 0 && len(post) > 0 {
		h.preTags, h.postTags = pre, post
	}
	return h
}

// collectSearchExtras records the highlights and the explanation for a row of the page.
func (r *Result) collectSearchExtras(row *Row) error {
	extras := r.plan.extras
	if extras == nil || r.plan.lookup == nil {
		return nil
	}
	for i := range extras.highlights {
		h := &extras.highlights[i]
		r.beginRow()
		texts, err := r.findFragments(h, row)
		if err == nil && len(texts) > 0 {
			err = r.addKeyedTexts(i, rowKey(row, h.groupKey), texts)
		}
		if err != nil {
			return err
		}
	}
	if extras.explanations {
		lines, err := r.explain(row)
		if err != nil {
			return err
		}
		return r.addKeyedTexts(len(extras.highlights), rowKey(row, extras.explanationKey), lines)
	}
	return nil
}

// rowKey returns the key under which a row's highlights or explanation are reported: the document
// ID, or the value of the groupKey field of a reduce result.
func rowKey(row *Row, groupKey string) string {
	if groupKey == "" || row.IsDocument() {
		return row.Document.ID
	}
	v, _ := row.Document.Data.Root().Path(groupKey)
	if v.Kind() == jsondoc.String {
		return v.Str()
	}
	return string(v.Raw())
}

// findFragments returns the fragments of the row's field that contain search terms, with the terms
// wrapped in tags.
func (r *Result) findFragments(h *highlight, row *Row) (fragments []string, err error) {
	visit := func(v jsondoc.Value) bool {
		if v.Kind() != jsondoc.String {
			return true
		}
		if err = r.reserveOutput(len(v.Raw())); err != nil { // The analysis copies the text.
			return false
		}
		text := v.Str()
		var marks []inverted.TextRange
		if marks, err = r.db.Index.Reader.MatchOffsets(h.field, text, r.plan.lookup.query); err != nil {
			return false
		}
		if err = r.reserveForRow(h.markBytes(len(marks))); err != nil {
			return false
		}
		fragments = h.appendFragments(fragments, text, marks)
		return len(fragments) < h.fragmentCount
	}
	if stored, ok, err := row.Index.Stored(row.indexRow, h.field); err != nil {
		return nil, err
	} else if ok {
		stored.Flatten(visit)
	} else {
		h.path.Walk(row.Document.Data.Root(), visit)
	}
	return fragments, err
}

// markBytes returns the memory for the given number of marks, and for their tags in the fragments.
func (h *highlight) markBytes(marks int) int {
	const rangeBytes = 16
	byLength := func(a, b string) int { return cmp.Compare(len(a), len(b)) }
	tagBytes := len(slices.MaxFunc(h.preTags, byLength)) + len(slices.MaxFunc(h.postTags, byLength))
	tagged := min(marks, h.fragmentCount*h.fragmentLength)
	return int(min(int64(marks)*rangeBytes+textCopies*int64(tagged)*int64(tagBytes), math.MaxInt))
}

// appendFragments splits text into fragments around the marks, which are the ranges of the search
// terms, and appends them to dst.
func (h *highlight) appendFragments(dst []string, text string, marks []inverted.TextRange) []string {
	colors := map[string]int{}
	for len(marks) > 0 && len(dst) < h.fragmentCount {
		start, end := h.fragmentBounds(text, marks[0])
		var w strings.Builder
		at := start
		for len(marks) > 0 && marks[0].Start < end {
			m := marks[0]
			marks = marks[1:]
			word := fold(text[m.Start:m.End])
			color, ok := colors[word]
			if !ok {
				color = len(colors)
				colors[word] = color
			}
			w.WriteString(text[at:m.Start] + h.preTags[color%len(h.preTags)] + text[m.Start:m.End] + h.postTags[color%len(h.postTags)])
			at = m.End
		}
		w.WriteString(trimPartialWord(text[at:max(at, end)], text[max(at, end):]))
		dst = append(dst, w.String())
	}
	return dst
}

// trimPartialWord returns s without its last word if that word continues in rest.
func trimPartialWord(s, rest string) string {
	if i := strings.LastIndexByte(s, ' '); i >= 0 && rest != "" && rest[0] != ' ' {
		return s[:i]
	}
	return s
}

// fragmentBounds returns the bounds of a fragment of the requested length that contains m. The mark
// starts about a quarter into the fragment, and the fragment does not start in the middle of a
// word.
func (h *highlight) fragmentBounds(text string, m inverted.TextRange) (start, end int) {
	start = m.Start
	for range h.fragmentLength / 4 {
		_, n := utf8.DecodeLastRuneInString(text[:start])
		start -= n
	}
	if start > 0 {
		if i := strings.IndexByte(text[start:m.Start], ' '); i >= 0 {
			start += i + 1
		} else {
			start = m.Start
		}
	}
	end = start
	for range h.fragmentLength {
		_, n := utf8.DecodeRuneInString(text[end:])
		end += n
	}
	return start, max(end, m.End)
}

// WantsTimings reports whether the query has include timings().
func (p *Plan) WantsTimings() bool { return p.extras != nil && p.extras.timings }

// AppendSearchExtras appends the highlights and explanations as JSON properties, each preceded by a
// comma. Call it after Rows has finished.
func (r *Result) AppendSearchExtras(dst []byte) (_ []byte, err error) {
	extras := r.plan.extras
	if extras == nil {
		return dst, nil
	}
	if len(extras.highlights) > 0 {
		dst = append(dst, `,"Highlightings":{`...)
		for i := range extras.highlights {
			if dst, err = r.appendKeyedTexts(appendPropertyName(dst, i, extras.highlights[i].name), i); err != nil {
				return dst, err
			}
		}
		dst = append(dst, '}')
	}
	if extras.explanations {
		return r.appendKeyedTexts(append(dst, `,"Explanations":`...), len(extras.highlights))
	}
	return dst, nil
}

// addKeyedTexts adds the fragments or the explanation of one row to an element of r.extraTexts.
func (r *Result) addKeyedTexts(list int, key string, texts []string) error {
	out := &r.extraTexts[list]
	property := r.extraProperty[:0]
	if out.Len() > 0 {
		property = append(property, ',')
	}
	property = append(jsondoc.AppendString(property, key), ":["...)
	for i, text := range texts {
		property = jsondoc.AppendString(appendComma(property, i), text)
	}
	r.extraProperty = append(property, ']')
	return out.Append(r.ctx, r.extraProperty)
}

// appendKeyedTexts appends an element of r.extraTexts as an object.
func (r *Result) appendKeyedTexts(dst []byte, list int) ([]byte, error) {
	text := &r.extraTexts[list]
	dst, err := r.appendSpooled(append(dst, '{'), io.NewSectionReader(text, 0, text.Len()))
	return append(dst, '}'), err
}
