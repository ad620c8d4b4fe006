package ongoing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/executor"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/queuesink"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// queueSinkKind returns the hooks of queue sinks.
func queueSinkKind() kindHooks {
	return kindHooks{
		Check: checkQueueSink, Run: runQueueSink, Lag: queueSinkLag, Seek: seekQueueSink, Details: queueSinkDetails,
		AddProperties: addQueueSinkProperties,
	}
}

func checkQueueSink(o boundTask, _ state.OngoingTask, change *Change) error {
	m, mentor := propertiesOf(change.Definition), ""
	if err := m.take("MentorName", &mentor); err != nil { // the Node.js client uses this property name
		return err
	}
	change.Mentor = cmp.Or(change.Mentor, mentor)
	def, err := queuesink.Parse(change.Definition)
	if err != nil {
		return err
	}
	if err := def.Check(o.s.scripts); err != nil {
		return err
	}
	broker := o.queueSink().BrokerType
	if def.BrokerType != "" && def.BrokerType != "None" && !strings.EqualFold(string(def.BrokerType), string(broker)) {
		return &queuesink.DefinitionError{Field: "BrokerType", Reason: "the connection string is for " + string(broker)}
	}
	_ = m.take("BrokerType", &def.BrokerType) // cannot fail, because Parse has read the property
	m.set("BrokerType", broker)
	change.Definition = state.MustMarshal(m)
	to, node, err := o.resolveConnection()
	if err == nil {
		_, err = o.newConsumer(to, node, nil)
	}
	if err != nil {
		return nil //nolint:nilerr // the task reports errors of the connection string, which is edited separately
	}
	for i, s := range def.Scripts {
		if _, err := o.newConsumer(to, node, s.Queues); err != nil {
			return &queuesink.DefinitionError{Field: fmt.Sprintf("Scripts[%d].Queues", i), Reason: to.RedactText(err.Error())}
		}
	}
	return nil
}

// queueSinkDefinition returns the definition of a queue sink, with the current broker type of its
// connection string.
func (o boundTask) queueSink() queuesink.Definition {
	def, _ := queuesink.Parse(o.def.Definition) // an invalid definition is reported when the task runs
	if stored, ok := o.d.ConnectionString(o.def.ConnectionString); ok {
		def.BrokerType = RedactedConnection(o.d, stored).BrokerType
	}
	return def
}

// newConsumer returns a consumer for the queues of a script. It does not connect.
func (o boundTask) newConsumer(to connection.String, node connection.Node, queues []string) (consume.Consumer, error) {
	name, err := to.Driver()
	if err != nil {
		return nil, err
	}
	if o.s.consumers[name] == nil {
		return nil, connection.Invalidf("%q needs the driver for %s, which this build of the server does not include: use the full build",
			to.Name, name)
	}
	return o.s.consumers[name](consume.Options{Connection: to, Queues: queues, Name: "rookery-" + o.d.Name + "-" + o.def.Name, Node: node})
}

func runQueueSink(ctx context.Context, o boundTask, handle *job.Task) error {
	def, err := queuesink.Parse(o.def.Definition)
	if err != nil {
		return err
	}
	to, node, err := o.resolveConnection()
	if err != nil {
		return err
	}
	if err := def.Check(o.s.scripts); err != nil { // a restore or an import stores the definition unchecked
		return err
	}
	node.Logger = o.s.log.With("db", o.d.Name, "task", o.def.Name)
	return queuesink.Run(ctx, queuesink.Options{
		DB: o.replica.DB, Values: executor.ValuesOf(o.s.cluster, o.d.Name, o.d.ID), Now: o.s.now, Key: o.def.Key,
		Definition: def, Task: handle, Replicas: o.replica.Links,
		Consumer: func(queues []string) (consume.Consumer, error) { return o.newConsumer(to, node, queues) },
		Redact:   to.Redact, Logger: node.Logger,
	})
}

// queueSinkLag returns the backlog that the task's owner last saw at the broker.
func queueSinkLag(_ boundTask, position string) (job.Lag, error) {
	sinkStatus := queuesink.StatusOf(position)
	if sinkStatus.Reason != "" { // the lag is unknown
		return job.Lag{}, errors.New(sinkStatus.Reason)
	}
	return job.Lag{Items: sinkStatus.Backlog}, nil
}

func seekQueueSink(o boundTask, _, from string) (string, error) {
	switch {
	case o.queueSink().BrokerType != connection.Kafka:
		return "", &job.PointError{From: from, Want: "pause and resume: RabbitMQ keeps no message that was acknowledged"}
	case from != string(consume.Beginning) && from != string(consume.Latest):
		return "", &job.PointError{From: from, Want: "beginning or latest"}
	}
	return queuesink.RestartAt(consume.Start(from), o.s.now()), nil
}

func queueSinkDetails(o boundTask, status job.TaskStatus, details *Details) {
	def, sinkStatus := o.queueSink(), queuesink.StatusOf(status.Progress.Position)
	if details.Status == Retrying && details.Reason == sinkStatus.Reason {
		details.NextTry = sinkStatus.NextTry
	}
	details.Guarantee, details.Note = def.Guarantee(sinkStatus)
	if o.replica == nil {
		return
	}
	if counts, err := o.replica.Failures.For(o.d, o.def.Key).Count(deadletter.List{DB: o.replica.DB, Task: o.def.Key}); err == nil {
		details.DeadLetters = new(int64(counts.Dead))
	}
}

func addQueueSinkProperties(o boundTask, _ job.TaskStatus, properties map[string]any) {
	if stored, ok := o.d.ConnectionString(o.def.ConnectionString); ok {
		to := RedactedConnection(o.d, stored)
		properties["BrokerType"], properties["Url"] = to.BrokerType, to.Location()
	}
}

// TestQueueSink runs a script of a queue sink for one message on this node's replica, and writes
// nothing. If script is empty, it runs the script that reads the message's queue, or else the first
// script.
func (s *Service) TestQueueSink(
	ctx context.Context, database string, o queuesink.Options, script string, m consume.Message,
) (queuesink.DryRun, error) {
	d, err := s.cluster.State().Find(database)
	if err != nil {
		return queuesink.DryRun{}, err
	}
	if err := o.Definition.Check(s.scripts); err != nil {
		return queuesink.DryRun{}, err
	}
	scripts := o.Definition.Scripts
	i := max(0, slices.IndexFunc(scripts, func(sc queuesink.Script) bool { return slices.Contains(sc.Queues, m.Queue) }))
	if script != "" {
		if i = slices.IndexFunc(scripts, func(sc queuesink.Script) bool { return strings.EqualFold(sc.Name, script) }); i < 0 {
			return queuesink.DryRun{}, &queuesink.DefinitionError{
				Field: "Script", Reason: "the sink has none of that name; its first is " + scripts[0].Name,
			}
		}
	}
	m.Queue = cmp.Or(m.Queue, scripts[i].Queues[0])
	o.Values, o.Now = executor.ValuesOf(s.cluster, d.Name, d.ID), s.now
	return queuesink.Try(ctx, o, &scripts[i], &m)
}
