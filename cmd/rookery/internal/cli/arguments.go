package cli

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// ReadJSON reads a JSON object from a file, or from standard input if name is "-". A syntax error
// includes its position.
func ReadJSON(cmd *cobra.Command, name string) (json.RawMessage, error) {
	text, err := ReadFileOrStdin(cmd.InOrStdin(), name)
	if strings.HasPrefix(name, "{") && err != nil {
		return nil, Usagef(`expected the name of a file, not JSON: pipe the JSON to standard input, and use "-" as the name`)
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

// ReadScript returns the script that an argument specifies: the content of a file for @FILE,
// standard input for "-", and otherwise the argument itself.
func ReadScript(cmd *cobra.Command, text string) (string, error) {
	name, isFile := strings.CutPrefix(text, "@")
	if !isFile && text != "-" {
		return text, nil
	}
	content, err := ReadFileOrStdin(cmd.InOrStdin(), name)
	return string(content), err
}

// SaveFile writes content to the named file, or to standard output if name is "-". The file appears
// under its name only when it is complete.
func SaveFile(cmd *cobra.Command, name string, content io.Reader) (size int64, err error) {
	if name == "-" {
		return io.Copy(TerminalSafe(cmd.OutOrStdout()), content)
	}
	err = WriteAtomically(name, func(w io.Writer) (err error) {
		size, err = io.Copy(w, content)
		return err
	})
	return size, err
}

// WriteAtomically calls write with a new temporary file, and renames that file to name if write
// succeeds. It changes no other file.
func WriteAtomically(name string, write func(io.Writer) error) error {
	// os.CreateTemp would ignore the user's umask.
	file, err := os.OpenFile(name+"."+rand.Text()[:6]+".new", os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return err
	}
	if err = errors.Join(write(file), file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), name)
	}
	if err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return nil
}

// Params builds query parameters from alternating names and values. It omits empty values.
func Params(pairs ...string) url.Values {
	params := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			params.Set(pairs[i], pairs[i+1])
		}
	}
	return params
}

// ParseChoice returns the API value for a word that the user typed. Each choice is a pair of the
// command-line word and the API value. The word may be either of them, ignoring case.
func ParseChoice(word string, choices ...[2]string) (string, error) {
	var words []string
	for _, c := range choices {
		if words = append(words, c[0]); strings.EqualFold(word, c[0]) || strings.EqualFold(word, c[1]) {
			return c[1], nil
		}
	}
	return "", Usagef("%q is not one of %s", word, strings.Join(words, ", "))
}

// NonEmptyArgs is like cobra.RangeArgs, but also rejects empty arguments, because some routes treat
// an empty name as "all".
func NonEmptyArgs(minArgs, maxArgs int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if i := slices.Index(args, ""); i >= 0 {
			return fmt.Errorf("argument %d is empty", i+1)
		}
		return cobra.RangeArgs(minArgs, maxArgs)(cmd, args)
	}
}

// UnlimitedArgs is the maximum argument count of a command that takes a list.
const UnlimitedArgs = math.MaxInt

// ReadKeyFile reads and validates an encryption key, and returns it in base64.
func ReadKeyFile(cmd *cobra.Command, name string) (string, error) {
	text, err := ReadFileOrStdin(cmd.InOrStdin(), name)
	if err != nil {
		return "", err
	}
	key := strings.TrimSpace(strings.TrimPrefix(string(text), "\ufeff"))
	if raw, err := base64.StdEncoding.DecodeString(key); err != nil || len(raw) != KeyBytes {
		return "", Usagef("%s contains no key: expected %d bytes as base64, as 'rookery key generate' prints them", name, KeyBytes)
	}
	return key, nil
}

// ReadFileOrStdin reads the named file, or stdin if name is "-".
func ReadFileOrStdin(stdin io.Reader, name string) ([]byte, error) {
	if name == "-" {
		return io.ReadAll(stdin)
	}
	return os.ReadFile(name)
}

// KeyBytes is the length of an encryption key.
const KeyBytes = 32

// secretBytesMax bounds how much of a secret is read. It exceeds the server's limit, so that the
// server rejects an oversized secret with an error that states that limit.
const secretBytesMax = 1 << 20

// ReadSecret reads a secret from the named file, or from stdin if no file is named. It refuses a
// terminal, which would echo the value. A secret from stdin loses one trailing line break; the
// content of a file is returned unchanged.
func ReadSecret(stdin io.Reader, file string) (string, error) {
	in := stdin
	if file != "" {
		f, err := os.Open(file)
		if err != nil {
			return "", err
		}
		defer func() { _ = f.Close() }()
		in = f
	} else if f, ok := stdin.(*os.File); ok && IsTerminal(f) {
		return "", Usagef("a terminal would show the value: pipe it to standard input, or use --file")
	}
	data, err := io.ReadAll(io.LimitReader(in, secretBytesMax))
	if err != nil {
		return "", fmt.Errorf("read the secret: %w", err)
	}
	value := string(data)
	if line, ok := strings.CutSuffix(value, "\n"); ok && file == "" {
		value = strings.TrimSuffix(line, "\r")
	}
	return value, nil
}
