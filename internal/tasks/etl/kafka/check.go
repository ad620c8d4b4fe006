package kafka

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Check checks the brokers, topics and permissions. It begins no transaction, which would fence the
// producer of the running task. If the definition has no transforms, only the connection string is
// being checked, and there is no transactional ID to test.
func (d *destination) Check(ctx context.Context) load.Report {
	client, err := d.newClient()
	if err != nil {
		return load.Report{Error: err.Error()}
	}
	defer client.Close()
	cluster, err := describeTopics(ctx, client, d.options.Targets)
	if err != nil {
		return load.Report{Error: err.Error()}
	}
	report := load.Report{Reachable: true, Server: fmt.Sprintf("Kafka, brokers: %d", len(cluster.Brokers)), Guarantee: load.AtLeastOnce}
	for i := range cluster.Topics {
		if missing := d.topicProblem(&cluster.Topics[i]); missing != "" {
			report.Missing = append(report.Missing, missing)
		}
	}
	if len(d.options.Definition.Transforms) > 0 && !d.mayUseTransactionalID(ctx, client) {
		report.Missing = append(report.Missing,
			fmt.Sprintf("The account may not use the transactional ID %q: grant it Write and Describe.", d.transactionalID()))
	}
	return report
}

// topicProblem returns a sentence for load.Report.Missing if the topic does not exist or the
// account may not write to it, and otherwise "". AuthorizedOperations has one bit for each
// permitted operation.
func (d *destination) topicProblem(t *kmsg.MetadataResponseTopic) string {
	reportsOps := t.AuthorizedOperations > 0 // older brokers do not report authorized operations
	switch err := kerr.ErrorForCode(t.ErrorCode); {
	case errors.Is(err, kerr.UnknownTopicOrPartition) && d.createsTopics():
		return fmt.Sprintf("Topic %q does not exist: create it, unless the brokers have auto.create.topics.enable.", topicName(t))
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		return fmt.Sprintf("Topic %q does not exist: create it.", topicName(t))
	case errors.Is(err, kerr.TopicAuthorizationFailed), err == nil && reportsOps && t.AuthorizedOperations&(1<<kmsg.ACLOperationWrite) == 0:
		return fmt.Sprintf("The account may not write to topic %q: grant it Write and Describe.", topicName(t))
	}
	return ""
}

// mayUseTransactionalID reports whether the account may use the transactional ID. It finds out by
// requesting the ID's coordinator.
func (d *destination) mayUseTransactionalID(ctx context.Context, client *kgo.Client) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request := kmsg.NewPtrFindCoordinatorRequest()
	request.CoordinatorKey, request.CoordinatorType = d.transactionalID(), 1 // 1 means a transaction coordinator
	response, err := request.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	return !errors.Is(err, kerr.TransactionalIDAuthorizationFailed)
}
