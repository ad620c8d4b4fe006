//go:build examples

package main

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/test/nodes"
)

// Readers browse and comment while the node that serves them gets SIGKILL. No request may fail, and
// each surviving node must end with every comment exactly once.
func TestBlog_ServesWhileNodeIsKilled(t *testing.T) {
	binary := os.Getenv("ROOKERY_BIN")
	if binary == "" {
		t.Skip("ROOKERY_BIN is not set: run make examples")
	}
	t.Parallel()
	cluster := nodes.Start(t, nodes.Options{Binary: binary})
	databaseURL := cluster.PublicURLs()[0] + "/" + nodes.Database
	files, err := filepath.Glob("posts/*.txt")
	check(t, err)
	check(t, run(t.Context(), append([]string{"publish", databaseURL}, files...), io.Discard))
	for node := range nodes.Count {
		waitForResults(t, cluster, node, "from index 'Posts/Search'", len(files))
	}
	victim := preferredNode(t, databaseURL)
	home := startBlog(t, databaseURL)
	body, err := fetch(home, nil)
	check(t, err)
	post := home + findAll(body, pathPattern)[0]

	// The channel is unbuffered, so the kill happens in the middle of the visits.
	const readers, visits = 4, 120
	texts := make(chan string)
	var running sync.WaitGroup
	for range readers {
		running.Go(func() {
			for text := range texts {
				if err := visit(home, post, text); err != nil {
					t.Errorf("%s: %v", text, err)
				}
			}
		})
	}
	var want []string
	for i := range visits {
		if i == visits/3 {
			cluster.Kill(victim)
		}
		want = append(want, fmt.Sprintf("visit %03d", i))
		texts <- want[i]
	}
	close(texts)
	running.Wait()

	for node := range nodes.Count {
		if node != victim {
			waitForResults(t, cluster, node, "from Comments", visits)
		}
	}
	body, err = fetch(post, nil)
	check(t, err)
	got := findAll(body, commentPattern)
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("the post has the comments %q, want %q", got, want)
	}

	// The killed node catches up, and brings back no duplicates.
	cluster.Restart(victim)
	waitForResults(t, cluster, victim, "from Comments", visits)
}

// visit comments on the newest post, and reads each kind of page that lists the post.
func visit(home, post, text string) error {
	if _, err := fetch(post, url.Values{"text": {text}}); err != nil {
		return err
	}
	for _, path := range []string{"/", "/?tag=clusters", "/?month=2026-03", "/?q=majority", "/feed.atom"} {
		body, err := fetch(home+path, nil)
		if err != nil {
			return err
		}
		if !strings.Contains(body, strings.TrimPrefix(post, home)) {
			return fmt.Errorf("%s does not list the post", path)
		}
	}
	return nil
}

// fetch returns the body of a page. If form is not nil, fetch posts it and follows the redirect.
func fetch(address string, form url.Values) (string, error) {
	method := http.MethodGet
	if form != nil {
		method = http.MethodPost
	}
	req, err := http.NewRequest(method, address, strings.NewReader(form.Encode()))
	if err != nil {
		return "", err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s %s: %s", method, address, resp.Status)
	}
	body, err := io.ReadAll(resp.Body)
	return string(body), err
}

// startBlog runs the command "serve" until the test ends, and returns the URL that it prints.
func startBlog(t *testing.T, databaseURL string) (home string) {
	t.Helper()
	reader, writer := io.Pipe()
	var running sync.WaitGroup
	running.Go(func() {
		defer writer.Close()
		if err := run(t.Context(), []string{"serve", "-listen", "127.0.0.1:0", databaseURL}, writer); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(running.Wait)
	t.Cleanup(http.DefaultClient.CloseIdleConnections)
	_, err := fmt.Fscanf(reader, "Serving %s\n", &home)
	check(t, err)
	return home
}

// preferredNode returns the node to which clients send their requests.
func preferredNode(t *testing.T, databaseURL string) int {
	t.Helper()
	store, err := client.Connect(t.Context(), databaseURL)
	check(t, err)
	defer store.Close(t.Context())
	var stats client.QueryStats
	_, err = client.All(client.Query[Post](t.Context(), store.Session(), "from Posts", client.Statistics(&stats)))
	check(t, err)
	return int(stats.NodeTag[0] - 'A')
}

func waitForResults(t *testing.T, cluster *nodes.Cluster, node int, query string, want int) {
	t.Helper()
	cluster.WaitUntil("node "+nodes.Tag(node)+" is up to date", func() error {
		var got struct{ TotalResults int }
		if err := cluster.Do(t.Context(), node, "POST queries", nodes.Object{"Query": query}, &got); err != nil {
			return err
		}
		if got.TotalResults != want {
			return fmt.Errorf("%s has %d results, want %d", query, got.TotalResults, want)
		}
		return nil
	})
}
