package etl

import (
	"context"

	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Report is the result of checking the destination of one transform.
type Report struct {
	Transform string
	load.Report
}

// Check checks that the destination of each transform is reachable and has everything that the task
// needs, and describes any such problem in the transform's Report. It returns an error only if a
// script does not compile, or if the driver rejects the definition or the connection string.
func (r *Runner) Check(ctx context.Context, task Task) (reports []Report, err error) {
	pipelines, err := r.options.sourceDB().newPipelines(&task, "")
	if err != nil {
		return nil, err
	}
	for _, p := range pipelines {
		// All transforms have the same server. If it is unreachable, do not wait for it again.
		if len(reports) > 0 && !reports[0].Reachable {
			reports = append(reports, Report{Transform: p.name, Report: reports[0].Report})
			continue
		}
		dest, err := p.openDestination()
		if err != nil {
			return nil, task.Connection.Redact(err)
		}
		report, err := dest.check(ctx)
		if dest.close(); err != nil {
			report = load.Report{Error: err.Error()}
		}
		report.Error = task.Connection.RedactText(report.Error)
		report.Note = task.Connection.RedactText(report.Note)
		report.Missing = append([]string{}, report.Missing...)
		for i, text := range report.Missing {
			report.Missing[i] = task.Connection.RedactText(text)
		}
		reports = append(reports, Report{Transform: p.name, Report: report})
	}
	return reports, nil
}

// Validate checks that the scripts of a task compile, and that the tables, topics or other targets
// that they name are valid for its destination. It does not connect. task.Driver may be nil, in
// which case only the scripts are checked.
//
// If the driver rejects the connection string even without the definition, Validate returns nil.
// That problem is left for the running task to report, because the string can be fixed separately
// and differs between deployments.
func Validate(scripts *script.Engine, database string, task Task) error {
	pipelines, err := sourceDB{scripts: scripts, name: database}.newPipelines(&task, "")
	if err != nil || task.Driver == nil {
		return err
	}
	probe, err := task.Driver(load.Options{Connection: task.Connection, Node: task.Node})
	if err != nil {
		return nil //nolint:nilerr // see above
	}
	probe.Close()
	for _, p := range pipelines {
		dest, err := p.openDestination()
		if err != nil {
			return task.Connection.Redact(err)
		}
		dest.close()
	}
	return nil
}

// newPipelines compiles the transform with the given name, or all transforms of the task if name is
// empty.
func (d sourceDB) newPipelines(task *Task, name string) (pipelines []*pipeline, err error) {
	transforms, err := task.Definition.Select(name)
	for _, t := range transforms {
		p, err := d.newPipeline(task, t)
		if err != nil {
			return nil, err
		}
		pipelines = append(pipelines, p)
	}
	return pipelines, err
}
