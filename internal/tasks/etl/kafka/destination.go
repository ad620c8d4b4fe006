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
	options  load.Options
	builder  *cloudevent.Builder
	producer *kgo.Client // nil before Begin, and after a failure
}

// NewDestination is the load.Driver for Kafka.
func NewDestination(o load.Options) (load.Destination, error) {
	s, err := parseSettings(o.Connection.Kafka, o.Node)
	if err != nil {
		return nil, err
	}
	for _, topic := range o.Targets {
		if err := checkTopic(topic); err != nil {
			return nil, err
		}
	}
	builder, err := cloudevent.NewBuilder(o)
	if err != nil {
		return nil, err
	}
	return &destination{settings: s, options: o, builder: builder}, nil
}

// transactionalID returns the producer's transactional ID. It is the same on all nodes, so that the
// broker fences the previous producer. The transactional.id option is only a prefix, because tasks
// that share a connection string must not fence each other.
func (d *destination) transactionalID() string {
	return cmp.Or(d.parsedOptions["transactional.id"], "rookery") + "-" + d.options.Task
}

func (d *destination) messageBytesMax() int {
	return d.intOption("message.max.bytes", messageBytesDefault)
}

func (d *destination) transactionTimeout() time.Duration {
	return time.Duration(d.intOption("transaction.timeout.ms", int(transactionTimeoutDefault.Milliseconds()))) * time.Millisecond
}

func (d *destination) createsTopics() bool {
	return !d.options.Definition.SkipAutomaticQueueDeclaration && d.parsedOptions["allow.auto.create.topics"] != "false"
}

