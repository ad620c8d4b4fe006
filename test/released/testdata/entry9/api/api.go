// Package api uses all that the public packages exported, with its exact type: where something is removed or changed, it does not compile.
// It was written when the release was recorded.
package api

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"iter"
	"log/slog"
	"net/http"
	"reflect"
	"testing"
	"time"

	"github.com/rookerydb/rookery"
	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/client/mask"
	"github.com/rookerydb/rookery/client/rql"
	"github.com/rookerydb/rookery/rookerytest"
)

type doc struct{}

// Package github.com/rookerydb/rookery
var _ rookery.Node
var _ func(*rookery.Node) error = (*rookery.Node).Close
var _ func(*rookery.Node) *http.Client = (*rookery.Node).HTTPClient
var _ func(*rookery.Node) http.Handler = (*rookery.Node).Handler
var _ func(*rookery.Node, context.Context, string) (*client.Store, error) = (*rookery.Node).Store
var _ func(*rookery.Node, context.Context, client.Config) (*client.Store, error) = (*rookery.Node).StoreWith
var _ func(o rookery.Options) (*rookery.Node, error) = rookery.Open
var _ rookery.Options
var _ string = (*new(rookery.Options)).Dir
var _ map[string]string = (*new(rookery.Options)).Settings
var _ *slog.Logger = (*new(rookery.Options)).Logger

