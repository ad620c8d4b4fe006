package monitorapi

import (
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// getJobs returns the state of a database's background jobs on this node.
func (h *handler) getJobs(r *web.Request) error {
	states, err := h.server.Jobs(r.HTTP.Context(), r.DB.Name())
	if err != nil {
		return err
	}
	r.Str(`{"Jobs":[`)
	for i, s := range states {
		r.Comma(i)
		r.Str(`{"Name":`)
		r.Quote(s.Name)
		r.Str(`,"RunsOn":`)
		r.Quote(string(s.Placement))
		r.Str(`,"Enabled":`)
		r.Bool(s.Enabled)
		r.TimeField(`,"NextRun":`, s.NextRunAt)
		writeJobRun(r.Response, `,"LastRun":`, s.LastRun)
		writeJobRun(r.Response, `,"LastFailure":`, s.LastFailedRun)
		r.Str(`}`)
	}
	r.Str(`]}`)
	return nil
}

// writeJobRun appends prefix, which is literal JSON such as `,"LastRun":`, and run as a JSON
// object. It appends null for the zero job.Run, which means that there has been no such run.
func writeJobRun(r *web.Response, prefix string, run job.Run) {
	r.Str(prefix)
	if run.Start.IsZero() {
		r.Str(`null`)
		return
	}
	r.TimeField(`{"Start":`, run.Start)
	writeDuration(r, `,"Duration":`, run.Duration)
	r.IntField(`,"Processed":`, run.ItemsProcessed)
	if run.Err != nil {
		r.Str(`,"Error":`)
		r.Quote(run.Err.Error())
	}
	r.Str(`}`)
}
