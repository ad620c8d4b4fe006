package lint

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// This file finds the places where a query seems to be about one item of an array, but is about all.

// checkItemCount finds a name such as Lines.Count that is a field of the items instead of their number.
func checkItemCount(f *binding.Field, sample *schema.Description) (_ schema.Hint, ok bool) {
	path := f.Path
	if f.BindsSizeLate() || len(path) < 2 || path[len(path)-2].EachItem || path.AsSize() == nil || !sample.IsArray(path[:len(path)-1]) {
		return schema.Hint{}, false
	}
	parent := path[:len(path)-1].String()
	return schema.NewHint(schema.AmbiguousName, f.Label, "", fmt.Sprintf(
		"%s is read as a stored field, because a document has it. Write %s[].%s for that field, or '%[2]s.%[4]s' for the number of items.",
		f.Label, parent, path[len(path)-1].Name, fieldpath.Size)), true
}

// commonArray returns the name of the innermost array that two fields pass through. It is false if
// there is none, or if the query groups by its items, and so looks at one item at a time.
func (l *Linter) commonArray(a, b *binding.Field, sample *schema.Description) (name string, ok bool) {
	if a.Slot != b.Slot {
		return "", false
	}
	isKey := func(array fieldpath.Path) bool {
		return slices.ContainsFunc(l.uses, func(u use) bool {
			return u.kind == GroupKey && u.field.Slot == a.Slot && u.field.Path.HasPrefix(array)
		})
	}
	for n := a.Path.CommonSteps(b.Path); n > 0; n-- {
		if array := a.Path[:n]; !isSizeOf(a.Path, n) && !isSizeOf(b.Path, n) && sample.IsArray(array) {
			return strings.ReplaceAll(array.Label(), "[]", ""), !isKey(array)
		}
	}
	if a.Slot == 0 || !l.Query.Load[a.Slot-1].Array || isLoadedCount(a) || isLoadedCount(b) {
		return "", false
	}
	return l.Query.Load[a.Slot-1].Alias, !isKey(nil)
}

// isSizeOf reports whether path selects the size of the array that its first n steps lead to.
func isSizeOf(path fieldpath.Path, n int) bool {
	return len(path) == n+1 && (path[n].Name == fieldpath.Size || path.AsSize() != nil) && !path[n-1].EachItem
}

func isLoadedCount(f *binding.Field) bool { return len(f.Path) == 1 && f.BindsSizeLate() }

const itemFunction = "write any(%s as item where …)"

// checkSameItem finds two conditions that must both hold, and look as if they test the same item.
func (l *Linter) checkSameItem(a, b *test, sample *schema.Description) (_ schema.Hint, ok bool) {
	if !a.place.isJoinedWith(b.place) {
		return schema.Hint{}, false
	}
	isSameField := a.field.Equal(&b.field)
	if isSameField && !(isRange(a.condition) && isRange(b.condition)) { // Tags = 'a' and Tags = 'b' needs two items.
		return schema.Hint{}, false
	}
	array, ok := l.commonArray(&a.field, &b.field, sample)
	if !ok {
		return schema.Hint{}, false
	}
	cure := "use between"
	if !isSameField {
		cure = fmt.Sprintf(itemFunction, array)
	}
	return schema.NewHint(schema.SeparateItems, array, "", fmt.Sprintf(
		"%s and %s can be true for different items of %s. To test one item, %s.",
		rql.FormatCondition(a.condition), rql.FormatCondition(b.condition), array, cure)), true
}

// checkComparedItems finds a comparison of two fields in the items of one array.
func (l *Linter) checkComparedItems(t *test, sample *schema.Description) (_ schema.Hint, ok bool) {
	array, ok := l.commonArray(&t.field, t.right, sample)
	if !ok {
		return schema.Hint{}, false
	}
	return schema.NewHint(schema.SeparateItems, array, "", fmt.Sprintf(
		"%s also compares different items of %s. To test one item, "+itemFunction+".",
		rql.FormatCondition(t.condition), array, array)), true
}

// checkAggregatedItems finds an aggregate over an array whose items a condition or a facet seems to select.
func (l *Linter) checkAggregatedItems(u *use, selector *binding.Field, sample *schema.Description) (_ schema.Hint, ok bool) {
	if u.kind != Sum && u.kind != Extreme {
		return schema.Hint{}, false
	}
	array, ok := l.commonArray(&u.field, selector, sample)
	if !ok {
		return schema.Hint{}, false
	}
	return schema.NewHint(schema.SeparateItems, array, "", fmt.Sprintf(
		"%s selects whole documents, so the aggregate of %s covers all of their items in %s. To select items, use unnest.",
		selector.Label, u.field.Label, array)), true
}

// hasKeyLike reports whether a key starts with the same name as f, and so may expand an array on its path.
func (l *Linter) hasKeyLike(f *binding.Field) bool {
	return slices.ContainsFunc(l.uses, func(u use) bool { return u.kind == GroupKey && u.field.Path.CommonSteps(f.Path) > 0 })
}
