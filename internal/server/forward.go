package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/observer"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/server/eventlog"
	"github.com/rookerydb/rookery/internal/server/membership"
	"github.com/rookerydb/rookery/internal/server/monitor"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/samples"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/backup/definition"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
	"github.com/rookerydb/rookery/internal/tasks/backup/schedule"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/queuesink"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
	repldef "github.com/rookerydb/rookery/internal/tasks/replication/definition"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// This file keeps the callers of the server compiling until they use its services directly.

type DocumentsRequest = backups.DocumentsRequest
type DocumentsPoint = backups.DocumentsPoint
type DocumentsResult = backups.DocumentsResult

func (s *Server) PreviewDocuments(ctx context.Context, q DocumentsRequest, show func(backup, current *database.DB, at DocumentsPoint) error) error {
	return s.BackupService().PreviewDocuments(ctx, q, show)
}
func (s *Server) StartDocumentsRestore(ctx context.Context, q DocumentsRequest) (operation.ID, error) {
	return s.BackupService().StartDocumentsRestore(ctx, q)
}

type DatabaseMemory = monitor.DatabaseMemory

func (s *Server) MemoryStatus() memory.Status      { return s.Monitor().MemoryStatus() }
func (s *Server) MemoryLimit() memory.Limit        { return s.Monitor().MemoryLimit() }
func (s *Server) InstalledMemory() int64           { return s.Monitor().InstalledMemory() }
func (s *Server) MemoryProfile() memory.Profile    { return s.Monitor().MemoryProfile() }
func (s *Server) MemoryReport() memory.Report      { return s.Monitor().MemoryReport() }
func (s *Server) DatabaseMemory() []DatabaseMemory { return s.Monitor().DatabaseMemory() }
func (s *Server) FinishUpgrade(ctx context.Context, requestID string) (cluster.Upgrade, error) {
	return s.Membership().FinishUpgrade(ctx, requestID)
}
func (s *Server) ViewRestoring(name string, fn func(*database.DB) error) (err error) {
	return s.BackupService().ViewRestoring(name, fn)
}

type BackupRef = taskconfig.Ref
type BackupChange = backups.ChangeOptions
type ChangedBackup = taskconfig.Result
type PrivilegeError = taskconfig.PrivilegeError

func (s *Server) PutBackup(ctx context.Context, database string, task definition.Task, by BackupChange) (ChangedBackup, error) {
	return s.BackupService().Put(ctx, database, task, by)
}
func (s *Server) SwitchBackup(ctx context.Context, database string, ref BackupRef, disable bool, by BackupChange) (ChangedBackup, error) {
	return s.BackupService().SetDisabled(ctx, database, ref, disable, by)
}
func (s *Server) DeleteBackup(ctx context.Context, database string, ref BackupRef, by BackupChange) (ChangedBackup, error) {
	return s.BackupService().Delete(ctx, database, ref, by)
}
func (s *Server) ServerWideBackups(ctx context.Context, ref BackupRef) []state.ServerWideBackup {
	return s.BackupService().ListServerWide(ctx, ref)
}
func (s *Server) PutServerWideBackup(ctx context.Context, task definition.Task, by BackupChange) (ChangedBackup, error) {
	return s.BackupService().PutServerWide(ctx, task, by)
}
func (s *Server) SwitchServerWideBackup(ctx context.Context, name string, disable bool, by BackupChange) (ChangedBackup, error) {
	return s.BackupService().SetServerWideDisabled(ctx, name, disable, by)
}
func (s *Server) DeleteServerWideBackup(ctx context.Context, name string, by BackupChange) (ChangedBackup, error) {
	return s.BackupService().DeleteServerWide(ctx, name, by)
}

type MaintenanceError = membership.MaintenanceError

