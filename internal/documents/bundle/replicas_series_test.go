package bundle_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

func (r *replica) changeSeries(t rapid.TB, change bundle.SeriesChange) {
	t.Helper()
	r.update(t, func(tx *storage.WriteTx) error {
		_, err := r.store.ChangeSeries(tx, change)
		return err
	})
}

// series returns the visible entries of all time series of a document.
func (r *replica) series(t rapid.TB, id string) map[string][]timeseries.Entry {
	t.Helper()
	all := map[string][]timeseries.Entry{}
	r.view(t, func(tx *storage.ReadTx) {
		for record, err := range r.store.SeriesRecords(tx, id) {
			if err != nil {
				t.Fatal(err)
			}
			view, _, _, err := r.store.Series(tx, id, record.Name)
			if err != nil {
				t.Fatal(err)
			}
			for e, err := range view.Page(timeseries.InstantMin, timeseries.InstantMax, 0, -1) {
				if err != nil {
					t.Fatal(err)
				}
				all[record.Name] = append(all[record.Name], e.Clone())
			}
		}
	})
	return all
}

// drawSeriesChange draws one of three changes: a range to delete, entries to append to the series
// HeartRate, or increments for the series INC:Steps. There are only six timestamps, so that changes
// often overlap.
func drawSeriesChange(t *rapid.T, id string) bundle.SeriesChange {
	change := bundle.SeriesChange{ID: id, Name: rapid.SampledFrom([]string{"HeartRate", "INC:Steps"}).Draw(t, "series")}
	at := rapid.Custom(func(t *rapid.T) timeseries.Instant {
		return timeseries.Instant(rapid.IntRange(1, 6).Draw(t, "at")) * 1000
	})
	if rapid.IntRange(0, 3).Draw(t, "delete") == 0 {
		r := bundle.SeriesRange{From: at.Draw(t, "from"), To: at.Draw(t, "to")}
		if rapid.Bool().Draw(t, "all") {
			r = bundle.SeriesRange{From: timeseries.InstantMin, To: timeseries.InstantMax}
		}
		change.Deletes = append(change.Deletes, r)
		return change
	}
	entries := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) timeseries.Entry {
		return timeseries.Entry{At: at.Draw(t, "at"), Values: []float64{float64(rapid.IntRange(-2, 5).Draw(t, "value"))}}
	}), 1, 4).Draw(t, "entries")
	if change.Name == "HeartRate" {
		change.Appends = entries
	} else {
		change.Increments = entries
	}
	return change
}

// Replicas end up with the same time series, even if the replicated items are delivered out of
// order or repeatedly. The final puts recreate deleted documents, so that hidden series are
// compared too.
func TestReplicas_AgreeOnTimeSeries(t *testing.T) {
	documents := []string{"users/1", "users/2"}
	rapid.Check(t, func(rt *rapid.T) {
		replicas := newReplicas(rt)
		for _, r := range replicas {
			r.put(rt, documents[0])
		}
		// items that were sent; each may be delivered to any replica, any number of times
		var inFlight []encodedItem
		drawReplica := func(t *rapid.T) *replica { return rapid.SampledFrom(replicas).Draw(t, "replica") }
		rt.Repeat(map[string]func(*rapid.T){
			"put":    func(t *rapid.T) { drawReplica(t).put(t, rapid.SampledFrom(documents).Draw(t, "id")) },
			"delete": func(t *rapid.T) { drawReplica(t).delete(t, rapid.SampledFrom(documents).Draw(t, "id")) },
			"write": func(t *rapid.T) {
				r, id := drawReplica(t), rapid.SampledFrom(documents).Draw(t, "id")
				if !r.exists(t, id) {
					return
				}
				change := drawSeriesChange(t, id)
				r.changeSeries(t, change)
				if n := len(change.Appends); n > 0 { // a replica reads its own writes
					last := change.Appends[n-1]
					if !slices.ContainsFunc(foldNames(r.series(t, id))["heartrate"], last.Equal) {
						t.Fatalf("entry %+v is missing after it was appended", last)
					}
				}
			},
			"send": func(t *rapid.T) { inFlight = append(inFlight, drawReplica(t).feed(t, 0)...) },
			"deliver": func(t *rapid.T) {
				if len(inFlight) > 0 {
					drawReplica(t).apply(t, rapid.SampledFrom(inFlight).Draw(t, "item"))
				}
			},
			"purge": func(t *rapid.T) {
				// Let every replica see the deletes first. Then only one replica purges its
				// deletion markers.
				converge(t, replicas)
				drawReplica(t).purge(t)
				inFlight = nil
			},
			"": func(t *rapid.T) {
				for _, r := range replicas {
					r.check(t)
				}
			},
		})
		converge(rt, replicas)
		for _, id := range documents {
			for _, r := range replicas {
				r.put(rt, id)
				r.check(rt)
				if diff := cmp.Diff(foldNames(replicas[0].series(rt, id)), foldNames(r.series(rt, id))); diff != "" {
					rt.Fatalf("series of %s differ between replicas:\n%s", id, diff)
				}
			}
		}
	})
}

