package client

import (
	"encoding/json"

	"github.com/rookerydb/rookery/client/internal/jsonedit"
)

// A deferredCommand is a command that the caller requested explicitly, such as a counter increment,
// rather than by modifying a tracked value. SaveChanges sends deferred commands after the
// documents, in the order in which they were queued.
type deferredCommand struct {
	id                string             // document ID
	body              any                // encoded as the command's JSON; a pointer if later calls may extend it
	content           *attachmentContent // content of the attachment to put, or nil
	writesDocument    bool               // the command always creates a new version of the document
	isCompareExchange bool               // the command changes a compare-exchange value, whose key is id
}

// checkDeferred returns an error if a deferred command is not allowed in the session's transaction
// mode.
func (s *Session) checkDeferred() error {
	for _, cmd := range s.deferred {
		switch {
		case cmd.isCompareExchange && !s.options.ClusterWide:
			return &UsageError{"value " + cmd.id, "compare-exchange values need a ClusterWide session"}
		case !cmd.isCompareExchange && s.options.ClusterWide:
			return &UsageError{
				"an extension of document " + cmd.id, "a ClusterWide session saves only documents and compare-exchange values",
			}
		}
	}
	return nil
}

// deferCommand queues a command for the next SaveChanges.
func (s *Session) deferCommand(cmd *deferredCommand) error {
	if s.isIDCompletedByServer(cmd.id) {
		return &UsageError{"id " + cmd.id, "use the complete ID: a server-generated ID is not known before the document is saved"}
	}
	s.deferred = append(s.deferred, cmd)
	return nil
}

// lastDeferred returns the body of the last deferred command if it has type T and refers to the
// document id, and nil otherwise. Callers use it to merge consecutive operations into one command.
func lastDeferred[T any](s *Session, id string) *T {
	if len(s.deferred) == 0 {
		return nil
	}
	last := s.deferred[len(s.deferred)-1]
	body, ok := last.body.(*T)
	if !ok || last.id != id {
		return nil
	}
	return body
}

// deferredCommands encodes the deferred commands; puts holds the document puts of the same batch. A
// command gets canAdoptVersion if the session may take over the change vector in its result, which
// is safe when the same batch checks the document's version or returns its new content.
func (s *Session) deferredCommands(puts []command) ([]command, error) {
	safeToAdopt := map[*entity]bool{}
	for _, p := range puts {
		safeToAdopt[p.entity] = true
	}
	lastPatch := map[*entity]*patchCommand{} // each document's last patch, whose result updates the tracked value
	for _, cmd := range s.deferred {
		e := s.deferredEntity(cmd)
		if p, ok := cmd.body.(*patchCommand); ok && e != nil {
			lastPatch[e] = p
		}
		if cmd.writesDocument || lastPatch[e] != nil {
			safeToAdopt[e] = true // versionChecks or the patch's result rules out a lost update
		}
	}
	commands := make([]command, 0, len(s.deferred))
	for _, cmd := range s.deferred {
		e := s.deferredEntity(cmd)
		if p, ok := cmd.body.(*patchCommand); ok {
			p.ReturnDocument = e != nil && lastPatch[e] == p
		}
		text, err := jsonedit.Marshal(cmd.body)
		if err != nil {
			return nil, &UsageError{"document " + cmd.id, err.Error()}
		}
		commands = append(commands, command{json: text, entity: e, deferred: cmd, canAdoptVersion: safeToAdopt[e]})
	}
	return commands, nil
}

// deferredEntity returns the tracked document that cmd refers to. It returns nil if the document is
// not tracked or is marked for deletion.
func (s *Session) deferredEntity(cmd *deferredCommand) *entity {
	if e := s.byID[idKey(cmd.id)]; e != nil && !e.deleted && !cmd.isCompareExchange {
		return e
	}
	return nil
}

// versionChecks returns read set entries (see the type snapshot) for the tracked documents that
// deferred commands will write. The server verifies that they still have the session's versions.
//
// After the save, the session adopts the new change vectors of these documents. Without the check,
// its next save could then overwrite a change that another client made in between.
func (s *Session) versionChecks(commands []command) []readDocument {
	seen := map[*entity]bool{}
	for _, c := range commands {
		if c.entity != nil && c.deferred == nil {
			seen[c.entity] = true // a put or delete carries its own check
		}
	}
	var checks []readDocument
	for _, c := range commands {
		if c.deferred == nil || !c.deferred.writesDocument || c.entity == nil || seen[c.entity] || s.options.LastWriteWins {
			continue
		}
		seen[c.entity] = true
		checks = append(checks, readDocument{ID: c.entity.id, ChangeVector: &c.entity.changeVector})
	}
	return checks
}

// applyDeferredResult updates the tracked document, if any, with the result of a deferred command.
func (s *Session) applyDeferredResult(c command, result batchResult) error {
	e := c.entity
	if e == nil {
		return nil
	}
	if len(result.ModifiedDocument) > 0 && string(result.ModifiedDocument) != "null" {
		return s.reloadFromJSON(e, result.ModifiedDocument, result.PatchChangeVector)
	}
	// A counter or time series command writes the document only when it creates or removes a
	// counter or series. The session may adopt the new change vector only if no other client has
	// written the document, which is the case if the batch checked the version or the command found
	// the session's version. Otherwise the session keeps the old change vector, so that a later
	// save fails instead of overwriting the other write.
	if result.DocumentChangeVector != "" && (c.canAdoptVersion || result.PreviousDocumentChangeVector == e.changeVector) {
		e.setChangeVector(result.DocumentChangeVector)
	}
	return nil
}

func (e *entity) setChangeVector(changeVector string) {
	e.changeVector = changeVector
	e.metadata[metaChangeVector] = changeVector
}

// reloadFromJSON replaces the contents of the tracked value with a newer version of the document.
func (s *Session) reloadFromJSON(e *entity, text json.RawMessage, changeVector string) error {
	d, err := parseDocument(text)
	if err != nil {
		return &DecodeError{e.id, err}
	}
	if d.id == "" {
		d.id = e.id
	}
	if changeVector == "" {
		changeVector = d.changeVector
	}
	d.changeVector = changeVector
	return s.reload(e, &d)
}
