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
type completer struct {
	db          cli.Remote
	collections []string
	indexes     []string
	fieldCache  map[string][]string // field paths by lower-case "from" clause; if nil, no fields are fetched
}

// keywords and functions are the RQL words that are offered as completions.
var (
	keywords = []string{
		"all in", "and", "asc", "as alphaNumeric", "as double", "as long", "as string", "between", "declare function",
		"desc", "distinct", "false", "filter", "from",
		"from index", "group by", "having", "in (", "include", "limit", "load", "not", "null", "nulls first", "nulls last",
		"offset", "or", "order by", "select",
		"true", "where",
		"case when", "is null", "is not null", "join", "left join", "like", "unnest",
	}
	functions = []string{
		"boost(", "count()", "exact(", "exists(", "facet(", "fuzzy(", "id()", "intersect(", "key()", "moreLikeThis(",
		"now()", "now('-7d')", "regex(", "score()", "search(",
		"spatial.circle(", "spatial.distance(", "spatial.within(", "startsWith(", "endsWith(", "suggest(", "sum(", "today()",
		"when(",
		"any(", "avg(", "coalesce(", "concat(", "date_diff(", "date_part(", "date_trunc(", "median(", "percentile(", "round(",
	}
)

// loadNames fetches the names of the collections and indexes of c.db.
func (c *completer) loadNames(ctx context.Context) error { return c.loadNamesFrom(ctx, c.db) }

// loadNamesFrom fetches the names of the collections and indexes of db. It takes the database as a
// parameter because the shell also lists these names when it is not interactive, and c.db is not
// set then.
func (c *completer) loadNamesFrom(ctx context.Context, db cli.Remote) error {
	collections, err := collectionNames(ctx, db)
	if err != nil {
		return err
	}
	c.collections = collections
	var names struct{ Results []string }
	if err := db.Get(ctx, "/indexes", url.Values{"namesOnly": {"true"}, "start": {"0"}, "pageSize": {"1024"}}, &names); err != nil {
		return err
	}
	c.indexes = names.Results
	slices.Sort(c.indexes)
	return nil
}

var (
	// lastWordPattern matches the word or field path that is being typed, which may be empty.
	lastWordPattern = regexp.MustCompile(`[\w@.\[\]]*$`)
	// fromCollectionPattern captures the collection of a "from" clause in one of three groups: in
	// single quotes, in double quotes, or unquoted.
	fromCollectionPattern = regexp.MustCompile(`(?i)\bfrom\s+(?:'([^']+)'|"([^"]+)"|([\w@]+))`)
	// fromIndexPattern captures the quoted index name of a "from index" clause. It ends in an empty
	// group so that it has three groups, like fromCollectionPattern. sourceFields concatenates them
	// to get the name.
	fromIndexPattern = regexp.MustCompile(`(?i)\bfrom\s+index\s+(?:'([^']+)'|"([^"]+)")()`)
	// afterFromPattern matches text that ends where the name of a collection is expected.
	afterFromPattern = regexp.MustCompile(`(?i)\bfrom\s+['"]?$`)
	// aliasPattern captures the word after the collection or index, which may be an alias: o in
	// "from Orders as o".
	aliasPattern = regexp.MustCompile(`(?i)\bfrom\s+(?:index\s+)?(?:'[^']+'|"[^"]+"|[\w@]+)\s+(?:as\s+)?(\w+)`)
	// afterSchemaPattern matches the shell command .schema before its argument, a collection.
	afterSchemaPattern = regexp.MustCompile(`(?i)^\s*\.schema\s+$`)
	// partialIndexNamePattern captures a partly typed index name, with its opening quote.
	partialIndexNamePattern = regexp.MustCompile(`(?i)\bfrom\s+index\s+(['"][^'"]*)?$`)
)