// Package github.com/rookerydb/rookery/client
var _ client.ChangeKind = client.Added
var _ = map[bool]int{false: 0, client.Added == "added": 1} // twice the same key unless it has this value
var _ func(results iter.Seq2[doc, error]) ([]doc, error) = client.All[doc]
var _ func() client.QueryOption = client.AllowStale
var _ client.AnswerError
var _ string = (*new(client.AnswerError)).URL
var _ error = (*new(client.AnswerError)).Err
var _ func(*client.AnswerError) string = (*client.AnswerError).Error
var _ func(*client.AnswerError) error = (*client.AnswerError).Unwrap
var _ func(ts client.TimeSeries, points ...client.Point[doc]) error = client.AppendPoints[doc]
var _ client.Attachment
var _ io.ReadCloser = (*new(client.Attachment)).ReadCloser
var _ client.AttachmentDetails = (*new(client.Attachment)).AttachmentDetails
var _ string = (*new(client.Attachment)).ChangeVector
var _ client.AttachmentDetails
var _ string = (*new(client.AttachmentDetails)).Name
var _ string = (*new(client.AttachmentDetails)).ContentType
var _ string = (*new(client.AttachmentDetails)).Hash
var _ int64 = (*new(client.AttachmentDetails)).Size
var _ client.AttachmentMissingError
var _ *client.ServerError = (*new(client.AttachmentMissingError)).ServerError
var _ func(*client.AttachmentMissingError) error = (*client.AttachmentMissingError).Unwrap
var _ client.AttachmentOption
var _ client.Attachments
var _ func(*client.Attachments, string, string, string) error = (*client.Attachments).Copy
var _ func(*client.Attachments, string) error = (*client.Attachments).Delete
var _ func(*client.Attachments, context.Context, string, ...client.AttachmentOption) (attachment *client.Attachment, ok bool, err error) = (*client.Attachments).Get
var _ func(*client.Attachments, string, string, string) error = (*client.Attachments).Move
var _ func(*client.Attachments, string, io.Reader, string) error = (*client.Attachments).Put
var _ client.AuthorizationError
var _ *client.ServerError = (*new(client.AuthorizationError)).ServerError
var _ func(*client.AuthorizationError) error = (*client.AuthorizationError).Unwrap
var _ client.AzureTarget
var _ string = (*new(client.AzureTarget)).Account
var _ string = (*new(client.AzureTarget)).Container
var _ string = (*new(client.AzureTarget)).Folder
var _ string = (*new(client.AzureTarget)).Endpoint
var _ string = (*new(client.AzureTarget)).AccountKey
var _ string = (*new(client.AzureTarget)).SASToken
var _ string = (*new(client.AzureTarget)).SecretName
var _ client.Backup
var _ string = (*new(client.Backup)).Folder
var _ *client.S3Target = (*new(client.Backup)).S3
var _ *client.AzureTarget = (*new(client.Backup)).Azure
var _ *client.SFTPTarget = (*new(client.Backup)).SFTP
var _ bool = (*new(client.Backup)).Logical
var _ []byte = (*new(client.Backup)).Key
var _ bool = (*new(client.Backup)).SkipDrill
var _ int64 = (*new(client.Backup)).BytesPerSecond
var _ client.BackupSchedule
var _ client.Backup = (*new(client.BackupSchedule)).Backup
var _ int64 = (*new(client.BackupSchedule)).ID
var _ string = (*new(client.BackupSchedule)).Name
var _ string = (*new(client.BackupSchedule)).Full
var _ string = (*new(client.BackupSchedule)).Incremental
var _ string = (*new(client.BackupSchedule)).TimeZone
var _ bool = (*new(client.BackupSchedule)).Continuous
var _ bool = (*new(client.BackupSchedule)).Disabled
var _ string = (*new(client.BackupSchedule)).MentorNode
var _ time.Duration = (*new(client.BackupSchedule)).Keep
var _ time.Duration = (*new(client.BackupSchedule)).KeepLog
var _ time.Duration = (*new(client.BackupSchedule)).ObjectLock
var _ client.BackupScheduleStatus
var _ int64 = (*new(client.BackupScheduleStatus)).ID
var _ string = (*new(client.BackupScheduleStatus)).Name
var _ string = (*new(client.BackupScheduleStatus)).State
var _ string = (*new(client.BackupScheduleStatus)).Owner
var _ time.Time = (*new(client.BackupScheduleStatus)).LastFull
var _ time.Time = (*new(client.BackupScheduleStatus)).LastIncremental
var _ time.Time = (*new(client.BackupScheduleStatus)).LastProven
var _ time.Time = (*new(client.BackupScheduleStatus)).NextFull
var _ time.Time = (*new(client.BackupScheduleStatus)).NextIncremental
var _ []struct {
	Location        string
	Error           string
	RestorableUntil time.Time
	UnprotectedSec  float64
} = (*new(client.BackupScheduleStatus)).Targets
var _ client.BackupStatus
var _ time.Time = (*new(client.BackupStatus)).LastProven
var _ []struct {
	Kind string
	Text string
} = (*new(client.BackupStatus)).Warnings
var _ []client.BackupScheduleStatus = (*new(client.BackupStatus)).Schedules
var _ client.Backups
var _ func(*client.Backups, context.Context, client.Backup) (*client.Operation, error) = (*client.Backups).Create
var _ func(*client.Backups, context.Context, int64) error = (*client.Backups).Delete
var _ func(*client.Backups, context.Context, int64) (*client.Operation, error) = (*client.Backups).Drill
var _ func(*client.Backups, context.Context) error = (*client.Backups).ResumeTasks
var _ func(*client.Backups, context.Context, int64, bool) (*client.Operation, error) = (*client.Backups).Run
var _ func(*client.Backups, context.Context, client.BackupSchedule) (id int64, err error) = (*client.Backups).Schedule
var _ func(*client.Backups, context.Context) (client.BackupStatus, error) = (*client.Backups).Status
var _ client.Batch[doc]
var _ []*client.Item[doc] = (*new(client.Batch[doc])).Items
var _ string = (*new(client.Batch[doc])).Node
var _ func(*client.Batch[doc], string) (map[string]int64, error) = (*client.Batch[doc]).Counters
var _ func(*client.Batch[doc], context.Context, time.Duration) error = (*client.Batch[doc]).Extend
var _ func(*client.Batch[doc]) (*client.Session, error) = (*client.Batch[doc]).Session
var _ func(*client.Batch[doc], client.SessionOptions, ...*client.Item[doc]) (*client.Session, error) = (*client.Batch[doc]).SessionWith
var _ func(*client.Batch[doc], string, string) ([]client.Entry, error) = (*client.Batch[doc]).TimeSeries
var _ client.BatchExpiredError
var _ *client.ServerError = (*new(client.BatchExpiredError)).ServerError
var _ func(*client.BatchExpiredError) error = (*client.BatchExpiredError).Unwrap
var _ client.BulkInsert
var _ func(*client.BulkInsert, string, string, ...client.Entry) error = (*client.BulkInsert).AppendEntries
var _ func(*client.BulkInsert) error = (*client.BulkInsert).Close
var _ func(*client.BulkInsert) error = (*client.BulkInsert).Flush
var _ func(*client.BulkInsert, string, string, int64) error = (*client.BulkInsert).Increment
var _ func(*client.BulkInsert, string, client.AttachmentDetails, io.Reader) error = (*client.BulkInsert).PutAttachment
var _ func(*client.BulkInsert, context.Context, any, string) error = (*client.BulkInsert).Store
var _ client.Change
var _ client.ChangeType = (*new(client.Change)).Type
var _ string = (*new(client.Change)).ID
var _ string = (*new(client.Change)).Collection
var _ string = (*new(client.Change)).ChangeVector
var _ string = (*new(client.Change)).Name
var _ int64 = (*new(client.Change)).Value
var _ time.Time = (*new(client.Change)).From
var _ time.Time = (*new(client.Change)).To
var _ client.ChangeKind
var _ client.ChangeType
var _ client.ChangeKind = client.Changed
var _ = map[bool]int{false: 0, client.Changed == "changed": 1} // twice the same key unless it has this value
var _ func(name string) client.Watch = client.Collection
var _ func(t reflect.Type) string = client.CollectionName
var _ client.Collector
var _ func(client.Collector) string = (client.Collector).Collection
var _ client.ConcurrencyError
var _ *client.ServerError = (*new(client.ConcurrencyError)).ServerError
var _ string = (*new(client.ConcurrencyError)).ID
var _ string = (*new(client.ConcurrencyError)).Expected
var _ string = (*new(client.ConcurrencyError)).Actual
var _ []string = (*new(client.ConcurrencyError)).Moved
var _ func(*client.ConcurrencyError) error = (*client.ConcurrencyError).Unwrap
var _ client.Strategy = client.Concurrent
var _ = map[bool]int{false: 0, client.Concurrent == "Concurrent": 1} // twice the same key unless it has this value
var _ client.Config
var _ []string = (*new(client.Config)).URLs
var _ string = (*new(client.Config)).Database
var _ *http.Client = (*new(client.Config)).HTTPClient
var _ *tls.Config = (*new(client.Config)).TLS
var _ string = (*new(client.Config)).Key
var _ client.Conventions = (*new(client.Config)).Conventions
var _ client.ReadBalance = (*new(client.Config)).ReadBalance
var _ time.Duration = (*new(client.Config)).FailoverTimeout
var _ int = (*new(client.Config)).MaxRequests
var _ int64 = (*new(client.Config)).CacheBytes
var _ bool = (*new(client.Config)).LastWriteWins
var _ client.TraceFunc = (*new(client.Config)).Trace
var _ client.ConflictError
var _ *client.ServerError = (*new(client.ConflictError)).ServerError
var _ string = (*new(client.ConflictError)).ID
var _ func(*client.ConflictError) error = (*client.ConflictError).Unwrap
var _ func(ctx context.Context, connectionURL string) (*client.Store, error) = client.Connect
var _ func(ctx context.Context, s *client.Store, name string, o client.WorkerOptions, handle func(context.Context, *client.Batch[doc]) error) error = client.Consume[doc]
var _ client.ContentError
var _ error = (*new(client.ContentError)).Err
var _ func(*client.ContentError) string = (*client.ContentError).Error
var _ func(*client.ContentError) error = (*client.ContentError).Unwrap
var _ client.Conventions
var _ func(reflect.Type) string = (*new(client.Conventions)).Collection
var _ func(reflect.Type) string = (*new(client.Conventions)).IDField
var _ func(collection string) string = (*new(client.Conventions)).IDPrefix
var _ string = (*new(client.Conventions)).IDSeparator
var _ func(ctx context.Context, s *client.Session, rql string, options ...client.QueryOption) (int64, error) = client.Count
var _ client.ChangeType = client.CounterDelete
var _ = map[bool]int{false: 0, client.CounterDelete == "CounterDelete": 1} // twice the same key unless it has this value
var _ client.ChangeType = client.CounterIncrement
var _ = map[bool]int{false: 0, client.CounterIncrement == "CounterIncrement": 1} // twice the same key unless it has this value
var _ client.ChangeType = client.CounterPut
var _ = map[bool]int{false: 0, client.CounterPut == "CounterPut": 1} // twice the same key unless it has this value
var _ client.Counters
var _ func(*client.Counters, context.Context) (map[string]int64, error) = (*client.Counters).All
var _ func(*client.Counters, string) error = (*client.Counters).Delete
var _ func(*client.Counters, context.Context, string) (value int64, ok bool, err error) = (*client.Counters).Get
var _ func(*client.Counters, string, int64) error = (*client.Counters).Increment
var _ func(*client.Counters, context.Context, string, int64) (int64, error) = (*client.Counters).IncrementNow
var _ func(id string) client.Watch = client.CountersOf
var _ client.PatchStatus = client.CreatedDocument
var _ = map[bool]int{false: 0, client.CreatedDocument == "Created": 1} // twice the same key unless it has this value
var _ client.DatabaseMissingError
var _ *client.ServerError = (*new(client.DatabaseMissingError)).ServerError
var _ string = (*new(client.DatabaseMissingError)).Database
var _ func(*client.DatabaseMissingError) error = (*client.DatabaseMissingError).Unwrap
var _ client.DatabaseOptions
var _ int = (*new(client.DatabaseOptions)).ReplicationFactor
var _ map[string]string = (*new(client.DatabaseOptions)).Settings
var _ client.DatabaseUnavailableError
var _ *client.ServerError = (*new(client.DatabaseUnavailableError)).ServerError
var _ func(*client.DatabaseUnavailableError) error = (*client.DatabaseUnavailableError).Unwrap
var _ client.DeadLetter
var _ string = (*new(client.DeadLetter)).ID
var _ string = (*new(client.DeadLetter)).ChangeVector
var _ string = (*new(client.DeadLetter)).State
var _ int = (*new(client.DeadLetter)).Tries
var _ string = (*new(client.DeadLetter)).Error
var _ time.Time = (*new(client.DeadLetter)).FailedAt
var _ time.Time = (*new(client.DeadLetter)).NextTry
var _ client.DeadLetterQuery
var _ bool = (*new(client.DeadLetterQuery)).Retrying
var _ int = (*new(client.DeadLetterQuery)).Start
var _ int = (*new(client.DeadLetterQuery)).PageSize
var _ client.DecodeError
var _ string = (*new(client.DecodeError)).ID
var _ error = (*new(client.DecodeError)).Err
var _ func(*client.DecodeError) string = (*client.DecodeError).Error
var _ func(*client.DecodeError) error = (*client.DecodeError).Unwrap
var _ func(ctx context.Context, s *client.Store, key string, index int64) (current client.Value[doc], ok bool, err error) = client.DeleteValue[doc]
var _ client.DeliveryFailure
var _ time.Time = (*new(client.DeliveryFailure)).At
var _ string = (*new(client.DeliveryFailure)).Node
var _ string = (*new(client.DeliveryFailure)).ID
var _ string = (*new(client.DeliveryFailure)).Message
var _ func(id string) client.Watch = client.Document
var _ client.DocumentChange
var _ string = (*new(client.DocumentChange)).ID
var _ client.ChangeKind = (*new(client.DocumentChange)).Kind
var _ []client.FieldChange = (*new(client.DocumentChange)).Fields
var _ client.ChangeType = client.DocumentDelete
var _ = map[bool]int{false: 0, client.DocumentDelete == "DocumentDelete": 1} // twice the same key unless it has this value
var _ client.DocumentMissingError
var _ *client.ServerError = (*new(client.DocumentMissingError)).ServerError
var _ func(*client.DocumentMissingError) error = (*client.DocumentMissingError).Unwrap
var _ client.ChangeType = client.DocumentPut
var _ = map[bool]int{false: 0, client.DocumentPut == "DocumentPut": 1} // twice the same key unless it has this value
var _ func(prefix string) client.Watch = client.Documents
var _ client.Entry
var _ time.Time = (*new(client.Entry)).At
var _ []float64 = (*new(client.Entry)).Values
var _ string = (*new(client.Entry)).Tag
var _ error = client.ErrClosed
var _ func(changeVector string) client.StoreOption = client.ExpectChangeVector
var _ client.ReadBalance = client.FastestNode
var _ = map[bool]int{false: 0, client.FastestNode == 2: 1} // twice the same key unless it has this value
var _ client.FieldChange
var _ string = (*new(client.FieldChange)).Path
var _ client.ChangeKind = (*new(client.FieldChange)).Kind
var _ json.RawMessage = (*new(client.FieldChange)).Old
var _ json.RawMessage = (*new(client.FieldChange)).New
var _ func(results iter.Seq2[*doc, error]) (doc *doc, ok bool, err error) = client.First[doc]
var _ client.ReadBalance = client.FirstNode
var _ = map[bool]int{false: 0, client.FirstNode == 0: 1} // twice the same key unless it has this value
var _ string = client.FromBeginning
var _ = map[bool]int{false: 0, client.FromBeginning == "BeginningOfTime": 1} // twice the same key unless it has this value
var _ func(off int64, length int64) client.AttachmentOption = client.FromByte
var _ string = client.FromNow
var _ = map[bool]int{false: 0, client.FromNow == "LastDocument": 1} // twice the same key unless it has this value
var _ func(t time.Time) string = client.FromTime
var _ func(ctx context.Context, store *client.Store, id string) (doc *doc, ok bool, err error) = client.Get[doc]
var _ func(collection string) string = client.IDPrefix
var _ func(script string) client.PatchOption = client.IfMissing
var _ func(name string) client.StoreOption = client.InCollection
var _ func(paths ...string) client.LoadOption = client.Include
var _ client.Index
var _ string = (*new(client.Index)).Name
var _ []string = (*new(client.Index)).Maps
var _ string = (*new(client.Index)).Reduce
var _ map[string]client.IndexField = (*new(client.Index)).Fields
var _ string = (*new(client.Index)).OutputReduceToCollection
var _ string = (*new(client.Index)).Archived
var _ client.IndexField
var _ string = (*new(client.IndexField)).Indexing
var _ string = (*new(client.IndexField)).Analyzer
var _ string = (*new(client.IndexField)).Storage
var _ client.VectorOptions = (*new(client.IndexField)).Vector
var _ client.IndexMissingError
var _ *client.ServerError = (*new(client.IndexMissingError)).ServerError
var _ func(*client.IndexMissingError) error = (*client.IndexMissingError).Unwrap
var _ client.Item[doc]
var _ string = (*new(client.Item[doc])).ID
var _ string = (*new(client.Item[doc])).ChangeVector
var _ *doc = (*new(client.Item[doc])).Doc
var _ bool = (*new(client.Item[doc])).Deleted
var _ error = (*new(client.Item[doc])).Err
var _ int = (*new(client.Item[doc])).Try
var _ json.RawMessage = (*new(client.Item[doc])).JSON
var _ func(*client.Item[doc], error) = (*client.Item[doc]).Fail
var _ func(*client.Item[doc]) (client.Metadata, error) = (*client.Item[doc]).Metadata
var _ func(*client.Item[doc], time.Duration, error) = (*client.Item[doc]).RetryAfter
var _ client.KeyTransport
var _ func(*client.KeyTransport, *http.Request) (*http.Response, error) = (*client.KeyTransport).RoundTrip
var _ func(*client.KeyTransport, context.Context, string) (string, error) = (*client.KeyTransport).Token
var _ func(*client.KeyTransport, string) error = (*client.KeyTransport).UseKey
var _ client.KilledError
var _ *client.ServerError = (*new(client.KilledError)).ServerError
var _ func(*client.KilledError) error = (*client.KilledError).Unwrap
var _ client.Lazy[doc]
var _ func(*client.Lazy[doc]) (doc, error) = (*client.Lazy[doc]).Value
var _ client.LazyBatch
var _ func(*client.LazyBatch, context.Context) error = (*client.LazyBatch).Send
var _ func(b *client.LazyBatch, ids []string, options ...client.LoadOption) *client.Lazy[map[string]*doc] = client.LazyLoad[doc]
var _ func(b *client.LazyBatch, rql string, options ...client.QueryOption) *client.Lazy[[]*doc] = client.LazyQuery[doc]
var _ func(ctx context.Context, s *client.Session, id string, options ...client.LoadOption) (doc *doc, ok bool, err error) = client.Load[doc]
var _ func(ctx context.Context, s *client.Session, id string, changeVector string) (client.Version[doc], error) = client.LoadIfChanged[doc]
var _ func(ctx context.Context, s *client.Session, ids []string, options ...client.LoadOption) (map[string]*doc, error) = client.LoadMany[doc]
var _ client.LoadOption
var _ func(ctx context.Context, s *client.Session, q client.PrefixQuery) iter.Seq2[*doc, error] = client.LoadStartingWith[doc]
var _ func(ctx context.Context, s *client.Store, key string) (v client.Value[doc], ok bool, err error) = client.LoadValue[doc]
var _ client.Lock
var _ func(*client.Lock) context.Context = (*client.Lock).Context
var _ func(*client.Lock) error = (*client.Lock).Err
var _ func(*client.Lock) int64 = (*client.Lock).Fence
var _ func(*client.Lock, context.Context) error = (*client.Lock).Release
var _ func(*client.Lock, context.Context, *client.Session) error = (*client.Lock).SaveChanges
var _ client.LockLostError
var _ string = (*new(client.LockLostError)).Name
var _ string = (*new(client.LockLostError)).Why
var _ func(*client.LockLostError) string = (*client.LockLostError).Error
var _ client.LockOptions
var _ time.Duration = (*new(client.LockOptions)).Lease
var _ string = (*new(client.LockOptions)).Holder
var _ int = client.Majority
var _ = map[bool]int{false: 0, client.Majority == -1: 1} // twice the same key unless it has this value
var _ client.Metadata
var _ func(*client.Metadata) []client.AttachmentDetails = (*client.Metadata).Attachments
var _ func(*client.Metadata) string = (*client.Metadata).Collection
var _ func(key string, base http.RoundTripper) (*client.KeyTransport, error) = client.NewKeyTransport
var _ client.NodeFailure
var _ string = (*new(client.NodeFailure)).URL
var _ error = (*new(client.NodeFailure)).Err
var _ client.NodesDownError
var _ []client.NodeFailure = (*new(client.NodesDownError)).Failures
var _ func(*client.NodesDownError) string = (*client.NodesDownError).Error
var _ func(*client.NodesDownError) []error = (*client.NodesDownError).Unwrap
var _ client.PatchStatus = client.NothingToPatch
var _ = map[bool]int{false: 0, client.NothingToPatch == "DocumentDoesNotExist": 1} // twice the same key unless it has this value
var _ func(changeVector string) client.AttachmentOption = client.OfRevision
var _ func(ctx context.Context, c client.Config) (*client.Store, error) = client.Open
var _ client.Strategy = client.OpenIfFree
var _ = map[bool]int{false: 0, client.OpenIfFree == "OpenIfFree": 1} // twice the same key unless it has this value
var _ client.Operation
var _ func(*client.Operation, context.Context) error = (*client.Operation).Kill
var _ func(*client.Operation, context.Context) iter.Seq2[client.OperationState, error] = (*client.Operation).States
var _ func(*client.Operation, context.Context) (json.RawMessage, error) = (*client.Operation).Wait
var _ client.OperationState
var _ string = (*new(client.OperationState)).Status
var _ json.RawMessage = (*new(client.OperationState)).Progress
var _ json.RawMessage = (*new(client.OperationState)).Result
var _ client.OverflowError
var _ *client.ServerError = (*new(client.OverflowError)).ServerError
var _ func(*client.OverflowError) error = (*client.OverflowError).Unwrap
var _ func() client.StoreOption = client.Overwrite
var _ func(start int, size int) client.QueryOption = client.Page
var _ func(name string, value any) client.Parameter = client.Param
var _ client.Parameter
var _ func(connectionURL string) (client.Config, error) = client.ParseURL
var _ func(ctx context.Context, s *client.Session, id string, script string, options ...client.PatchOption) (client.Patched[doc], error) = client.PatchNow[doc]
var _ client.PatchOption
var _ client.PatchStatus
var _ client.Patched[doc]
var _ client.PatchStatus = (*new(client.Patched[doc])).Status
var _ *doc = (*new(client.Patched[doc])).Doc
var _ string = (*new(client.Patched[doc])).ChangeVector
var _ client.PatchStatus = client.PatchedDocument
var _ = map[bool]int{false: 0, client.PatchedDocument == "Patched": 1} // twice the same key unless it has this value
var _ client.Point[doc]
var _ time.Time = (*new(client.Point[doc])).At
var _ doc = (*new(client.Point[doc])).Value
var _ string = (*new(client.Point[doc])).Tag
var _ func(*client.Point[doc]) (client.Entry, error) = (*client.Point[doc]).Entry
var _ func(e client.Entry) (client.Point[doc], error) = client.PointOf[doc]
var _ func(ctx context.Context, ts client.TimeSeries, from time.Time, to time.Time) iter.Seq2[client.Point[doc], error] = client.Points[doc]
var _ client.PrefixQuery
var _ string = (*new(client.PrefixQuery)).Prefix
var _ string = (*new(client.PrefixQuery)).Matches
var _ string = (*new(client.PrefixQuery)).Exclude
var _ string = (*new(client.PrefixQuery)).StartAfter
var _ int = (*new(client.PrefixQuery)).Start
var _ int = (*new(client.PrefixQuery)).PageSize
var _ bool = (*new(client.PrefixQuery)).Untracked
var _ func(ctx context.Context, s *client.Store, v client.Value[doc]) (current client.Value[doc], ok bool, err error) = client.PutValue[doc]
var _ func(ctx context.Context, s *client.Session, rql string, options ...client.QueryOption) iter.Seq2[*doc, error] = client.Query[doc]
var _ client.QueryError
var _ *client.ServerError = (*new(client.QueryError)).ServerError
var _ func(*client.QueryError) error = (*client.QueryError).Unwrap
var _ client.QueryHint
var _ string = (*new(client.QueryHint)).Kind
var _ string = (*new(client.QueryHint)).Name
var _ string = (*new(client.QueryHint)).Suggestion
var _ string = (*new(client.QueryHint)).Message
var _ client.QueryOption
var _ client.QueryStats
var _ int64 = (*new(client.QueryStats)).TotalResults
var _ int64 = (*new(client.QueryStats)).SkippedResults
var _ string = (*new(client.QueryStats)).IndexName
var _ bool = (*new(client.QueryStats)).IsStale
var _ int64 = (*new(client.QueryStats)).DurationInMs
var _ string = (*new(client.QueryStats)).NodeTag
var _ func(*client.QueryStats) []client.QueryHint = (*client.QueryStats).Hints
var _ client.ReadBalance
var _ client.ReadOption
var _ client.ChangeKind = client.Removed
var _ = map[bool]int{false: 0, client.Removed == "removed": 1} // twice the same key unless it has this value
var _ client.RequestLimitError
var _ int = (*new(client.RequestLimitError)).Max
var _ func(*client.RequestLimitError) string = (*client.RequestLimitError).Error
var _ client.Restore
var _ client.Backup = (*new(client.Restore)).From
var _ string = (*new(client.Restore)).SourceDatabase
var _ time.Time = (*new(client.Restore)).Time
var _ uint64 = (*new(client.Restore)).Transaction
var _ string = (*new(client.Restore)).Timeline
var _ bool = (*new(client.Restore)).OrEarlier
var _ string = (*new(client.Restore)).Database
var _ int = (*new(client.Restore)).ReplicationFactor
var _ []byte = (*new(client.Restore)).Key
var _ client.Revision[doc]
var _ *doc = (*new(client.Revision[doc])).Doc
var _ string = (*new(client.Revision[doc])).ID
var _ string = (*new(client.Revision[doc])).ChangeVector
var _ time.Time = (*new(client.Revision[doc])).Modified
var _ bool = (*new(client.Revision[doc])).Deleted
var _ func(ctx context.Context, s *client.Session, id string, at time.Time) (r client.Revision[doc], ok bool, err error) = client.RevisionAsOf[doc]
var _ func(ctx context.Context, s *client.Session, changeVector string) (r client.Revision[doc], ok bool, err error) = client.RevisionAt[doc]
var _ client.RevisionPair[doc]
var _ *doc = (*new(client.RevisionPair[doc])).Previous
var _ *doc = (*new(client.RevisionPair[doc])).Current
var _ func(ctx context.Context, s *client.Session, id string) iter.Seq2[client.Revision[doc], error] = client.Revisions[doc]
var _ client.RevisionsPolicy
var _ bool = (*new(client.RevisionsPolicy)).Disabled
var _ int = (*new(client.RevisionsPolicy)).AtLeast
var _ bool = (*new(client.RevisionsPolicy)).PurgeOnDelete
var _ client.ReadBalance = client.RoundRobin
var _ = map[bool]int{false: 0, client.RoundRobin == 1: 1} // twice the same key unless it has this value
var _ client.S3Target
var _ string = (*new(client.S3Target)).Bucket
var _ string = (*new(client.S3Target)).Folder
var _ string = (*new(client.S3Target)).Region
var _ string = (*new(client.S3Target)).Endpoint
var _ bool = (*new(client.S3Target)).PathStyle
var _ string = (*new(client.S3Target)).AccessKey
var _ string = (*new(client.S3Target)).SecretKey
var _ string = (*new(client.S3Target)).SessionToken
var _ string = (*new(client.S3Target)).SecretName
var _ client.SFTPTarget
var _ string = (*new(client.SFTPTarget)).Host
var _ int = (*new(client.SFTPTarget)).Port
var _ string = (*new(client.SFTPTarget)).Folder
var _ string = (*new(client.SFTPTarget)).HostKeyFingerprint
var _ string = (*new(client.SFTPTarget)).User
var _ string = (*new(client.SFTPTarget)).Password
var _ string = (*new(client.SFTPTarget)).PrivateKey
var _ string = (*new(client.SFTPTarget)).Passphrase
var _ string = (*new(client.SFTPTarget)).SecretName
var _ client.SchemaError
var _ *client.ServerError = (*new(client.SchemaError)).ServerError
var _ func(*client.SchemaError) error = (*client.SchemaError).Unwrap
var _ client.ScriptError
var _ *client.ServerError = (*new(client.ScriptError)).ServerError
var _ func(*client.ScriptError) error = (*client.ScriptError).Unwrap
var _ client.ServerError
var _ int = (*new(client.ServerError)).Status
var _ string = (*new(client.ServerError)).Type
var _ string = (*new(client.ServerError)).Message
var _ string = (*new(client.ServerError)).URL
var _ string = (*new(client.ServerError)).Node
var _ func(*client.ServerError) string = (*client.ServerError).Class
var _ func(*client.ServerError) string = (*client.ServerError).Error
var _ func() client.StoreOption = client.ServerID
var _ client.Session
var _ func(*client.Session, string) client.Attachments = (*client.Session).Attachments
var _ func(*client.Session, any) (string, error) = (*client.Session).ChangeVector
var _ func(*client.Session) = (*client.Session).Clear
var _ func(*client.Session, string) client.Counters = (*client.Session).Counters
var _ func(*client.Session, any) error = (*client.Session).Delete
var _ func(*client.Session, string, ...client.StoreOption) error = (*client.Session).DeleteID
var _ func(*client.Session, string, int64) error = (*client.Session).DeleteValue
var _ func(*client.Session) = (*client.Session).End
var _ func(*client.Session, any) error = (*client.Session).Evict
var _ func(*client.Session, context.Context, string) (bool, error) = (*client.Session).Exists
var _ func(*client.Session, any) (bool, error) = (*client.Session).HasChanged
var _ func(*client.Session) (bool, error) = (*client.Session).HasChanges
var _ func(*client.Session, any) (string, error) = (*client.Session).ID
var _ func(*client.Session, string, string, float64) error = (*client.Session).Increment
var _ func(*client.Session, string) error = (*client.Session).KeepRevision
var _ func(*client.Session) *client.LazyBatch = (*client.Session).Lazily
var _ func(*client.Session, any) (client.Metadata, error) = (*client.Session).Metadata
var _ func(*client.Session, string, string, ...client.PatchOption) error = (*client.Session).Patch
var _ func(*client.Session) string = (*client.Session).Position
var _ func(*client.Session, string, any, int64) error = (*client.Session).PutValue
var _ func(*client.Session, context.Context, any) (ok bool, err error) = (*client.Session).Refresh
var _ func(*client.Session) int = (*client.Session).Requests
var _ func(*client.Session, context.Context) error = (*client.Session).SaveChanges
var _ func(*client.Session, context.Context, any, string, ...client.StoreOption) error = (*client.Session).Store
var _ func(*client.Session, string, string) client.TimeSeries = (*client.Session).TimeSeries
var _ func(*client.Session) ([]client.DocumentChange, error) = (*client.Session).WhatChanged
var _ client.SessionOptions
var _ int = (*new(client.SessionOptions)).MaxRequests
var _ bool = (*new(client.SessionOptions)).LastWriteWins
var _ bool = (*new(client.SessionOptions)).Untracked
var _ bool = (*new(client.SessionOptions)).ClusterWide
var _ int = (*new(client.SessionOptions)).Replicas
var _ time.Duration = (*new(client.SessionOptions)).ReplicasTimeout
var _ time.Duration = (*new(client.SessionOptions)).WaitForIndexes
var _ string = (*new(client.SessionOptions)).RoutingKey
var _ string = (*new(client.SessionOptions)).After
var _ client.Size
var _ int64 = (*new(client.Size)).SizeInBytes
var _ string = (*new(client.Size)).HumaneSize
var _ client.SnapshotOverError
var _ *client.ServerError = (*new(client.SnapshotOverError)).ServerError
var _ func(*client.SnapshotOverError) error = (*client.SnapshotOverError).Unwrap
var _ client.StaleError
var _ string = (*new(client.StaleError)).Index
var _ time.Duration = (*new(client.StaleError)).Waited
var _ func(*client.StaleError) string = (*client.StaleError).Error
var _ func(dst *client.QueryStats) client.QueryOption = client.Statistics
var _ client.Stats
var _ int64 = (*new(client.Stats)).CountOfDocuments
var _ int64 = (*new(client.Stats)).CountOfTombstones
var _ int64 = (*new(client.Stats)).CountOfIndexes
var _ int64 = (*new(client.Stats)).LastDocEtag
var _ string = (*new(client.Stats)).DatabaseChangeVector
var _ string = (*new(client.Stats)).DatabaseID
var _ client.Size = (*new(client.Stats)).SizeOnDisk
var _ map[string]int64 = (*new(client.Stats)).Collections
var _ client.Store
var _ func(*client.Store) client.Backups = (*client.Store).Backups
var _ func(*client.Store, context.Context) *client.BulkInsert = (*client.Store).BulkInsert
var _ func(*client.Store, context.Context, ...client.Watch) iter.Seq2[client.Change, error] = (*client.Store).Changes
var _ func(*client.Store, context.Context) error = (*client.Store).Close
var _ func(*client.Store, context.Context, string) (*client.Operation, error) = (*client.Store).Compact
var _ func(*client.Store, context.Context, *client.RevisionsPolicy, map[string]client.RevisionsPolicy) error = (*client.Store).ConfigureRevisions
var _ func(*client.Store, context.Context, string, client.DatabaseOptions) error = (*client.Store).CreateDatabase
var _ func(*client.Store, context.Context) ([]string, error) = (*client.Store).Databases
var _ func(*client.Store, context.Context, string, ...client.StoreOption) error = (*client.Store).Delete
var _ func(*client.Store, context.Context, string) error = (*client.Store).DeleteDatabase
var _ func(*client.Store, context.Context, string, client.LockOptions) (*client.Lock, error) = (*client.Store).Lock
var _ func(*client.Store, context.Context, any, string, ...client.StoreOption) (string, error) = (*client.Store).Put
var _ func(*client.Store, context.Context, ...client.Index) error = (*client.Store).PutIndexes
var _ func(*client.Store, context.Context, client.Restore) (*client.Operation, error) = (*client.Store).Restore
var _ func(*client.Store) *client.Session = (*client.Store).Session
var _ func(*client.Store, client.SessionOptions) *client.Session = (*client.Store).SessionWith
var _ func(*client.Store, context.Context) (*client.Session, error) = (*client.Store).SnapshotSession
var _ func(*client.Store, context.Context) (client.Stats, error) = (*client.Store).Stats
var _ func(*client.Store) client.Subscriptions = (*client.Store).Subscriptions
var _ func(*client.Store, context.Context, func(*client.Session) error) error = (*client.Store).Transact
var _ func(*client.Store, context.Context, string, client.LockOptions) (l *client.Lock, ok bool, err error) = (*client.Store).TryLock
var _ func(*client.Store, string) error = (*client.Store).UseKey
var _ client.StoreOption
var _ client.Strategy
var _ func(ctx context.Context, s *client.Session, rql string, options ...client.QueryOption) iter.Seq2[*doc, error] = client.Stream[doc]
var _ func(ctx context.Context, s *client.Session, q client.PrefixQuery) iter.Seq2[*doc, error] = client.StreamStartingWith[doc]
var _ client.Subscription
var _ string = (*new(client.Subscription)).Name
var _ string = (*new(client.Subscription)).Query
var _ string = (*new(client.Subscription)).From
var _ string = (*new(client.Subscription)).MentorNode
var _ bool = (*new(client.Subscription)).Pinned
var _ bool = (*new(client.Subscription)).Disabled
var _ bool = (*new(client.Subscription)).Deletes
var _ string = (*new(client.Subscription)).OrderBy
var _ time.Duration = (*new(client.Subscription)).VisibilityTimeout
var _ int = (*new(client.Subscription)).Retries
var _ time.Duration = (*new(client.Subscription)).RetryAfter
var _ time.Duration = (*new(client.Subscription)).RetryAfterMax
var _ bool = (*new(client.Subscription)).Delayed
var _ *client.Webhook = (*new(client.Subscription)).Webhook
var _ client.SubscriptionClosedError
var _ *client.ServerError = (*new(client.SubscriptionClosedError)).ServerError
var _ func(*client.SubscriptionClosedError) error = (*client.SubscriptionClosedError).Unwrap
var _ client.SubscriptionInUseError
var _ *client.ServerError = (*new(client.SubscriptionInUseError)).ServerError
var _ func(*client.SubscriptionInUseError) error = (*client.SubscriptionInUseError).Unwrap
var _ client.SubscriptionInvalidError
var _ *client.ServerError = (*new(client.SubscriptionInvalidError)).ServerError
var _ func(*client.SubscriptionInvalidError) error = (*client.SubscriptionInvalidError).Unwrap
var _ client.SubscriptionLag
var _ int64 = (*new(client.SubscriptionLag)).Documents
var _ bool = (*new(client.SubscriptionLag)).AtLeast
var _ float64 = (*new(client.SubscriptionLag)).Seconds
var _ client.SubscriptionMissingError
var _ *client.ServerError = (*new(client.SubscriptionMissingError)).ServerError
var _ func(*client.SubscriptionMissingError) error = (*client.SubscriptionMissingError).Unwrap
var _ client.SubscriptionState
var _ client.Subscription = (*new(client.SubscriptionState)).Subscription
var _ int64 = (*new(client.SubscriptionState)).ID
var _ string = (*new(client.SubscriptionState)).Position
var _ time.Time = (*new(client.SubscriptionState)).LastAcknowledged
var _ time.Time = (*new(client.SubscriptionState)).LastConnection
var _ client.SubscriptionStatus
var _ string = (*new(client.SubscriptionStatus)).Name
var _ string = (*new(client.SubscriptionStatus)).Owner
var _ string = (*new(client.SubscriptionStatus)).OwnerReason
var _ string = (*new(client.SubscriptionStatus)).State
var _ string = (*new(client.SubscriptionStatus)).Reason
var _ client.SubscriptionLag = (*new(client.SubscriptionStatus)).Lag
var _ int64 = (*new(client.SubscriptionStatus)).Delivered
var _ int64 = (*new(client.SubscriptionStatus)).InFlight
var _ int64 = (*new(client.SubscriptionStatus)).Retrying
var _ int64 = (*new(client.SubscriptionStatus)).DeadLetters
var _ []client.WorkerStatus = (*new(client.SubscriptionStatus)).Workers
var _ []client.DeliveryFailure = (*new(client.SubscriptionStatus)).Errors
var _ client.Subscriptions
var _ func(*client.Subscriptions, context.Context, client.Subscription) (name string, err error) = (*client.Subscriptions).Create
var _ func(*client.Subscriptions, context.Context, client.Subscription) error = (*client.Subscriptions).CreateOrUpdate
var _ func(*client.Subscriptions, context.Context, string, client.DeadLetterQuery) (page []client.DeadLetter, total int64, err error) = (*client.Subscriptions).DeadLetters
var _ func(*client.Subscriptions, context.Context, string) error = (*client.Subscriptions).Delete
var _ func(*client.Subscriptions, context.Context, string) error = (*client.Subscriptions).Disable
var _ func(*client.Subscriptions, context.Context, string, ...string) (int64, error) = (*client.Subscriptions).Discard
var _ func(*client.Subscriptions, context.Context, string) (int64, error) = (*client.Subscriptions).DiscardAll
var _ func(*client.Subscriptions, context.Context, string, string) error = (*client.Subscriptions).Drop
var _ func(*client.Subscriptions, context.Context, string) error = (*client.Subscriptions).Enable
var _ func(*client.Subscriptions, context.Context) ([]client.SubscriptionState, error) = (*client.Subscriptions).List
var _ func(*client.Subscriptions, context.Context, string, ...string) (int64, error) = (*client.Subscriptions).Retry
var _ func(*client.Subscriptions, context.Context, string) (int64, error) = (*client.Subscriptions).RetryAll
var _ func(*client.Subscriptions, context.Context, string) (client.SubscriptionState, error) = (*client.Subscriptions).State
var _ func(*client.Subscriptions, context.Context, string) (client.SubscriptionStatus, error) = (*client.Subscriptions).Status
var _ func(*client.Subscriptions, context.Context) ([]client.SubscriptionStatus, error) = (*client.Subscriptions).Statuses
var _ func(*client.Subscriptions, context.Context, client.Subscription) error = (*client.Subscriptions).Update
var _ client.Strategy = client.TakeOver
var _ = map[bool]int{false: 0, client.TakeOver == "TakeOver": 1} // twice the same key unless it has this value
var _ client.TimeSeries
var _ func(*client.TimeSeries, time.Time, ...float64) error = (*client.TimeSeries).Append
var _ func(*client.TimeSeries, ...client.Entry) error = (*client.TimeSeries).AppendEntries
var _ func(*client.TimeSeries, time.Time, time.Time) error = (*client.TimeSeries).Delete
var _ func(*client.TimeSeries, time.Time, ...float64) error = (*client.TimeSeries).Increment
var _ func(*client.TimeSeries, context.Context, time.Time, time.Time) iter.Seq2[client.Entry, error] = (*client.TimeSeries).Range
var _ client.ChangeType = client.TimeSeriesDelete
var _ = map[bool]int{false: 0, client.TimeSeriesDelete == "TimeSeriesDelete": 1} // twice the same key unless it has this value
var _ func(id string) client.Watch = client.TimeSeriesOf
var _ client.ChangeType = client.TimeSeriesPut
var _ = map[bool]int{false: 0, client.TimeSeriesPut == "TimeSeriesPut": 1} // twice the same key unless it has this value
var _ client.TimeoutError
var _ *client.ServerError = (*new(client.TimeoutError)).ServerError
var _ func(*client.TimeoutError) bool = (*client.TimeoutError).Timeout
var _ func(*client.TimeoutError) error = (*client.TimeoutError).Unwrap
var _ client.TraceFunc
var _ client.TraceRequest
var _ string = (*new(client.TraceRequest)).Method
var _ string = (*new(client.TraceRequest)).URL
var _ string = (*new(client.TraceRequest)).Query
var _ http.Header = (*new(client.TraceRequest)).Header
var _ client.TraceResult
var _ int = (*new(client.TraceResult)).Status
var _ error = (*new(client.TraceResult)).Err
var _ time.Duration = (*new(client.TraceResult)).Duration
var _ client.Trial[doc]
var _ []*client.Item[doc] = (*new(client.Trial[doc])).Items
var _ int64 = (*new(client.Trial[doc])).Scanned
var _ bool = (*new(client.Trial[doc])).Complete
var _ func(ctx context.Context, s *client.Store, def client.Subscription, limit int, ids ...string) (client.Trial[doc], error) = client.TrySubscription[doc]
var _ client.TypeError
var _ string = (*new(client.TypeError)).ID
var _ string = (*new(client.TypeError)).Have
var _ string = (*new(client.TypeError)).Want
var _ func(*client.TypeError) string = (*client.TypeError).Error
var _ client.UncertainError
var _ string = (*new(client.UncertainError)).URL
var _ error = (*new(client.UncertainError)).Err
var _ func(*client.UncertainError) string = (*client.UncertainError).Error
var _ func(*client.UncertainError) error = (*client.UncertainError).Unwrap
var _ client.PatchStatus = client.UnchangedByPatch
var _ = map[bool]int{false: 0, client.UnchangedByPatch == "NotModified": 1} // twice the same key unless it has this value
var _ client.UniqueError
var _ *client.ServerError = (*new(client.UniqueError)).ServerError
var _ string = (*new(client.UniqueError)).Constraint
var _ []string = (*new(client.UniqueError)).Fields
var _ string = (*new(client.UniqueError)).ID
var _ string = (*new(client.UniqueError)).OtherID
var _ func(*client.UniqueError) error = (*client.UniqueError).Unwrap
var _ client.UnsupportedError
var _ *client.ServerError = (*new(client.UnsupportedError)).ServerError
var _ func(*client.UnsupportedError) error = (*client.UnsupportedError).Unwrap
var _ func() client.ReadOption = client.Untracked
var _ client.UsageError
var _ string = (*new(client.UsageError)).What
var _ string = (*new(client.UsageError)).Want
var _ func(*client.UsageError) string = (*client.UsageError).Error
var _ client.Value[doc]
var _ string = (*new(client.Value[doc])).Key
var _ int64 = (*new(client.Value[doc])).Index
var _ doc = (*new(client.Value[doc])).Value
var _ func(ctx context.Context, s *client.Store, prefix string) iter.Seq2[client.Value[doc], error] = client.Values[doc]
var _ client.Vector
var _ func(*client.Vector) ([]byte, error) = (*client.Vector).MarshalJSON
var _ func(*client.Vector, []byte) error = (*client.Vector).UnmarshalJSON
var _ client.VectorOptions
var _ string = (*new(client.VectorOptions)).Source
var _ string = (*new(client.VectorOptions)).Destination
var _ int = (*new(client.VectorOptions)).Dimensions
var _ client.Version[doc]
var _ *doc = (*new(client.Version[doc])).Doc
var _ string = (*new(client.Version[doc])).ChangeVector
var _ bool = (*new(client.Version[doc])).Missing
var _ client.Strategy = client.WaitForFree
var _ = map[bool]int{false: 0, client.WaitForFree == "WaitForFree": 1} // twice the same key unless it has this value
var _ func(timeout time.Duration) client.QueryOption = client.WaitForNonStale
var _ func(dst *[]string) client.QueryOption = client.Warnings
var _ client.Watch
var _ client.ChangeType = client.Watching
var _ = map[bool]int{false: 0, client.Watching == "Watching": 1} // twice the same key unless it has this value
var _ client.Webhook
var _ string = (*new(client.Webhook)).URL
var _ string = (*new(client.Webhook)).SecretName
var _ string = (*new(client.Webhook)).PreviousSecretName
var _ int = (*new(client.Webhook)).MaxDocs
var _ time.Duration = (*new(client.Webhook)).Timeout
var _ client.WorkerOptions
var _ client.Strategy = (*new(client.WorkerOptions)).Strategy
var _ int = (*new(client.WorkerOptions)).MaxDocs
var _ string = (*new(client.WorkerOptions)).ID
var _ bool = (*new(client.WorkerOptions)).CloseWhenNoDocsLeft
var _ time.Duration = (*new(client.WorkerOptions)).GiveUpAfter
var _ func(node string) = (*new(client.WorkerOptions)).OnConnect
var _ func(items int) = (*new(client.WorkerOptions)).OnAcknowledge
var _ func(err error) = (*new(client.WorkerOptions)).OnRetry
var _ client.WorkerStatus
var _ string = (*new(client.WorkerStatus)).ID
var _ client.Strategy = (*new(client.WorkerStatus)).Strategy
var _ string = (*new(client.WorkerStatus)).Protocol
var _ string = (*new(client.WorkerStatus)).Address
var _ time.Time = (*new(client.WorkerStatus)).ConnectedAt
var _ int64 = (*new(client.WorkerStatus)).InFlight
var _ int64 = (*new(client.WorkerStatus)).Delivered
var _ bool = (*new(client.WorkerStatus)).Waiting