func (s *Server) Drain(ctx context.Context, requestID, tag string, moveReplicas bool) error {
	return s.Membership().Drain(ctx, requestID, tag, moveReplicas)
}
func (s *Server) Resume(ctx context.Context, requestID, tag string) error {
	return s.Membership().Resume(ctx, requestID, tag)
}

type Guards = clustertx.Guards

func (s *Server) Guards(name string, ids []string) (Guards, error) {
	return s.ClusterTx().Guards(name, ids)
}
func WithShownTasks(d *state.Database) *state.Database { return WithRedactedTasks(d) }
func ShownConnections(d *state.Database, connectionType string) map[string]json.RawMessage {
	return ongoing.RedactedConnections(d, connectionType)
}

type BackupTrial = backups.TestResult
type TimesTrial = backups.ScheduleTestResult
type TargetTrial = backups.TargetTestResult

func (s *Server) TryBackup(ctx context.Context, database string, task definition.Task, byOperator bool) (trial BackupTrial, err error) {
	return s.BackupService().Test(ctx, database, task, byOperator)
}
func (s *Server) PutConnectionString(ctx context.Context, requestID, database string, c connection.String, byOperator bool) (cluster.Result, error) {
	return s.Ongoing().PutConnectionString(ctx, requestID, database, c, byOperator)
}
func (s *Server) DeleteConnectionString(ctx context.Context, requestID, database string, name state.ConnectionName) (cluster.Result, error) {
	return s.Ongoing().DeleteConnectionString(ctx, requestID, database, name)
}

type OngoingChange = ongoing.Change
type OngoingRef = taskconfig.Ref
type ChangedOngoing = taskconfig.Result

func (s *Server) FindOngoingTask(ctx context.Context, database string, ref OngoingRef) (*state.Database, state.OngoingTask, error) {
	return s.Ongoing().Find(ctx, database, ref)
}
func (s *Server) PutOngoingTask(ctx context.Context, database string, c OngoingChange) (ChangedOngoing, error) {
	return s.Ongoing().Put(ctx, database, c)
}
func (s *Server) CheckOngoingTask(d *state.Database, c OngoingChange) error {
	return s.Ongoing().Check(d, c)
}
func (s *Server) SwitchOngoingTask(ctx context.Context, requestID, database string, ref OngoingRef, disable bool) (ChangedOngoing, error) {
	return s.Ongoing().SetDisabled(ctx, requestID, database, ref, disable)
}
func (s *Server) DeleteOngoingTask(ctx context.Context, requestID, database string, ref OngoingRef) (ChangedOngoing, error) {
	return s.Ongoing().Delete(ctx, requestID, database, ref)
}
func (s *Server) TryQueueSink(ctx context.Context, database string, o queuesink.Options, script string, m consume.Message) (queuesink.Trial, error) {
	return s.Ongoing().TestQueueSink(ctx, database, o, script, m)
}

type SubscriptionRef = subscriptions.SubscriptionRef
type SubscriptionChange = subscriptions.Change
type ChangedSubscription = subscriptions.Result
type InvalidSubscriptionError = subscriptions.InvalidError

func (s *Server) CreateSubscription(ctx context.Context, requestID, dbName string, c SubscriptionChange) (ChangedSubscription, error) {
	return s.SubscriptionService().Create(ctx, requestID, dbName, c)
}
func (s *Server) UpdateSubscription(ctx context.Context, requestID, dbName string, c SubscriptionChange, createNew bool) (ChangedSubscription, error) {
	return s.SubscriptionService().Update(ctx, requestID, dbName, c, createNew)
}
func (s *Server) DeleteSubscription(ctx context.Context, requestID, dbName string, ref SubscriptionRef, check func(state.Subscription) error) (ChangedSubscription, error) {
	return s.SubscriptionService().Delete(ctx, requestID, dbName, ref, check)
}
func CheckSubscription(db *database.DB, def state.Subscription) error {
	return subscriptions.Check(db, def)
}
func HasWritesOf(db *database.DB, text string) bool { return subscriptions.HasWritesOf(db, text) }

