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

	"github.com/rookerydb/rookery/client/internal/jsonedit"
	"github.com/rookerydb/rookery/client/internal/wiretime"
)

// A command is one entry of a batch, together with the state that is needed to apply its result to
// the session.
type command struct {
	json         []byte
	entity       *entity // nil if the session does not track the document
	documentJSON []byte  // the document as sent, without @metadata; nil for a deletion
	isDelete     bool

	deferred        *deferredCommand // set unless the command puts or deletes a document
	canAdoptVersion bool             // for a deferred command; see applyDeferredResult
}

// batchResult is the server's result for one command.
type batchResult struct {
	ID           string `json:"@id"`
	ChangeVector string `json:"@change-vector"`
	Collection   string `json:"@collection"`
	LastModified string `json:"@last-modified"`

	// The remaining fields are set for deferred commands.
	DocumentChangeVector         string
	PreviousDocumentChangeVector string // version before the command; empty if it did not write the document
	ModifiedDocument             json.RawMessage
	PatchChangeVector            string          `json:"ChangeVector"` // meaningful only for a patch
	CountersDetail               json.RawMessage // set for a counters command
}

// SaveChanges writes all new, modified and deleted documents and all queued commands in one atomic
// transaction. If there are no changes, it sends no request.
//
// If SaveChanges fails, the session keeps its changes, and SaveChanges may be called again. If the
// database has several nodes and the session has not been modified in between, the changes are
// applied only once, even after an [*UncertainError] or a [*TimeoutError]. With a single node or a
// modified session, the second call may apply the changes again, or return a [*ConcurrencyError]
// that was caused by the first call.
func (s *Session) SaveChanges(ctx context.Context) error {
	commands, err := s.commands()
	if err != nil || len(commands) == 0 {
		return err
	}
	if err := s.checkDeferred(); err != nil {
		return err
	}
	if s.snapshot != nil && s.snapshot.ended {
		return &UsageError{"a second SaveChanges, or one after End", "a SnapshotSession is one transaction: begin another one"}
	}
	if err := s.countRequest(); err != nil {
		return err
	}
	resp, err := s.sendBatch(ctx, commands)
	if err != nil {
		return err
	}
	s.End()
	var body struct {
		Results          []batchResult
		TransactionIndex int64
	}
	if err := json.Unmarshal(resp.body, &body); err != nil {
		return &AnswerError{resp.url, err}
	}
	if len(body.Results) != len(commands) {
		return &AnswerError{resp.url, fmt.Errorf("%d results for %d commands", len(body.Results), len(commands))}
	}
	s.store.observeRaftIndex(body.TransactionIndex)
	s.transactionIndex = body.TransactionIndex
	return s.applyResults(commands, body.Results)
}

// sendBatch sends commands. If the previous save had the same commands and may have been applied,
// sendBatch reuses the write ID or request ID of that save. For that purpose, it records a failed
// save in s.pending, unless the server has definitely rejected it.
func (s *Session) sendBatch(ctx context.Context, commands []command) (*response, error) {
	body := batchBody(commands, s.readSet(s.versionChecks(commands)))
	previous := s.pendingSave
	if previous != (pendingSave{}) && previous.bodyHash != sha256.Sum256(body) {
		previous = pendingSave{}
	}
	c, err := s.batchCall(commands, body, previous)
	if err != nil {
		return nil, err
	}
	resp, err := s.write(ctx, c)
	s.pendingSave = pendingSave{}
	if rejected := is[*ServerError](err) && !is[*NodesDownError](err) && !is[*TimeoutError](err); c.write != nil || err != nil && !rejected {
		s.pendingSave = pendingSave{bodyHash: sha256.Sum256(body), write: c.write, requestID: c.query.Get("raft-request-id")}
	}
	return resp, err
}

// batchCall returns the request that executes commands.
func (s *Session) batchCall(commands []command, body []byte, previous pendingSave) (c *call, err error) {
	c = &call{
		method: http.MethodPost, path: "/bulk_docs", query: s.options.waitParams(), body: body, effect: nonIdempotent, write: previous.write,
	}
	if s.options.ClusterWide {
		c.body = append(slices.Clip(body[:len(body)-1]), `,"TransactionMode":"`+clusterWide+`"}`...)
		c.effect = idempotent
		c.query.Set("raft-request-id", cmp.Or(previous.requestID, newRequestID()))
		return c, nil
	}
	var contents []*attachmentContent
	for _, command := range commands {
		if command.deferred != nil && command.deferred.content != nil {
			contents = append(contents, command.deferred.content)
		}
	}
	if len(contents) > 0 {
		c.upload, err = newMultipartUpload(c.body, contents)
		c.body = nil
	}
	return c, err
}