// complete returns the last word of text and the candidates that begin with it, ignoring case.
//
// After "from index", the candidates are index names, in the quotes that the user has opened or
// else in single quotes. After "from" and ".schema", they are collections. Anywhere else they are
// fields, then keywords, then functions.
func (c *completer) complete(ctx context.Context, text string) (word string, candidates []string) {
	word = lastWordPattern.FindString(text)
	switch m := partialIndexNamePattern.FindStringSubmatch(text); {
	case m != nil:
		word = m[1]
		quote := (word + "'")[:1]
		for _, name := range c.indexes {
			candidates = append(candidates, quote+name+quote)
		}
	case afterFromPattern.MatchString(strings.TrimSuffix(text, word)):
		candidates = slices.Concat(c.collections, []string{"index", "@all_docs"})
	case afterSchemaPattern.MatchString(strings.TrimSuffix(text, word)):
		candidates = slices.Clone(c.collections)
	default:
		alias := ""
		if m := aliasPattern.FindStringSubmatch(text); m != nil && strings.HasPrefix(word, m[1]+".") {
			alias = m[1] + "."
		}
		for _, path := range c.sourceFields(ctx, text) {
			candidates = append(candidates, alias+path)
		}
		candidates = slices.Concat(candidates, keywords, functions)
	}
	return word, slices.DeleteFunc(candidates, func(s string) bool { return !strings.HasPrefix(strings.ToLower(s), strings.ToLower(word)) })
}

// sourceFields returns the fields of the collection or index that the query in text reads from. It
// returns nil if they cannot be fetched, because an error message would only interrupt the user's
// typing.
func (c *completer) sourceFields(ctx context.Context, text string) []string {
	clause, fetchFields := "from index ", c.indexFields
	m := fromIndexPattern.FindStringSubmatch(text)
	if m == nil {
		clause, fetchFields = "from ", c.collectionFields
		if m = fromCollectionPattern.FindStringSubmatch(text); m == nil {
			return nil
		}
	}
	name := m[1] + m[2] + m[3]
	key := strings.ToLower(clause + "'" + name + "'")
	if cached, ok := c.fieldCache[key]; ok || c.fieldCache == nil {
		return cached
	}
	paths := slices.DeleteFunc(fetchFields(ctx, name), func(path string) bool { return strings.ContainsFunc(path, cli.IsControl) })
	if len(paths) == 0 { // Do not cache an empty result: there may be fields next time.
		return nil
	}
	slices.Sort(paths)
	c.fieldCache[key] = slices.Compact(paths)
	return c.fieldCache[key]
}

// collectionFields returns the field paths that occur in a sample of the collection's documents. It
// omits metadata, and paths that end in "[]", which denote the elements of an array.
func (c *completer) collectionFields(ctx context.Context, name string) (paths []string) {
	if strings.EqualFold(name, "@all_docs") {
		name = ""
	}
	var resp struct{ Fields []struct{ Name string } }
	if c.db.Get(ctx, "/studio/collections/fields", url.Values{"collection": {name}}, &resp) != nil {
		return nil
	}
	for _, f := range resp.Fields {
		if !strings.HasPrefix(f.Name, "@metadata") && !strings.HasSuffix(f.Name, "[]") {
			paths = append(paths, f.Name)
		}
	}
	return paths
}

// indexFields returns the fields of the first entries of an index.
func (c *completer) indexFields(ctx context.Context, name string) (paths []string) {
	qr := queryRunner{db: c.db}
	var resp struct{ Results []map[string]json.RawMessage }
	query := "from index '" + strings.ReplaceAll(name, "'", "''") + "' limit 5"
	params := url.Values{"debug": {"entries"}, "allowHints": {"true"}}
	if qr.post(ctx, "/queries", params, query, func(body io.Reader) error { return json.NewDecoder(body).Decode(&resp) }) != nil {
		return nil
	}
	for _, entry := range resp.Results {
		delete(entry, "@metadata")
		paths = slices.AppendSeq(paths, maps.Keys(entry))
	}
	return paths
}
