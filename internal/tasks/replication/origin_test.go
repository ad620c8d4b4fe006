package replication_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

const (
	// staleBody is a document that is due for both expiration and refresh. freshBody is a user's
	// later update of it, which is due for neither.
	staleBody = `{"n":"stale","@metadata":{"@collection":"Docs","@expires":"2001-01-01","@refresh":"2001-01-01"}}`
	freshBody = `{"n":"fresh","@metadata":{"@collection":"Docs"}}`
)

func enableOrigins(s *docstore.Store) {
	s.Configure(func(cfg *docpolicy.Config) { cfg.StoresOrigins = true })
}

// enableGroupOrigins is an option for testEnv.addGroup that makes the replicas store origins.
func enableGroupOrigins(g *group) { g.configure = enableOrigins }

// scheduleCommand returns a command that expires or refreshes up to two documents, at a time so
// late that all are due.
func scheduleCommand(schedule docstore.Schedule) database.Command {
	return &database.ApplySchedule{Schedule: schedule, Now: time.Date(2060, 1, 1, 0, 0, 0, 0, time.UTC), Limit: 2}
}

// putStale writes docs/1 with an attachment, a counter and a time series. It is due to expire.
func (r *testReplica) putStale(t *testing.T) {
	t.Helper()
	r.put(t, "docs/1", staleBody)
	must(t, r.attach(t, "docs/1", "photo", "x"))
	r.do(t, increment("docs/1"))
	r.do(t, appendEntry("docs/1", 1))
}

// wantFresh checks that text, a dump, shows freshBody without a conflict, and with the extensions
// that putStale wrote: the attachment, the counter, and the time series entry with the value 60.
func wantFresh(t *testing.T, text string) {
	t.Helper()
	for _, want := range []string{`"fresh"`, `"photo"`, "counter likes 1", "[60]"} {
		if !strings.Contains(text, want) {
			t.Errorf("%s is missing in:\n%s", want, text)
		}
	}
	if strings.Contains(text, " version ") || strings.Contains(text, "Conflicted") {
		t.Errorf("unexpected conflict:\n%s", text)
	}
}

// derivedWrites returns, by name, functions that make a derived write: a new version of docs/1 that
// is not a user's change of its body. Such a version keeps the origin of the version that it
// replaces, so it must lose to a concurrent update by a user even if it is later.
func derivedWrites(t *testing.T) map[string]func(*testReplica) {
	t.Helper()
	policies, err := timeseries.ParseConfiguration([]byte(`{"Collections":{"Docs":{"Policies":[{"Name":"BySecond",
		"AggregationTime":{"Value":1,"Unit":"Second"},"RetentionTime":{"Value":2147483647,"Unit":"None"}}]}}}`))
	must(t, err)
	return map[string]func(*testReplica){
		"rollup": func(r *testReplica) {
			now := timeseries.InstantOf(time.Now())
			r.do(t, &database.ApplySeriesPolicies{ID: "docs/1", Name: "Pulse", Policies: policies, Now: now})
		},
		"attachment": func(r *testReplica) { must(t, r.attach(t, "docs/1", "other", "y")) },
		"refresh":    func(r *testReplica) { r.do(t, scheduleCommand(docstore.Refresh)) },
		"expiration": func(r *testReplica) { r.do(t, scheduleCommand(docstore.Expiration)) },
	}
}

func TestExchange_DerivedWriteLosesToUserWrite(t *testing.T) {
	for _, name := range []string{"rollup", "attachment", "refresh", "expiration"} {
		for _, keepsConflicts := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/keepsConflicts=", keepsConflicts), func(t *testing.T) {
				if testing.Short() && !keepsConflicts {
					t.Skip("the case that keeps conflicts covers more")
				}
				withEnv(t, func(env *testEnv) {
					t := env.t
					configure := func(g *group) {
						g.configure = func(s *docstore.Store) {
							s.Configure(func(cfg *docpolicy.Config) {
								cfg.StoresOrigins = true
								cfg.KeptConflicts = &docpolicy.KeptConflicts{All: keepsConflicts}
							})
						}
					}
					x, y := env.addGroup(2, configure), env.addGroup(1, configure)
					x.replicas[0].putStale(t)
					task := env.addSink(y, x, "docs/*").connect(0, 0)
					settle()
					task.disconnect()
					x.network.Cut("B")
					x.replicas[0].put(t, "docs/1", freshBody)
					advanceTime(time.Second)
					derive := derivedWrites(t)[name]
					derive(x.replicas[1])
					derive(y.replicas[0])
					x.network.Heal("B")
					task.connect(0, 1)
					settle()
					wantFresh(t, strings.Join(env.wantSame("", true, x, y), ""))
				})
			})
		}
	}
}

