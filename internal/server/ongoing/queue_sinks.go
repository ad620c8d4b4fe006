package ongoing

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/executor"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/queuesink"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// queueSinkHooks returns the hooks of queue sinks.
func queueSinkHooks() kindHooks {
	return kindHooks{
		Check: checkQueueSink, Run: runQueueSink, Lag: queueSinkLag, Seek: seekQueueSink, Details: addQueueSinkDetails,
		AddProperties: addQueueSinkProperties,
	}
}

// checkQueueSink validates a queue sink and its scripts. It rewrites the definition, setting
// BrokerType from the connection string and normalizing the case of that property's name. It checks
// the queue names only if this node can use the connection string.
func checkQueueSink(bound boundTask, _ state.OngoingTask, change *Change) error {
	properties, mentor := parseProperties(change.Definition), ""
	if err := properties.take("MentorName", &mentor); err != nil { // the Node.js client uses this property name
		return err
	}
	change.Mentor = cmp.Or(change.Mentor, mentor)
	definition, err := queuesink.Parse(change.Definition)
	if err != nil {
		return err
	}
	if err := definition.Check(bound.service.scripts); err != nil {
		return err
	}
	broker := bound.queueSinkDefinition().BrokerType
	if definition.BrokerType != "" && definition.BrokerType != "None" && !strings.EqualFold(string(definition.BrokerType), string(broker)) {
		return fault.Errorf(fault.Invalid, "BrokerType: the connection string is for %s", string(broker))
	}
	// Remove the property, whatever the case of its name. This cannot fail, because queuesink.Parse
	// has already decoded it.
	_ = properties.take("BrokerType", &definition.BrokerType)
	properties.set("BrokerType", broker)
	change.Definition = state.MustMarshal(properties)
	source, resources, err := bound.resolveConnection()
	if err == nil {
		_, err = bound.newConsumer(source, resources, nil)
	}
	if err != nil {
		return nil //nolint:nilerr // the task reports errors of the connection string, which is edited separately
	}
	for i, s := range definition.Scripts {
		if _, err := bound.newConsumer(source, resources, s.Queues); err != nil {
			return fault.Errorf(fault.Invalid, "Scripts[%d].Queues: %s", i, source.RedactText(err.Error()))
		}
	}
	return nil
}

// queueSinkDefinition returns the definition of a queue sink, with the current broker type of its
// connection string.
func (bound boundTask) queueSinkDefinition() queuesink.Definition {
	definition, _ := queuesink.Parse(bound.def.Definition) // an invalid definition is reported when the task runs
	if stored, ok := bound.record.ConnectionString(bound.def.ConnectionString); ok {
		definition.BrokerType = RedactedConnection(bound.record, stored).BrokerType
	}
	return definition
}

// newConsumer returns a consumer for the queues of a script. It does not connect.
func (bound boundTask) newConsumer(source connection.String, resources connection.Node, queues []string) (consume.Consumer, error) {
	name, err := source.Driver()
	if err != nil {
		return nil, err
	}
	if bound.service.consumers[name] == nil {
		return nil, connection.Invalidf("%q needs the driver for %s, which this build of the server does not include: use the full build",
			source.Name, name)
	}
	return bound.service.consumers[name](consume.Options{Connection: source, Queues: queues, Name: "rookery-" + bound.record.Name + "-" + bound.def.Name, Node: resources})
}

func runQueueSink(ctx context.Context, bound boundTask, handle *job.Task) error {
	definition, err := queuesink.Parse(bound.def.Definition)
	if err != nil {
		return err
	}
	source, resources, err := bound.resolveConnection()
	if err != nil {
		return err
	}
	// a restore or an import stores the definition unchecked
	if err := definition.Check(bound.service.scripts); err != nil {
		return err
	}
	log := withhold.For(bound.record).Logger(bound.service.log)
	resources.Logger = log.With("db", bound.record.Name, "task", bound.def.Name)
	return queuesink.Run(ctx, queuesink.Options{
		DB: bound.replica.DB, Values: executor.NewValues(bound.service.cluster, bound.record.Name, bound.record.ID), Now: bound.service.now, Key: bound.def.Key,
		Definition: definition, Task: handle, Replicas: bound.replica.Links,
		NewConsumer: func(queues []string) (consume.Consumer, error) { return bound.newConsumer(source, resources, queues) },
		Redact:      source.Redact, Logger: resources.Logger,
	})
}

