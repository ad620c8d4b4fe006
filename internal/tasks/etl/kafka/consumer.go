package kafka

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// consumer reads all partitions of its topics, starting at the offsets that the sink has stored.
type consumer struct {
	*settings
	options consume.Options

	client *kgo.Client
	topics map[string]*topic
	// markers holds a consume.Message with Marker set for each partition that had no stored offset.
	// Receive returns them before any records, so that the sink stores the offset at which the
	// partition starts.
	markers         []consume.Message
	refreshedAt     time.Time
	isCommitFailing bool // the last commit to the consumer group failed, so further failures are not logged
}

// topic is the consumer's progress in one topic.
type topic struct {
	// logID distinguishes the topic from earlier topics of the same name; see topicLogID.
	logID      string
	partitions map[int32]*partition
}

type partition struct {
	next, end int64 // the first offset not yet returned, and the end offset known from the broker
	committed int64 // the offset last committed to the consumer group; -1 before the first commit
}

// NewConsumer is the consume.Driver for Kafka.
func NewConsumer(o consume.Options) (consume.Consumer, error) {
	s, err := parseSettings(o.Connection.Kafka, o.Node)
	if err != nil {
		return nil, err
	}
	for _, name := range o.Queues {
		if err := checkTopic(name); err != nil {
			return nil, err
		}
	}
	return &consumer{settings: s, options: o}, nil
}

func (c *consumer) readsCommitted() bool {
	return c.parsedOptions["isolation.level"] != "read_uncommitted"
}

// Open connects, and starts reading each partition from its stored offset. The client also returns
// control records, which end transactions, so that the stored offsets move past them.
func (c *consumer) Open(ctx context.Context, stored map[string]consume.Offsets) (err error) {
	isolation := kgo.ReadUncommitted()
	if c.readsCommitted() {
		isolation = kgo.ReadCommitted()
	}
	// Use at most version 9 of OffsetCommit and OffsetFetch: later versions identify topics only by
	// ID, and this package uses names.
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.OffsetCommit.Int16(), 9)
	versions.SetMaxKeyVersion(kmsg.OffsetFetch.Int16(), 9)
	c.client, err = c.newClient(
		kgo.FetchIsolationLevel(isolation), kgo.KeepControlRecords(),
		// An offset that is out of range must cause an error instead of a silent reset, so that the
		// next Open reports the missing records.
		kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchMaxBytes(int32(c.intOption("fetch.max.bytes", fetchBytesDefault))),
		kgo.FetchMaxPartitionBytes(int32(c.intOption("max.partition.fetch.bytes", 1<<20))),
		kgo.MetadataMinAge(250*time.Millisecond), kgo.MaxVersions(versions),
	)
	if err != nil {
		return err
	}
	c.topics, c.markers = map[string]*topic{}, nil
	return c.refreshPartitions(ctx, stored)
}

// Receive returns the next batch of messages, which may be empty. It also checks for new partitions
// once per refreshInterval.
func (c *consumer) Receive(ctx context.Context) (consume.Batch, error) {
	if time.Since(c.refreshedAt) >= refreshInterval {
		if err := c.refreshPartitions(ctx, nil); err != nil {
			return consume.Batch{}, err
		}
	}
	if n := min(len(c.markers), consume.BatchMax); n > 0 {
		markers := c.markers[:n]
		c.markers = c.markers[n:]
		return consume.Batch{Messages: markers, Backlog: c.backlog()}, nil
	}
	pollCtx, cancel := context.WithDeadline(ctx, c.refreshedAt.Add(refreshInterval))
	defer cancel()
	fetches := c.client.PollRecords(pollCtx, consume.BatchMax)
	for _, fetchErr := range fetches.Errors() {
		if !errors.Is(fetchErr.Err, pollCtx.Err()) {
			return consume.Batch{}, cmp.Or(ctx.Err(), topicError(fetchErr.Topic, "Read", fetchErr.Err))
		}
	}
	var b consume.Batch
	fetches.EachPartition(func(f kgo.FetchTopicPartition) {
		for _, r := range f.Records {
			t := c.topics[r.Topic]
			p := t.partitions[r.Partition]
			p.next, p.end = r.Offset+1, f.HighWatermark
			b.Messages = append(b.Messages, newMessage(r, t.logID))
		}
	})
	b.Backlog = c.backlog()
	return b, ctx.Err()
}

// backlog returns the number of known offsets that Receive has not returned yet.
func (c *consumer) backlog() (n int64) {
	for _, t := range c.topics {
		for _, p := range t.partitions {
			n += max(p.end-p.next, 0)
		}
	}
	return n
}

// newMessage converts a record; a control record becomes a marker (consume.Message.Marker). If the
// record is a CloudEvent, the message gets the event's ID, from the headers or from the body.
// Otherwise its ID is the header message-id.
func newMessage(r *kgo.Record, logID string) consume.Message {
	m := consume.Message{
		Queue: r.Topic, Place: &consume.Position{Log: logID, Partition: r.Partition, Offset: r.Offset}, Marker: r.Attrs.IsControl(),
	}
	if m.Marker {
		return m
	}
	m.Key, m.Headers, m.Time, m.Body, m.Tombstone = string(r.Key), headerMap(r), r.Timestamp, r.Value, r.Value == nil
	if m.ID = m.Headers[headerPrefix+"id"]; m.ID != "" {
		m.Source = m.Headers[headerPrefix+"source"]
	} else {
		m.ID = m.Headers["message-id"]
	}
	m.IdentifyStructured(m.Headers["content-type"])
	return m
}

// Close closes the client.
func (c *consumer) Close() {
	if c.client != nil {
		c.client.Close()
		c.client = nil
	}
}