// A group that stores no origins must choose the same winner as one that does.
func TestExchange_AgreesWithGroupWithoutOrigins(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, x, y := env.t, env.addGroup(1, enableGroupOrigins), env.addGroup(1)
		x.replicas[0].putStale(t)
		task := env.addSink(y, x, "docs/*").connect(0, 0)
		settle()
		task.disconnect()
		y.replicas[0].put(t, "docs/1", freshBody)
		advanceTime(time.Second)
		x.replicas[0].do(t, scheduleCommand(docstore.Refresh))
		task.connect(0, 0)
		settle()
		wantFresh(t, strings.Join(env.wantSame("", false, x, y), ""))
	})
}

// An expiration is a tentative delete: it writes a tombstone, but leaves the document's extensions
// stored in case a concurrent version wins (see docstore/tentative.go). Replication runs only from
// x to y, so x never learns that its expiration has lost against the update on y, and completes the
// delete. That takes two purges: the first deletes the extensions, and the second removes the
// tombstone. y must keep the document with its extensions.
func TestExchange_ExpirationSparesNewerVersionAtDestination(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, x, y := env.t, env.addGroup(1, enableGroupOrigins), env.addGroup(1, enableGroupOrigins)
		x.replicas[0].putStale(t)
		env.addReplication(x, y).connect(0, 0)
		settle()
		y.replicas[0].put(t, "docs/1", freshBody)
		advanceTime(time.Second)
		x.replicas[0].do(t, scheduleCommand(docstore.Expiration))
		x.wantTombstones(1)
		x.wantTombstones(0)
		wantFresh(t, y.replicas[0].dump(t))
	})
}

// y refreshes its copy of a document that x then deletes and purges. When y starts to replicate to
// x, the refreshed version must not bring the document back.
func TestExchange_DerivedWriteDoesNotRevivePurgedDocument(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, x, y := env.t, env.addGroup(1, enableGroupOrigins), env.addGroup(1, enableGroupOrigins)
		x.replicas[0].put(t, "docs/1", staleBody)
		task := env.addReplication(x, y).connect(0, 0)
		settle()
		y.replicas[0].do(t, scheduleCommand(docstore.Refresh))
		task.disconnect()
		x.links = nil
		x.replicas[0].set.SetLinks(nil)
		x.replicas[0].do(t, &database.Delete{ID: "docs/1"})
		x.wantTombstones(0)
		env.addReplication(y, x).connect(0, 0)
		settle()
		x.wantIDs()
	})
}

// While C is partitioned, A deletes two documents, their tombstones are purged, and A recreates
// docs/2. C then refreshes its old copies. They must neither revive docs/1 nor replace the new
// docs/2.
func TestSet_DerivedWriteDuringLongAbsenceRevivesNothing(t *testing.T) {
	withConfiguredGroup(t, 3, enableOrigins, func(g *group) {
		t, a, c := g.t, g.replicas[0], g.replicas[2]
		g.setTombstoneLimit(0)
		a.put(t, "docs/1", staleBody)
		a.put(t, "docs/2", staleBody)
		g.wantSame()
		g.network.Cut("C")
		a.do(t, &database.Delete{ID: "docs/1"})
		a.do(t, &database.Delete{ID: "docs/2"})
		advanceTime(time.Minute)
		if n := g.purgeTombstones(); n != 4 {
			t.Fatalf("%d tombstones were removed, want 4", n)
		}
		a.put(t, "docs/2", freshBody)
		advanceTime(time.Second)
		c.do(t, scheduleCommand(docstore.Refresh))
		g.network.Heal("C")
		g.wantSame()
		g.wantIDs("docs/2")
		if _, body := c.document(t, "docs/2"); body != freshBody {
			t.Errorf("body = %s, want %s", body, freshBody)
		}
	})
}

