package data

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/reeflective/readline"
	"github.com/rivo/uniseg"
	"golang.org/x/term"
)

// newEditor returns a line editor that keeps typed and pasted text as it is.
func newEditor(prompt string) (*readline.Shell, error) {
	editor := readline.NewShell()
	editor.Prompt.Primary(func() string { return makeRoomBelow(prompt+string(*editor.Line())) + prompt })
	// The library inserts only the first code point of a character, and then moves the cursor by its width.
	insertASCII := editor.Keymap.Commands()["self-insert"]
	editor.Keymap.Register(map[string]func(){"self-insert": func() {
		if keys := editor.Keys.Caller(); len(keys) > 1 || keys[0] >= utf8.RuneSelf {
			editor.Cursor().InsertAt(keys...)
		} else {
			insertASCII()
		}
	}})
	return editor, errors.Join(
		// Otherwise, the characters from U+0080 to U+00FF, such as é, count as keys pressed with Alt.
		editor.Config.Set("convert-meta", false),
		editor.Config.Set("input-meta", true),
		editor.Config.Set("output-meta", true),
		editor.Config.Set("completion-ignore-case", true),
		// Otherwise, a pasted tab completes a word, and a pasted line runs before the next one arrives.
		editor.Config.Set("enable-bracketed-paste", true),
		editor.Config.Bind("emacs", "\x1b[200~", "bracketed-paste-begin", false),
		editor.Config.Bind("vi-insert", "\x1b[200~", "bracketed-paste-begin", false),
		// The library drops the keys that arrive together with the terminal's answer to this probe.
		editor.Config.Set("cursor-position-probe", false),
	)
}

// makeRoomBelow returns the control characters that scroll the terminal until text and one more row
// fit below the cursor. Without the cursor's position, the editor would overwrite earlier output at
// the bottom of the screen.
func makeRoomBelow(text string) string {
	columns, rowsMax, err := term.GetSize(int(os.Stdout.Fd()))
	if err != nil || columns < 1 || rowsMax < 2 {
		return ""
	}
	rows := 0
	for line := range strings.SplitSeq(text, "\n") {
		rows += uniseg.StringWidth(line)/columns + 1
	}
	rows = min(rows+1, rowsMax-1) // One more row allows for the indentation of continued lines.
	return fmt.Sprintf("%s\x1b[%dA", strings.Repeat("\v", rows), rows)
}

// readAnswer reads the answer to a question. Ctrl-C discards what was typed, and does not end the
// process.
func readAnswer(prompt string) (string, error) {
	editor, err := newEditor(prompt)
	if err != nil {
		return "", err
	}
	line, err := editor.Readline()
	if err != nil {
		return "", err
	}
	return line, nil
}

// historyFile returns the path of the file that stores the queries of earlier sessions. It creates
// the file if needed, accessible only to the user.
func historyFile() (string, error) {
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", err
	}
	dir = filepath.Join(dir, "rookery")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	name := filepath.Join(dir, "history")
	f, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return "", err
	}
	return name, f.Close()
}
