package main

import "time"

const (
	// postsPerPage is the length of a list of posts, and of the feed.
	postsPerPage = 10
	// pageNumberMax bounds the number of results that a query skips.
	pageNumberMax = 1000
	// seriesPartsMax is the number of parts that a post lists for its series.
	seriesPartsMax = 100
	// filterCharsMax bounds a search, a tag, a series or a month in a URL.
	filterCharsMax = 100

	// commentsMax is the number of comments after which a post takes no more, because one page
	// shows them all. Concurrent requests can exceed it.
	commentsMax = 200
	// authorCharsMax and commentCharsMax bound the fields of the comment form.
	authorCharsMax  = 60
	commentCharsMax = 2000
	// formBytesMax has room for the longest comment, at 12 bytes for an encoded character.
	formBytesMax = 32 << 10

	// requestTimeout bounds the work for one request, including a failover.
	requestTimeout = 20 * time.Second
)
