package bundle

import (
	"cmp"
	"encoding/hex"
	"path"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/storage"
)

// attachedTo is what one version of a document has, and what its change vector says that it knows.
type attachedTo struct {
	list  []Attachment
	knows changevector.Vector
}

// joinAttachments returns what a document has after two versions of it met that do not know of each other. An attachment stays unless the other version knows it and does not have it: then it was
// deleted there. So nothing is lost that somebody attached while somebody else wrote the document, and all copies come to the same in whatever order versions meet.
func joinAttachments(a, b attachedTo) []Attachment {
	if a.knows.HasCrossed() || b.knows.HasCrossed() {
		a, b = a.asVersions(), b.asVersions()
	}
	joined := a.without(b)
	for _, theirs := range b.without(a) {
		if !slices.ContainsFunc(joined, func(mine Attachment) bool { return mine.ChangeVector == theirs.ChangeVector }) {
			joined = append(joined, theirs)
		}
	}
	return nameJoined(joined)
}

// asVersions returns a with change vectors that are the same in all groups.
func (a attachedTo) asVersions() attachedTo {
	a.list, a.knows = slices.Clone(a.list), a.knows.Version()
	for i := range a.list {
		a.list[i].ChangeVector = versionOf(a.list[i].ChangeVector)
	}
	return a
}

// knownToLiving merges the change vectors of a document, or of its versions that are no deletions. A deletion in conflict takes no attachments away: it may still be overruled.
// A tentative delete counts as a living version, because it still has all its attachments.
func (s *Store) knownToLiving(tx storage.Tx, id string) (changevector.Vector, error) {
	doc, _, err := s.documentThere(tx, id)
	if err != nil {
		return nil, err
	}
	known := doc.ChangeVector
	if etag, err := s.TentativeDelete(tx, id); err != nil {
		return nil, err
	} else if etag != 0 {
		tombstone, _, err := s.Tombstone(tx, id)
		if err != nil {
			return nil, err
		}
		known = tombstone.ChangeVector
	}
	for v, err := range s.Versions(tx, id) {
		if err != nil {
			return nil, err
		}
		if !v.Deleted || v.Origin.Tentative {
			known = mergeTexts(known, v.ChangeVector)
		}
	}
	return changevector.Parse(known)
}

// without returns the attachments that the other version has not deleted.
func (a attachedTo) without(other attachedTo) (left []Attachment) {
	for _, mine := range a.list {
		vector, err := changevector.Parse(mine.ChangeVector)
		order := changevector.Compare(vector, other.knows)
		known := err == nil && (order == changevector.Before || order == changevector.Equal)
		if !known || slices.ContainsFunc(other.list, func(theirs Attachment) bool { return theirs.ChangeVector == mine.ChangeVector }) {
			left = append(left, mine)
		}
	}
	return left
}

// nameJoined gives attachments that have one name names of their own: the first keeps it. What each is called depends only on which there are, not on the order in which they came together.
func nameJoined(list []Attachment) (named []Attachment) {
	for i := range list {
		list[i].Name = nameBefore(&list[i])
	}
	slices.SortFunc(list, func(a, b Attachment) int {
		return cmp.Or(strings.Compare(string(foldID(a.Name)), string(foldID(b.Name))), -strings.Compare(a.Hash.String(), b.Hash.String()), strings.Compare(a.ContentType, b.ContentType),
			strings.Compare(a.Name, b.Name), strings.Compare(a.ChangeVector, b.ChangeVector))
	})
	for i, a := range list {
		if i > 0 && sameFolded(a.Name, list[i-1].Name) {
			last := &named[len(named)-1]
			if a.Hash == list[i-1].Hash { // one content, attached twice
				last.ChangeVector = mergeTexts(last.ChangeVector, a.ChangeVector)
				continue
			}
			if a.Name = nameInConflict(&a); len(a.Name) > attachment.NameBytesMax {
				continue // the version that had it is a revision
			}
		}
		named = append(named, a)
	}
	slices.SortFunc(named, func(a, b Attachment) int { return strings.Compare(string(foldID(a.Name)), string(foldID(b.Name))) })
	return named
}

// nameInConflict returns how an attachment is called beside another one of its name: "photo (conflict 1a2b3c4d).png".
func nameInConflict(a *Attachment) string {
	extension := path.Ext(a.Name)
	return strings.TrimSuffix(a.Name, extension) + conflictMark(a) + extension
}

// nameBefore takes back what nameInConflict did.
func nameBefore(a *Attachment) string {
	extension := path.Ext(a.Name)
	if name, ok := strings.CutSuffix(strings.TrimSuffix(a.Name, extension), conflictMark(a)); ok {
		return name + extension
	}
	return a.Name
}

func conflictMark(a *Attachment) string {
	const shownBytes = 4
	return " (conflict " + hex.EncodeToString(a.Hash[:shownBytes]) + ")"
}

func mergeTexts(a, b string) string {
	merged, err := changevector.AppendMerged(nil, []byte(a), []byte(b))
	if err != nil {
		return a
	}
	return string(merged)
}
