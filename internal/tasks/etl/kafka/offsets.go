package kafka

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// topicPartition identifies a partition.
type topicPartition struct {
	topic     string
	partition int32
}

// The special timestamps with which ListOffsets requests the ends of a partition.
const (
	latestTimestamp   = -1
	earliestTimestamp = -2
)

// refreshPartitions starts reading the partitions that the consumer does not read yet. The map
// holds the sink's stored offsets, by topic. Only Open passes it; later calls pass nil.
func (c *consumer) refreshPartitions(ctx context.Context, stored map[string]consume.Offsets) error {
	metadata, err := describeTopics(ctx, c.client, c.options.Queues)
	if err != nil {
		return err
	}
	c.refreshedAt = time.Now()
	var added []topicPartition
	// topics seen for the first time in this call, for which the sink has stored no offsets
	topicsWithoutOffsets := map[string]bool{}
	for i := range metadata.Topics {
		described := &metadata.Topics[i]
		name, logID := topicName(described), topicLogID(metadata, described)
		if err := kerr.ErrorForCode(described.ErrorCode); err != nil {
			return topicError(name, "Read", err)
		}
		t := c.topics[name]
		if t == nil {
			t = &topic{logID: logID, partitions: map[int32]*partition{}}
			c.topics[name], topicsWithoutOffsets[name] = t, stored[name].Log == ""
		}
		if t.logID != logID {
			return fmt.Errorf("topic %q was deleted and created again: the sink reads it from its beginning", name)
		}
		for _, p := range described.Partitions {
			if t.partitions[p.Partition] == nil {
				added = append(added, topicPartition{name, p.Partition})
			}
		}
	}
	if len(added) == 0 {
		return nil
	}
	return c.assign(ctx, added, stored, topicsWithoutOffsets)
}

// topicLogID returns an ID that distinguishes a topic from other topics of the same name: its topic
// ID, or the ID of the Kafka cluster if the brokers are too old to have topic IDs.
func topicLogID(metadata *kmsg.MetadataResponse, t *kmsg.MetadataResponseTopic) string {
	switch {
	case t.TopicID != [16]byte{}:
		return hex.EncodeToString(t.TopicID[:])
	case metadata.ClusterID != nil:
		return "cluster " + *metadata.ClusterID
	}
	return "unknown"
}

// assign chooses the start offsets of partitions, and starts reading them. It takes the first of
// these that applies:
//   - the offset that the sink has stored, unless it belongs to an earlier topic of the same name;
//   - for a topic in topicsWithoutOffsets whose Start is consume.Configured, the offset of the
//     configured consumer group;
//   - for a topic in topicsWithoutOffsets, the end of the partition if the sink skips the backlog;
//   - the beginning of the partition.
//
// A partition that is added to a topic later is therefore read from its beginning. For each offset
// that was not stored, assign queues a marker at the preceding offset (see consumer.markers), so
// that the sink stores the start.
func (c *consumer) assign(
	ctx context.Context, partitions []topicPartition, stored map[string]consume.Offsets, topicsWithoutOffsets map[string]bool,
) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	firstOffsets, err := c.listOffsets(ctx, partitions, earliestTimestamp)
	if err != nil {
		return err
	}
	endOffsets, err := c.listOffsets(ctx, partitions, latestTimestamp)
	if err != nil {
		return err
	}
	groupOffsets, err := c.groupOffsets(ctx,
		slices.DeleteFunc(slices.Clone(partitions), func(tp topicPartition) bool {
			return !topicsWithoutOffsets[tp.topic] || stored[tp.topic].Start != consume.Configured
		}))
	if err != nil {
		return err
	}
	startOffsets := map[string]map[int32]kgo.Offset{}
	for _, tp := range partitions {
		t := c.topics[tp.topic]
		next, isStored := stored[tp.topic].Next[tp.partition]
		if isStored = isStored && stored[tp.topic].Log == t.logID; !isStored {
			var inGroup bool
			if next, inGroup = groupOffsets[tp]; !inGroup && topicsWithoutOffsets[tp.topic] && c.skipsBacklog(stored[tp.topic].Start) {
				next = endOffsets[tp]
			}
			next = min(max(next, firstOffsets[tp]), endOffsets[tp])
			c.markers = append(c.markers, consume.Message{
				Queue: tp.topic, Marker: true, Place: &consume.Position{Log: t.logID, Partition: tp.partition, Offset: next - 1},
			})
		}
		if next > endOffsets[tp] {
			return fmt.Errorf("partition %d of topic %q ends at offset %d, but the sink has stored it up to %d, "+
				"so Kafka has lost records: restart the task from beginning or latest",
				tp.partition, tp.topic, endOffsets[tp], next)
		}
		if next < firstOffsets[tp] {
			c.node.Logger.Warn("records deleted by Kafka before the sink read them", "topic", tp.topic,
				"partition", tp.partition, "count", firstOffsets[tp]-next)
			next = firstOffsets[tp]
		}
		if startOffsets[tp.topic] == nil {
			startOffsets[tp.topic] = map[int32]kgo.Offset{}
		}
		startOffsets[tp.topic][tp.partition], t.partitions[tp.partition] = kgo.NewOffset().At(next), &partition{next: next, end: endOffsets[tp], committed: -1}
	}
	c.client.AddConsumePartitions(startOffsets)
	return nil
}