var codecs = map[string]kgo.CompressionCodec{
	"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

func (d *destination) producerOptions() []kgo.Opt {
	// nil means murmur2, as in Java's producer; librdkafka's consistent_random uses CRC-32
	var hasher kgo.PartitionerHasher
	if d.parsedOptions["partitioner"] == "consistent_random" {
		hasher = func(key []byte, partitions int) int { return int(crc32.ChecksumIEEE(key) % uint32(partitions)) }
	}
	all := []kgo.Opt{
		kgo.TransactionalID(d.transactionalID()), kgo.TransactionTimeout(d.transactionTimeout()),
		kgo.ProducerBatchMaxBytes(int32(d.messageBytesMax())), kgo.ProducerBatchCompression(codecs[d.parsedOptions["compression.type"]]),
		kgo.ProducerLinger(time.Duration(d.intOption("linger.ms", 5)) * time.Millisecond),
		kgo.RecordPartitioner(kgo.StickyKeyPartitioner(hasher)),
		kgo.MetadataMinAge(250 * time.Millisecond), // so that a newly created topic is found quickly
	}
	if d.createsTopics() {
		all = append(all, kgo.AllowAutoTopicCreation())
	}
	return all
}

// Begin creates a producer. It ignores the term: the broker fences the previous producer and aborts
// its open transaction.
func (d *destination) Begin(ctx context.Context, _ uint64) (load.Resume, error) {
	d.Close()
	producer, err := d.newClient(d.producerOptions()...)
	if err != nil {
		return load.Resume{}, err
	}
	d.producer = producer
	if _, err = describeTopics(ctx, producer, nil); err == nil {
		err = d.withTimeout(ctx, func(ctx context.Context) error {
			_, _, err := producer.ProducerID(ctx)
			return err
		})
	}
	if err != nil {
		d.Close()
		return load.Resume{}, d.addHint(err)
	}
	return load.Resume{Guarantee: load.AtLeastOnce}, nil
}

// withTimeout runs work with the transaction timeout. When that expires it closes the producer,
// because records in flight ignore the context.
func (d *destination) withTimeout(ctx context.Context, work func(context.Context) error) error {
	timeoutCtx, cancel := context.WithTimeout(ctx, d.transactionTimeout())
	defer cancel()
	producer, closed := d.producer, make(chan struct{})
	stop := context.AfterFunc(timeoutCtx, func() { producer.Close(); close(closed) })
	err := work(timeoutCtx)
	if stop() {
		return err
	}
	<-closed
	d.producer = nil
	return cmp.Or(ctx.Err(), fmt.Errorf("no response from Kafka within %s", d.transactionTimeout()))
}

// Load sends the events of a batch in one transaction.
func (d *destination) Load(ctx context.Context, r load.Rendered, checkpoint load.Checkpoint) error {
	events, _ := r.(rendered)
	if len(events) == 0 {
		return nil
	}
	if d.producer == nil {
		if _, err := d.Begin(ctx, checkpoint.Term); err != nil {
			return err
		}
	}
	err := d.withTimeout(ctx, func(ctx context.Context) error { return d.produceInTransaction(ctx, events) })
	if err != nil {
		d.Close() // a new producer is the only recovery that works after every kind of failure
	}
	return d.addHint(err)
}

func (d *destination) produceInTransaction(ctx context.Context, events rendered) error {
	if err := d.producer.BeginTransaction(); err != nil {
		return err
	}
	records, changes := make([]*kgo.Record, len(events)), make(map[*kgo.Record]int, len(events))
	for i := range events {
		records[i] = newRecord(&events[i])
		changes[records[i]] = events[i].Change
	}
	results := d.producer.ProduceSync(ctx, records...)
	if results.FirstErr() == nil {
		return d.producer.EndTransaction(ctx, kgo.TryCommit)
	}
	ctx, cancel := context.WithTimeout(ctx, abortTimeout)
	defer cancel()
	// Abort, so that consumers need not wait. If this fails, the next producer aborts the
	// transaction.
	_ = d.producer.EndTransaction(ctx, kgo.TryAbort)
	return d.classifyFailures(results, changes)
}

// classifyFailures returns the error for failed records: a *load.RefusedError if documents are at
// fault, and otherwise the error of the first failed record. changes maps each record to the index
// of its change in the batch.
func (d *destination) classifyFailures(results kgo.ProduceResults, changes map[*kgo.Record]int) error {
	refused := cloudevent.Refusals{}
	var other error
	for _, r := range results {
		switch topic := r.Record.Topic; {
		case r.Err == nil:
		case errors.Is(r.Err, kerr.MessageTooLarge), errors.Is(r.Err, kerr.RecordListTooLarge):
			// This error also fails the neighboring records, so the task must bisect the batch.
			return &load.RefusedError{
				Err: fmt.Errorf("the message is too large for topic %q: send less, or raise max.message.bytes of the topic (%w)",
					topic, r.Err),
			}
		case errors.Is(r.Err, kerr.InvalidRecord):
			return &load.RefusedError{Err: topicError(topic, "Write", r.Err)}
		case (errors.Is(r.Err, kerr.UnknownTopicOrPartition) || errors.Is(r.Err, kerr.TopicAuthorizationFailed)) && d.isComputedTopic(topic):
			refused[changes[r.Record]] = topicError(topic, "Write", r.Err)
		case other == nil:
			other = topicError(topic, "Write", r.Err)
		}
	}
	return cmp.Or(refused.Err(false), other)
}

// isComputedTopic reports whether the name of a topic comes from a document, because it is neither
// a literal in the script nor one of the transform's collections. If such a topic is missing, only
// that document is refused. If any other topic is missing, the task waits for it to be created.
func (d *destination) isComputedTopic(topic string) bool {
	return !slices.Contains(d.options.Targets, topic) && !slices.Contains(d.options.Transform.Collections, topic)
}

// addHint adds advice to an error. A fenced producer is not reported as load.ErrFenced, because
// Kafka fences by the order of connecting, not by term. The other producer may therefore belong to
// a former owner, which the next Begin fences in turn.
func (d *destination) addHint(err error) error {
	switch {
	case errors.Is(err, kerr.ProducerFenced), errors.Is(err, kerr.InvalidProducerEpoch):
		return fmt.Errorf("another producer has used the transactional ID %q, or the transaction has timed out: %w",
			d.transactionalID(), err)
	case errors.Is(err, kerr.TransactionalIDAuthorizationFailed):
		return fmt.Errorf("the account may not use the transactional ID %q: grant it Write and Describe (%w)", d.transactionalID(), err)
	}
	return err
}

// Close closes the producer.
func (d *destination) Close() {
	if d.producer != nil {
		d.producer.Close()
		d.producer = nil
	}
}
