package config

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// settings returns the table of all settings that this server knows. Start reading here. Parse
// processes the settings in the order of the table, so a setting's store and reject functions see
// only the values of earlier settings.
func settings() []Setting {
	return slices.Concat(serverSettings(), storageSettings(), memorySettings(), patchingSettings(), clusterSettings(),
		seedSettings(), browserSettings(),
		playgroundSettings(),
		observerSettings(), alertSettings(), consistencySettings(), querySettings(), vectorSearchSettings(),
		archivedBehaviorSettings(), cSharpSettings(), logSettings(), trafficWatchSettings(), exportSettings(),
		openTelemetrySettings(),
		encryptionSettings(), securitySettings(), certificateSettings(), apiKeySettings(), productionSettings(),
		auditSettings(), integritySettings(), backupSettings(), etlSettings(), licenseSettings(), acceptedSettings())
}

func serverSettings() []Setting {
	return []Setting{
		{
			Key: "ServerUrl", IfMisconfigured: Loud, Type: Endpoints, Default: "http://127.0.0.1:8080",
			Doc: "Addresses to listen on, separated by `;`. Those with `https` use TLS and authentication. " +
				"Port 0 takes a free port. `localhost` and the default listen on both 127.0.0.1 and ::1.",
			store: func(c *Config, v value) { c.ServerURLs = v.endpoints },
		},
		{
			Key: "ServerUrl.Tcp", IfMisconfigured: Loud, Type: Endpoints,
			Doc: "Address for connections of other nodes and of TCP subscription workers. Default: the host of " +
				"`ServerUrl` with a free port, which is kept as long as it stays free. A secured node " +
				"uses its https port. A plain number sets only the port.",
			store: func(c *Config, v value) { c.TCPURLs = v.endpoints },
		},
		{
			Key: "PublicServerUrl", IfMisconfigured: Loud, Type: Endpoints,
			Doc:   "The public HTTP address for clients and other nodes, if it differs from `ServerUrl`.",
			store: func(c *Config, v value) { c.PublicURL = firstURL(v.endpoints) },
		},
		{
			Key: "PublicServerUrl.Tcp", IfMisconfigured: Loud, Type: Endpoints,
			Doc:   "The public TCP address for other nodes and TCP subscription workers, if it differs from `ServerUrl.Tcp`.",
			store: func(c *Config, v value) { c.PublicTCPURL = firstURL(v.endpoints) },
		},
		{
			Key: "DataDir", IfMisconfigured: Local, Type: Text, Default: "rookery-data",
			Doc:   "Data directory. Contains `System/` and `Databases/<name>/`.",
			store: func(c *Config, v value) { c.DataDir = v.text },
		},
		{
			Key: "RunInMemory", IfMisconfigured: Local, Type: Bool, Default: "false",
			Doc:   "Keep all data in memory. It is lost when the process exits.",
			store: func(c *Config, v value) { c.RunInMemory = v.flag },
		},
		{
			Key: "Setup.Mode", IfMisconfigured: Loud, Type: Choice, Default: "None",
			Choices: []string{"None", "Initial", "LetsEncrypt", "Secured", "Unsecured"},
			Doc: "`Secured`, or `rookery serve --secure`, requires TLS, and makes `https://0.0.0.0:8080` the " +
				"default address. `LetsEncrypt` also orders a [public certificate](../operate/network.md#server-certificates), and agrees " +
				"to the authority's terms of service. `None`, `Initial` and " +
				"`Unsecured` all start the server directly.",
			store: func(c *Config, v value) { c.Security.TLSRequired = v.text == "Secured" },
		},
		{
			Key: "Setup.Url", IfMisconfigured: Local, Type: Endpoints,
			Doc: "Loopback http address at which a new server offers the [setup page](../start/setup.md) before it starts. " +
				"`rookery serve --setup` takes a free port. A server that the page has set up starts directly.",
			store: func(c *Config, v value) { c.SetupURLs = v.endpoints },
		},
		{
			Key: "Databases.MaxConcurrentLoads", IfMisconfigured: Local, Type: Int, Default: "8", Min: 1, Max: 1024,
			Doc:   "Maximum number of databases that load in parallel at startup.",
			store: func(c *Config, v value) { c.ConcurrentLoads = int(v.number) },
		},
		{
			Key: "Subscriptions.MaxNumberOfConcurrentConnections", IfMisconfigured: Local, Type: Int, Default: "1000", Min: 1, Max: math.MaxInt32,
			Doc:   "Maximum number of [subscription workers](../develop/subscriptions.md#workers) of one database on this node, including those that wait in line.",
			store: func(c *Config, v value) { c.WorkersMax = int(v.number) },
		},
		{
			Key: "Tombstones.CleanupIntervalInMin", IfMisconfigured: Local, Type: Int, Unit: Minutes, Default: "5", Min: 1, Max: 525_600,
			Doc:   "Interval of the tombstone cleanup. A tombstone is removed after at least one interval, once all indexes and other consumers of the change feed have processed it.",
			store: func(c *Config, v value) { c.TombstoneCleanupInterval = v.duration() },
		},
		{
			Key: "Replication.MaxHeldTombstones", IfMisconfigured: Silent, Type: Int, Default: "1000000", Min: 0, Max: math.MaxInt64,
			Doc: "Maximum number of tombstones that a replica keeps for another replica that is disconnected, " +
				"and for a subscription that delivers deletes. A replica that is away longer is compared with " +
				"the others when " +
				"it returns: it loses the documents that were deleted in the meantime and keeps its own changes.",
			store: func(c *Config, v value) { c.HeldTombstonesMax = v.number },
		},
		{
			Key: "Http.RequestBurst", IfMisconfigured: Local, Type: Int, Default: "1024", Min: 1, Max: 1_000_000,
			Doc: "Number of requests that may wait on an overloaded node before it refuses more with 429. " +
				"Higher values take more memory, and lengthen the wait and the recovery.",
			store: func(c *Config, v value) { c.RequestBurst = int(v.number) },
		},
		{
			Key: "Http.StalledClientTimeoutInSec", IfMisconfigured: Silent, Type: Int, Unit: Seconds, Default: "120", Min: 1, Max: 86_400,
			Doc: "Disconnect a client that accepts nothing of a response, or sends nothing of a request body, " +
				"for this long. Slow clients that make progress are not " +
				"affected, nor are bulk inserts, imports and the changes feed.",
			store: func(c *Config, v value) { c.StalledClientTimeout = v.duration() },
		},
		{
			Key: "Testing.ParentProcessId", IfMisconfigured: Local, Type: Int, Default: "0", Min: 0, Max: math.MaxInt32,
			Doc:   "Shut down when the process with this ID exits. 0 disables this.",
			store: func(c *Config, v value) { c.ParentProcessID = cmp.Or(int(v.number), c.ParentProcessID) },
		},
		{
			Key: "Embedded.ParentProcessId", IfMisconfigured: Local, Type: Int, Default: "0", Max: math.MaxInt32, lenient: true,
			Doc:   "The same as `Testing.ParentProcessId`.",
			store: func(c *Config, v value) { c.ParentProcessID = cmp.Or(int(v.number), c.ParentProcessID) },
		},
		{
			Key: "Http.UseResponseCompression", IfMisconfigured: Local, Type: Bool, Default: "true", lenient: true,
			Doc:   "Compress documents and query results of 32 KiB or more for clients that accept gzip or zstd.",
			store: func(c *Config, v value) { c.CompressesResponses = v.flag },
		},
	}
}