// Package github.com/rookerydb/rookery/client/mask
var _ error = mask.ErrInvalid
var _ mask.IDError
var _ int = (*new(mask.IDError)).Bytes
var _ func(*mask.IDError) string = (*mask.IDError).Error
var _ mask.Key
var _ uint32 = (*new(mask.Key)).Version
var _ []byte = (*new(mask.Key)).Secret
var _ mask.KeyError
var _ uint32 = (*new(mask.KeyError)).Version
var _ string = (*new(mask.KeyError)).Want
var _ func(*mask.KeyError) string = (*mask.KeyError).Error
var _ func(keys ...mask.Key) (*mask.Ring, error) = mask.NewRing
var _ func() []byte = mask.NewSecret
var _ mask.Ring
var _ func(*mask.Ring, string) (string, error) = (*mask.Ring).Mask
var _ func(*mask.Ring, string) (id string, version uint32, err error) = (*mask.Ring).Unmask
var _ int = mask.SecretBytes
var _ = map[bool]int{false: 0, mask.SecretBytes == 64: 1} // twice the same key unless it has this value

// Package github.com/rookerydb/rookery/client/rql
var _ func(conditions ...rql.Condition) rql.Condition = rql.And
var _ func(path string) rql.Expression = rql.Avg
var _ func(c rql.Condition, factor float64) rql.Condition = rql.Boost
var _ rql.Builder
var _ func(*rql.Builder, ...client.QueryOption) (rql string, all []client.QueryOption, err error) = (*rql.Builder).Arguments
var _ func(*rql.Builder) (rql string, parameters map[string]any, err error) = (*rql.Builder).Build
var _ func(*rql.Builder) rql.Builder = (*rql.Builder).Distinct
var _ func(*rql.Builder, ...string) rql.Builder = (*rql.Builder).GroupBy
var _ func(*rql.Builder, ...string) rql.Builder = (*rql.Builder).Include
var _ func(*rql.Builder, int) rql.Builder = (*rql.Builder).Limit
var _ func(*rql.Builder, int) rql.Builder = (*rql.Builder).Offset
var _ func(*rql.Builder, ...rql.Order) rql.Builder = (*rql.Builder).OrderBy
var _ func(*rql.Builder, ...rql.Column) rql.Builder = (*rql.Builder).Select
var _ func(*rql.Builder) string = (*rql.Builder).String
var _ func(*rql.Builder, ...rql.Condition) rql.Builder = (*rql.Builder).Where
var _ rql.Column
var _ rql.Condition
var _ func() rql.Expression = rql.Count
var _ func(path string, task string) rql.Expression = rql.Embedding
var _ func(c rql.Condition) rql.Condition = rql.Exact
var _ rql.Expression
var _ func(*rql.Expression, ...any) rql.Condition = (*rql.Expression).AllIn
var _ func(*rql.Expression, string) rql.Column = (*rql.Expression).As
var _ func(*rql.Expression, any, any) rql.Condition = (*rql.Expression).Between
var _ func(*rql.Expression) rql.Order = (*rql.Expression).Descending
var _ func(*rql.Expression, string) rql.Condition = (*rql.Expression).EndsWith
var _ func(*rql.Expression, any) rql.Condition = (*rql.Expression).Equal
var _ func(*rql.Expression) rql.Condition = (*rql.Expression).Exists
var _ func(*rql.Expression, any) rql.Condition = (*rql.Expression).Greater
var _ func(*rql.Expression, any) rql.Condition = (*rql.Expression).GreaterOrEqual
var _ func(*rql.Expression, ...any) rql.Condition = (*rql.Expression).In
var _ func(*rql.Expression, any) rql.Condition = (*rql.Expression).Less
var _ func(*rql.Expression, any) rql.Condition = (*rql.Expression).LessOrEqual
var _ func(*rql.Expression, string, rql.Nearest) rql.Condition = (*rql.Expression).NearDocument
var _ func(*rql.Expression, string, rql.Nearest) rql.Condition = (*rql.Expression).NearText
var _ func(*rql.Expression, client.Vector, rql.Nearest) rql.Condition = (*rql.Expression).NearVector
var _ func(*rql.Expression, any) rql.Condition = (*rql.Expression).NotEqual
var _ func(*rql.Expression, string) rql.Condition = (*rql.Expression).Search
var _ func(*rql.Expression, string) rql.Condition = (*rql.Expression).SearchAll
var _ func(*rql.Expression, string) rql.Condition = (*rql.Expression).StartsWith
var _ func(path string) rql.Expression = rql.Field
var _ func(collection string) rql.Builder = rql.From
var _ func() rql.Builder = rql.FromAll
var _ func(name string) rql.Builder = rql.FromIndex
var _ func() rql.Expression = rql.ID
var _ func() rql.Expression = rql.Key
var _ func(path string) rql.Expression = rql.Max
var _ func(path string) rql.Expression = rql.Min
var _ rql.Nearest
var _ int = (*new(rql.Nearest)).Count
var _ float64 = (*new(rql.Nearest)).MinimumSimilarity
var _ func(c rql.Condition) rql.Condition = rql.Not
var _ func(conditions ...rql.Condition) rql.Condition = rql.Or
var _ rql.Order
var _ func(names ...string) rql.Expression = rql.Property
var _ func(ctx context.Context, s *client.Session, b rql.Builder, options ...client.QueryOption) iter.Seq2[*doc, error] = rql.Query[doc]
var _ func() rql.Expression = rql.Score
var _ func(ctx context.Context, s *client.Session, b rql.Builder, options ...client.QueryOption) iter.Seq2[*doc, error] = rql.Stream[doc]
var _ func(path string) rql.Expression = rql.Sum

// Package github.com/rookerydb/rookery/rookerytest
var _ string = rookerytest.Database
var _ = map[bool]int{false: 0, rookerytest.Database == "test": 1} // twice the same key unless it has this value
var _ func(tb testing.TB) *client.Store = rookerytest.New
var _ func(tb testing.TB) *rookery.Node = rookerytest.Node
var _ func(tb testing.TB, node *rookery.Node, c client.Config) *client.Store = rookerytest.Open
var _ func(tb testing.TB, node *rookery.Node) string = rookerytest.URL