// purge removes up to 100 deletion markers of each kind, as if all consumers had read them.
func (r *replica) purge(t rapid.TB) {
	t.Helper()
	r.update(t, func(tx *storage.WriteTx) error {
		last, err := r.store.LastEtag(tx)
		if err == nil {
			_, err = r.store.PurgeTombstones(tx, bundle.PurgeLimitsAt(last), 100)
		}
		return err
	})
}

// foldNames converts the series names to lower case, because rows do not carry their casing.
func foldNames(series map[string][]timeseries.Entry) map[string][]timeseries.Entry {
	folded := map[string][]timeseries.Entry{}
	for name, entries := range series {
		folded[timeseries.FoldName(name)] = entries
	}
	return folded
}

// In TestReplicas_SynchronizedWritesMatchMap, the replicas converge after every action, and only
// one of them writes in each action, except for increments, which all replicas make concurrently.
// The expected result is then unambiguous, and a single map models each series.
func TestReplicas_SynchronizedWritesMatchMap(t *testing.T) {
	tiertest.Medium(t)
	const id = "users/1"
	rapid.Check(t, func(rt *rapid.T) {
		replicas := newReplicas(rt)
		for _, r := range replicas {
			r.put(rt, id)
		}
		heartRates, steps, likes := map[timeseries.Instant]float64{}, map[timeseries.Instant]float64{}, int64(0)
		drawReplica := func(t *rapid.T) *replica { return rapid.SampledFrom(replicas).Draw(t, "replica") }
		at := rapid.Custom(func(t *rapid.T) timeseries.Instant {
			return timeseries.Instant(rapid.IntRange(1, 4).Draw(t, "at")) * 1000
		})
		number := rapid.Custom(func(t *rapid.T) float64 { return float64(rapid.IntRange(1, 5).Draw(t, "number")) })
		rt.Repeat(map[string]func(*rapid.T){
			"append": func(t *rapid.T) {
				e := timeseries.Entry{At: at.Draw(t, "at"), Values: []float64{number.Draw(t, "value")}}
				drawReplica(t).changeSeries(t, bundle.SeriesChange{ID: id, Name: "HeartRate", Appends: []timeseries.Entry{e}})
				heartRates[e.At] = e.Values[0]
			},
			"increment": func(t *rapid.T) {
				e := timeseries.Entry{At: at.Draw(t, "at")}
				for _, r := range replicas {
					e.Values = []float64{number.Draw(t, "value")}
					r.changeSeries(t, bundle.SeriesChange{ID: id, Name: "INC:Steps", Increments: []timeseries.Entry{e}})
					r.changeCounter(t, id, counter.Op{Kind: counter.Increment, Name: "likes", Value: 1})
					steps[e.At] += e.Values[0]
					likes++
				}
			},
			"delete": func(t *rapid.T) {
				r, from, to := drawReplica(t), at.Draw(t, "from"), at.Draw(t, "to")
				for name, entries := range map[string]map[timeseries.Instant]float64{"HeartRate": heartRates, "INC:Steps": steps} {
					r.changeSeries(t, bundle.SeriesChange{ID: id, Name: name, Deletes: []bundle.SeriesRange{{From: from, To: to}}})
					maps.DeleteFunc(entries, func(at timeseries.Instant, _ float64) bool { return at >= from && at <= to })
				}
			},
			"delete document": func(t *rapid.T) {
				r := drawReplica(t)
				r.delete(t, id)
				r.put(t, id)
				clear(heartRates)
				clear(steps)
				likes = 0
			},
			"purge": func(t *rapid.T) { drawReplica(t).purge(t) },
			"": func(t *rapid.T) {
				converge(t, replicas)
				want := map[string]map[timeseries.Instant]float64{}
				if len(heartRates) > 0 {
					want["heartrate"] = heartRates
				}
				if len(steps) > 0 {
					want["inc:steps"] = steps
				}
				for i, r := range replicas {
					r.check(t)
					got := map[string]map[timeseries.Instant]float64{}
					for name, entries := range foldNames(r.series(t, id)) {
						got[name] = map[timeseries.Instant]float64{}
						for _, e := range entries {
							got[name][e.At] = e.Values[0]
						}
					}
					if diff := cmp.Diff(want, got); diff != "" || r.counters(t, id)["likes"] != likes {
						t.Fatalf("replica %d has counters %v, want %d likes; series (-want +got):\n%s", i, r.counters(t, id), likes, diff)
					}
				}
			},
		})
	})
}

