package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/rookerydb/rookery/client"
)

var errUsage = errors.New(`usage:
  blog publish URL/DATABASE FILE...
  blog serve [-listen ADDRESS] [-public-url URL] [-title TITLE] URL/DATABASE`)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, out io.Writer) error {
	switch {
	case len(args) >= 3 && args[0] == "publish":
		return publish(ctx, args[1], args[2:], out)
	case len(args) >= 2 && args[0] == "serve":
		return serve(ctx, args[1:], out)
	}
	return errUsage
}

// connect opens the database and defines its indexes. The caller must close the repository's store.
func connect(ctx context.Context, databaseURL string) (*repository, error) {
	store, err := client.Connect(ctx, databaseURL)
	if err != nil {
		return nil, err
	}
	repo := &repository{store: store, now: time.Now}
	if err := repo.putIndexes(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("define indexes: %w", err), store.Close(ctx))
	}
	return repo, nil
}

// publish saves the posts in the given files. If a file is invalid, it saves none.
func publish(ctx context.Context, databaseURL string, paths []string, out io.Writer) (err error) {
	var posts []*Post
	pathsByID := map[string]string{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		post, err := parsePost(path, string(text))
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if other, ok := pathsByID[post.ID]; ok {
			return fmt.Errorf("%s and %s would both become %s: rename or omit one", other, path, post.ID)
		}
		pathsByID[post.ID] = path
		posts = append(posts, post)
	}
	repo, err := connect(ctx, databaseURL)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, repo.store.Close(ctx)) }()
	if err := repo.putPosts(ctx, posts...); err != nil {
		return err
	}
	for _, post := range posts {
		fmt.Fprintf(out, "%s is visible from %s UTC\n", post.ID, post.PublishAt.Format(time.DateTime))
	}
	return nil
}

// serve serves the blog until ctx is done.
func serve(ctx context.Context, args []string, out io.Writer) (err error) {
	flags := flag.NewFlagSet("blog serve", flag.ExitOnError)
	address := flags.String("listen", "127.0.0.1:8000", "`address` to listen on")
	publicURL := flags.String("public-url", "", "`URL` at which readers reach the blog (default: the listen address)")
	title := flags.String("title", "Rookery Notes", "`title` of the blog")
	if err := flags.Parse(args); err != nil || flags.NArg() != 1 {
		return errUsage
	}
	origin := strings.TrimSuffix(*publicURL, "/")
	if origin != "" && !isOrigin(origin) {
		return errors.New("-public-url must be a scheme and a host, such as https://blog.example")
	}
	repo, err := connect(ctx, flags.Arg(0))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, repo.store.Close(context.WithoutCancel(ctx))) }()

	listener, err := net.Listen("tcp", *address)
	if err != nil {
		return err
	}
	localURL := "http://" + listener.Addr().String()
	s, err := newSite(ctx, repo, siteOptions{
		title:     *title,
		publicURL: cmp.Or(origin, localURL),
		logger:    slog.New(slog.NewTextHandler(os.Stderr, nil)),
	})
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	fmt.Fprintln(out, "Serving", localURL)
	return serveUntilDone(ctx, listener, s.handler())
}

// isOrigin reports whether text is an HTTP or HTTPS URL with nothing after its host.
func isOrigin(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && (text == "http://"+u.Host || text == "https://"+u.Host)
}

// serveUntilDone serves requests until ctx is done, and then waits for the running ones.
func serveUntilDone(ctx context.Context, listener net.Listener, handler http.Handler) error {
	server := &http.Server{Handler: handler, ReadTimeout: 2 * requestTimeout, WriteTimeout: 2 * requestTimeout}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		return server.Shutdown(context.WithoutCancel(ctx))
	}
}