// queueSinkLag returns the backlog that the task's owner last saw at the broker. A queue sink
// stores its offsets in the database, not in its position. The position instead holds the status
// that the owner last reported, which includes the backlog.
func queueSinkLag(_ boundTask, position string) (job.Lag, error) {
	sinkStatus := queuesink.ParseStatus(position)
	if sinkStatus.Reason != "" { // the lag is unknown
		return job.Lag{}, errors.New(sinkStatus.Reason)
	}
	return job.Lag{Items: sinkStatus.Backlog}, nil
}

func seekQueueSink(bound boundTask, _, from string) (string, error) {
	switch {
	case bound.queueSinkDefinition().BrokerType != connection.Kafka:
		return "", &job.StartingPointError{From: from, Want: "pause and resume: RabbitMQ keeps no message that was acknowledged"}
	case from != string(consume.Beginning) && from != string(consume.Latest):
		return "", &job.StartingPointError{From: from, Want: "beginning or latest"}
	}
	return queuesink.RestartAt(consume.Start(from), bound.service.now()), nil
}

func addQueueSinkDetails(bound boundTask, status job.TaskStatus, details *Details) {
	definition, sinkStatus := bound.queueSinkDefinition(), queuesink.ParseStatus(status.Progress.Position)
	if details.Status == Retrying && details.Reason == sinkStatus.Reason {
		details.NextTry = sinkStatus.NextTry
	}
	details.Guarantee, details.Note = definition.Guarantee(sinkStatus)
	if bound.replica == nil {
		return
	}
	if counts, err := bound.replica.Failures.Counter(bound.record, bound.def.Key).Count(deadletter.List{DB: bound.replica.DB, Task: bound.def.Key}); err == nil {
		details.DeadLetters = new(int64(counts.Dead))
	}
}

func addQueueSinkProperties(bound boundTask, _ job.TaskStatus, properties map[string]any) {
	if stored, ok := bound.record.ConnectionString(bound.def.ConnectionString); ok {
		source := RedactedConnection(bound.record, stored)
		properties["BrokerType"], properties["Url"] = source.BrokerType, source.Location()
	}
}

// TestQueueSink runs a script of a queue sink for one message on this node's replica, and writes
// nothing. If scriptName is empty, it runs the script that reads the message's queue, or else the
// first script.
func (s *Service) TestQueueSink(
	ctx context.Context, database string, options queuesink.Options, scriptName string, message consume.Message,
) (queuesink.DryRun, error) {
	d, err := s.cluster.State().Find(database)
	if err != nil {
		return queuesink.DryRun{}, err
	}
	if err := options.Definition.Check(s.scripts); err != nil {
		return queuesink.DryRun{}, err
	}
	scripts := options.Definition.Scripts
	i := max(0, slices.IndexFunc(scripts, func(sc queuesink.Script) bool { return slices.Contains(sc.Queues, message.Queue) }))
	if scriptName != "" {
		if i = slices.IndexFunc(scripts, func(sc queuesink.Script) bool { return strings.EqualFold(sc.Name, scriptName) }); i < 0 {
			return queuesink.DryRun{}, fault.Errorf(fault.Invalid, "Script: the sink has no script of that name; its first is %s", scripts[0].Name)
		}
	}
	message.Queue = cmp.Or(message.Queue, scripts[i].Queues[0])
	options.Values, options.Now = executor.NewValues(s.cluster, d.Name, d.ID), s.now
	return queuesink.Try(ctx, options, &scripts[i], &message)
}