// A replica that has purged a deleted range can write into it again, even if other replicas still
// have the range.
func TestReplicas_WriteIntoPurgedRange(t *testing.T) {
	const id = "users/1"
	replicas := newReplicas(t)
	a, b := replicas[0], replicas[1]
	for _, r := range replicas {
		r.put(t, id)
	}
	e := timeseries.Entry{At: 1000, Values: []float64{5}}
	a.changeSeries(t, bundle.SeriesChange{ID: id, Name: "HeartRate", Appends: []timeseries.Entry{e}})
	converge(t, replicas)
	a.changeSeries(t, bundle.SeriesChange{ID: id, Name: "HeartRate", Deletes: []bundle.SeriesRange{{From: timeseries.InstantMin, To: timeseries.InstantMax}}})
	converge(t, replicas)
	a.purge(t)
	a.changeSeries(t, bundle.SeriesChange{ID: id, Name: "HeartRate", Appends: []timeseries.Entry{e}})
	for _, item := range a.feed(t, 0) {
		b.apply(t, item)
	}
	if diff := cmp.Diff(map[string][]timeseries.Entry{"heartrate": {e}}, foldNames(b.series(t, id))); diff != "" {
		t.Errorf("series on the replica that still has the deleted range (-want +got):\n%s", diff)
	}
}

// Earlier releases tagged increments with the node tag alone, as in "TC:INC-A", without the
// database ID. Those entries still count, and are summed with new ones.
func TestIncrement_AddsToLegacyEntries(t *testing.T) {
	const id = "users/1"
	r := newReplica(t, "A", "0123456789012345678901")
	r.put(t, id)
	r.update(t, func(tx *storage.WriteTx) error {
		return r.store.RestoreSeries(tx, version.Extension, id, "INC:Steps", []timeseries.Entry{{At: 1000, Values: []float64{5}, Tag: "TC:INC-A"}})
	})
	r.changeSeries(t, bundle.SeriesChange{ID: id, Name: "INC:Steps", Increments: []timeseries.Entry{{At: 1000, Values: []float64{2}}}})
	r.view(t, func(tx *storage.ReadTx) {
		view, _, _, err := r.store.Series(tx, id, "INC:Steps")
		if err != nil {
			t.Fatal(err)
		}
		for sum, err := range view.Sums(timeseries.InstantMin, timeseries.InstantMax) {
			if diff := cmp.Diff(map[string][]float64{"A": {7}}, sum.Nodes); err != nil || diff != "" || sum.Values[0] != 7 {
				t.Errorf("error %v, sum %v, want nil and 7; nodes (-want +got):\n%s", err, sum.Values, diff)
			}
		}
	})
}

