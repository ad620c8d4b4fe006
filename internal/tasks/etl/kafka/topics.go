package kafka

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/rookerydb/rookery/internal/tasks/etl/cloudevent"
)

func checkTopic(name string) error {
	isInvalid := func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && r != '.' && r != '_' && r != '-'
	}
	if name == "" || name == "." || name == ".." || len(name) > topicBytesMax || strings.ContainsFunc(name, isInvalid) {
		return cloudevent.Invalidf(`%.80q is not a valid topic name: use up to %d letters, digits, ".", "_" and "-"`, name, topicBytesMax)
	}
	return nil
}

// describeTopics requests the partitions of topics and the account's permissions on them. It
// creates no topics.
func describeTopics(ctx context.Context, client *kgo.Client, topics []string) (*kmsg.MetadataResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request := kmsg.NewPtrMetadataRequest()
	// Topics must not be nil, which would request all topics.
	request.Topics, request.IncludeTopicAuthorizedOperations = []kmsg.MetadataRequestTopic{}, true
	for _, name := range topics {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return nil, fmt.Errorf("connect to Kafka: %w", err)
	}
	return response, nil
}

func topicName(t *kmsg.MetadataResponseTopic) string {
	if t.Topic == nil {
		return ""
	}
	return *t.Topic
}

// topicError adds advice to an error for a topic on which the account needs the given permission.
func topicError(topic, permission string, err error) error {
	switch {
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		return fmt.Errorf("topic %q does not exist: create it in Kafka (%w)", topic, err)
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		return fmt.Errorf("the account lacks a permission on topic %q: grant it %s and Describe (%w)", topic, permission, err)
	}
	return fmt.Errorf("topic %q: %w", topic, err)
}