type ConnectionTest = ongoing.ConnectionTest

func (s *Server) Connection(d *state.Database, name state.ConnectionName) (connection.String, error) {
	return s.Ongoing().Connection(d, name)
}
func (s *Server) TestConnection(ctx context.Context, database string, test ConnectionTest) (load.Report, error) {
	return s.Ongoing().TestConnection(ctx, database, test)
}
func (s *Server) ObserverOptions() observer.Options { return s.Membership().ObserverOptions() }
func (s *Server) IsSuspect(n NodeOverview) bool     { return s.Monitor().IsSuspect(n) }

type Removal = membership.Removal
type DrainError = membership.DrainError

func (s *Server) RemoveNode(ctx context.Context, removal Removal) (result cluster.MemberResult, warnings []string, err error) {
	return s.Membership().RemoveNode(ctx, removal)
}

type Applicant = ongoing.InboundPeer
type Admission = ongoing.Admission

func (s *Server) Admit(ctx context.Context, a Applicant) (*Admission, error) {
	return s.Ongoing().Admit(ctx, a)
}

type LogBehindError = clustertx.LogBehindError

func (s *Server) Transact(ctx context.Context, requestID string, cmd values.Transaction, seen []string) (cluster.Result, *database.DB, error) {
	return s.ClusterTx().Transact(ctx, requestID, cmd, seen)
}
func (s *Server) DatabaseAt(ctx context.Context, name string, index uint64) (*database.DB, error) {
	return s.ClusterTx().DatabaseAt(ctx, name, index)
}
func (s *Server) SettleTransactions(ctx context.Context) { s.ClusterTx().ApplyPending(ctx) }

type OngoingDetails = ongoing.Details
type OngoingStatus = ongoing.Status

func (s *Server) OngoingStatus(now *state.State, d *state.Database, def state.OngoingTask) OngoingStatus {
	return s.Ongoing().Status(now, d, def)
}
func (s *Server) DescribeOngoing(d *state.Database, def state.OngoingTask, status job.TaskStatus) OngoingStatus {
	return s.Ongoing().Describe(d, def, status)
}
func (s *Server) AddOngoingMembers(d *state.Database, t OngoingStatus, members map[string]any) {
	s.Ongoing().AddProperties(d, t, members)
}
func (s *Server) PutETL(ctx context.Context, requestID, database string, id uint64, text []byte) (ChangedOngoing, error) {
	return s.Ongoing().PutETL(ctx, requestID, database, id, text)
}
func (s *Server) ResetETL(ctx context.Context, requestID, database, name, transform, from string) (cluster.Result, error) {
	return s.Ongoing().ResetETL(ctx, requestID, database, name, transform, from)
}
func (s *Server) FindETL(ctx context.Context, database, name string) (state.OngoingTask, error) {
	return s.Ongoing().FindETL(ctx, database, name)
}
func (s *Server) ETLTask(ctx context.Context, database, name string, text []byte) (*etl.Runner, etl.Task, error) {
	return s.Ongoing().ETLTask(ctx, database, name, text)
}

type Subscription = subscriptions.Subscription

func (s *Server) Subscriptions(ctx context.Context, name string) (*subscription.Hub, error) {
	return s.SubscriptionService().Hub(ctx, name)
}
func (s *Server) FindSubscriptions(ctx context.Context, database string, ref SubscriptionRef) ([]Subscription, error) {
	return s.SubscriptionService().Find(ctx, database, ref)
}

type RestoreRequest = backups.RestoreRequest
type RestoreProgress = backups.RestoreProgress
type RestoreResult = backups.RestoreResult

func (s *Server) OpenBackup(ctx context.Context, source restore.Source) (*restore.Backup, error) {
	return s.BackupService().Open(ctx, source)
}
func (s *Server) StartRestore(ctx context.Context, request RestoreRequest) (operation.ID, error) {
	return s.BackupService().StartRestore(ctx, request)
}