// Time series rows store the name in lower case only. The casing arrives with the document, before
// or after the rows.
func TestApply_AdoptsCasingOfSeriesNames(t *testing.T) {
	const id = "users/1"
	for _, backwards := range []bool{false, true} {
		a, b := newReplica(t, "A", "0123456789012345678901"), newReplica(t, "B", "0123456789012345678901")
		a.put(t, id)
		a.changeSeries(t, bundle.SeriesChange{ID: id, Name: "HeartRate", Appends: []timeseries.Entry{{At: 1000, Values: []float64{5}}}})
		items := a.feed(t, 0)
		if backwards {
			slices.Reverse(items)
		}
		b.apply(t, items...)
		if got := b.extensionLists(t, id); got != `["HeartRate"]` {
			t.Errorf("backwards %v: the document lists %s, want HeartRate in that casing", backwards, got)
		}
		b.check(t)
	}
}

// If a database has other replicas, deletion markers are kept until every replica has them, even if
// this replica no longer needs them. Deleting the document leaves one deleted range and one row
// with the deleted counter, which the test counts. Nothing is settled here, so both become
// purgeable only after setGrouped(false) has declared that there are no other replicas.
func TestPurgeTombstones_KeepsUnsettledMarkers(t *testing.T) {
	const id = "users/1"
	r := newReplica(t, "A", "0123456789012345678901")
	r.put(t, id)
	r.changeSeries(t, bundle.SeriesChange{ID: id, Name: "HeartRate", Appends: []timeseries.Entry{{At: 1000, Values: []float64{5}}}})
	r.changeCounter(t, id, counter.Op{Kind: counter.Increment, Name: "likes", Value: 1})
	r.delete(t, id)
	wantMarkers := func(want int) {
		t.Helper()
		r.view(t, func(tx *storage.ReadTx) {
			ranges := r.store.SeriesStats(tx).DeletedRanges
			has, err := r.store.HasPurgeable(tx, bundle.PurgeLimitsAt(100))
			if groups := r.store.CounterGroups(tx); int(groups) != want || int(ranges) != want || has != (want > 0 && !r.grouped) || err != nil {
				t.Errorf("%d groups of counters, %d deleted ranges, HasPurgeable = %v, %v; want %d of each, and true only if they exist and the replica is not grouped", groups, ranges, has, err, want)
			}
		})
	}
	r.setGrouped(true)
	r.purge(t)
	wantMarkers(1)
	r.setGrouped(false)
	wantMarkers(1)
	r.purge(t)
	wantMarkers(0)
}

func (r *replica) setGrouped(grouped bool) {
	r.grouped = grouped
	r.store.Configure(func(cfg *docpolicy.Config) { cfg.HasOtherReplicas = grouped })
}

// Extensions that arrive while a document is in conflict become visible once the conflict is
// resolved. The test applies the rows of the extensions without the document's own item, which
// carries the casing, so the series gets its name in lower case.
func TestApply_KeepsExtensionsOfDocumentInConflict(t *testing.T) {
	const id = "users/1"
	a, b := newReplica(t, "A", "0123456789012345678901"), newReplica(t, "B", "0123456789012345678901")
	a.put(t, id)
	b.put(t, id)
	a.changeSeries(t, bundle.SeriesChange{ID: id, Name: "HeartRate", Appends: []timeseries.Entry{{At: 1000, Values: []float64{5}}}})
	a.changeCounter(t, id, counter.Op{Kind: counter.Increment, Name: "likes", Value: 2})
	b.update(t, func(tx *storage.WriteTx) error {
		data, err := jsondoc.Parse([]byte(`{"a":2}`))
		if err == nil {
			_, err = b.store.AddConflict(tx, docstore.Version{ID: id, ChangeVector: "C:1-0123456789012345678901", Data: data})
		}
		return err
	})
	b.update(t, func(tx *storage.WriteTx) error {
		for r := range a.rows(t, bundle.Counters) {
			if _, err := b.store.ApplyCounters(tx, r.Bytes()); err != nil {
				return err
			}
		}
		for r := range a.rows(t, bundle.TimeSeries) {
			if _, err := b.store.ApplySegment(tx, r.Bytes()); err != nil {
				return err
			}
		}
		return nil
	})
	b.check(t)
	b.put(t, id)
	b.check(t)
	if got := b.extensionLists(t, id); got != `["likes"]["heartrate"]` {
		t.Errorf("the document lists %s, want the counter likes and the series heartrate", got)
	}
}
