package config

import (
	"math"
	"time"
)

// Observer holds the intervals, timeouts and limits of the cluster observer. See observerSettings
// for their meanings.
type Observer struct {
	CatchUpCheckInterval, DecisionInterval time.Duration
	SuspectAfter, Stabilization            time.Duration
	RotateAfter, RehabAfter, ReplaceAfter  time.Duration
	DistanceMax                            int64
	HardDelete                             bool
}

func observerSettings() []Setting {
	millisSetting := func(key, defaultValue, doc string, field func(*Observer) *time.Duration) Setting {
		return Setting{
			Key: key, IfMisconfigured: Silent, Type: Int, Unit: Milliseconds, Default: defaultValue, Min: 1, Max: 3_600_000, Doc: doc,
			store: func(c *Config, v value) { *field(&c.Cluster.Observer) = v.duration() },
		}
	}
	secondsSetting := func(key, defaultValue, doc string, field func(*Observer) *time.Duration) Setting {
		s := millisSetting(key, defaultValue, doc, field)
		s.Unit, s.Min, s.Max = Seconds, 0, 86_400*365
		return s
	}
	return []Setting{
		millisSetting("Cluster.WorkerSamplePeriodInMs", "250", "How often a promotable or a rehab checks whether it has caught up.",
			func(o *Observer) *time.Duration { return &o.CatchUpCheckInterval }),
		millisSetting("Cluster.SupervisorSamplePeriodInMs", "500", "How often the observer checks the database groups while none is changing.",
			func(o *Observer) *time.Duration { return &o.DecisionInterval }),
		millisSetting("Cluster.ReceiveFromWorkerTimeoutInMs", "5000",
			"Age at which the observer ignores a node's last report, and the node is suspect. Values below 3000 "+
				"count as 3000.",
			func(o *Observer) *time.Duration { return &o.SuspectAfter }),
		secondsSetting("Cluster.StatsStabilizationTimeInSec", "5",
			"How long a node that was away must respond until it is back, and how long a new leader waits before "+
				"it demotes or replaces a replica.",
			func(o *Observer) *time.Duration { return &o.Stabilization }),
		secondsSetting("Cluster.TimeBeforeRotatingPreferredNodeInSec", "5", "Downtime after which the preferred member moves to the end of the list.",
			func(o *Observer) *time.Duration { return &o.RotateAfter }),
		secondsSetting("Cluster.TimeBeforeMovingToRehabInSec", "60", "Downtime after which a member moves to rehab.",
			func(o *Observer) *time.Duration { return &o.RehabAfter }),
		secondsSetting("Cluster.TimeBeforeAddingReplicaInSec", "900",
			"Downtime after which another node takes over a replica, if the database has dynamic node distribution.",
			func(o *Observer) *time.Duration { return &o.ReplaceAfter }),
		{
			Key: "Cluster.MaxChangeVectorDistance", IfMisconfigured: Silent, Type: Int, Default: "10000", Min: 1, Max: math.MaxInt64,
			Doc:   "A member that stays more changes behind than this moves to rehab.",
			store: func(c *Config, v value) { c.Cluster.Observer.DistanceMax = v.scaled },
		},
		{
			Key: "Cluster.HardDeleteOnReplacement", IfMisconfigured: Silent, Type: Bool, Default: "true",
			Doc:   "Erase the files of a replica that was replaced. If false, they move to the directory `Former`.",
			store: func(c *Config, v value) { c.Cluster.Observer.HardDelete = v.flag },
		},
	}
}
