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

// Outcome says what became of an action.
type Outcome string

// The outcomes.
const (
	Started   Outcome = "Started" // another entry has the outcome, unless the action still runs or the node died
	Succeeded Outcome = "Succeeded"
	Failed    Outcome = "Failed"
	Refused   Outcome = "Refused" // the caller is unknown, or lacks a permission
	Damaged   Outcome = "Damaged" // of the log itself: entries were lost or changed
)

// Entry is one line of the log. The log sets Number, Time and Previous, and shortens long texts. No field may hold a secret.
type Entry struct {
	Number     uint64
	Time       time.Time
	Caller     string `json:",omitempty"` // name; empty for a stranger
	Credential string `json:",omitempty"` // such as a thumbprint: names can be changed, and need not be unique
	Via        string `json:",omitempty"` // the kind of credential
	From       string `json:",omitempty"` // IP address
	Action     string
	Target     string `json:",omitempty"`
	Outcome    Outcome
	Status     int    `json:",omitempty"` // of HTTP
	Reason     string `json:",omitempty"` // of Refused and Damaged
	Start      uint64 `json:",omitempty"` // the entry that says Started for this outcome
	Count      uint64 `json:",omitempty"` // of a summary: the refusals that have no entry of their own
	Previous   string // hash of the line before; empty in entry 1
}

// Anchor is what the log was at one moment. It is kept where whoever can change the files cannot change it.
type Anchor struct {
	First  uint64 // the oldest entry that retention keeps
	Number uint64 // the newest entry; 0: there is no anchor
	Hash   string // of its line
}

// encode returns the line of an entry, with its line end.
func encode(e Entry) []byte {
	var line bytes.Buffer
	to := json.NewEncoder(&line)
	to.SetEscapeHTML(false)
	if err := to.Encode(e); err != nil {
		panic("BUG: an audit entry has no JSON form: " + err.Error())
	}
	return line.Bytes()
}

// decode reads a line with its line end.
func decode(line []byte) (e Entry, ok bool) {
	ok = len(line) <= lineBytesMax && bytes.HasSuffix(line, []byte("\n")) && json.Unmarshal(line, &e) == nil
	return e, ok && e.Number > 0 && e.Number <= numberMax
}

// hashOf covers the line end too, so that sha256sum gives the same.
func hashOf(line []byte) string {
	sum := sha256.Sum256(line)
	return hex.EncodeToString(sum[:])
}

// credentialText finds an API key, an access token or a join token that was sent in place of its ID.
var credentialText = regexp.MustCompile(`rk[jt]?1[-.][\w.+/=-]{44,}`)

// cleaned returns e with texts that are short, and safe to print on a terminal.
func (e Entry) cleaned() Entry {
	for _, text := range []*string{&e.Caller, &e.Credential, &e.Via, &e.From, &e.Action, &e.Reason} {
		*text = clean(*text, textBytesMax)
	}
	if e.Outcome == Refused && e.Start == 0 {
		e.Target = clean(e.Target, textBytesMax)
	} else {
		e.Target = clean(e.Target, TargetBytesMax)
	}
	return e
}

func clean(text string, most int) string {
	const more = "..."
	text = text[:min(len(text), 2*most)]
	if strings.Contains(text, "rk") {
		text = credentialText.ReplaceAllString(text, "***")
	}
	text = strings.Map(func(c rune) rune {
		if !unicode.IsPrint(c) {
			return '?'
		}
		return c
	}, text)
	if len(text) > most {
		return strings.ToValidUTF8(text[:most-len(more)], "") + more
	}
	return strings.Clone(text) // not a part of a large request
}
