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

// attachmentSet holds the attachments of one version of a document, and the writes that the version
// has seen.
type attachmentSet struct {
	list []Attachment
	seen changevector.Vector
}

// mergeAttachments returns the attachments of a document after two concurrent versions are merged.
//
// Attachments form an observed-remove set (docs/internals/adr/0053). An attachment survives unless
// the other version has seen its write and does not have it, which means that it was deleted there.
// An attachment added concurrently with a write of the document is therefore never lost, and all
// replicas reach the same result in whatever order they merge versions.
func mergeAttachments(a, b attachmentSet) []Attachment {
	if a.seen.HasExternalTag() || b.seen.HasExternalTag() {
		a, b = a.withComparableVectors(), b.withComparableVectors()
	}
	merged := a.survivors(b)
	isMerged := vectorSet(merged)
	for _, candidate := range b.survivors(a) {
		if !isMerged[candidate.ChangeVector] {
			isMerged[candidate.ChangeVector] = true
			merged = append(merged, candidate)
		}
	}
	return resolveNames(merged)
}

// vectorSet returns the change vectors of the attachments.
func vectorSet(list []Attachment) map[string]bool {
	set := make(map[string]bool, len(list))
	for i := range list {
		set[list[i].ChangeVector] = true
	}
	return set
}

// withComparableVectors returns s with changevector.Vector.Version applied to all its change
// vectors. The same write has different tags in different groups, so vectors are comparable only in
// that form.
func (s attachmentSet) withComparableVectors() attachmentSet {
	s.list, s.seen = slices.Clone(s.list), s.seen.Version()
	for i := range s.list {
		s.list[i].ChangeVector = versionText(s.list[i].ChangeVector)
	}
	return s
}

// liveVersionsVector returns the change vector of a document, or the merged vectors of its
// conflicting versions that are not deletes. A conflicting delete removes no attachments, because
// it may still lose. A tentative delete counts as a live version, because it still has all its
// attachments.
func (s *Store) liveVersionsVector(tx storage.Tx, id string) (changevector.Vector, error) {
	doc, _, err := s.getUnconflicted(tx, id)
	if err != nil {
		return nil, err
	}
	vector := doc.ChangeVector
	if etag, err := s.TentativeDeleteEtag(tx, id); err != nil {
		return nil, err
	} else if etag != 0 {
		tombstone, _, err := s.Tombstone(tx, id)
		if err != nil {
			return nil, err
		}
		vector = tombstone.ChangeVector
	}
	for v, err := range s.Versions(tx, id) {
		if err != nil {
			return nil, err
		}
		if !v.Deleted || v.Origin.Tentative {
			vector = mergeVectorTexts(vector, v.ChangeVector)
		}
	}
	return changevector.Parse(vector)
}

// survivors returns the attachments of s that the other version has not deleted.
func (s attachmentSet) survivors(other attachmentSet) (kept []Attachment) {
	isInOther := vectorSet(other.list)
	for _, a := range s.list {
		vector, err := changevector.Parse(a.ChangeVector)
		order := changevector.Compare(vector, other.seen)
		seenByOther := err == nil && (order == changevector.Before || order == changevector.Equal)
		if !seenByOther || isInOther[a.ChangeVector] {
			kept = append(kept, a)
		}
	}
	return kept
}

// resolveNames makes the names in list unique. Of several attachments with one name, the one whose
// hash sorts highest keeps it, and the others are renamed by conflictName. The resulting names
// depend only on the set of attachments, not on the order in which they were merged.
func resolveNames(list []Attachment) (resolved []Attachment) {
	for i := range list {
		list[i].Name = originalName(&list[i])
	}
	slices.SortFunc(list, func(a, b Attachment) int {
		return cmp.Or(strings.Compare(string(foldID(a.Name)), string(foldID(b.Name))),
			-strings.Compare(a.Hash.String(), b.Hash.String()), strings.Compare(a.ContentType, b.ContentType),
			strings.Compare(a.Name, b.Name), strings.Compare(a.ChangeVector, b.ChangeVector))
	})
	for i, a := range list {
		if i > 0 && equalFolded(a.Name, list[i-1].Name) {
			last := &resolved[len(resolved)-1]
			if a.Hash == list[i-1].Hash { // the same content was attached twice
				last.ChangeVector = mergeVectorTexts(last.ChangeVector, a.ChangeVector)
				continue
			}
			if a.Name = conflictName(&a); len(a.Name) > attachment.NameBytesMax {
				// The new name is too long, so drop the attachment. The version that had it is kept
				// as a revision.
				continue
			}
		}
		resolved = append(resolved, a)
	}
	slices.SortFunc(resolved, func(a, b Attachment) int { return strings.Compare(string(foldID(a.Name)), string(foldID(b.Name))) })
	return resolved
}

// conflictName returns the name of an attachment that lost its name to another one, such as "photo
// (conflict 1a2b3c4d).png".
func conflictName(a *Attachment) string {
	extension := path.Ext(a.Name)
	return strings.TrimSuffix(a.Name, extension) + conflictSuffix(a) + extension
}

// originalName reverses conflictName.
func originalName(a *Attachment) string {
	extension := path.Ext(a.Name)
	if name, ok := strings.CutSuffix(strings.TrimSuffix(a.Name, extension), conflictSuffix(a)); ok {
		return name + extension
	}
	return a.Name
}

func conflictSuffix(a *Attachment) string {
	const shownBytes = 4
	return " (conflict " + hex.EncodeToString(a.Hash[:shownBytes]) + ")"
}

// mergeVectorTexts merges two change vectors in text form. It returns a if they cannot be merged.
func mergeVectorTexts(a, b string) string {
	merged, err := changevector.AppendMerged(nil, []byte(a), []byte(b))
	if err != nil {
		return a
	}
	return string(merged)
}
