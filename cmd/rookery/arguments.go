package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// readJSON reads a JSON object from a file, or from standard input for "-". A mistake is reported with its position.
func readJSON(cmd *cobra.Command, name string) (json.RawMessage, error) {
	text, err := readFileOr(cmd.InOrStdin(), name)
	if strings.HasPrefix(name, "{") && err != nil {
		return nil, usagef(`expected the name of a file, not JSON: pipe the JSON to standard input, and use "-" as the name`)
	}
	if err != nil {
		return nil, err
	}
	text = bytes.TrimPrefix(text, []byte("\uFEFF"))
	if _, err := jsondoc.Parse(text); err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return text, nil
}

// readScript returns a text that was given as it is, as @FILE, or as "-" for standard input.
func readScript(cmd *cobra.Command, text string) (string, error) {
	name, isFile := strings.CutPrefix(text, "@")
	if !isFile && text != "-" {
		return text, nil
	}
	content, err := readFileOr(cmd.InOrStdin(), name)
	return string(content), err
}

// saveFile writes to a file, which appears under its name only when it is complete, or to standard output for "-".
func saveFile(cmd *cobra.Command, name string, content io.Reader) (size int64, err error) {
	if name == "-" {
		return io.Copy(forTerminal(cmd.OutOrStdout()), content)
	}
	file, err := os.OpenFile(name+".new", os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return 0, err
	}
	size, err = io.Copy(file, content)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), name)
	}
	if err != nil {
		return 0, errors.Join(err, os.Remove(file.Name()))
	}
	return size, nil
}

// moment is a flag with a time, or with how long ago it was.
type moment struct{ time.Time }

const momentHelp = `such as "2030-05-01 14:30", or 2h for two hours ago`

func (m *moment) Type() string { return "time" }

func (m *moment) Set(text string) (err error) {
	if m.Time, err = parseMoment(text, time.Now()); err != nil {
		return usagef("expected a time %s", momentHelp)
	}
	return nil
}

// String returns the time as the protocol has it; nothing if it was not set.
func (m *moment) String() string {
	if m.IsZero() {
		return ""
	}
	return m.UTC().Format("2006-01-02T15:04:05.0000000Z")
}

// MarshalJSON writes null if the time was not set.
func (m *moment) MarshalJSON() ([]byte, error) {
	if m.IsZero() {
		return []byte("null"), nil
	}
	return json.Marshal(m.String())
}

// given returns those parameters, as names and values in turn, that have a value.
func given(pairs ...string) url.Values {
	params := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			params.Set(pairs[i], pairs[i+1])
		}
	}
	return params
}

// choose returns what the protocol calls a word of the user.
func choose(word string, choices ...[2]string) (string, error) {
	var words []string
	for _, c := range choices {
		if words = append(words, c[0]); strings.EqualFold(word, c[0]) || strings.EqualFold(word, c[1]) {
			return c[1], nil
		}
	}
	return "", usagef("%q is none of %s", word, strings.Join(words, ", "))
}

// named is cobra.RangeArgs for arguments that must not be empty: some routes take an empty name for all.
func named(least, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if i := slices.Index(args, ""); i >= 0 {
			return fmt.Errorf("argument %d is empty", i+1)
		}
		return cobra.RangeArgs(least, most)(cmd, args)
	}
}

// anyNumber is the most arguments of a command that takes a list.
const anyNumber = math.MaxInt