func storageSettings() []Setting {
	return []Setting{
		{
			Key: "Storage.CompressTxAboveSizeInKb", IfMisconfigured: Local, Type: Int, Unit: Kibibytes, Default: "4", Min: 1,
			Max: 1 << 20, PerDatabase: true,
			Doc:   "Transactions larger than this are compressed in the journal. Higher values use more disk space, lower values more CPU.",
			store: func(c *Config, v value) { c.Storage.CompressAboveBytes = int(v.scaled) },
		},
		{
			Key: "Storage.TimeToSyncAfterFlushInSec", IfMisconfigured: Local, Type: Int, Unit: Seconds, Default: "30", Min: 1,
			Max: 3600, PerDatabase: true,
			Doc:   "Maximum time between a flush to the data file and its sync. Higher values keep more journals and slow down recovery.",
			store: func(c *Config, v value) { c.Storage.SyncInterval = v.duration() },
		},
		{
			Key: "Storage.ForceUsing32BitsPager", IfMisconfigured: Local, Type: Bool, Default: "false",
			Doc:   "Read data files without memory mapping, as required on 32-bit systems. Saves address space, but is slower.",
			store: func(c *Config, v value) { c.Storage.NoMmap = v.flag },
		},
		{
			Key: "Storage.SlowIoInMs", IfMisconfigured: Local, Type: Int, Unit: Milliseconds, Default: "1000", Min: 1,
			Max: 3_600_000, PerDatabase: true,
			Doc:   "Disk writes and syncs that take longer are logged, counted and reported as a performance hint.",
			store: func(c *Config, v value) { c.Storage.SlowIOThreshold = v.duration() },
		},
		{
			Key: "Storage.MaxHeldBackInMb", IfMisconfigured: Local, Type: Int, Unit: Mebibytes, Default: "512", Min: 16,
			Max: 1 << 20, PerDatabase: true,
			Doc: "While a client reads a long response or an open snapshot, the journals of newer writes stay on " +
				"the disk. A reader that holds back more than this " +
				"is ended, and one that holds back 1/16 of it if the disk is full.",
			store: func(c *Config, v value) { c.Storage.RetainedBytesMax = v.scaled },
		},
		{
			Key: "Storage.Dangerous.IgnoreInvalidJournalErrors", IfMisconfigured: Local, Type: Bool, Default: "false",
			Doc:   "Open databases with damaged journals. Data after the damage is lost.",
			store: func(c *Config, v value) { c.Storage.IgnoreInvalidJournal = v.flag },
		},
	}
}

