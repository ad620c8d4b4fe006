package query

import (
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// searchExtras holds the items of the include clause that ask about the search itself rather than
// for related documents: highlights, explanations and timings.
type told struct {
	highlights   []highlight
	explanations bool
	explainedBy  string // the field whose value identifies a reduce result; empty means the ID
	timings      bool
}

// highlight requests the fragments of a field that contain search terms.
type highlight struct {
	name      string // field name in the query
	field     string // field name in the index
	path      string // path in the document
	length    int    // in characters
	most      int    // maximum number of fragments per row
	by        string // like searchExtras.explanationKey
	pre, post []string
}

// These are the default highlight tags that clients expect. Each distinct term gets its own color.
var (
	highlightColours = []string{"yellow", "lawngreen", "aquamarine", "magenta", "palegreen", "coral", "wheat", "khaki", "lime", "deepskyblue"}
	highlightEnd     = []string{"</b>"}
)

// planSearchExtra plans a highlight, explanations or timings item of the include clause.
func (b *planner) planTold(item rql.Include) {
	if b.told == nil {
		b.told = &told{}
	}
	switch x := item.(type) {
	case *rql.IncludeHighlight:
		b.told.highlights = append(b.told.highlights, b.highlight(x))
	case *rql.IncludeExplanations:
		b.told.explanations = true
		if x.Options != nil {
			b.told.explainedBy = b.options(x.Options).text("GroupKey", "")
		}
	case *rql.IncludeTimings:
		b.told.timings = true
	}
}

func (b *planner) highlight(x *rql.IncludeHighlight) highlight {
	h := highlight{name: x.Field.Text(), path: b.includePath(x.Field), post: highlightEnd}
	h.length = int(b.number(x.FragmentLength, "a number of characters from 1", 1, 1<<20))
	h.most = int(b.number(x.FragmentCount, "a number of fragments from 1", 1, 1<<10))
	h.field = h.path
	if t := b.lookup; t != nil && t.need != nil {
		h.field = t.field(x.Field, index.Search)
	}
	for _, colour := range highlightColours {
		h.pre = append(h.pre, `<b style="background:`+colour+`">`)
	}
	if x.Options == nil {
		return h
	}
	o := b.options(x.Options)
	h.by = o.text("GroupKey", "")
	if pre, post := o.texts("PreTags"), o.texts("PostTags"); len(pre) > 0 && len(post) > 0 {
		h.pre, h.post = pre, post
	}
	return h
}

// keyedTexts holds the fragments or the explanation of one row, under the row's key.
type keyed struct {
	key   string
	texts []string
}

// collectSearchExtras records the highlights and the explanation for a row of the page.
func (r *Result) tell(row *Row) error {
	in := r.plan.told
	if in == nil || r.db.Index == nil {
		return nil
	}
	for i := range in.highlights {
		h := &in.highlights[i]
		texts, err := r.fragments(h, row)
		if err != nil {
			return err
		}
		if len(texts) > 0 {
			r.highlighted[i] = append(r.highlighted[i], keyed{keyOf(row, h.by), texts})
		}
	}
	if in.explanations {
		why, err := r.explain(row)
		if err != nil {
			return err
		}
		r.explained = append(r.explained, keyed{keyOf(row, in.explainedBy), why})
	}
	return nil
}

// rowKey returns the key under which a row's highlights or explanation are reported: the document
// ID, or the value of the groupKey field of a reduce result.
func keyOf(row *Row, by string) string {
	if by == "" || row.IsDocument() {
		return row.Document.ID
	}
	v, _ := row.Document.Data.Root().Path(by)
	if v.Kind() == jsondoc.String {
		return v.Str()
	}
	return string(v.Raw())
}

// fragments returns the fragments of the row's field that contain search terms, with the terms
// wrapped in tags.
func (r *Result) fragments(h *highlight, row *Row) (all []string, err error) {
	visit := func(v jsondoc.Value) bool {
		if v.Kind() != jsondoc.String {
			return true
		}
		text := v.Str()
		var marks []inverted.Mark
		if marks, err = r.db.Index.Rows.Marks(h.field, text, r.plan.lookup.query); err != nil {
			return false
		}
		all = h.cut(all, text, marks)
		return len(all) < h.most
	}
	if stored, ok, err := row.Stored.Field(h.field); err != nil {
		return nil, err
	} else if ok {
		stored.Walk("", visit)
	} else {
		row.Document.Data.Root().Walk(h.path, visit)
	}
	return all, err
}

// appendFragments cuts text into fragments around the marks and appends them to all.
func (h *highlight) cut(all []string, text string, marks []inverted.Mark) []string {
	colours := map[string]int{}
	for len(marks) > 0 && len(all) < h.most {
		start, end := h.window(text, marks[0])
		var w strings.Builder
		at := start
		for len(marks) > 0 && marks[0].Start < end {
			m := marks[0]
			marks = marks[1:]
			word := fold(text[m.Start:m.End])
			colour, ok := colours[word]
			if !ok {
				colour = len(colours)
				colours[word] = colour
			}
			w.WriteString(text[at:m.Start] + h.pre[colour%len(h.pre)] + text[m.Start:m.End] + h.post[colour%len(h.post)])
			at = m.End
		}
		w.WriteString(wholeWords(text[at:max(at, end)], text[max(at, end):]))
		all = append(all, w.String())
	}
	return all
}

// trimPartialWord returns s without its last word if that word continues in rest.
func wholeWords(s, rest string) string {
	if i := strings.LastIndexByte(s, ' '); i >= 0 && rest != "" && rest[0] != ' ' {
		return s[:i]
	}
	return s
}

// window returns the bounds of a fragment of the requested length that contains m. The mark starts
// about a quarter into the fragment, and the fragment does not start in the middle of a word.
func (h *highlight) window(text string, m inverted.Mark) (start, end int) {
	start = m.Start
	for range h.length / 4 {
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
	for range h.length {
		_, n := utf8.DecodeRuneInString(text[end:])
		end += n
	}
	return start, max(end, m.End)
}

// WantsTimings reports whether the query has include timings().
func (p *Plan) Timed() bool { return p.told != nil && p.told.timings }

// AppendSearchExtras appends the highlights and explanations as JSON properties, each preceded by a
// comma. Call it after Rows has finished.
func (r *Result) AppendTold(dst []byte) []byte {
	in := r.plan.told
	if in == nil {
		return dst
	}
	if len(in.highlights) > 0 {
		dst = append(dst, `,"Highlightings":{`...)
		for i := range in.highlights {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = append(jsondoc.AppendString(dst, in.highlights[i].name), ':')
			dst = appendKeyed(dst, r.highlighted[i])
		}
		dst = append(dst, '}')
	}
	if in.explanations {
		dst = appendKeyed(append(dst, `,"Explanations":`...), r.explained)
	}
	return dst
}

func appendKeyed(dst []byte, all []keyed) []byte {
	dst = append(dst, '{')
	for i, one := range all {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(jsondoc.AppendString(dst, one.key), ":["...)
		for j, text := range one.texts {
			if j > 0 {
				dst = append(dst, ',')
			}
			dst = jsondoc.AppendString(dst, text)
		}
		dst = append(dst, ']')
	}
	return append(dst, '}')
}
