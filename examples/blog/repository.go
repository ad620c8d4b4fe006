package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/client/mask"
	"github.com/rookerydb/rookery/client/rql"
)

// A repository reads and writes the documents of the blog. It is safe for concurrent use.
type repository struct {
	store *client.Store
	now   func() time.Time
}

// putIndexes defines the indexes. It can run at each start: an unchanged index is not rebuilt.
func (r *repository) putIndexes(ctx context.Context) error {
	posts := client.Index{
		Name: "Posts/Search",
		Maps: []string{`map('Posts', p => ({
			PublishAt: p.PublishAt,
			Month: p.PublishAt.substring(0, 7),
			Tags: p.Tags,
			Series: p.Series || null,
			SeriesAnyCase: p.Series || null,
			Text: [p.Title, p.Summary, p.Body]
		}))`},
		Fields: map[string]client.IndexField{
			"Text":   {Indexing: "Search"},
			"Series": {Indexing: "Exact"}, // so that facets keep capital letters
		},
	}
	comments := client.Index{
		Name: "Comments/ByPost",
		Maps: []string{`map('Comments', c => ({ PostID: c.PostID, Count: 1 }))`},
		Reduce: `groupBy(c => c.PostID).aggregate(g => ({
			PostID: g.key,
			Count: g.values.reduce((sum, c) => sum + c.Count, 0)
		}))`,
	}
	return r.store.PutIndexes(ctx, posts, comments)
}

// loadRing returns the key that masks IDs. Each process proposes a secret as a compare-exchange
// value and uses the first one that was stored, so URLs are the same everywhere and permanent.
func (r *repository) loadRing(ctx context.Context) (*mask.Ring, error) {
	proposed := client.Value[[]byte]{Key: "blog/mask-secret", Value: mask.NewSecret()}
	stored, _, err := client.PutValue(ctx, r.store, proposed)
	if err != nil {
		return nil, fmt.Errorf("load the secret for masked IDs: %w", err)
	}
	return mask.NewRing(mask.Key{Version: 1, Secret: stored.Value})
}

// putPosts creates or replaces posts in one transaction, and waits until they are indexed.
func (r *repository) putPosts(ctx context.Context, posts ...*Post) error {
	s := r.store.SessionWith(client.SessionOptions{Replicas: client.Majority, WaitForIndexes: requestTimeout})
	for _, post := range posts {
		if err := s.Store(ctx, post, post.ID, client.Overwrite()); err != nil {
			return err
		}
	}
	return s.SaveChanges(ctx)
}

// cutoff returns the latest PublishAt that readers may see. Every read compares with it, so a
// scheduled post needs no background job. It changes once a minute; in between, queries repeat
// exactly, and the client can reuse its cached responses.
func (r *repository) cutoff() time.Time {
	return r.now().UTC().Truncate(time.Minute)
}

// loadPost returns a post, or nil if the post is missing or scheduled.
func (r *repository) loadPost(ctx context.Context, id string) (*Post, error) {
	post, ok, err := client.Get[Post](ctx, r.store, id)
	if err != nil || !ok || post.PublishAt.After(r.cutoff()) {
		return nil, err
	}
	return post, nil
}

// A filter selects posts. Empty fields match all posts.
type filter struct {
	Tag    string
	Series string
	Month  string // such as "2026-03"
	Search string
}

// listPosts returns up to limit published posts, after skipping offset of them. A search is ordered
// by relevance, a series from its first part, and any other list from the newest post.
func (r *repository) listPosts(ctx context.Context, f filter, offset, limit int) ([]*Post, error) {
	publishAt := rql.Field("PublishAt")
	q := rql.FromIndex("Posts/Search").Where(publishAt.LessOrEqual(r.cutoff()))
	order := publishAt.Descending()
	if f.Tag != "" {
		q = q.Where(rql.Field("Tags").Equal(f.Tag))
	}
	if f.Month != "" {
		q = q.Where(rql.Field("Month").Equal(f.Month))
	}
	if f.Series != "" {
		q = q.Where(rql.Field("SeriesAnyCase").Equal(f.Series))
		order = publishAt
	}
	if f.Search != "" {
		q = q.Where(rql.Field("Text").SearchAll(f.Search))
		order = rql.Score()
	}
	// The ID breaks ties, so that all nodes divide the posts into the same pages.
	q = q.OrderBy(order, rql.ID()).Offset(offset).Limit(limit)
	return client.All(rql.Query[Post](ctx, r.store.Session(), q))
}

// facetNull is the value under which a facet counts the posts without a tag or a series.
const facetNull = "NULL"

// A facetValue is a tag, a series or a month, with its number of published posts.
type facetValue struct {
	Value string `json:"Range"`
	Count int
}

// listFacets returns the values of the fields Tags, Series and Month, each in ascending order.
func (r *repository) listFacets(ctx context.Context) (map[string][]facetValue, error) {
	const query = `from index 'Posts/Search' where PublishAt <= $cutoff
		select facet(Tags), facet(Series), facet(Month)`
	type facet struct {
		Name   string
		Values []facetValue
	}
	facets := map[string][]facetValue{}
	for f, err := range client.Query[facet](ctx, r.store.Session(), query, client.Param("cutoff", r.cutoff())) {
		if err != nil {
			return nil, err
		}
		facets[f.Name] = slices.DeleteFunc(f.Values, func(v facetValue) bool { return v.Value == facetNull })
	}
	facets["Series"] = mergeIgnoringCase(facets["Series"])
	return facets, nil
}

// mergeIgnoringCase counts values that differ only in case under their first spelling.
func mergeIgnoringCase(values []facetValue) (merged []facetValue) {
	for _, v := range values {
		i := slices.IndexFunc(merged, func(m facetValue) bool { return strings.EqualFold(m.Value, v.Value) })
		if i < 0 {
			merged = append(merged, v)
		} else {
			merged[i].Count += v.Count
		}
	}
	return merged
}

// addComment saves a comment on a majority of the replicas, so that it survives the loss of a node.
//
// The ID consists of the post's ID, the time and a random suffix. Because the client chooses it,
// the save can be repeated on another node without creating a second comment.
func (r *repository) addComment(ctx context.Context, c Comment) error {
	c.PostedAt = r.now().UTC()
	id := c.PostID + "/comments/" + c.PostedAt.Format("20060102-150405.000") + "-" + rand.Text()[:8]
	s := r.store.SessionWith(client.SessionOptions{Replicas: client.Majority})
	if err := s.Store(ctx, &c, id); err != nil {
		return err
	}
	return s.SaveChanges(ctx)
}

// listComments returns the comments on a post, oldest first. Loading by ID prefix uses no index, so
// a reader does not have to wait for one to see a new comment.
func (r *repository) listComments(ctx context.Context, postID string) ([]*Comment, error) {
	prefix := client.PrefixQuery{Prefix: postID + "/comments/"}
	return client.All(client.LoadStartingWith[Comment](ctx, r.store.Session(), prefix))
}

// countComments returns the number of comments by post ID. The numbers can be briefly stale.
func (r *repository) countComments(ctx context.Context, posts []*Post) (map[string]int, error) {
	var ids []any
	for _, post := range posts {
		ids = append(ids, post.ID)
	}
	type total struct {
		PostID string
		Count  int
	}
	q := rql.FromIndex("Comments/ByPost").Where(rql.Field("PostID").In(ids...))
	counts := map[string]int{}
	for t, err := range rql.Query[total](ctx, r.store.Session(), q) {
		if err != nil {
			return nil, err
		}
		counts[t.PostID] = t.Count
	}
	return counts, nil
}