func clusterSettings() []Setting {
	unusedMillis := func(key, defaultValue, doc string) Setting {
		return Setting{Key: key, Type: Int, Unit: Milliseconds, Default: defaultValue, Min: 1, Max: 3_600_000, Doc: doc, Effect: NotNeeded}
	}
	return []Setting{
		{
			Key: "Cluster.ElectionTimeoutInMs", IfMisconfigured: Silent, Type: Int, Unit: Milliseconds, Default: "300", Min: 10,
			Max: 600_000, mustMatchOnJoin: true,
			Doc:   "How long a node waits for the leader before it starts an election. A node with another value cannot join. Use 3000 to 5000 across regions.",
			store: func(c *Config, v value) { c.Cluster.ElectionTimeout = v.duration() },
		},
		{
			Key: "Cluster.Join", IfMisconfigured: Loud, Type: Endpoints,
			Doc: "URL of any node of a cluster that this node joins. It must have no databases yet. Ignored " +
				"once it is in a cluster with other nodes. `rookery serve --join URL` sets it.",
			store: func(c *Config, v value) { c.Cluster.JoinURL = firstURL(v.endpoints) },
		},
		{
			Key: "Cluster.Token", IfMisconfigured: Loud, Type: Secret,
			Doc: "Join token of the secured cluster at `Cluster.Join`. Ignored once the node is a member. " +
				"`rookery serve --token TOKEN` sets it, and `--token -` reads it from standard input.",
			store: func(c *Config, v value) { c.Cluster.JoinToken = v.text },
		},
		{
			Key: "Cluster.OperationTimeoutInSec", IfMisconfigured: Silent, Type: Int, Unit: Seconds, Default: "15", Min: 1, Max: 3600,
			Doc:   "Timeout for cluster commands.",
			store: func(c *Config, v value) { c.Cluster.OperationTimeout = v.duration() },
		},
		{
			Key: "Cluster.MaxSizeOfSingleRaftCommandInMb", IfMisconfigured: Silent, Type: Int, Unit: Mebibytes, Default: "128", Min: 1, Max: 256,
			Doc:   "Maximum size of a cluster command.",
			store: func(c *Config, v value) { c.Cluster.CommandBytesMax = int(v.scaled) },
		},
		unusedMillis("Cluster.OnErrorDelayTimeInMs", "5000", "Delay before reconnecting to a failed node."),
		unusedMillis("Cluster.TcpTimeoutInMs", "15000", "Idle timeout for connections between nodes."),
		{
			Key: "Cluster.CompareExchangeExpiredDeleteFrequencyInSec", IfMisconfigured: Silent, Type: Int, Unit: Seconds,
			Default: "60", Min: 0, Max: 31_536_000,
			Doc:   "How often expired compare-exchange values are removed; 0 never removes them.",
			store: func(c *Config, v value) { c.Cluster.ValueExpirationInterval = v.duration() },
		},
		{
			Key: "Cluster.CompareExchangeTombstonesCleanupIntervalInMin", Type: Int, Unit: Minutes, Default: "10", Min: 1, Max: 525_600,
			Doc: "How often compare-exchange tombstones are removed.", Effect: NotNeeded,
		},
		{
			Key: "Cluster.TcpReceiveBufferSizeInBytes", Type: Int, Unit: Bytes, Default: "32768", Min: 1024, Max: 1 << 30,
			Doc: "Receive buffer of connections between nodes.", Effect: NotNeeded,
		},
		{
			Key: "Cluster.TcpSendBufferSizeInBytes", Type: Int, Unit: Bytes, Default: "32768", Min: 1024, Max: 1 << 30,
			Doc: "Send buffer of connections between nodes.", Effect: NotNeeded,
		},
		{
			Key: "Cluster.LogHistoryMaxEntries", Type: Int, Default: "2048", Min: 0, Max: math.MaxInt32,
			Doc: "Number of applied commands to keep for diagnostics.", Effect: NotImplemented,
		},
		{
			Key: "Cluster.DisableAtomicDocumentWrites", Type: Bool, Default: "false",
			Doc: "Cluster-wide transactions without atomic guards.", Effect: NotImplemented,
		},
		{
			Key: "Cluster.MaximalAllowedClusterVersion", IfMisconfigured: Silent, Type: Int, Min: 1, Max: math.MaxInt32, lenient: true,
			Doc: "Highest [cluster version](../operate/upgrading.md#cluster-version) that this node agrees to switch to. " +
				"Set it to keep a downgrade possible. Default: no limit.",
			store: func(c *Config, v value) { c.Cluster.VersionMax = int(v.number) },
		},
	}
}

