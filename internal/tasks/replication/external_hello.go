package replication

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"unicode"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
)

// The range of versions of the external replication protocol that this build supports.
const (
	protocolVersionMin = 1
	protocolVersionMax = 1
)

// hello is the first message of an external session. Both sides send it without waiting for the
// other. Oldest and Newest are the range of protocol versions that its sender supports. Database,
// GroupID, Replica and Tag identify the sender by its database name, group ID, replica ID and node
// tag. Link, Send and Receive come from the sender's Session.
type hello struct {
	Oldest, Newest    int
	Database, GroupID string
	Replica, Tag      string
	Link              string    `json:",omitempty"`
	Send, Receive     *wireFlow `json:",omitempty"`
	// Mark is the replica's high-water mark (see external_rollback.go). It is nil in messages from
	// older builds.
	Mark *string `json:",omitempty"`
	// Writer is the ID under which the replica writes from now on, which identifies its current
	// epoch. It is empty in messages from older builds.
	Writer string `json:",omitempty"`
	// Origins indicates that the sender of the hello can decode items that have an origin (see the
	// glossary in ARCHITECTURE.md).
	Origins bool `json:",omitempty"`
	// Traces indicates that the sender of the hello records traces, and wants batchHeader.Traces.
	Traces bool `json:",omitempty"`
}

// wireFlow is the JSON form of a Flow.
type wireFlow struct {
	Paths            []string
	PreventDeletions bool `json:",omitempty"`
}

func toWireFlow(f *Flow) *wireFlow {
	if f == nil {
		return nil
	}
	return &wireFlow{Paths: f.Paths.List(), PreventDeletions: f.PreventDeletions}
}

func (s *Set) newHello(session *Session) (hello, error) {
	db := s.opts.DB
	writer := s.epochs.writerID()
	var mark string
	err := db.View(func(tx *storage.ReadTx) (err error) {
		mark, err = s.highWaterMark(tx)
		return err
	})
	return hello{
		Oldest: protocolVersionMin, Newest: protocolVersionMax, Database: db.Name(), GroupID: db.GroupID(), Replica: db.ID(),
		Tag: s.opts.Tag, Link: session.Link,
		Send: toWireFlow(session.Send), Receive: toWireFlow(session.Receive), Mark: &mark, Writer: writer, Origins: true,
		Traces: db.TracedCommits() != nil,
	}, err
}

// agreement is the result of the handshake.
type agreement struct {
	remoteHello     hello
	outFlow, inFlow *Flow // nil if nothing flows in that direction
}

// negotiate parses and checks the other side's hello, and determines the flow in each direction. A
// flow has the paths that both sides allow, and the PreventDeletions setting of its receiving side.
// Any error is a *RefusedError.
func negotiate(local *hello, session *Session, text []byte) (agreed agreement, err error) {
	remote := &agreed.remoteHello
	if json.Unmarshal(text, remote) != nil {
		return agreed, refusedf("the other side does not speak Rookery's replication protocol")
	}
	if remote.Newest < protocolVersionMin || remote.Oldest > protocolVersionMax {
		return agreed, refusedf("one side speaks versions %d to %d of the replication protocol, the other %d to %d: update the older cluster",
			protocolVersionMin, protocolVersionMax, remote.Oldest, remote.Newest)
	}
	for _, name := range [...]string{remote.Database, remote.GroupID, remote.Replica, remote.Tag, remote.Link} {
		if len(name) > nameBytesMax || name != sanitize(name) || remote.GroupID == "" || remote.Replica == "" {
			return agreed, refusedf("the other side did not identify itself")
		}
	}
	if remote.GroupID == local.GroupID || remote.Replica == local.Replica {
		return agreed, refusedf("both sides are the same database, or one runs on a copy of the other's files: " +
			"name another database, or restore a backup instead of copying files")
	}
	if agreed.outFlow, err = intersectFlows(session.Send, remote.Receive); err != nil {
		return agreed, err
	}
	if agreed.inFlow, err = intersectFlows(session.Receive, remote.Send); err != nil {
		return agreed, err
	}
	if agreed.outFlow != nil {
		agreed.outFlow.PreventDeletions = remote.Receive.PreventDeletions
	} else if agreed.inFlow == nil {
		return agreed, refusedf("the two sides allow no common direction: check the modes of both tasks")
	}
	return agreed, nil
}

func intersectFlows(local *Flow, remote *wireFlow) (*Flow, error) {
	if local == nil || remote == nil {
		return nil, nil //nolint:nilnil // a missing flow is not an error
	}
	// The other side's list may itself be the intersection of two lists of up to PathsMax each.
	if len(remote.Paths) > 2*PathsMax {
		return nil, refusedf("one side has more than %d paths", 2*PathsMax)
	}
	paths, err := parsePaths(remote.Paths)
	if err != nil {
		return nil, refusedf("%v", err)
	}
	return &Flow{Paths: local.Paths.Intersect(paths), PreventDeletions: local.PreventDeletions}, nil
}

// digest hashes strings into a name that has the format of a database ID.
func digest(parts ...string) string {
	text, _ := json.Marshal(parts) // marshaling strings cannot fail
	sum := sha256.Sum256(text)
	return base64.RawStdEncoding.EncodeToString(sum[:16])[:changevector.DatabaseIDBytes]
}

func refusedf(format string, args ...any) error {
	return &RefusedError{Reason: fmt.Sprintf(format, args...)}
}

// sanitize truncates a string from the other side and replaces unprintable characters, so that it
// is safe to log.
func sanitize(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text[:min(len(text), refusalBytesMax)])
}
