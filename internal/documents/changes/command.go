package changes

import (
	"strconv"
	"strings"
)

// Command starts or ends a watch.
type Command struct {
	ID int64 // returned in the Confirmation
	// End is true if the command ends the watch, and false if it starts it.
	End   bool
	Watch Watch
}

// paramShape describes the parameters that a client command requires. A client sends either one
// string in the JSON property Param, or a list of strings in Params.
type paramShape uint8

const (
	noParam               paramShape = iota // no parameter; a client may send an empty Param
	nameParam                               // Param becomes Watch.Name
	documentParam                           // Param becomes Watch.DocumentID
	documentAndNameParams                   // the two Params become Watch.DocumentID and Watch.Name
	numberParam                             // Param is an operation ID, which becomes Watch.Name
)

// lookupCommand returns the watch kind and the parameter shape of a client command. The caller
// strips the "un" prefix of commands that end a watch.
func lookupCommand(command string) (WatchKind, paramShape, bool) {
	switch command {
	case "watch-docs":
		return AllDocuments, noParam, true
	case "watch-doc":
		return SingleDocument, nameParam, true
	case "watch-prefix":
		return DocumentsWithPrefix, nameParam, true
	case "watch-collection":
		return DocumentsInCollection, nameParam, true
	case "watch-indexes":
		return AllIndexes, noParam, true
	case "watch-index":
		return SingleIndex, nameParam, true
	case "watch-operations":
		return AllOperations, noParam, true
	case "watch-operation":
		return SingleOperation, numberParam, true
	case "watch-topology-change":
		return Topology, noParam, true
	case "watch-aggressive-caching":
		return CachedResponses, noParam, true
	}
	return lookupExtensionCommand(command)
}

// lookupExtensionCommand is the part of lookupCommand for the commands that watch counters and time
// series.
func lookupExtensionCommand(command string) (WatchKind, paramShape, bool) {
	switch command {
	case "watch-counters":
		return AllCounters, noParam, true
	case "watch-counter":
		return NamedCounter, nameParam, true
	case "watch-document-counters":
		return DocumentCounters, documentParam, true
	case "watch-document-counter":
		return NamedDocumentCounter, documentAndNameParams, true
	case "watch-all-timeseries":
		return AllTimeSeries, noParam, true
	case "watch-timeseries":
		return NamedTimeSeries, nameParam, true
	case "watch-all-document-timeseries":
		return DocumentTimeSeries, documentParam, true
	case "watch-document-timeseries":
		return NamedDocumentTimeSeries, documentAndNameParams, true
	}
	return 0, 0, false
}

// ParseCommand parses a client command from its name and its Param and Params properties. An
// invalid command is a *CommandError.
//
// An empty command ends the topology watch, because that is how the Node.js client ends it.
func ParseCommand(id int64, command, param string, params []string) (Command, error) {
	c := Command{ID: id}
	if command == "" {
		c.End, c.Watch.Kind = true, Topology
		return c, nil
	}
	watchCommand, end := strings.CutPrefix(command, "un")
	kind, shape, ok := lookupCommand(watchCommand)
	if !ok {
		return c, &CommandError{Command: command, Reason: "unknown command"}
	}
	c.End, c.Watch.Kind = end, kind
	reason := c.Watch.setNames(shape, param, params)
	if reason == "" && (len(c.Watch.Name) > NameBytesMax || len(c.Watch.DocumentID) > NameBytesMax) {
		reason = "a name must not exceed 512 bytes"
	}
	if reason != "" {
		return c, &CommandError{Command: command, Reason: reason}
	}
	return c, nil
}

// setNames sets the names of w from parameters of the given shape. It returns the reason if they
// are invalid, and "" otherwise.
func (w *Watch) setNames(shape paramShape, param string, params []string) (reason string) {
	switch shape {
	case noParam:
	case nameParam:
		w.Name = param
	case documentParam:
		w.DocumentID = param
	case documentAndNameParams:
		if len(params) != 2 || params[0] == "" || params[1] == "" {
			return "Params must be a document ID and a name"
		}
		w.DocumentID, w.Name = params[0], params[1]
	case numberParam:
		n, err := strconv.ParseInt(param, 10, 64)
		if err != nil {
			return "Param must be an operation ID"
		}
		w.Name = strconv.FormatInt(n, 10)
	}
	if (shape == nameParam || shape == documentParam) && param == "" {
		return "Param is missing"
	}
	return ""
}