// An expiration is tentative, and leaves the document's extensions stored. They must be deleted
// when the tombstone is purged, which takes two purges, or when the document is recreated before
// that.
func TestSet_ExpirationEventuallyDeletesExtensions(t *testing.T) {
	for _, recreate := range []bool{false, true} {
		withConfiguredGroup(t, 2, enableOrigins, func(g *group) {
			t, a, b := g.t, g.replicas[0], g.replicas[1]
			a.putStale(t)
			settle()
			b.do(t, scheduleCommand(docstore.Expiration))
			settle()
			if !recreate {
				g.wantTombstones(1)
				g.wantTombstones(0)
				must(t, a.db.View(func(tx *storage.ReadTx) error {
					stats, err := a.db.Store().AttachmentStats(tx)
					if groups := a.db.Store().CounterGroups(tx); groups != 0 || stats.Attachments != 0 {
						t.Errorf("%d groups of counters and %d attachments are left, want none", groups, stats.Attachments)
					}
					return err
				}))
			}
			a.put(t, "docs/1", freshBody)
			// "Has" matches the extension flags of a document in a dump.
			if text := g.wantSame(); strings.Count(text, "\n") != 1 || strings.Contains(text, "Has") {
				t.Errorf("want the recreated document without extensions, got:\n%s", text)
			}
		})
	}
}

func TestSet_ExpirationPurgesRevisionsOnlyIfItWins(t *testing.T) {
	configure := func(s *docstore.Store) {
		s.Configure(func(cfg *docpolicy.Config) {
			cfg.StoresOrigins = true
			cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{PurgeOnDelete: true}}
		})
	}
	withConfiguredGroup(t, 2, configure, func(g *group) {
		t, a, b := g.t, g.replicas[0], g.replicas[1]
		a.put(t, "docs/1", staleBody)
		a.put(t, "docs/2", staleBody)
		settle()
		g.network.Cut("B")
		a.put(t, "docs/1", freshBody)
		b.do(t, scheduleCommand(docstore.Expiration))
		g.network.Heal("B")
		settle()
		g.wantTombstones(0)
		if text := g.wantSame(); strings.Count(text, "docs/1 revision") != 2 || strings.Contains(text, "docs/2") {
			t.Errorf("want two revisions of docs/1 and none of docs/2:\n%s", text)
		}
	})
}

// B resolves a conflict between its own version and A's first version. A has updated the document
// in the meantime, and that update must win although the resolution is later.
func TestSet_ResolutionLosesToUserWrite(t *testing.T) {
	configure := func(s *docstore.Store) {
		s.Configure(func(cfg *docpolicy.Config) {
			cfg.StoresOrigins = true
			cfg.KeptConflicts = &docpolicy.KeptConflicts{All: true}
		})
	}
	withConfiguredGroup(t, 2, configure, func(g *group) {
		t, a, b := g.t, g.replicas[0], g.replicas[1]
		g.network.Cut("B")
		b.put(t, "docs/1", `{"n":"other"}`)
		advanceTime(time.Second)
		a.put(t, "docs/1", staleBody)
		stale, _ := a.document(t, "docs/1")
		stale.Data = mustParse(t, staleBody)
		b.do(t, &database.AddConflict{In: docstore.Version{Document: stale}})
		a.put(t, "docs/1", freshBody)
		advanceTime(time.Second)
		_, err := (&resolution.Resolver{DB: b.db, Config: &resolution.Configuration{}}).Pass(t.Context())
		must(t, err)
		g.network.Heal("B")
		g.wantSame()
		if _, body := b.document(t, "docs/1"); body != freshBody {
			t.Errorf("body = %s, want %s", body, freshBody)
		}
	})
}

// An import keeps the document's old modification time, here in 1970. It must still win over the
// concurrent version that B writes by adding a counter.
func TestSet_ImportBeatsDerivedWrite(t *testing.T) {
	withConfiguredGroup(t, 2, enableOrigins, func(g *group) {
		t, a, b := g.t, g.replicas[0], g.replicas[1]
		a.put(t, "docs/1", staleBody)
		settle()
		g.network.Cut("B")
		old := docstore.RestoreOptions{At: time.Unix(1000, 0)}
		a.do(t, &database.Put{In: docstore.Put{ID: "docs/1", Data: mustParse(t, freshBody), Restore: old}})
		b.do(t, increment("docs/1"))
		g.network.Heal("B")
		g.wantSame()
		if d, body := b.document(t, "docs/1"); body != freshBody || !d.LastModified.Equal(old.At) {
			t.Errorf("got %s, last modified at %v, want the imported document", body, d.LastModified)
		}
	})
}

