package data

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

// completer provides tab completion in the shell. It caches the names of collections, indexes and
// fields.
type vocabulary struct {
	db          cli.Remote
	collections []string
	indexes     []string
	fields      map[string][]string // cached field paths, keyed by the lower-case "from" clause
}

// keywords and functions are the RQL words that are offered as completions.
var (
	keywords = []string{
		"all in", "and", "asc", "as alphaNumeric", "as double", "as long", "as string", "between", "declare function", "desc", "distinct", "false", "filter", "from",
		"from index", "group by", "in (", "include", "limit", "load", "not", "null", "nulls first", "nulls last", "offset", "or", "order by", "select",
		"true", "where",
	}
	functions = []string{
		"boost(", "count()", "exact(", "exists(", "facet(", "fuzzy(", "id()", "intersect(", "key()", "moreLikeThis(", "now()", "regex(", "score()", "search(",
		"spatial.circle(", "spatial.distance(", "spatial.within(", "startsWith(", "endsWith(", "suggest(", "sum(", "today()",
	}
)

func (v *vocabulary) load(ctx context.Context) error { return v.read(ctx, v.db) }

// loadFrom fetches the names of the collections and indexes of db.
func (v *vocabulary) read(ctx context.Context, db cli.Remote) error {
	collections, err := collectionNames(ctx, db)
	if err != nil {
		return err
	}
	v.collections = collections
	var names struct{ Results []string }
	if err := db.Get(ctx, "/indexes", url.Values{"namesOnly": {"true"}, "start": {"0"}, "pageSize": {"1024"}}, &names); err != nil {
		return err
	}
	v.indexes = names.Results
	slices.Sort(v.indexes)
	return nil
}

var (
	wordBehind   = regexp.MustCompile(`[\w@.\[\]]*$`)
	sourceOf     = regexp.MustCompile(`(?i)\bfrom\s+(?:'([^']+)'|"([^"]+)"|([\w@]+))`)
	indexOf      = regexp.MustCompile(`(?i)\bfrom\s+index\s+(?:'([^']+)'|"([^"]+)")()`)
	behindFrom   = regexp.MustCompile(`(?i)\bfrom\s+['"]?$`)
	aliasOf      = regexp.MustCompile(`(?i)\bfrom\s+(?:index\s+)?(?:'[^']+'|"[^"]+"|[\w@]+)\s+(?:as\s+)?(\w+)`)
	behindSchema = regexp.MustCompile(`(?i)^\s*\.schema\s+$`)
	// captures the partly typed name with its opening quote
	indexName = regexp.MustCompile(`(?i)\bfrom\s+index\s+(['"][^'"]*)?$`)
)

// complete returns the last word of text and the candidates that can replace it: fields first, then
// keywords, then functions. Matching is case-insensitive.
func (v *vocabulary) complete(ctx context.Context, text string) (word string, all []string) {
	word = wordBehind.FindString(text)
	switch m := indexName.FindStringSubmatch(text); {
	case m != nil:
		word = m[1]
		quote := (word + "'")[:1]
		for _, name := range v.indexes {
			all = append(all, quote+name+quote)
		}
	case behindFrom.MatchString(strings.TrimSuffix(text, word)):
		all = slices.Concat(v.collections, []string{"index", "@all_docs"})
	case behindSchema.MatchString(strings.TrimSuffix(text, word)):
		all = slices.Clone(v.collections)
	default:
		alias := ""
		if m := aliasOf.FindStringSubmatch(text); m != nil && strings.HasPrefix(word, m[1]+".") {
			alias = m[1] + "."
		}
		for _, path := range v.fieldsOf(ctx, text) {
			all = append(all, alias+path)
		}
		all = slices.Concat(all, keywords, functions)
	}
	return word, slices.DeleteFunc(all, func(s string) bool { return !strings.HasPrefix(strings.ToLower(s), strings.ToLower(word)) })
}

// fieldsOf returns the fields of the collection or index that the query in text reads from. It
// returns nil if they cannot be fetched: an error would only disturb a user who is typing a query.
func (v *vocabulary) fieldsOf(ctx context.Context, text string) []string {
	from, read := "from index ", v.indexFields
	m := indexOf.FindStringSubmatch(text)
	if m == nil {
		from, read = "from ", v.collectionFields
		if m = sourceOf.FindStringSubmatch(text); m == nil {
			return nil
		}
	}
	name := m[1] + m[2] + m[3]
	key := strings.ToLower(from + "'" + name + "'")
	if known, ok := v.fields[key]; ok || v.fields == nil {
		return known
	}
	paths := slices.DeleteFunc(read(ctx, name), func(path string) bool { return strings.ContainsFunc(path, cli.IsControl) })
	if len(paths) == 0 { // Do not cache an empty result: there may be fields next time.
		return nil
	}
	slices.Sort(paths)
	v.fields[key] = slices.Compact(paths)
	return v.fields[key]
}

// collectionFields returns the field paths that occur in a sample of the collection's documents.
func (v *vocabulary) collectionFields(ctx context.Context, name string) (paths []string) {
	if strings.EqualFold(name, "@all_docs") {
		name = ""
	}
	var got struct{ Fields []struct{ Name string } }
	if v.db.Get(ctx, "/studio/collections/fields", url.Values{"collection": {name}}, &got) != nil {
		return nil
	}
	for _, f := range got.Fields {
		if !strings.HasPrefix(f.Name, "@metadata") && !strings.HasSuffix(f.Name, "[]") {
			paths = append(paths, f.Name)
		}
	}
	return paths
}

// indexFields returns the fields of the first entries of an index.
func (v *vocabulary) indexFields(ctx context.Context, name string) (paths []string) {
	a := asker{db: v.db}
	var got struct{ Results []map[string]json.RawMessage }
	query := "from index '" + strings.ReplaceAll(name, "'", "''") + "' limit 5"
	if a.post(ctx, "/queries", url.Values{"debug": {"entries"}}, query, func(body io.Reader) error { return json.NewDecoder(body).Decode(&got) }) != nil {
		return nil
	}
	for _, entry := range got.Results {
		delete(entry, "@metadata")
		paths = slices.AppendSeq(paths, maps.Keys(entry))
	}
	return paths
}
