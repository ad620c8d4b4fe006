package main

import (
	"errors"
	"fmt"
	"go/doc/comment"
	"html/template"
	"path/filepath"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"
)

// A Post is a document in the collection Posts. Readers cannot see it before PublishAt.
type Post struct {
	ID        string `rookery:"id"`
	Title     string
	Summary   string
	Body      string // in the syntax of Go doc comments
	Tags      []string
	Series    string    // empty if the post is not part of a series
	PublishAt time.Time // a whole minute
}

// HTML renders the body. Any HTML in the body is escaped.
func (p *Post) HTML() template.HTML {
	var parser comment.Parser
	printer := comment.Printer{HeadingLevel: 2}
	return template.HTML(printer.HTML(parser.Parse(p.Body)))
}

var validName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,59}$`)

// parsePost parses a file that has header lines, an empty line and a body. The name of the file
// determines the ID, so publishing a file again updates its post.
func parsePost(path, text string) (*Post, error) {
	name := strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
	if !validName.MatchString(name) {
		return nil, errors.New("the file name must have 1 to 60 lower-case letters, digits and hyphens")
	}
	header, body, _ := strings.Cut(strings.ReplaceAll(text, "\r\n", "\n"), "\n\n")
	post := &Post{ID: "posts/" + name, Body: body, Tags: []string{}}
	for line := range strings.Lines(header) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		if err := post.setHeader(key, strings.TrimSpace(value)); err != nil {
			return nil, fmt.Errorf("header %q: %w", key, err)
		}
	}
	if post.Title == "" || post.PublishAt.IsZero() || strings.TrimSpace(body) == "" {
		return nil, errors.New("a post needs a Title, a Date, and a body after an empty line")
	}
	return post, nil
}

func (p *Post) setHeader(key, value string) (err error) {
	switch key {
	case "Title":
		p.Title = value
	case "Summary":
		p.Summary = value
	case "Date":
		p.PublishAt, err = time.Parse("2006-01-02 15:04", value)
	case "Series":
		p.Series = value
		if !isText(value, filterCharsMax) {
			return fmt.Errorf("a series must have 1 to %d characters", filterCharsMax)
		}
	case "Tags":
		p.Tags = strings.Fields(value)
		for _, tag := range p.Tags {
			if !validName.MatchString(tag) {
				return fmt.Errorf("tag %q must have 1 to 60 lower-case letters, digits and hyphens", tag)
			}
		}
	default:
		return errors.New("want Title, Summary, Date, Series or Tags")
	}
	return err
}

// A Comment is a document in the collection Comments. Comments are not embedded in their post,
// because two nodes that each add one to the same document would cause a conflict.
type Comment struct {
	PostID   string
	Author   string
	Text     string
	PostedAt time.Time
}

// isText reports whether s is valid UTF-8 with 1 to charsMax characters.
func isText(s string, charsMax int) bool {
	return s != "" && utf8.ValidString(s) && utf8.RuneCountInString(s) <= charsMax
}
