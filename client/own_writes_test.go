package client_test

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

func TestQuery_WaitsForTheSessionsOwnWrites(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		node := rookerytest.Node(t)
		store, ctx := rookerytest.Open(t, node, client.Config{}), t.Context()
		setIndexing := func(action string) {
			url := "http://localhost/databases/" + rookerytest.Database + "/admin/indexes/" + action
			req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, http.NoBody)
			must(t, err)
			resp, err := node.HTTPClient().Do(req)
			must(t, err)
			must(t, resp.Body.Close())
		}
		const query = "from users where Name = 'Ada'"
		wantCount := func(ctx context.Context, s *client.Session, want int64, wantWait time.Duration, options ...client.QueryOption) {
			t.Helper()
			start := time.Now()
			got, err := client.Count(ctx, s, query, options...)
			if wait := time.Since(start).Truncate(time.Second); err != nil || got != want || wait != wantWait {
				t.Errorf("got %d results after %v, error %v; want %d after %v", got, wait, err, want, wantWait)
			}
		}
		writer := store.Session()
		save := func() {
			must(t, writer.Store(ctx, &user{Name: "Ada"}, ""))
			must(t, writer.SaveChanges(ctx))
		}
		save()
		wantCount(ctx, writer, 1, 0)

		setIndexing("stop")
		synctest.Wait()
		save()
		wantCount(ctx, store.Session(), 1, 0)
		wantCount(ctx, writer, 1, 0, client.AllowStale())
		wantCount(ctx, writer, 1, 5*time.Second)
		short, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		wantCount(short, writer, 1, time.Second)

		time.AfterFunc(2*time.Second, func() { setIndexing("start") })
		defer synctest.Wait() // The stream may end before that request has its response.
		users, err := client.All(client.Stream[user](ctx, writer, query))
		if err != nil || len(users) != 2 {
			t.Errorf("Stream returned %d users, error %v; want 2", len(users), err)
		}
	})
}
