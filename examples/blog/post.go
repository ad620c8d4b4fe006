package main

import (
	"errors"
	"fmt"
	"go/doc/comment"
	"html/template"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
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
	text, err := decodeText(text)
	if err != nil {
		return nil, err
	}
	header, body, _ := strings.Cut(strings.TrimSpace(text), "\n\n")
	post := &Post{ID: "posts/" + name, Body: body, Tags: []string{}}
	seen := map[string]bool{}
	for line := range strings.Lines(header) {
		key, value, ok := strings.Cut(line, ":")
		key = strings.TrimSpace(key)
		if !ok {
			return nil, fmt.Errorf("%.40q is not a header: put an empty line before the body", key)
		}
		if seen[strings.ToLower(key)] {
			return nil, fmt.Errorf("header %q appears twice", key)
		}
		seen[strings.ToLower(key)] = true
		if err := post.setHeader(key, strings.Join(strings.Fields(value), " ")); err != nil {
			return nil, fmt.Errorf("header %q: %w", key, err)
		}
	}
	if isBlank(post.Title) || post.PublishAt.IsZero() || isBlank(body) {
		return nil, errors.New("a post needs a Title, a Date, and a body after an empty line")
	}
	return post, nil
}

func (p *Post) setHeader(key, value string) (err error) {
	switch strings.ToLower(key) {
	case "title":
		p.Title = value
	case "summary":
		p.Summary = value
	case "date":
		p.PublishAt, err = parseDate(value)
	case "series":
		p.Series = value
		if value != "" && !isText(value, filterCharsMax) {
			return fmt.Errorf("a series must have 1 to %d characters", filterCharsMax)
		}
	case "tags":
		p.Tags, err = parseTags(value)
	default:
		return errors.New("want Title, Summary, Date, Series or Tags")
	}
	return err
}

func parseDate(text string) (time.Time, error) {
	for _, layout := range []string{"2006-01-02 15:04", time.DateOnly} {
		if t, err := time.Parse(layout, text); err == nil && t.Year() > 1 {
			return t, nil
		}
	}
	return time.Time{}, fmt.Errorf("%q is not a valid date of the form YYYY-MM-DD or YYYY-MM-DD HH:MM", text)
}

// parseTags returns the distinct tags, in lower case, of a list with spaces or commas.
func parseTags(list string) ([]string, error) {
	tags := []string{}
	for tag := range strings.FieldsSeq(strings.ToLower(strings.ReplaceAll(list, ",", " "))) {
		if !validName.MatchString(tag) {
			return nil, fmt.Errorf("tag %q must have 1 to 60 letters from a to z, digits and hyphens", tag)
		}
		if !slices.Contains(tags, tag) {
			tags = append(tags, tag)
		}
	}
	return tags, nil
}

// A Comment is a document in the collection Comments. Comments are not embedded in their post,
// because two nodes that each add one to the same document would cause a conflict.
type Comment struct {
	PostID   string
	Author   string
	Text     string
	PostedAt time.Time
}
