package oracles

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const fullTextIndex = `{"Indexes":[{"Name":"I","Maps":["from d in docs.Notes select new { d.Title, d.Body }"],"Fields":{
	"Title":{"Indexing":"Search","Analyzer":"StandardAnalyzer"},"Body":{"Indexing":"Search","Suggestions":true}}}]}`

// corpus generates random texts, and queries on them for Rookery and for testdata/FullText.java.
type corpus struct {
	*rand.Rand
	vocabulary []string
	documents  int
	commands   strings.Builder
}

func (c *corpus) addCommand(args ...any) {
	fmt.Fprintf(&c.commands, strings.Repeat("%v\t", len(args))+"\n", args...)
}

// newWord uses few letters, so that many words are similar.
func (c *corpus) newWord() string {
	word := make([]rune, 2+c.IntN(10))
	for i := range word {
		word[i] = pick(c.Rand, []rune("aeélmrk")...)
	}
	return string(word)
}

// word returns one of the first count words of the vocabulary. Earlier ones are much more frequent.
func (c *corpus) word(count int) string {
	return c.vocabulary[int(math.Pow(float64(count), c.Float64()))-1]
}

func (c *corpus) text(length, vocabulary int) string {
	words := []string{c.word(vocabulary)}
	for range length - 1 {
		if c.IntN(4) == 0 {
			words = append(words, pick(c.Rand, "the", "is", "of"))
		}
		words = append(words, c.word(vocabulary))
	}
	return strings.Join(words, " ")
}

func (c *corpus) addDocument() (body string) {
	title, first, second := c.text(1+c.IntN(8), 30), c.text(1+c.IntN(15), 400), c.text(1+c.IntN(15), 400)
	c.addCommand("add", title, first, second)
	c.documents++
	return fmt.Sprintf(`{"N":%d,"Title":%q,"Body":[%q,%q]}`, c.documents-1, title, first, second)
}

func (c *corpus) addSuggest() (rql string) {
	word, size := pick(c.Rand, c.newWord(), c.word(400)), pick(c.Rand, 1, 5, 15)
	distance, accuracy := pick(c.Rand, "Levenshtein", "JaroWinkler", "NGram"), pick(c.Rand, 0.2, 0.4, 0.5, 0.6, 0.8)
	mode := pick(c.Rand, "Popularity", "None")
	c.addCommand("suggest", word, distance, accuracy, mode, size)
	return fmt.Sprintf(`select suggest(Body, '%s', '{"Distance":%q,"Accuracy":%v,"SortMode":%q,"PageSize":%d}')`,
		word, distance, accuracy, mode, size)
}

func (c *corpus) addProximity() (rql string) {
	field, text, slop := pick(c.Rand, "Title", "Body"), c.text(2+c.IntN(3), 12), c.IntN(7)
	c.addCommand("proximity", field, text, slop)
	return fmt.Sprintf(`where proximity(search(%s, '%s'), %d)`, field, text, slop)
}

func (c *corpus) addMoreLikeThis() (rql string) {
	id, fields, boost := c.IntN(c.documents), pick(c.Rand, "Body", "Title", "Body,Title"), c.IntN(2) == 0
	termMin, docMin, docMax := pick(c.Rand, 1, 1, 2), pick(c.Rand, 1, 2, 5), pick(c.Rand, 5, 20, 1000)
	termsMax, lengthMin := pick(c.Rand, 2, 6, 25), pick(c.Rand, 0, 5)
	c.addCommand("like", id, fields, termMin, docMin, termsMax, docMax, lengthMin, boost)
	return fmt.Sprintf(`where moreLikeThis(id() = 'notes/%d', '{"Fields":["%s"],"MinimumTermFrequency":%d,`+
		`"MinimumDocumentFrequency":%d,"MaximumQueryTerms":%d,"MaximumDocumentFrequency":%d,"MinimumWordLength":%d,"Boost":%t}')`,
		id, strings.ReplaceAll(fields, ",", `","`), termMin, docMin, termsMax, docMax, lengthMin, boost)
}

func TestFullText_FindsWhatLuceneFinds(t *testing.T) {
	const database = "/databases/db1/"
	c := &corpus{Rand: rand.New(rand.NewPCG(*seedFlag, 0))}
	for range 400 {
		c.vocabulary = append(c.vocabulary, c.newWord())
	}
	n := apitest.Start(t)
	for i := range 60 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprint(database, "docs?collection=Notes&id=notes/", i), c.addDocument())
	}
	n.Want(http.StatusCreated, "PUT", database+"admin/indexes", fullTextIndex)
	apitest.WaitForIndex(n, "I")
	c.addCommand("open")
	var queries []string
	for range 400 {
		queries = append(queries, c.addSuggest(), c.addProximity(), c.addMoreLikeThis())
	}
	results := consult(t, "testdata/lucene.txt", func() string {
		const jar = "/usr/share/java/lucene3-"
		classes := jar + "core.jar:" + jar + "queries.jar:" + jar + "spellchecker.jar"
		return runIsolated(t, c.commands.String(), "java", "-cp", classes, "testdata/FullText.java")
	})
	compared := 0
	for i, rql := range queries {
		if results[i] == "tie" {
			continue
		}
		compared++
		body := n.Want(http.StatusOK, "GET", database+"queries?query="+url.QueryEscape("from index I "+rql), "").Body
		if got, want := listResults(t, body), strings.Fields(results[i]); !slices.EqualFunc(got, want, sameResult) {
			t.Errorf("%s:\n got %v\nwant %v", rql, got, want)
		}
	}
	t.Logf("compared %d of %d queries", compared, len(queries))
}

// listResults returns the suggestions of a response, or else its documents in order of their numbers, each
// with its score in thousandths of the first result's.
func listResults(t *testing.T, body string) (list []string) {
	t.Helper()
	var response struct {
		Results []struct {
			N           int
			Suggestions []string
			Metadata    struct {
				Score float64 `json:"@index-score"`
			} `json:"@metadata"`
		}
	}
	if err := json.Unmarshal([]byte(body), &response); err != nil {
		t.Fatal(err)
	}
	scores := map[int]float64{}
	for _, row := range response.Results {
		if row.Suggestions != nil {
			return row.Suggestions
		}
		scores[row.N] = 1000 * row.Metadata.Score / response.Results[0].Metadata.Score
	}
	for _, n := range slices.Sorted(maps.Keys(scores)) {
		list = append(list, fmt.Sprintf("%d:%.0f", n, scores[n]))
	}
	return list
}

// sameResult compares the scores, up to their rounding, only if want has one.
func sameResult(got, want string) bool {
	gotName, gotScore, _ := strings.Cut(got, ":")
	wantName, wantScore, hasScore := strings.Cut(want, ":")
	a, _ := strconv.Atoi(gotScore)
	b, _ := strconv.Atoi(wantScore)
	return gotName == wantName && (!hasScore || max(a-b, b-a) <= 1)
}
