package securityapi

import (
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security/audit"
)

// auditPageSize is the default number of audit entries in a response.
const auditPageSize = 100

// auditResult is the JSON form of an audit.Entry. Unlike the stored form, it includes empty
// properties, and omits the hash that links an entry to the previous entry. Count is 1, except in
// an entry that summarizes several refused requests.
type auditResult struct {
	Number                                              uint64
	Time, Caller, Credential, Via, From, Action, Target string
	Proxy                                               string
	Outcome                                             audit.Outcome
	Status                                              int
	Reason                                              string
	Count                                               uint64
}

func (h *handler) auditLog() (*audit.Log, error) {
	if log := h.server.AuditLog(); log != nil {
		return log, nil
	}
	return nil, &web.UnsupportedError{
		What: "an audit log on an unsecured server without a directory for it",
		Hint: "start the server with --secure, or set Security.AuditLog.FolderPath",
	}
}

// getAudit lists this node's audit log, newest first. The parameter "before" is the Number of an
// entry, and restricts the list to older entries.
func (h *handler) getAudit(r *web.Request) error {
	log, err1 := h.auditLog()
	size, err2 := r.IntParam("pageSize", auditPageSize)
	before, err3 := r.IntParam("before", 0)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return err
	}
	list, err := log.List(r.HTTP.Context(), uint64(before), size)
	if err != nil {
		return err
	}
	results := make([]auditResult, len(list))
	for i, e := range list {
		results[i] = auditResult{
			Number: e.Number, Time: string(timestamp.Append(nil, e.Time)), Caller: e.Caller, Credential: e.Credential,
			Via: e.Via, From: e.From, Proxy: e.Proxy,
			Action: e.Action, Target: e.Target, Outcome: e.Outcome, Status: e.Status, Reason: e.Reason, Count: max(e.Count, 1),
		}
	}
	return r.JSON(map[string]any{"Results": results})
}

// getAuditVerification checks that this node's audit log has not been tampered with, and lists the
// problems found. Anchored is the sequence number of the newest entry confirmed by an anchor, a
// hash stored in the cluster state, or 0 if there is no such entry.
func (h *handler) getAuditVerification(r *web.Request) error {
	log, err := h.auditLog()
	if err != nil {
		return err
	}
	report, err := log.Verify(r.HTTP.Context())
	if err != nil {
		return err
	}
	return r.JSON(map[string]any{
		"Valid": len(report.Problems) == 0, "Entries": report.Entries, "Anchored": report.Anchored,
		"Problems": append([]string{}, report.Problems...),
	})
}

// getAuditAnchors lists the audit anchors of all nodes, so that a node's audit files can be
// verified without trusting that node.
func (h *handler) getAuditAnchors(r *web.Request) error {
	type result struct {
		NodeTag string
		NodeID  string `json:"NodeId"`
		audit.Anchor
	}
	results := []result{}
	if sec := h.server.Security(); sec != nil {
		for id, a := range sec.AuditAnchors().All() {
			results = append(results, result{a.NodeTag, id, a.Anchor})
		}
	}
	slices.SortFunc(results, func(a, b result) int {
		return cmp.Or(cmp.Compare(a.NodeTag, b.NodeTag), cmp.Compare(a.NodeID, b.NodeID))
	})
	return r.JSON(map[string]any{"Results": results})
}