func TestSet_IndexOutputLosesToUserWrite(t *testing.T) {
	withConfiguredGroup(t, 2, enableOrigins, func(g *group) {
		t, a, b := g.t, g.replicas[0], g.replicas[1]
		g.network.Cut("B")
		a.put(t, "docs/1", freshBody)
		a.put(t, "docs/2", freshBody)
		advanceTime(time.Second)
		for _, id := range []string{"docs/1", "docs/2"} {
			b.do(t, &database.Put{In: docstore.Put{ID: id, Data: mustParse(t, `{}`), Source: version.IndexOutput}})
		}
		b.do(t, deleteOutputCommand{"docs/2"})
		g.network.Heal("B")
		g.wantSame()
		b.do(t, deleteOutputCommand{"docs/1"})
		if text := g.wantSame(); strings.Count(text, freshBody) != 2 {
			t.Errorf("want both of the user's documents:\n%s", text)
		}
	})
}

// A user discards a dead letter on A, and B later records another failed delivery in it. The
// discard must win.
func TestSet_FailedRetryLosesToDiscard(t *testing.T) {
	withConfiguredGroup(t, 2, enableOrigins, func(g *group) {
		t, a, b := g.t, g.replicas[0], g.replicas[1]
		recordFailure := func(tries int) {
			entry := deadletter.Entry{ID: "docs/1", ChangeVector: "A:1-" + replicaID(0), Tries: tries}
			b.do(t, &deadletter.Record{Task: 1, Put: []deadletter.Entry{entry}})
		}
		recordFailure(1)
		settle()
		g.network.Cut("B")
		_, err := deadletter.List{DB: a.db, Task: 1}.Discard(t.Context(), deadletter.Selection{IDs: []string{"docs/1"}})
		must(t, err)
		advanceTime(time.Second)
		recordFailure(2)
		g.network.Heal("B")
		settle()
		g.wantIDs()
	})
}

// applyClusterTxOverCurrent applies on all replicas a cluster-wide transaction that is based on the
// first replica's version of the document.
func (g *group) applyClusterTxOverCurrent(write database.ClusterTxWrite) {
	g.t.Helper()
	base, _ := g.replicas[0].document(g.t, write.ID)
	write.Base = &base.ChangeVector
	for i := range g.replicas {
		g.applyClusterTx(i, 7, write)
	}
}

// A cluster-wide transaction puts txBody, or deletes the document if txBody is empty. The version
// that it replaces on B must be kept as a revision if it is a user's concurrent put, but not if it
// only differs by a counter.
func TestSet_KeepsLoserOfConflictWithClusterTxAsRevision(t *testing.T) {
	check := func(txBody string, hasConcurrentPut bool) {
		t.Helper()
		withConfiguredGroup(t, 2, enableOrigins, func(g *group) {
			t := g.t
			g.replicas[0].put(t, "docs/1", staleBody)
			settle()
			g.network.Cut("B")
			g.replicas[1].do(t, increment("docs/1"))
			if hasConcurrentPut {
				g.replicas[1].put(t, "docs/1", `{"n":"ordinary","@metadata":{"@collection":"Docs"}}`)
			}
			write := database.ClusterTxWrite{ID: "docs/1"}
			if txBody != "" {
				write.Data = mustParse(t, txBody)
			}
			g.applyClusterTxOverCurrent(write)
			g.network.Heal("B")
			text := g.wantSame()
			if strings.Contains(text, `"ordinary"`) != hasConcurrentPut || strings.Contains(text, `"stale"`) {
				t.Errorf("want a revision of the concurrent write only:\n%s", text)
			}
		})
	}
	check(freshBody, true)
	check("", true)
	check(freshBody, false)
}

func TestSet_ClusterTxOverrulesExpiration(t *testing.T) {
	withConfiguredGroup(t, 2, enableOrigins, func(g *group) {
		t := g.t
		g.replicas[0].putStale(t)
		settle()
		g.network.Cut("B")
		g.replicas[1].do(t, scheduleCommand(docstore.Expiration))
		g.applyClusterTxOverCurrent(database.ClusterTxWrite{ID: "docs/1", Data: mustParse(t, freshBody)})
		g.network.Heal("B")
		wantFresh(t, g.wantSame())
	})
}

// deleteOutputCommand deletes a document as an index with the output collection Reports would.
type deleteOutputCommand struct{ id string }

func (c deleteOutputCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	_, _, err := store.DeleteIndexOutput(tx, c.id, "Reports")
	return err
}

func (deleteOutputCommand) SizeBytes() int { return 0 }

func (deleteOutputCommand) Traits() database.Traits { return database.Ordinary }
