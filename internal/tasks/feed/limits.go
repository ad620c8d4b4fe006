package feed

import "time"

// Beyond the bounds of a position, documents are repeated after a move. None is missed.
const (
	// PositionBytesMax bounds the text of a position, which goes through the cluster's log with the rest of a task's progress.
	PositionBytesMax = 48 << 10
	// positionBytesMin is the least to which a source can bound it.
	positionBytesMin = 512
	// beyondMax is how many handled versions are listed that no cut covers, and beyondAloneMax how many while no other replica is live: the list would only grow.
	beyondMax      = 32 << 10
	beyondAloneMax = 1 << 10
	// entriesMax bounds the entries of all vectors in a position, and so the memory for decoding one.
	entriesMax = 256 << 10
	// cutsMax is how many cuts a position has. Mostly each contains the one before, which goes then.
	cutsMax = 8
	// stragglersMax is how many waiting rows with old vectors are listed, of those that were read and of those ahead each. More hold the cut back.
	stragglersMax = 256
	// stragglerGap is by how many etags a row may hold a cut back before it is listed instead.
	stragglerGap = 1024
	// versionsMax is how many versions of documents in conflict are looked at for a cut. With more, there is no new one.
	versionsMax = 8192
	// strayAfter is when a listed version is given up that the replica still cannot claim: its writer is lost, or it was imported. It goes after twice that.
	strayAfter = 30 * time.Second
	// relayedAfter is when a replica has learned what others have passed on to it: twice the delay of replication, and some.
	relayedAfter = 3 * time.Second
	// copyWaitMax is how long an acknowledgement waits for a replica that is connected and does not answer.
	copyWaitMax = time.Second
	// copiesWaitMax is how long it waits for the other live replicas after the first, so that whichever takes over has what was confirmed.
	copiesWaitMax = 250 * time.Millisecond
	// behindPatience is how long a new owner waits for versions that were handled while none arrive, and behindWaitMax how long in all.
	behindPatience = 100 * time.Millisecond
	behindWaitMax  = 2 * time.Second
	// handledPatience and handledWaitMax are the same for AwaitHandled. A replica that has just come back may need seconds to find that its connections are dead.
	handledPatience = 15 * time.Second
	handledWaitMax  = time.Minute
)

const (
	// visitRows is how many rows are passed over in one snapshot: some milliseconds.
	visitRows = 16 << 10
	// lagRows is how many waiting rows LagOf reads. It counts the rest in the index, up to lagDocumentsMax.
	lagRows         = 1024
	lagDocumentsMax = 1_000_000
	// followEvery is the pause between two passes of a Follower. A new owner passes over what was handled in that time.
	followEvery = time.Second
	// bookmarkRows is after how many handled rows a bookmark is written.
	bookmarkRows = 1024
	// mergeRowsMax is how many steps of one collection are read ahead, where a source has several.
	mergeRowsMax = 256
	// glanceRows is how many rows of others Await passes over before it has Read do that.
	glanceRows = 256
	// namesMax is how many replicas a parser remembers.
	namesMax = 64
)
