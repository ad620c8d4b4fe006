package released

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// call is a line of calls.txt with its outcome. Each line is a shell command as a user would type
// it: either a curl request or a rookery command.
type call struct {
	Call   string
	Status int // HTTP status, or the exit code of the command
	// shape of the response (see responseShape); plain-text output of a command is kept verbatim
	Answer json.RawMessage
}

// stopCall is the line that stops the server. The calls after it work on its files.
const stopCall = "stop"

// shellPrelude defines shell functions, so that calls can be written as users type them. Its curl
// prints the HTTP status on a last line, after the body.
const shellPrelude = `curl() { command curl -s -m 60 --noproxy '*' -w '\n%{http_code}' "$@"; }
rookery() { "$ROOKERY" "$@"; }
`

// runCalls runs each call in a shell, against a new server. In a call, $U is the server's URL, and
// $D is dir, which must be empty and gets the server's data directory. runCalls passes each outcome
// to report as soon as it is available.
func runCalls(binary, dir string, calls []string, report func(call)) error {
	dataDir := filepath.Join(dir, "data")
	s, err := start(binary, dataDir)
	if err != nil {
		return err
	}
	defer s.kill()
	for _, text := range calls {
		if text == stopCall {
			if err := s.stop(); err != nil {
				return err
			}
			report(call{Call: text, Answer: json.RawMessage("{}")})
			continue
		}
		shell := exec.Command("sh", "-c", shellPrelude+text)
		shell.Env = append(os.Environ(), "U="+s.url, "D="+dir, "ROOKERY="+binary)
		out, err := shell.Output()
		if shell.ProcessState == nil {
			return err
		}
		outcome, err := parseOutcome(text, shell.ProcessState.ExitCode(), strings.TrimRight(string(out), "\n"))
		if err != nil {
			return err
		}
		if err := s.awaitPatch(text, out); err != nil {
			return err
		}
		report(outcome)
	}
	return nil
}

// patchByQuery matches a call that starts a patch by query, and captures the database's path.
var patchByQuery = regexp.MustCompile(`^curl -X PATCH \$U(/databases/\w+)/queries `)

// awaitPatch waits for the operation if the call has started a patch by query, because later calls
// read the patched documents.
func (s *server) awaitPatch(text string, output []byte) error {
	match := patchByQuery.FindStringSubmatch(text)
	var started struct{ OperationID int64 }
	if match == nil || json.NewDecoder(bytes.NewReader(output)).Decode(&started) != nil || started.OperationID == 0 {
		return nil
	}
	return pollUntil(func() bool {
		var state struct{ Status string }
		err := s.getJSON(fmt.Sprint(match[1], "/operations/state?id=", started.OperationID), &state)
		return err == nil && state.Status != "InProgress"
	})
}

// parseOutcome converts the output of the shell into a call.
func parseOutcome(text string, exitCode int, printed string) (call, error) {
	if !strings.HasPrefix(text, "curl ") {
		shape := responseShape(json.RawMessage(printed), shapeDepthMax)
		if string(shape) == textShape {
			shape = json.RawMessage(quote(printed)) // scripts may parse this output
		}
		return call{text, exitCode, shape}, nil
	}
	end := strings.LastIndex(printed, "\n")
	status, err := strconv.Atoi(printed[end+1:])
	if err != nil || end < 0 {
		return call{}, fmt.Errorf("%s: no status in %.200q", text, printed)
	}
	body := json.RawMessage(strings.TrimSpace(printed[:end]))
	shape := responseShape(body, shapeDepthMax)
	// The shape of the OpenAPI document is too large. Its first three levels contain the paths and
	// methods.
	if len(shape) > shapeBytesMax {
		shape = responseShape(body, 3)
	} else if volatileRoute.MatchString(text) {
		shape = responseShape(body, 2)
	}
	return call{text, status, shape}, nil
}

// isIntendedChange reports whether a changed status is an intended fix. An unknown route now gives
// 400, because clients read 404 as an empty result.
func isIntendedChange(want, got call) bool {
	return want.Status == 404 && got.Status == 400 && strings.Contains(string(want.Answer), "RouteNotFoundException")
}

const (
	shapeDepthMax = 6    // nesting depth of a shape
	shapeBytesMax = 5000 // a larger shape is recorded with less depth
	// textShape is the shape of a response that is not JSON.
	textShape = `"text"`
)

var (
	numberStart = regexp.MustCompile(`^-?[0-9]`)
	// The responses of these routes depend on what the server is doing, so only their top levels
	// are recorded.
	volatileRoute  = regexp.MustCompile(`/debug/|/admin/stats|/operations`)
	exceptionClass = regexp.MustCompile(`^"[\w.]+Exception"$`)
)

// responseShape returns the shape of a response: the same JSON down to depth levels of nesting, but
// with the name of its type, such as "string", in place of each value. The first item of an array
// represents all of them. Null and the names of exception classes are kept, and an empty response
// has the shape {}.
func responseShape(raw json.RawMessage, depth int) json.RawMessage {
	if len(raw) == 0 {
		return json.RawMessage("{}")
	}
	if !json.Valid(raw) {
		return json.RawMessage(textShape)
	}
	if properties, ok := asObject(raw); ok {
		if depth == 0 {
			return json.RawMessage("{}")
		}
		for i, m := range properties {
			properties[i].value = responseShape(m.value, depth-1)
		}
		return properties.text()
	}
	if items, ok := asArray(raw); ok {
		if depth == 0 || len(items) == 0 {
			return json.RawMessage("[]")
		}
		return arrayText([]json.RawMessage{responseShape(items[0], depth-1)})
	}
	switch {
	case exceptionClass.Match(raw):
		return raw // programs distinguish errors by their class
	case raw[0] == '"':
		return json.RawMessage(`"string"`)
	case numberStart.Match(raw):
		return json.RawMessage(`"number"`)
	case raw[0] == 'n':
		return json.RawMessage("null")
	}
	return json.RawMessage(`"bool"`)
}

// diffShape describes the first property that is missing from got or has another type, or returns
// "". A value that was null or an empty array may now have content.
func diffShape(location string, want, got json.RawMessage) string {
	if string(want) == "null" || string(want) == "[]" && len(got) > 0 && got[0] == '[' {
		return ""
	}
	if location == ".Stalls" && string(got) == "[]" { // Whether a write stalls depends on the disk.
		return ""
	}
	if wants, ok := asObject(want); ok {
		gotShape, ok := asObject(got)
		if !ok {
			return diffBytes(location, want, got)
		}
		for _, m := range wants {
			if diff := diffProperty(location, m, gotShape, diffShape); diff != "" {
				return diff
			}
		}
		return ""
	}
	if wants, ok := asArray(want); ok && len(wants) > 0 {
		if gotShape, _ := asArray(got); len(gotShape) > 0 {
			return diffShape(location+"[]", wants[0], gotShape[0])
		}
	}
	// Clients use only the part of the class name after the last dot, which path.Ext extracts.
	if exceptionClass.Match(want) && exceptionClass.Match(got) && path.Ext(string(want)) == path.Ext(string(got)) {
		return ""
	}
	return diffBytes(location, want, got)
}
