package iometrics

import "fmt"

// Kind identifies the purpose of an operation.
type Kind uint8

// The kinds of operations. Single file system calls come first. Flush and Recovery each consist of
// several such calls.
const (
	JournalWrite Kind = iota + 1 // writing a commit's record, which is durable when the write returns
	JournalFill                  // preallocating a new journal file, or filling it with zeros
	DataWrite                    // writing a run of pages to the data file
	DataGrow                     // preallocating blocks for the data file
	HeaderWrite                  // writing a header file
	OtherWrite                   // writing any other file, or reopening the files after a suspension
	Sync                         // syncing a file or directory
	Flush                        // a whole flush: selecting committed pages, and writing them to the data file
	Recovery                     // replaying the journals when the environment is opened

	kindEnd
)

// Kinds returns all kinds in ascending order.
func Kinds() []Kind {
	kinds := make([]Kind, 0, kindEnd-1)
	for k := JournalWrite; k < kindEnd; k++ {
		kinds = append(kinds, k)
	}
	return kinds
}

// kindNames are part of the file format.
var kindNames = [kindEnd]string{
	"", "JournalWrite", "JournalFill", "DataWrite", "DataGrow", "HeaderWrite", "OtherWrite", "Sync", "Flush", "Recovery",
}

// String returns the name used in responses and export files.
func (k Kind) String() string {
	if k == 0 || k >= kindEnd {
		return fmt.Sprintf("Kind(%d)", uint8(k))
	}
	return kindNames[k]
}

// parseKind is the inverse of String. It returns false for an unknown name.
func parseKind(name string) (Kind, bool) {
	for k := JournalWrite; k < kindEnd; k++ {
		if kindNames[k] == name {
			return k, true
		}
	}
	return 0, false
}

// IsSingleCall reports whether an operation of this kind is a single file system call. Only such
// operations can count as slow or hanging, because the duration of a flush mostly reflects the
// amount of work.
func (k Kind) IsSingleCall() bool { return k < Flush }

// Track identifies the row of a Timeline on which a kind is drawn.
type Track uint8

// The tracks of a timeline, from top to bottom.
const (
	JournalTrack Track = iota
	FlushTrack
	SyncTrack
	OtherTrack

	trackEnd
)

var trackNames = [trackEnd]string{"journal", "flush", "sync", "other"}

// String returns the track's name in lower case.
func (t Track) String() string { return trackNames[t] }

// Track returns the track that k belongs to.
func (k Kind) Track() Track {
	switch k {
	case JournalWrite, JournalFill:
		return JournalTrack
	case DataWrite, DataGrow, Flush:
		return FlushTrack
	case Sync, HeaderWrite:
		return SyncTrack
	default:
		return OtherTrack
	}
}