// skipsBacklog reports whether a topic without stored offsets is read from its end. If start is
// consume.Configured, the option auto.offset.reset decides.
func (c *consumer) skipsBacklog(start consume.Start) bool {
	if start != consume.Configured {
		return start == consume.Latest
	}
	return slices.Contains([]string{"latest", "largest", "end"}, c.parsedOptions["auto.offset.reset"])
}

func (c *consumer) listOffsets(ctx context.Context, partitions []topicPartition, timestamp int64) (map[topicPartition]int64, error) {
	request := kmsg.NewPtrListOffsetsRequest()
	for _, tp := range partitions {
		if n := len(request.Topics); n == 0 || request.Topics[n-1].Topic != tp.topic {
			request.Topics = append(request.Topics, kmsg.ListOffsetsRequestTopic{Topic: tp.topic})
		}
		p, t := kmsg.NewListOffsetsRequestTopicPartition(), &request.Topics[len(request.Topics)-1]
		p.Partition, p.Timestamp = tp.partition, timestamp
		t.Partitions = append(t.Partitions, p)
	}
	response, err := request.RequestWith(ctx, c.client)
	if err != nil {
		return nil, fmt.Errorf("list offsets: %w", err)
	}
	offsets := map[topicPartition]int64{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return nil, topicError(t.Topic, "Read", err)
			}
			offsets[topicPartition{t.Topic, p.Partition}] = p.Offset
		}
	}
	return offsets, nil
}

// groupOffsets returns the committed offsets of the consumer group in the option group.id, so that
// a sink can take over from another consumer. It never reads the default group, which is named
// after the sink, because a sink of the same name in another Rookery cluster commits there too.
func (c *consumer) groupOffsets(ctx context.Context, partitions []topicPartition) (map[topicPartition]int64, error) {
	offsets := map[topicPartition]int64{}
	if len(partitions) == 0 || c.parsedOptions["group.id"] == "" {
		return offsets, nil
	}
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group = c.group()
	for _, tp := range partitions {
		if n := len(request.Topics); n == 0 || request.Topics[n-1].Topic != tp.topic {
			request.Topics = append(request.Topics, kmsg.OffsetFetchRequestTopic{Topic: tp.topic})
		}
		t := &request.Topics[len(request.Topics)-1]
		t.Partitions = append(t.Partitions, tp.partition)
	}
	response, err := request.RequestWith(ctx, c.client)
	if err == nil && response.ErrorCode != kerr.GroupIDNotFound.Code {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("read the offsets of group %q: %w", c.group(), err)
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 && p.Offset >= 0 {
				offsets[topicPartition{t.Topic, p.Partition}] = p.Offset
			}
		}
	}
	return offsets, nil
}

func (c *consumer) group() string { return cmp.Or(c.parsedOptions["group.id"], c.options.Name) }

// Acknowledge commits the current offsets to the consumer group, where Kafka's tools can see them.
// The sink stores its own offsets with its documents, and does not depend on the group's, so a
// failed commit is only logged.
func (c *consumer) Acknowledge(ctx context.Context) error {
	err := c.commit(ctx)
	if err != nil && !c.isCommitFailing && ctx.Err() == nil {
		c.node.Logger.Warn("failed to commit offsets to the consumer group", "group", c.group(), "err", c.options.Connection.Redact(err))
	}
	c.isCommitFailing = err != nil
	return ctx.Err()
}

func (c *consumer) commit(ctx context.Context) error {
	request := kmsg.NewPtrOffsetCommitRequest() // without a generation, as from a consumer outside the group
	request.Group = c.group()
	for name, t := range c.topics {
		topicRequest := kmsg.OffsetCommitRequestTopic{Topic: name}
		for number, p := range t.partitions {
			if p.next != p.committed {
				offset := kmsg.NewOffsetCommitRequestTopicPartition()
				offset.Partition, offset.Offset = number, p.next
				topicRequest.Partitions = append(topicRequest.Partitions, offset)
			}
		}
		if len(topicRequest.Partitions) > 0 {
			request.Topics = append(request.Topics, topicRequest)
		}
	}
	if len(request.Topics) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	response, err := request.RequestWith(ctx, c.client)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	if err != nil {
		return err
	}
	for _, t := range c.topics {
		for _, p := range t.partitions {
			p.committed = p.next
		}
	}
	return nil
}
