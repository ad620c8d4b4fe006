package main

import (
	"encoding/xml"
	"net/http"
	"time"
)

// An atomFeed is a feed in the format of RFC 4287.
type atomFeed struct {
	XMLName xml.Name    `xml:"http://www.w3.org/2005/Atom feed"`
	ID      string      `xml:"id"`
	Title   string      `xml:"title"`
	Author  string      `xml:"author>name"`
	Updated time.Time   `xml:"updated"`
	Links   []atomLink  `xml:"link"`
	Entries []atomEntry `xml:"entry"`
}

type atomEntry struct {
	ID      string      `xml:"id"`
	Title   string      `xml:"title"`
	Updated time.Time   `xml:"updated"`
	Link    atomLink    `xml:"link"`
	Summary string      `xml:"summary,omitempty"`
	Content atomContent `xml:"content"`
}

type atomLink struct {
	Rel  string `xml:"rel,attr"`
	Href string `xml:"href,attr"`
}

type atomContent struct {
	Type string `xml:"type,attr"`
	Body string `xml:",chardata"`
}

// serveFeed serves the newest posts.
func (s *site) serveFeed(w http.ResponseWriter, r *http.Request) error {
	posts, err := s.repo.listPosts(r.Context(), filter{}, 0, postsPerPage)
	if err != nil {
		return err
	}
	feed := atomFeed{
		ID:      s.publicURL + "/",
		Title:   s.title,
		Author:  s.title,
		Updated: s.repo.cutoff(),
		Links:   []atomLink{{"self", s.publicURL + "/feed.atom"}, {"alternate", s.publicURL + "/"}},
	}
	if len(posts) > 0 {
		feed.Updated = posts[0].PublishAt
	}
	for _, post := range posts {
		path, err := s.postPath(post)
		if err != nil {
			return err
		}
		feed.Entries = append(feed.Entries, atomEntry{
			ID:      s.publicURL + path,
			Title:   post.Title,
			Updated: post.PublishAt,
			Link:    atomLink{"alternate", s.publicURL + path},
			Summary: post.Summary,
			Content: atomContent{"html", string(post.HTML())},
		})
	}
	body, err := xml.MarshalIndent(feed, "", "  ")
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/atom+xml; charset=utf-8")
	w.Write(append([]byte(xml.Header), body...))
	return nil
}
