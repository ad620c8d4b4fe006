package main

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// A page holds the data that all templates use.
type page struct {
	Title       string
	Search      string // the text in the search box
	Message     string // an error for the reader
	UnsavedText string // the comment of a failed request, for the reader to copy
}

// A listPage holds the data of list.html.
type listPage struct {
	page
	Posts         []*Post
	CommentCounts map[string]int
	Facets        map[string][]facetValue
	PreviousURL   string
	NextURL       string
}

// serveList serves the home page, and the posts of a tag, a series, a month or a search.
func (s *site) serveList(w http.ResponseWriter, r *http.Request) error {
	f, number, err := parseListQuery(r.URL.Query())
	if err != nil {
		return err
	}
	data := listPage{Title: listTitle(f), Search: f.Search}
	// One extra post shows whether there is a next page.
	data.Posts, err = s.repo.listPosts(r.Context(), f, (number-1)*postsPerPage, postsPerPage+1)
	if err != nil {
		return err
	}
	if len(data.Posts) > postsPerPage {
		data.Posts = data.Posts[:postsPerPage]
		data.NextURL = pageURL(r, number+1)
	}
	if number > 1 {
		data.PreviousURL = pageURL(r, number-1)
	}
	if data.CommentCounts, err = s.repo.countComments(r.Context(), data.Posts); err != nil {
		return err
	}
	if data.Facets, err = s.repo.listFacets(r.Context()); err != nil {
		return err
	}
	slices.Reverse(data.Facets["Month"])
	return s.render(w, http.StatusOK, "list.html", data)
}

func parseListQuery(query url.Values) (f filter, pageNumber int, err error) {
	f = filter{
		Tag:    query.Get("tag"),
		Series: query.Get("series"),
		Month:  query.Get("month"),
		Search: strings.TrimSpace(query.Get("q")),
	}
	for _, value := range []string{f.Tag, f.Series, f.Month, f.Search} {
		if !utf8.ValidString(value) || utf8.RuneCountInString(value) > filterCharsMax {
			message := fmt.Sprintf("A search must be text of up to %d characters.", filterCharsMax)
			return filter{}, 0, &statusError{http.StatusBadRequest, message}
		}
	}
	pageNumber, err = strconv.Atoi(cmp.Or(query.Get("page"), "1"))
	if err != nil || pageNumber < 1 || pageNumber > pageNumberMax {
		message := fmt.Sprintf("The page must be a number from 1 to %d.", pageNumberMax)
		return filter{}, 0, &statusError{http.StatusBadRequest, message}
	}
	return f, pageNumber, nil
}

func listTitle(f filter) string {
	switch {
	case f.Search != "":
		return "Search: " + f.Search
	case f.Series != "":
		return "Series: " + f.Series
	case f.Tag != "":
		return "Tag: " + f.Tag
	case f.Month != "":
		return "Archive: " + monthName(f.Month)
	}
	return "Latest posts"
}

// pageURL returns the URL of another page of the list that r requests.
func pageURL(r *http.Request, number int) string {
	query := r.URL.Query()
	query.Set("page", strconv.Itoa(number))
	return "/?" + query.Encode()
}

// A postPage holds the data of post.html.
type postPage struct {
	page
	Post           *Post
	SeriesParts    []*Post
	Comments       []*Comment
	CommentsClosed bool
	Draft          Comment // the content of the form
}

func (s *site) servePost(w http.ResponseWriter, r *http.Request) error {
	data, err := s.loadPostPage(r)
	if err != nil {
		return err
	}
	return s.render(w, http.StatusOK, "post.html", data)
}

// loadPostPage loads the post that r names. An invalid ID, a deleted post and a scheduled post all
// give errNotFound.
func (s *site) loadPostPage(r *http.Request) (*postPage, error) {
	id, _, err := s.ring.Unmask(r.PathValue("id"))
	if err != nil {
		return nil, errNotFound
	}
	post, err := s.repo.loadPost(r.Context(), id)
	if err != nil {
		return nil, err
	}
	if post == nil {
		return nil, errNotFound
	}
	data := &postPage{Title: post.Title, Post: post}
	if data.Comments, err = s.repo.listComments(r.Context(), id); err != nil {
		return nil, err
	}
	data.CommentsClosed = len(data.Comments) >= commentsMax
	if post.Series != "" {
		data.SeriesParts, err = s.repo.listPosts(r.Context(), filter{Series: post.Series}, 0, seriesPartsMax)
	}
	return data, err
}

// addComment saves a comment and redirects to its post. If the comment is invalid or the save
// fails, it shows the form again with the reader's text.
func (s *site) addComment(w http.ResponseWriter, r *http.Request) error {
	if err := r.ParseForm(); err != nil {
		return &statusError{http.StatusBadRequest, "The form is too large or malformed."}
	}
	data, err := s.loadPostPage(r)
	if err != nil {
		return err
	}
	if data.CommentsClosed {
		return &statusError{http.StatusForbidden, "This post takes no more comments."}
	}
	data.Draft = Comment{
		PostID: data.Post.ID,
		Author: cmp.Or(strings.TrimSpace(r.PostForm.Get("author")), "Anonymous"),
		Text:   strings.TrimSpace(strings.ReplaceAll(r.PostForm.Get("text"), "\r\n", "\n")),
	}
	if !isText(data.Draft.Author, authorCharsMax) || !isText(data.Draft.Text, commentCharsMax) {
		data.Message = fmt.Sprintf("A comment needs 1 to %d characters, and a name can have up to %d.",
			commentCharsMax, authorCharsMax)
		return s.render(w, http.StatusBadRequest, "post.html", data)
	}
	if err := s.repo.addComment(r.Context(), data.Draft); err != nil {
		s.logger.Error("failed to save comment", "error", err)
		data.Message = "Your comment may not have been saved. Check the post before you send it again."
		return s.render(w, http.StatusServiceUnavailable, "post.html", data)
	}
	http.Redirect(w, r, r.URL.Path+"#comments", http.StatusSeeOther)
	return nil
}
