package client

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/client/internal/jsonedit"
)

// command is one entry of a batch, with what its result means for the session.
type command struct {
	json    []byte
	entity  *entity // nil when the session does not have the document
	text    []byte  // the document as it is sent, without @metadata; nil of a deletion
	deleted bool

	act     *act // instead of a document; entity is its document then, if the session has it
	checked bool // an act in a batch that checks the version of entity
}

// batchResult is what the server says of one command.
type batchResult struct {
	ID           string `json:"@id"`
	ChangeVector string `json:"@change-vector"`
	Collection   string `json:"@collection"`
	LastModified string `json:"@last-modified"`

	// Of acts.
	DocumentChangeVector         string
	PreviousDocumentChangeVector string // from which the command has made that; empty when it did not write the document
	ModifiedDocument             json.RawMessage
	PatchedVector                string          `json:"ChangeVector"` // of a patch; the results of others have something else here
	CountersDetail               json.RawMessage // of counters
}

// SaveChanges sends all that was stored, changed and deleted as one transaction: all of it happens, or nothing. Without changes
// it sends nothing.
//
// When it fails the session keeps its changes, and SaveChanges may be called again. If the database has several nodes and the changes are
// the same, they are applied once, also after an *UncertainError or a *TimeoutError. Otherwise the second call may apply them again, or give a
// *ConcurrencyError of the first call's own doing.
func (s *Session) SaveChanges(ctx context.Context) error {
	commands, err := s.commands()
	if err != nil || len(commands) == 0 {
		return err
	}
	if err := s.checkActs(); err != nil {
		return err
	}
	if s.snapshot != nil && s.snapshot.over {
		return &UsageError{"a second SaveChanges, or one after End", "a SnapshotSession is one transaction: begin another one"}
	}
	if err := s.spend(); err != nil {
		return err
	}
	a, err := s.sendBatch(ctx, commands)
	if err != nil {
		return err
	}
	s.End()
	var body struct {
		Results          []batchResult
		TransactionIndex int64
	}
	if err := json.Unmarshal(a.body, &body); err != nil {
		return &AnswerError{a.url, err}
	}
	if len(body.Results) != len(commands) {
		return &AnswerError{a.url, fmt.Errorf("%d results for %d commands", len(body.Results), len(commands))}
	}
	s.store.noteRaftIndex(body.TransactionIndex)
	s.transactionIndex = body.TransactionIndex
	return s.saved(commands, body.Results)
}

// sendBatch sends commands, under the ID of the last attempt if that failed with the same ones.
func (s *Session) sendBatch(ctx context.Context, commands []command) (*answer, error) {
	body := batchBody(commands, s.readSet(s.guards(commands)))
	last := s.pending
	if last != (pendingSave{}) && last.sum != sha256.Sum256(body) {
		last = pendingSave{}
	}
	c, err := s.batch(commands, body, last)
	if err != nil {
		return nil, err
	}
	a, err := s.write(ctx, c)
	s.pending = pendingSave{}
	if refused := is[*ServerError](err) && !is[*NodesDownError](err) && !is[*TimeoutError](err); c.write != nil || err != nil && !refused {
		s.pending = pendingSave{sum: sha256.Sum256(body), write: c.write, requestID: c.query.Get("raft-request-id")}
	}
	return a, err
}

// batch is the request that runs commands.
func (s *Session) batch(commands []command, body []byte, last pendingSave) (c *call, err error) {
	c = &call{method: http.MethodPost, path: "/bulk_docs", query: s.options.waits(), body: body, effect: once, write: last.write}
	if s.options.ClusterWide {
		c.body = append(slices.Clip(body[:len(body)-1]), `,"TransactionMode":"`+clusterWide+`"}`...)
		c.effect = repeatable
		c.query.Set("raft-request-id", cmp.Or(last.requestID, requestID()))
		return c, nil
	}
	var contents []*content
	for _, command := range commands {
		if command.act != nil && command.act.content != nil {
			contents = append(contents, command.act.content)
		}
	}
	if len(contents) > 0 {
		c.upload, err = formOf(c.body, contents)
		c.body = nil
	}
	return c, err
}

// waits are the parameters that make a save wait for indexes and other nodes.
func (o *SessionOptions) waits() url.Values {
	query := url.Values{}
	if o.WaitForIndexes > 0 {
		query.Set("waitForIndexesTimeout", timeSpan(o.WaitForIndexes))
	}
	switch {
	case o.Replicas == 0:
		return query
	case o.Replicas < 0:
		query.Set("numberOfReplicasToWaitFor", "majority")
	default:
		query.Set("numberOfReplicasToWaitFor", strconv.Itoa(o.Replicas))
	}
	if o.ReplicasTimeout > 0 {
		query.Set("waitForReplicasTimeout", timeSpan(o.ReplicasTimeout))
	}
	return query
}