func logSettings() []Setting {
	return []Setting{
		{
			Key: "Logs.Mode", IfMisconfigured: Local, Type: Choice, Default: "Operations", Choices: []string{"None", "Operations", "Information"},
			Doc:   "Log level: none, operational messages, or everything.",
			store: func(c *Config, v value) { c.Logs.Mode = LogMode(v.text) },
		},
		{
			Key: "Logs.Format", IfMisconfigured: Local, Type: Choice, Default: "text", Choices: []string{"text", "json"},
			Doc:   "Format of the lines that the server writes to standard error and standard output.",
			store: func(c *Config, v value) { c.Logs.JSON = v.text == "json" },
		},
		{
			Key: "Logs.Path", Type: Text,
			Doc: "Directory for log files. Default: log to standard error.", Effect: NotImplemented,
		},
		{Key: "Logs.UseUtcTime", Type: Bool, Default: "true", Doc: "Use UTC for log timestamps.", Effect: NotNeeded},
		{
			Key: "Logs.RetentionTimeInHrs", Type: Int, Unit: Hours, Default: "72", Min: 24, Max: math.MaxInt32,
			Doc: "Maximum age of log files.", Effect: NotImplemented,
		},
		{
			Key: "Logs.RetentionSizeInMb", Type: Int, Unit: Mebibytes, Min: 256, Max: math.MaxInt32,
			Doc: "Maximum total size of log files.", Effect: NotImplemented,
		},
		{
			Key: "Logs.MaxFileSizeInMb", Type: Int, Unit: Mebibytes, Default: "128", Min: 16, Max: math.MaxInt32,
			Doc: "Maximum size of a single log file.", Effect: NotImplemented,
		},
		{Key: "Logs.Compress", Type: Bool, Default: "false", Doc: "Compress completed log files.", Effect: NotImplemented},
	}
}

func firstURL(list []Endpoint) string {
	if len(list) == 0 {
		return ""
	}
	return list[0].String()
}

// Storage holds the settings that apply to every storage environment. See storageSettings for their
// meanings. Each has a default, so the numbers are never zero.
type Storage struct {
	CompressAboveBytes   int
	SyncInterval         time.Duration
	SlowIOThreshold      time.Duration
	NoMmap               bool
	IgnoreInvalidJournal bool
	RetainedBytesMax     int64
}

// Cluster holds the settings for consensus between nodes.
type Cluster struct {
	JoinURL          string   // URL of a node of the cluster to join; empty if none
	JoinToken        string   // join token for a secured cluster
	Seeds            []string // distinct https URLs, in lower case and with a port
	SecretFile       string   // set if and only if there are seeds
	ElectionTimeout  time.Duration
	OperationTimeout time.Duration // timeout of one cluster command
	CommandBytesMax  int
	VersionMax       int // highest cluster version that this node agrees to; 0 means no limit
	// ValueExpirationInterval is the time between scans for expired compare-exchange values; 0
	// disables them.
	ValueExpirationInterval time.Duration
	Observer                Observer
}

// LogMode is the verbosity of the log.
type LogMode string

// The modes.
const (
	LogNone        LogMode = "None"
	LogOperations  LogMode = "Operations"
	LogInformation LogMode = "Information"
)

// String returns the mode as a value of Logs.Mode.
func (m LogMode) String() string { return string(m) }

// Logs holds the logging settings.
type Logs struct {
	Mode LogMode
	JSON bool
}
