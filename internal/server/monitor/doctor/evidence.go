package doctor

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/diagnosis"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// Evidence is the input of Diagnose.
type Evidence struct {
	nodes []*node
	notes []string
}

// node is the evidence from one node. Any field may be empty.
type node struct {
	saved  []*metrics.History // the records of the ring file, oldest first
	recent []*metrics.History // the history in memory; at most one
	events []eventlog.Event   // oldest first
	alerts []alert.Alert      // of the whole cluster, as this node knew them
}

func (e *Evidence) notef(format string, args ...any) {
	e.notes = append(e.notes, strings.TrimSpace(eventlog.Printable(fmt.Sprintf(format, args...))))
}

// ReadPackage reads the debug package of a node or a cluster. A damaged file becomes a note in the
// report, but a package without any metrics is an error.
func ReadPackage(r io.ReaderAt, size int64) (*Evidence, error) {
	archive, err := zip.NewReader(r, size)
	if err != nil {
		return nil, fault.Errorf(fault.Invalid, "not a debug package: %v", err)
	}
	e := &Evidence{}
	byFolder := map[string]*node{}
	budget := uint64(evidenceBytesMax)
	for _, file := range archive.File {
		folder, name := path.Split(file.Name)
		if !slices.Contains(evidenceFiles, name) {
			continue
		}
		if file.UncompressedSize64 > min(budget, diagnosis.PartBytesMax) {
			e.notef("%s: the file is too large to read", file.Name)
			continue
		}
		budget -= file.UncompressedSize64
		if byFolder[folder] == nil {
			byFolder[folder] = &node{}
		}
		if err := byFolder[folder].load(file); err != nil {
			e.notef("%s: %v", file.Name, err)
		}
	}
	slices.Sort(e.notes)
	for _, folder := range slices.Sorted(maps.Keys(byFolder)) {
		e.nodes = append(e.nodes, byFolder[folder])
	}
	if !slices.ContainsFunc(e.nodes, func(n *node) bool { return !n.latest().At.IsZero() }) {
		reason := "it comes from one database, from an older version, or from a node that had just started"
		if len(e.notes) > 0 {
			reason = strings.Join(e.notes, "; ")
		}
		return nil, fault.Errorf(fault.Invalid, "the package has no metrics: %s", reason)
	}
	return e, nil
}

var evidenceFiles = []string{
	diagnosis.HistoryFile, diagnosis.SavedHistoryFile, diagnosis.EventsFile, diagnosis.AlertsFile, diagnosis.ErrorFile,
}

// load reads one of evidenceFiles.
func (n *node) load(file *zip.File) error {
	r, err := file.Open()
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	data, err := io.ReadAll(r) // package zip enforces the declared size
	if err != nil {
		return err
	}
	if text, failed := bytes.CutPrefix(data, []byte(diagnosis.ErrorPrefix)); failed {
		return fault.Errorf(fault.Unavailable, "%.*s", alert.TextBytesMax, text)
	}
	switch path.Base(file.Name) {
	case diagnosis.HistoryFile:
		n.recent, err = decodeHistories(data)
	case diagnosis.SavedHistoryFile:
		n.saved, err = decodeHistories(data)
	case diagnosis.EventsFile:
		var page struct{ Results []eventlog.Event }
		err = json.Unmarshal(data, &page)
		slices.Reverse(page.Results)
		n.events = page.Results
	case diagnosis.AlertsFile:
		var list alert.List
		err = json.Unmarshal(data, &list)
		n.alerts = list.Results
	}
	return err
}

// decodeHistories returns the nonempty histories in data, up to the first error.
func decodeHistories(data []byte) (list []*metrics.History, err error) {
	for len(data) > 0 {
		var h *metrics.History
		if h, data, err = metrics.DecodeHistory(data); err != nil {
			return list, err
		}
		if len(h.Times()) > 0 {
			list = append(list, h)
		}
	}
	return list, nil
}

// ReadDataDir reads the event log and the saved metrics of a node. It changes nothing and takes no
// lock, so the node may be running.
func ReadDataDir(fs vfs.FS, dir string) (*Evidence, error) {
	events, err := eventlog.Read(fs, path.Join(dir, eventlog.FileName))
	if err != nil {
		return nil, fmt.Errorf("read the event log: %w", err)
	}
	records, err := diagnosis.ReadRingFile(fs, path.Join(dir, diagnosis.RingFileName))
	if err != nil {
		return nil, fmt.Errorf("read the saved metrics: %w", err)
	}
	if len(events)+len(records) == 0 {
		return nil, fault.Errorf(fault.Invalid, "not a data directory: it has no readable file %q or %q",
			eventlog.FileName, diagnosis.RingFileName)
	}
	n := &node{events: events}
	e := &Evidence{nodes: []*node{n}}
	if n.saved, err = decodeHistories(records); err != nil {
		e.notef("%s: %v", diagnosis.RingFileName, err)
	} else if len(n.saved) == 0 {
		e.notef("The node has saved no metrics, so only its starts were examined.")
	}
	if len(events) > 0 && !events[len(events)-1].IsStop() {
		e.notef("The node has not shut down cleanly: it crashed, was killed, or is still running.")
		if memory := diagnosis.DescribeMemory(n.latest()); memory != "" {
			e.notef("Last saved state of its memory: %s.", memory)
		}
	}
	return e, nil
}

// latest returns the node's last snapshot, which is empty if there is none.
func (n *node) latest() *metrics.Snapshot {
	if all := slices.Concat(n.saved, n.recent); len(all) > 0 {
		return all[len(all)-1].Latest()
	}
	return &metrics.Snapshot{}
}
