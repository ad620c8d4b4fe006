package main

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const validHeader = "Title: One: two\nDate: 2026-01-02 03:04\n"

func TestParsePost_ReadsHeaderAndBody(t *testing.T) {
	got, err := parsePost("drafts/one.txt", validHeader+"Tags: a b\r\nSeries: S\r\n\r\nFirst\n\nSecond")
	if err != nil {
		t.Fatal(err)
	}
	want := &Post{
		ID:        "posts/one",
		Title:     "One: two",
		Body:      "First\n\nSecond",
		Tags:      []string{"a", "b"},
		Series:    "S",
		PublishAt: time.Date(2026, 1, 2, 3, 4, 0, 0, time.UTC),
	}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("post (-got +want):\n%s", diff)
	}
}

func TestParsePost_RejectsInvalidFiles(t *testing.T) {
	f := func(path, text, want string) {
		t.Helper()
		if _, err := parsePost(path, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("parsePost(%q, %q) = %v, want an error with %q", path, text, err, want)
		}
	}
	f("a b.txt", validHeader+"\nBody", "file name")
	f("a.txt", validHeader, "a body")
	f("a.txt", "Title: T\n\nBody", "a Date")
	f("a.txt", "Date: tomorrow\n\nBody", `header "Date"`)
	f("a.txt", validHeader+"Draft: yes\n\nBody", `header "Draft"`)
	f("a.txt", validHeader+"Tags: c#\n\nBody", `tag "c#"`)
	f("a.txt", validHeader+"Tags: a\ntags: b\n\nBody", "twice")
	f("a.txt", validHeader+"Body", "empty line before the body")
	f("a.txt", "Date: 01/02/2026\n\nBody", "YYYY-MM-DD")
	f("a.txt", validHeader+"\ncaf\xe9", "line 4 has an unknown encoding")
	f("a.txt", "\ufeff"+validHeader+"\ncaf\xe9", "line 4 has an unknown encoding")
	f("a.txt", validHeader+"\na\x00", "U+0000")
}

func TestParsePost_AcceptsFilesAsEditorsSaveThem(t *testing.T) {
	const clean = "Title: T\nDate: 2026-01-02 00:00\nTags: a b\n\nFirst\n\n\tcode\n"
	want, err := parsePost("a.txt", clean)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{
		"\ufeff" + clean,
		"\xfe\xff\x00" + strings.Join(strings.Split(clean, ""), "\x00"),
		"\n \nSeries:\n" + clean + "\n",
		strings.ReplaceAll(clean, "\n", "\r"),
		strings.ReplaceAll(clean, "\n", " \r\n"),
		strings.ReplaceAll(clean, "Title:", "title :"),
		strings.ReplaceAll(clean, " 00:00", ""),
		strings.ReplaceAll(clean, "a b", "A, b a"),
	} {
		got, err := parsePost("a.txt", text)
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("%q: error %v, -got +want:\n%s", text, err, diff)
		}
	}
}

func TestPublish_RejectsFilesWithSameName(t *testing.T) {
	err := publish(t.Context(), "", []string{"posts/search.txt", "./posts/search.txt"}, io.Discard)
	if err == nil || !strings.Contains(err.Error(), "both become posts/search") {
		t.Errorf("got %v, want an error that names the post", err)
	}
}

func FuzzParsePost(f *testing.F) {
	f.Add(validHeader + "\n<script>\n\n# <script>\n\n\t<script>\n\n[a]\n\n[a]: https://a.example/<script>")
	f.Fuzz(func(t *testing.T, text string) {
		post, err := parsePost("a.txt", text)
		if err == nil && strings.Contains(string(post.HTML()), "<script") {
			t.Errorf("the body is not escaped: %s", post.HTML())
		}
	})
}