// waitParams returns the query parameters that make a save wait for indexes and replicas.
func (o *SessionOptions) waitParams() url.Values {
	query := url.Values{}
	if o.WaitForIndexes > 0 {
		query.Set("waitForIndexesTimeout", wiretime.Format(o.WaitForIndexes))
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
		query.Set("waitForReplicasTimeout", wiretime.Format(o.ReplicasTimeout))
	}
	return query
}

// commands returns the commands of the next save. Deletions come first, so that new documents can
// reuse their IDs. Deferred commands come last, because they may refer to new documents.
func (s *Session) commands() ([]command, error) {
	var deletes, puts []command
	for _, d := range s.deletes {
		deletes = append(deletes, command{json: encodeDelete(d.id, d.expectedChangeVector), isDelete: true})
	}
	for _, e := range s.entities {
		if e.deleted {
			deletes = append(deletes, command{json: s.encodeEntityDelete(e), entity: e, isDelete: true})
			continue
		}
		changed, err := e.changed()
		if err != nil {
			return nil, err
		}
		if changed {
			put, err := s.putCommand(e)
			if err != nil {
				return nil, err
			}
			puts = append(puts, put)
		}
	}
	deferred, err := s.deferredCommands(puts)
	return slices.Concat(deletes, puts, deferred), err
}

// expectedChangeVector returns the change vector that the server must find for e, or nil if any
// version is acceptable.
func (s *Session) expectedChangeVector(e *entity) *string {
	if e.isNew || e.expectedChangeVector != nil {
		return e.expectedChangeVector
	}
	if s.options.LastWriteWins {
		return nil
	}
	return &e.changeVector
}

// appendVersion appends the property that specifies the expected version of e. A cluster-wide save
// sends OriginalChangeVector instead of ChangeVector. That version includes the Raft index of the
// document's atomic guard, a compare-exchange value that the cluster checks.
func (s *Session) appendVersion(out []byte, e *entity) []byte {
	if !s.options.ClusterWide {
		return appendExpectedChangeVector(out, s.expectedChangeVector(e))
	}
	knownVersion := e.changeVector
	if e.expectedChangeVector != nil && *e.expectedChangeVector != "" {
		knownVersion = *e.expectedChangeVector
	}
	if knownVersion == "" || s.options.LastWriteWins {
		return out
	}
	return jsonedit.AppendString(append(out, `,"OriginalChangeVector":`...), knownVersion)
}

func (s *Session) encodeEntityDelete(e *entity) []byte {
	return append(s.appendVersion(jsonedit.AppendString([]byte(`{"Type":"DELETE","Id":`), e.id), e), '}')
}

func encodeDelete(id string, expected *string) []byte {
	out := jsonedit.AppendString([]byte(`{"Type":"DELETE","Id":`), id)
	return append(appendExpectedChangeVector(out, expected), '}')
}

func appendExpectedChangeVector(out []byte, expected *string) []byte {
	if expected == nil {
		return append(out, `,"ChangeVector":null`...)
	}
	return jsonedit.AppendString(append(out, `,"ChangeVector":`...), *expected)
}

// putCommand returns the command that saves e. It merges the changes into the original JSON, so
// that properties unknown to the Go type are preserved.
func (s *Session) putCommand(e *entity) (command, error) {
	text, metadata, err := e.marshal()
	if err != nil {
		return command{}, err
	}
	if e.original != nil {
		text, err = jsonedit.Overlay(e.original, e.baseline, text)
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
	out = append(members, jsonedit.Member{Name: metaKey, Value: metadata}).Append(out)
	return command{json: append(out, '}'), entity: e, documentJSON: text}, nil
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

// applyResults updates the session with the results of a successful batch.
func (s *Session) applyResults(commands []command, results []batchResult) error {
	s.deletes, s.deferred = nil, nil
	for i, c := range commands {
		switch {
		case c.deferred != nil:
			if err := s.applyDeferredResult(c, results[i]); err != nil {
				return err
			}
		case c.isDelete && c.entity != nil:
			s.untrack(c.entity)
			s.undecoded[idKey(c.entity.id)] = nil
		case !c.isDelete:
			if err := s.applyPutResult(c, results[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Session) applyPutResult(c command, r batchResult) error {
	e := c.entity
	if s.isIDCompletedByServer(e.id) {
		e.id = r.ID
		s.byID[idKey(e.id)] = e
		if err := s.store.config.Conventions.setID(e.doc, e.id); err != nil {
			return err
		}
	}
	e.isNew, e.expectedChangeVector, e.changeVector = false, nil, r.ChangeVector
	for name, value := range map[string]string{
		metaID: e.id, metaChangeVector: r.ChangeVector, metaCollection: r.Collection, metaLastModified: r.LastModified,
	} {
		if value != "" {
			e.metadata[name] = value
		}
	}
	return e.setBaseline(c.documentJSON)
}