// timeSpan writes a duration as the protocol does.
func timeSpan(d time.Duration) string {
	return fmt.Sprintf("%d.%02d:%02d:%02d.%07d", d/(24*time.Hour), d/time.Hour%24, d/time.Minute%60, d/time.Second%60, d%time.Second/100)
}

// commands lists what has to be sent: deletions first, so that others may take their place; acts last, as they may be about new documents.
func (s *Session) commands() ([]command, error) {
	var deletes, puts []command
	for _, d := range s.deletes {
		deletes = append(deletes, command{json: deleteJSON(d.id, d.expected), deleted: true})
	}
	for _, e := range s.entities {
		if e.deleted {
			deletes = append(deletes, command{json: s.deleteEntity(e), entity: e, deleted: true})
			continue
		}
		changed, err := e.changed()
		if err != nil {
			return nil, err
		}
		if changed {
			put, err := s.put(e)
			if err != nil {
				return nil, err
			}
			puts = append(puts, put)
		}
	}
	acts, err := s.actCommands(puts)
	return slices.Concat(deletes, puts, acts), err
}

// expected is the change vector that the server shall find; nil for any.
func (s *Session) expected(e *entity) *string {
	if e.fresh || e.expected != nil {
		return e.expected
	}
	if s.options.LastWriteWins {
		return nil
	}
	return &e.changeVector
}

// appendVersion appends in which version the server shall find e. Cluster-wide it looks at the atomic guard of the one that was seen.
func (s *Session) appendVersion(out []byte, e *entity) []byte {
	if !s.options.ClusterWide {
		return appendExpected(out, s.expected(e))
	}
	seen := e.changeVector
	if e.expected != nil && *e.expected != "" {
		seen = *e.expected
	}
	if seen == "" || s.options.LastWriteWins {
		return out
	}
	return jsonedit.AppendString(append(out, `,"OriginalChangeVector":`...), seen)
}

func (s *Session) deleteEntity(e *entity) []byte {
	return append(s.appendVersion(jsonedit.AppendString([]byte(`{"Type":"DELETE","Id":`), e.id), e), '}')
}

func deleteJSON(id string, expected *string) []byte {
	out := jsonedit.AppendString([]byte(`{"Type":"DELETE","Id":`), id)
	return append(appendExpected(out, expected), '}')
}

func appendExpected(out []byte, expected *string) []byte {
	if expected == nil {
		return append(out, `,"ChangeVector":null`...)
	}
	return jsonedit.AppendString(append(out, `,"ChangeVector":`...), *expected)
}

// put makes the command that saves e: its own members over those of the document that the type does not know.
func (s *Session) put(e *entity) (command, error) {
	text, about, err := e.now()
	if err != nil {
		return command{}, err
	}
	if e.original != nil {
		text, err = jsonedit.Overlay(e.original, e.before, text)
	}
	if err != nil {
		return command{}, &DecodeError{e.id, err}
	}
	members, err := jsonedit.ParseObject(text)
	if err != nil {
		return command{}, &DecodeError{e.id, err}
	}
	members, _ = members.Without(metaKey)
	out := jsonedit.AppendString([]byte(`{"Type":"PUT","Id":`), e.id)
	out = append(s.appendVersion(out, e), `,"Document":`...)
	out = append(members, jsonedit.Member{Name: metaKey, Value: about}).Append(out)
	return command{json: append(out, '}'), entity: e, text: text}, nil
}

func batchBody(commands []command, readSet []byte) []byte {
	out := []byte(`{"Commands":[`)
	for i, c := range commands {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(out, c.json...)
	}
	out = append(out, ']')
	if readSet != nil {
		out = append(append(out, `,"ReadSet":`...), readSet...)
	}
	return append(out, '}')
}

// saved takes over what the server made of the batch.
func (s *Session) saved(commands []command, results []batchResult) error {
	s.deletes, s.acts = nil, nil
	for i, c := range commands {
		switch {
		case c.act != nil:
			if err := s.savedAct(c, results[i]); err != nil {
				return err
			}
		case c.deleted && c.entity != nil:
			s.untrack(c.entity)
			s.included[idKey(c.entity.id)] = nil
		case !c.deleted:
			if err := s.savedPut(c, results[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Session) savedPut(c command, r batchResult) error {
	e := c.entity
	if s.completedByServer(e.id) {
		e.id = r.ID
		s.byID[idKey(e.id)] = e
		if err := s.store.config.Conventions.setID(e.doc, e.id); err != nil {
			return err
		}
	}
	e.fresh, e.expected, e.changeVector = false, nil, r.ChangeVector
	for name, value := range map[string]string{
		metaID: e.id, metaChangeVector: r.ChangeVector, metaCollection: r.Collection, metaLastModified: r.LastModified,
	} {
		if value != "" {
			e.metadata[name] = value
		}
	}
	return e.remember(c.text)
}
