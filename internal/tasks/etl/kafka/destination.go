package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rookerydb/rookery/internal/tasks/etl/cloudevent"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// destination sends each batch in one transaction.
type destination struct {
	*settings
	o        load.Options
	maker    *cloudevent.Maker
	producer *kgo.Client // nil before Begin, and after a failure
}

// NewDestination is the load.Driver for Kafka.
func NewDestination(o load.Options) (load.Destination, error) {
	s, err := readSettings(o.Connection.Kafka, o.Node)
	if err != nil {
		return nil, err
	}
	for _, topic := range o.Targets {
		if err := checkTopic(topic); err != nil {
			return nil, err
		}
	}
	maker, err := cloudevent.NewMaker(o)
	if err != nil {
		return nil, err
	}
	return &destination{settings: s, o: o, maker: maker}, nil
}

// transactionalID is the same on all nodes, so that the broker ends the producer before. The option is only its beginning: tasks that share a connection string must not end each other's.
func (d *destination) transactionalID() string {
	return cmp.Or(d.chosen["transactional.id"], "rookery") + "-" + d.o.Task
}

func (d *destination) messageBytes() int { return d.number("message.max.bytes", messageBytesDefault) }

func (d *destination) timeout() time.Duration {
	return time.Duration(d.number("transaction.timeout.ms", int(transactionTimeoutDefault.Milliseconds()))) * time.Millisecond
}

func (d *destination) createsTopics() bool {
	return !d.o.Definition.SkipAutomaticQueueDeclaration && d.chosen["allow.auto.create.topics"] != "false"
}

var codecs = map[string]kgo.CompressionCodec{
	"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

func (d *destination) producerOptions() []kgo.Opt {
	var hasher kgo.PartitionerHasher // nil: murmur2, as Java's producer
	if d.chosen["partitioner"] == "consistent_random" {
		hasher = func(key []byte, partitions int) int { return int(crc32.ChecksumIEEE(key) % uint32(partitions)) }
	}
	all := []kgo.Opt{
		kgo.TransactionalID(d.transactionalID()), kgo.TransactionTimeout(d.timeout()),
		kgo.ProducerBatchMaxBytes(int32(d.messageBytes())), kgo.ProducerBatchCompression(codecs[d.chosen["compression.type"]]),
		kgo.ProducerLinger(time.Duration(d.number("linger.ms", 5)) * time.Millisecond), kgo.RecordPartitioner(kgo.StickyKeyPartitioner(hasher)),
		kgo.MetadataMinAge(250 * time.Millisecond), // a topic that was just created is there at the next look
	}
	if d.createsTopics() {
		all = append(all, kgo.AllowAutoTopicCreation())
	}
	return all
}

// Begin implements load.Destination. The broker knows no terms: it ends the producer that came before, and aborts its open transaction.
func (d *destination) Begin(ctx context.Context, _ uint64) (load.Resume, error) {
	d.Close()
	producer, err := d.client(d.producerOptions()...)
	if err != nil {
		return load.Resume{}, err
	}
	d.producer = producer
	if _, err = describe(ctx, producer, nil); err == nil {
		err = d.within(ctx, func(ctx context.Context) error {
			_, _, err := producer.ProducerID(ctx)
			return err
		})
	}
	if err != nil {
		d.Close()
		return load.Resume{}, d.explain(err)
	}
	return load.Resume{Guarantee: load.AtLeastOnce}, nil
}

// within gives work the time of a transaction. It closes the producer when that is over, as records that are in flight heed no context.
func (d *destination) within(ctx context.Context, work func(context.Context) error) error {
	limited, cancel := context.WithTimeout(ctx, d.timeout())
	defer cancel()
	producer, closed := d.producer, make(chan struct{})
	stop := context.AfterFunc(limited, func() { producer.Close(); close(closed) })
	err := work(limited)
	if stop() {
		return err
	}
	<-closed
	d.producer = nil
	return cmp.Or(ctx.Err(), fmt.Errorf("no answer from Kafka within %s", d.timeout()))
}

// Load implements load.Destination.
func (d *destination) Load(ctx context.Context, r load.Rendered, at load.Checkpoint) error {
	events, _ := r.(rendered)
	if len(events) == 0 {
		return nil
	}
	if d.producer == nil {
		if _, err := d.Begin(ctx, at.Term); err != nil {
			return err
		}
	}
	err := d.within(ctx, func(ctx context.Context) error { return d.transact(ctx, events) })
	if err != nil {
		d.Close() // a new producer is the one way to go on that works after every failure
	}
	return d.explain(err)
}

func (d *destination) transact(ctx context.Context, events rendered) error {
	if err := d.producer.BeginTransaction(); err != nil {
		return err
	}
	records, changes := make([]*kgo.Record, len(events)), make(map[*kgo.Record]int, len(events))
	for i := range events {
		records[i] = recordOf(&events[i])
		changes[records[i]] = events[i].Change
	}
	results := d.producer.ProduceSync(ctx, records...)
	if results.FirstErr() == nil {
		return d.producer.EndTransaction(ctx, kgo.TryCommit)
	}
	ctx, cancel := context.WithTimeout(ctx, abortTimeout)
	defer cancel()
	_ = d.producer.EndTransaction(ctx, kgo.TryAbort) // so that consumers need not wait; else the next producer does it
	return d.blame(results, changes)
}

// blame says whose fault it is that records have failed. changes has the index of each one's change.
func (d *destination) blame(results kgo.ProduceResults, changes map[*kgo.Record]int) error {
	refused := cloudevent.Refusals{}
	var other error
	for _, r := range results {
		switch topic := r.Record.Topic; {
		case r.Err == nil:
		case errors.Is(r.Err, kerr.MessageTooLarge), errors.Is(r.Err, kerr.RecordListTooLarge): // it fails the records around it, too
			return &load.RefusedError{Err: fmt.Errorf("the message is too large for topic %q: send less, or raise max.message.bytes of the topic (%w)", topic, r.Err)}
		case errors.Is(r.Err, kerr.InvalidRecord):
			return &load.RefusedError{Err: topicError(topic, "Write", r.Err)}
		case (errors.Is(r.Err, kerr.UnknownTopicOrPartition) || errors.Is(r.Err, kerr.TopicAuthorizationFailed)) && d.isComputed(topic):
			refused[changes[r.Record]] = topicError(topic, "Write", r.Err)
		case other == nil:
			other = topicError(topic, "Write", r.Err)
		}
	}
	return cmp.Or(refused.Err(false), other)
}

// isComputed tells a topic whose name comes from a document. If the definition names a missing one, the task waits for it.
func (d *destination) isComputed(topic string) bool {
	return !slices.Contains(d.o.Targets, topic) && !slices.Contains(d.o.Transform.Collections, topic)
}

// explain adds what to do. A fenced producer is no load.ErrFenced: the other one may be a deposed owner's, which the next Begin ends.
func (d *destination) explain(err error) error {
	switch {
	case errors.Is(err, kerr.ProducerFenced), errors.Is(err, kerr.InvalidProducerEpoch):
		return fmt.Errorf("another producer has used the transactional ID %q, or the transaction has timed out: %w", d.transactionalID(), err)
	case errors.Is(err, kerr.TransactionalIDAuthorizationFailed):
		return fmt.Errorf("the account may not use the transactional ID %q: grant it Write and Describe (%w)", d.transactionalID(), err)
	}
	return err
}

// Close implements load.Destination.
func (d *destination) Close() {
	if d.producer != nil {
		d.producer.Close()
		d.producer = nil
	}
}