type ProcessorTimes = monitor.CPUTimes

func (s *Server) ProcessorTimes() (t ProcessorTimes, ok bool) { return s.Monitor().CPUTimes() }

type LiveSubscription = subscriptions.LiveStatus
type OwnerUnreachedError = subscriptions.OwnerUnreachableError

func (s *Server) SubscriptionStatus(ctx context.Context, database string, ref SubscriptionRef) ([]LiveSubscription, error) {
	return s.SubscriptionService().Status(ctx, database, ref)
}
func (s *Server) DropWorkers(ctx context.Context, database string, ref SubscriptionRef, workerID string) error {
	return s.SubscriptionService().DropWorkers(ctx, database, ref, workerID)
}

type Backups = backups.Status
type BackupTask = backups.Task

func (s *Server) SavedBackups(now *state.State, d *state.Database) Backups {
	return s.BackupService().SavedStatus(now, d)
}
func (s *Server) Backups(ctx context.Context, database string) (Backups, error) {
	return s.BackupService().Status(ctx, database)
}
func (s *Server) LastProvenBackup(d *state.Database) time.Time {
	return s.BackupService().LastProven(d)
}

type Moment = monitor.ProcessSample

func (s *Server) Moments() []Moment                { return s.Monitor().ProcessSamples() }
func (s *Server) ExpireValues(ctx context.Context) { s.ClusterTx().ExpireValues(ctx) }
func (s *Server) ReplaceNode(ctx context.Context, removal Removal, nodeURL string) (result cluster.MemberResult, warnings []string, err error) {
	return s.Membership().ReplaceNode(ctx, removal, nodeURL)
}

type DecidedView = clustertx.Snapshot
type IncompleteReplicaError = clustertx.IncompleteReplicaError

func (s *Server) ViewDecided(ctx context.Context, name string, ids []string, holding *database.Holding, read func(DecidedView) error) error {
	return s.ClusterTx().View(ctx, name, ids, holding, read)
}
func HubJSON(d *state.Database, def state.OngoingTask) []byte { return ongoing.HubJSON(d, def) }

type Activity = monitor.Activity
type Delivery = subscriptions.Delivery

func (s *Server) ActivityHistory(database string) []samples.Sample[Activity] {
	return s.Monitor().ActivityHistory(database)
}
func (s *Server) DeliveryHistory(ctx context.Context, database string, ref SubscriptionRef) (list []samples.Sample[Delivery], owner string, err error) {
	return s.SubscriptionService().DeliveryHistory(ctx, database, ref)
}

type NodeInfo = membership.NodeInfo
type AddressError = membership.AddressError
type DatabaseElsewhereError = replica.ElsewhereError

