//go:build examples

package main

import (
	"encoding/xml"
	"fmt"
	"html"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// These patterns capture parts of a page.
const (
	titlePattern   = `<h2><a href="[^"]+">(.*?)</a>`
	pathPattern    = `<h2><a href="([^"]+)"`
	sidebarPattern = `>([^<>]+)</a> (\d+)</li>`
	commentPattern = `<p class="text" dir="auto">([^<]*)</p>`
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// findAll returns the unescaped text that each match of pattern captures.
func findAll(body, pattern string) (texts []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(body, -1) {
		texts = append(texts, html.UnescapeString(strings.Join(match[1:], " ")))
	}
	return texts
}

func firstOf(month time.Month) time.Time { return time.Date(2026, month, 1, 0, 0, 0, 0, time.UTC) }

// A fixture is a blog with three published posts, and a fourth that is due in one second.
type fixture struct {
	*site
	t   *testing.T
	now time.Time
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	f := &fixture{t: t, now: firstOf(4).Add(-time.Second)}
	repo := &repository{store: rookerytest.New(t), now: func() time.Time { return f.now }}
	check(t, repo.putIndexes(t.Context()))
	check(t, repo.putPosts(t.Context(),
		&Post{ID: "posts/p-1", Title: "One", Body: "red fox", Tags: []string{"a"}, Series: "Q&A", PublishAt: firstOf(1)},
		&Post{ID: "posts/p-2", Title: "Two", Body: "red hen", Tags: []string{"a", "b"}, Series: "q&a", PublishAt: firstOf(2)},
		&Post{ID: "posts/p-3", Title: "Three", Body: "1 < 2", Tags: []string{}, PublishAt: firstOf(3)},
		&Post{ID: "posts/p-4", Title: "Four", Body: "red owl", Tags: []string{"c"}, Series: "Q&A", PublishAt: firstOf(4)},
	))
	var err error
	f.site, err = newSite(t.Context(), repo, siteOptions{
		title:     "Test",
		publicURL: "https://blog.example",
		logger:    slog.New(slog.NewTextHandler(t.Output(), nil)),
	})
	check(t, err)
	return f
}

func (f *fixture) path(id string) string {
	f.t.Helper()
	path, err := f.postPath(&Post{ID: id})
	check(f.t, err)
	return path
}

// send returns the body of the response to r. No response may reveal a document ID.
func (f *fixture) send(r *http.Request, wantStatus int) string {
	f.t.Helper()
	w := httptest.NewRecorder()
	f.handler().ServeHTTP(w, r)
	if w.Code != wantStatus {
		f.t.Errorf("%s %s: status %d, want %d", r.Method, r.URL, w.Code, wantStatus)
	}
	if strings.Contains(w.Body.String(), "posts/p-") {
		f.t.Errorf("%s %s reveals a document ID", r.Method, r.URL)
	}
	return w.Body.String()
}

func (f *fixture) get(path string, wantStatus int) string {
	f.t.Helper()
	return f.send(httptest.NewRequest(http.MethodGet, path, nil), wantStatus)
}

// expect checks the texts that pattern captures on a page.
func (f *fixture) expect(path, pattern string, want ...string) {
	f.t.Helper()
	if got := findAll(f.get(path, http.StatusOK), pattern); !slices.Equal(got, want) {
		f.t.Errorf("%s has %q, want %q", path, got, want)
	}
}

func commentRequest(path, author, text string) *http.Request {
	form := url.Values{"author": {author}, "text": {text}}
	r := httptest.NewRequest(http.MethodPost, path, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return r
}

func TestList_FiltersAndSorts(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.expect("/", titlePattern, "Three", "Two", "One")
	f.expect("/", sidebarPattern, "Q&A 2", "a 2", "b 1", "March 2026 1", "February 2026 1", "January 2026 1")
	f.expect("/?tag=a", titlePattern, "Two", "One")
	f.expect("/?series=Q%26A", titlePattern, "One", "Two")
	f.expect("/?month=2026-02", titlePattern, "Two")
	f.expect("/?q=Fox+red", titlePattern, "One")
	f.expect("/?q=thr*", titlePattern, "Three")
	for _, search := range []string{`"`, `*`, `**`, `\`, `it's (not) $x`, "\x00", "the"} {
		f.get("/?q="+url.QueryEscape(search), http.StatusOK)
	}
	for _, query := range []string{"page=0", "page=x", "page=1001", "q=%ff", "q=" + strings.Repeat("a", 101)} {
		f.get("/?"+query, http.StatusBadRequest)
	}
}

func TestList_HasPages(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var titles []string
	for i := range 2 * postsPerPage {
		title := fmt.Sprintf("%02d", i)
		titles = append(titles, title)
		post := &Post{ID: "posts/" + title, Title: title, Tags: []string{"x"}, PublishAt: firstOf(1)}
		check(t, f.repo.putPosts(t.Context(), post))
	}
	const pagerPattern = `rel="(prev|next)" href="(.*?)"`
	f.expect("/?tag=x", titlePattern, titles[:postsPerPage]...)
	f.expect("/?tag=x", pagerPattern, "next /?page=2&tag=x")
	f.expect("/?page=2&tag=x", titlePattern, titles[postsPerPage:]...)
	f.expect("/?page=2&tag=x", pagerPattern, "prev /?page=1&tag=x")
}

func TestPost_IsHiddenUntilItsDate(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	expectListed := func(want bool) {
		t.Helper()
		paths := []string{"/", "/?tag=c", "/?series=Q%26A", "/?month=2026-04", "/?q=owl", "/feed.atom", f.path("posts/p-1")}
		for _, path := range paths {
			if got := strings.Contains(f.get(path, http.StatusOK), ">Four<"); got != want {
				t.Errorf("at %v, %s lists the post: %t, want %t", f.now, path, got, want)
			}
		}
	}
	expectListed(false)
	f.get(f.path("posts/p-4"), http.StatusNotFound)
	f.send(commentRequest(f.path("posts/p-4"), "", "early"), http.StatusNotFound)

	f.now = f.now.Add(time.Second)
	expectListed(true)
	f.get(f.path("posts/p-4"), http.StatusOK)
}

func TestPost_HasReadableIDAndMaskedURL(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	if ok, err := f.repo.store.Session().Exists(t.Context(), "posts/p-3"); !ok {
		t.Fatalf("the database lacks the readable ID: %v", err)
	}
	path := findAll(f.get("/", http.StatusOK), pathPattern)[0]
	for _, wrong := range []string{"/posts/p-3", "/posts/posts%2Fp-3", strings.ToLower(path), f.path("posts/none")} {
		f.get(wrong, http.StatusNotFound)
	}

	// The URL stays valid after a restart.
	restarted, err := newSite(t.Context(), f.repo, f.siteOptions)
	check(t, err)
	f.site = restarted
	f.expect(path, `<h1>(.*)</h1>`, "Three")
}

func TestComment_IsShownAsTextAndCounted(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	const markup = `"></textarea><script>1 &amp; {{.}}</script>`
	path := f.path("posts/p-2")
	f.send(commentRequest(path, markup, markup), http.StatusSeeOther)
	f.now = f.now.Add(time.Millisecond)
	f.send(commentRequest(path, "", "two\r\nlines"), http.StatusSeeOther)

	f.expect(path, commentPattern, markup, "two\nlines")
	f.expect(path, `<bdi>([^<]*)</bdi>`, markup, "Anonymous")
	f.expect("/?q="+url.QueryEscape(markup), `<(script)`)
	_, err := client.Count(t.Context(), f.repo.store.Session(), "from index 'Comments/ByPost'",
		client.WaitForNonStale(time.Minute))
	check(t, err)
	f.expect("/", `#comments">(.*)</a>`, "No comments", "2 comments", "No comments")
}

func TestComment_HasLimits(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	path := f.path("posts/p-1")
	longest := strings.Repeat("🐦", commentCharsMax)
	for _, text := range []string{" ", "\u200b \ufe0f", "\xff", longest + "a", longest + longest} {
		f.send(commentRequest(path, "", text), http.StatusBadRequest)
	}
	body := f.send(commentRequest(path, strings.Repeat("a", authorCharsMax+1), "<draft>"), http.StatusBadRequest)
	if !strings.Contains(body, "&lt;draft&gt;</textarea>") {
		t.Error("the form lost the text of a rejected comment")
	}
	crossSite := commentRequest(path, "", "text")
	crossSite.Header.Set("Sec-Fetch-Site", "cross-site")
	f.send(crossSite, http.StatusForbidden)
	f.expect(path, commentPattern)

	for range commentsMax - 1 {
		check(t, f.repo.addComment(t.Context(), Comment{PostID: "posts/p-1", Text: "text"}))
	}
	f.send(commentRequest(path, "", longest), http.StatusSeeOther)
	if !strings.Contains(f.send(commentRequest(path, "", "one <too> many"), http.StatusForbidden), "one &lt;too&gt; many") {
		t.Error("the error page lost the text of the comment")
	}
}

func TestFeed_HasNewestPosts(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var feed atomFeed
	check(t, xml.Unmarshal([]byte(f.get("/feed.atom", http.StatusOK)), &feed))
	link := "https://blog.example" + f.path("posts/p-3")
	want := atomEntry{
		ID:      link,
		Title:   "Three",
		Updated: firstOf(3),
		Link:    atomLink{"alternate", link},
		Content: atomContent{"html", "<p>1 &lt; 2\n"},
	}
	if len(feed.Entries) != 3 || feed.Entries[0] != want || !feed.Updated.Equal(want.Updated) {
		t.Errorf("got %+v, want 3 entries that start with %+v", feed, want)
	}
}

func TestSite_HidesDatabaseErrors(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	check(t, f.repo.store.Close(t.Context()))
	if body := f.get("/", http.StatusServiceUnavailable); strings.Contains(body, client.ErrClosed.Error()) {
		t.Errorf("the page shows the error:\n%s", body)
	}
}
