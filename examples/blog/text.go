package main

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	textunicode "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// decodeText converts the content of a file to UTF-8 without a byte order mark, with "\n" between
// lines and no space at their ends. It does not guess encodings that have no byte order mark.
func decodeText(content string) (string, error) {
	text, _, err := transform.String(textunicode.BOMOverride(transform.Nop), content)
	if err != nil {
		return "", err
	}
	lines := strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n")
	for i, line := range lines {
		if !utf8.ValidString(line) {
			return "", fmt.Errorf("line %d has an unknown encoding: save the file as UTF-8", i+1)
		}
		for _, r := range line {
			if unicode.IsControl(r) && r != '\t' {
				return "", fmt.Errorf("line %d has the control character %U: save the file as plain UTF-8 text", i+1, r)
			}
		}
		lines[i] = strings.TrimRightFunc(line, unicode.IsSpace)
	}
	return strings.Join(lines, "\n"), nil
}

// isText reports whether s is valid UTF-8 with up to charsMax characters, and is not blank.
func isText(s string, charsMax int) bool {
	return !isBlank(s) && utf8.ValidString(s) && utf8.RuneCountInString(s) <= charsMax
}

// isBlank reports whether s has only spaces and invisible characters, such as U+200B.
func isBlank(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool {
		return !unicode.In(r, unicode.Z, unicode.Cc, unicode.Cf, unicode.Mn, unicode.Other_Default_Ignorable_Code_Point)
	})
}