func (s *Server) TellAddress(url, address string) { s.Membership().PublishAddress(url, address) }
func (s *Server) AddNode(ctx context.Context, requestID, nodeURL, tag string, watcher bool) (cluster.MemberResult, error) {
	return s.Membership().AddNode(ctx, requestID, nodeURL, tag, watcher)
}
func (s *Server) ServeJoins(l net.Listener) { s.Membership().ServeJoins(l) }
func (s *Server) MoveNode(ctx context.Context, requestID, tag, nodeURL string) (cluster.MemberResult, error) {
	return s.Membership().MoveNode(ctx, requestID, tag, nodeURL)
}
func (s *Server) Meet(ctx context.Context, nodeURL string) (isBehind bool, err error) {
	return s.Membership().Discover(ctx, nodeURL)
}
func (s *Server) ChangeMembers(ctx context.Context, change cluster.MemberChange) (cluster.MemberResult, error) {
	return s.Membership().ChangeMembers(ctx, change)
}
func (s *Server) Reelect(ctx context.Context) error { return s.Membership().Reelect(ctx) }
func TLSAddressOf(nodeURL string) (string, error)   { return membership.TLSAddressOf(nodeURL) }
func (s *Server) HandOver(ctx context.Context)      { s.Membership().TransferLeadership(ctx) }
func (s *Server) ReadValues(ctx context.Context, name string, read func(*values.View) error) error {
	return s.ClusterTx().ReadValues(ctx, name, read)
}
func (s *Server) BackUpOnce(ctx context.Context, database string, def definition.Definition, byOperator bool, id operation.ID) (operation.ID, error) {
	return s.BackupService().StartOnce(ctx, database, def, byOperator, id)
}
func ParseOngoing(kind string, text []byte) (OngoingChange, error) { return ongoing.Parse(kind, text) }
func OngoingJSON(d *state.Database, t state.OngoingTask) json.RawMessage {
	return ongoing.TaskJSON(d, t)
}
func EtlKind(d *state.Database, text []byte) (string, error) { return ongoing.ETLKind(d, text) }
func (s *Server) OngoingAsStored(d *state.Database, c OngoingChange) json.RawMessage {
	return s.Ongoing().StoredJSON(d, c)
}
func ShownConnection(d *state.Database, stored state.ConnectionString) connection.String {
	return ongoing.RedactedConnection(d, stored)
}

type DatabaseDisabledError = replica.DisabledError
type DatabaseLoadError = replica.LoadError
type StaleDocumentError = clustertx.StaleDocumentError
type TransactionWaitsError = clustertx.PendingError
type DatabaseCompactingError = replica.CompactingError
type ClosedError = replica.ServerClosedError
type LastMemberError = membership.LastMemberError

func (s *Server) OtherMembers(ctx context.Context, name string) (int, error) {
	return s.Membership().OtherMembers(ctx, name)
}
func (s *Server) AwaitMembers(ctx context.Context, name string, at changevector.Entry, n int) (have int, err error) {
	return s.Membership().AwaitMembers(ctx, name, at, n)
}
func DirName(name string) string { return replica.DirName(name) }
func (s *Server) StartBackup(ctx context.Context, database string, ref BackupRef, kind schedule.Kind) (owner string, id operation.ID, err error) {
	return s.BackupService().Start(ctx, database, ref, kind)
}
func (s *Server) DelayBackup(ctx context.Context, database string, id uint64, by time.Duration) error {
	return s.BackupService().Delay(ctx, database, id, by)
}
func (s *Server) BackupOperation(ctx context.Context, database string, id operation.ID, cancels bool) (operation.Status, error) {
	return s.BackupService().Operation(ctx, database, id, cancels)
}

type DrainProgress = membership.DrainProgress
type DrainedDatabase = membership.DrainedDatabase

func (s *Server) DrainProgress(ctx context.Context, tag string) (DrainProgress, error) {
	return s.Membership().DrainProgress(ctx, tag)
}

type DiskHangsError = monitor.DiskStalledError

func (s *Server) DiskHangs() bool    { return s.Monitor().DiskStalled() }
func (s *Server) DiskProblem() error { return s.Monitor().DiskProblem() }
func (s *Server) MoveDatabase(ctx context.Context, requestID, name string, nodes []string) (index uint64, err error) {
	return s.Membership().MoveDatabase(ctx, requestID, name, nodes)
}

type ETLStatus = ongoing.ETLStatus

func (s *Server) ETLStatuses(ctx context.Context, database, name string) (list []ETLStatus, err error) {
	return s.Ongoing().ETLStatuses(ctx, database, name)
}

type Event = eventlog.Event

func EventKinds() []eventlog.Kind                                    { return eventlog.Kinds() }
func (s *Server) Events(q eventlog.Query) ([]Event, eventlog.Status) { return s.Monitor().Events(q) }
func (s *Server) NoteFailedJoin(seed string, why error)              { s.Membership().RecordFailedJoin(seed, why) }

type WorkerPort = subscriptions.WorkerPort

