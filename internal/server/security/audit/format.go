package audit

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"regexp"
	"strings"
	"time"
	"unicode"
)

// Outcome is the result of an audited action.
type Outcome string

// The outcomes.
const (
	// Started is followed by an entry with the result, unless the action is still running or the
	// node crashed.
	Started   Outcome = "Started"
	Succeeded Outcome = "Succeeded"
	Failed    Outcome = "Failed"
	Refused   Outcome = "Refused" // the caller is unauthenticated or lacks a permission
	Damaged   Outcome = "Damaged" // the log itself is damaged: entries were lost or changed
)

// Entry is one line of the log. The log sets Number, Time and Previous, and truncates long strings.
// No field may contain a secret.
type Entry struct {
	Number uint64
	Time   time.Time
	Caller string `json:",omitempty"` // caller's name; empty if unauthenticated
	// credential ID, such as a thumbprint, because names can change and need not be unique
	Credential string `json:",omitempty"`
	Via        string `json:",omitempty"` // kind of credential
	From       string `json:",omitempty"` // client's IP address
	Proxy      string `json:",omitempty"` // thumbprint of the proxy that sent the client's identity
	// Action describes what was attempted, such as "PUT /admin/databases".
	Action string
	// Target identifies what the action applied to, such as "name=Shop".
	Target   string `json:",omitempty"`
	Outcome  Outcome
	Status   int    `json:",omitempty"` // HTTP status code
	Reason   string `json:",omitempty"` // explanation for the outcomes Refused and Damaged
	Start    uint64 `json:",omitempty"` // Entry.Number of the matching Started entry
	Count    uint64 `json:",omitempty"` // in a summary, the number of refusals that have no entry of their own
	Previous string // hash of the previous line; empty in entry 1
}

// Anchor records the extent of the log and the hash of its newest entry at one point in time. It is
// stored where an attacker with write access to the log files cannot change it.
//
// Within this package, an Anchor without First also serves as a reference to a single entry, as in
// Log.head.
type Anchor struct {
	First  uint64 // sequence number of the oldest retained entry
	Number uint64 // sequence number of the newest entry; 0 if there is no anchor
	Hash   string // hash of the newest entry's line
}

// encode returns the line for e, including the trailing newline.
func encode(e Entry) []byte {
	var line bytes.Buffer
	enc := json.NewEncoder(&line)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(e); err != nil {
		panic("BUG: cannot encode audit entry as JSON: " + err.Error())
	}
	return line.Bytes()
}

// decode parses a line, which must include its trailing newline. It returns false if the line is
// not a valid entry.
func decode(line []byte) (e Entry, ok bool) {
	ok = len(line) <= lineBytesMax && bytes.HasSuffix(line, []byte("\n")) && json.Unmarshal(line, &e) == nil
	return e, ok && e.Number > 0 && e.Number <= numberMax
}

// hashLine returns the hex SHA-256 hash of line. The hash covers the trailing newline, so that it
// matches the output of sha256sum.
func hashLine(line []byte) string {
	sum := sha256.Sum256(line)
	return hex.EncodeToString(sum[:])
}

// credentialPattern matches an API key ("rk1-..."), an access token ("rkt1....") or a join token
// ("rkj1-..."). Such a secret can end up in an entry if a client sends it by mistake where a
// request expects the credential's ID.
var credentialPattern = regexp.MustCompile(`rk[jt]?1[-.][\w.+/=-]{44,}`)

// sanitized returns e with its strings truncated, stripped of credentials, and safe to print on a
// terminal. A refusal without a Started entry may come from an unauthenticated caller, so its
// Target gets the smaller limit.
func (e Entry) sanitized() Entry {
	for _, text := range []*string{&e.Caller, &e.Credential, &e.Via, &e.From, &e.Proxy, &e.Action, &e.Reason} {
		*text = sanitize(*text, textBytesMax)
	}
	if e.Outcome == Refused && e.Start == 0 {
		e.Target = sanitize(e.Target, textBytesMax)
	} else {
		e.Target = sanitize(e.Target, TargetBytesMax)
	}
	return e
}

// sanitize returns text with credentials masked and unprintable characters replaced, truncated to
// bytesMax bytes. It first cuts text to twice that size, which bounds the work, and masks before
// the final cut, so that a credential that crosses the limit is still recognized.
func sanitize(text string, bytesMax int) string {
	const ellipsis = "..."
	text = text[:min(len(text), 2*bytesMax)]
	if strings.Contains(text, "rk") {
		text = credentialPattern.ReplaceAllString(text, "***")
	}
	text = strings.Map(func(c rune) rune {
		if !unicode.IsPrint(c) {
			return '?'
		}
		return c
	}, text)
	if len(text) > bytesMax {
		return strings.ToValidUTF8(text[:bytesMax-len(ellipsis)], "") + ellipsis
	}
	return strings.Clone(text) // do not retain the memory of a large request
}