func (s *Server) OwnWorkerPort(local net.Addr) WorkerPort {
	return s.SubscriptionService().OwnWorkerPort(local)
}
func (s *Server) WorkerCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	return s.SubscriptionService().WorkerCertificate(hello)
}
func (s *Server) WorkerPortOf(ctx context.Context, tag string, local net.Addr) WorkerPort {
	return s.SubscriptionService().WorkerPortOf(ctx, tag, local)
}
func (s *Server) SubscriptionOwner(ctx context.Context, database, name string) (string, error) {
	return s.SubscriptionService().Owner(ctx, database, name)
}
func (s *Server) ServerWideReplications(ctx context.Context, name string) []state.ServerWideReplication {
	return s.Ongoing().ListServerWide(ctx, name)
}
func ShownServerWideReplication(r state.ServerWideReplication) json.RawMessage {
	return ongoing.RedactedServerWideReplication(r)
}
func (s *Server) PutServerWideReplication(ctx context.Context, requestID string, text []byte) (ChangedOngoing, error) {
	return s.Ongoing().PutServerWide(ctx, requestID, text)
}
func (s *Server) SwitchServerWideReplication(ctx context.Context, requestID, name string, disable bool) (ChangedOngoing, error) {
	return s.Ongoing().SetServerWideDisabled(ctx, requestID, name, disable)
}
func (s *Server) DeleteServerWideReplication(ctx context.Context, requestID, name string) (ChangedOngoing, error) {
	return s.Ongoing().DeleteServerWide(ctx, requestID, name)
}

type ClusterOverview = monitor.ClusterOverview
type NodeOverview = monitor.NodeOverview

func (s *Server) ClusterOverview() ClusterOverview { return s.Monitor().ClusterOverview() }

type ConnectedSink = ongoing.ConnectedSink

func (s *Server) HubAccesses(ctx context.Context, database, hub string) ([]security.HubAccess, error) {
	return s.Ongoing().HubAccesses(ctx, database, hub)
}
func (s *Server) PutHubAccess(ctx context.Context, requestID, database, hub, name string, c *x509.Certificate, paths repldef.Paths) error {
	return s.Ongoing().PutHubAccess(ctx, requestID, database, hub, name, c, paths)
}
func (s *Server) DeleteHubAccess(ctx context.Context, requestID, database, hub, thumbprint string) error {
	return s.Ongoing().DeleteHubAccess(ctx, requestID, database, hub, thumbprint)
}
func (s *Server) NewSinkCertificate(name string, lifetime time.Duration) (*cert.Pair, error) {
	return s.Ongoing().NewSinkCertificate(name, lifetime)
}
func (s *Server) ConnectedSinks(ctx context.Context, d *state.Database, hub state.OngoingTask) []ConnectedSink {
	return s.Ongoing().ConnectedSinks(ctx, d, hub)
}
func ShownBackup(d *state.Database, b state.Backup) definition.Task {
	return backups.RedactedBackup(d, b)
}
func ShownServerWideBackup(b state.ServerWideBackup) definition.Task {
	return backups.RedactedServerWideBackup(b)
}

const Info = eventlog.Info
const Good = eventlog.Good
const Warning = eventlog.Warning
const NodeEvent = eventlog.NodeEvent
const ElectionEvent = eventlog.ElectionEvent
const MembershipEvent = eventlog.MembershipEvent
const RefusalEvent = eventlog.RefusalEvent
const ObserverEvent = eventlog.ObserverEvent
const ReplicaEvent = eventlog.ReplicaEvent
const TaskEvent = eventlog.TaskEvent
const SettingsEvent = eventlog.SettingsEvent
const VersionEvent = eventlog.VersionEvent
const OngoingRunning = ongoing.Running
const OngoingIdle = ongoing.Idle
const OngoingRetrying = ongoing.Retrying
const OngoingPaused = ongoing.Paused
const SinkCertificateMember = ongoing.SinkCertificateProperty
