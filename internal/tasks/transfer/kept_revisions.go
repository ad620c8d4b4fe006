package transfer

import (
	"crypto/sha256"
	"encoding/base64"
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
)

// keptRevisions is an incremental backup's list of the revisions of one document that still exist.
// It counts how often each fingerprint occurs.
//
// Each revision is listed with the fingerprint of its change vector. A delete revision can share
// its vector with a put revision, so it is also listed with the fingerprint of the vector followed
// by deleteSuffix. Earlier releases neither write nor look up that second fingerprint.
type keptRevisions map[revisionFingerprint]int

const deleteSuffix = " delete"

// revisionFingerprint is the beginning of a SHA-256 hash.
type revisionFingerprint [8]byte

func computeFingerprint(text string) revisionFingerprint {
	sum := sha256.Sum256([]byte(text))
	return revisionFingerprint(sum[:])
}

func appendKeptRevision(dst []byte, ref revision.Ref) []byte {
	fingerprint := computeFingerprint(ref.ChangeVector)
	dst = append(dst, fingerprint[:]...)
	if ref.IsDelete {
		fingerprint = computeFingerprint(ref.ChangeVector + deleteSuffix)
		dst = append(dst, fingerprint[:]...)
	}
	return dst
}

// parseKeptRevisions decodes the list that exportKeptRevisions writes.
func parseKeptRevisions(text string) (keptRevisions, bool) {
	data, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(data)%len(revisionFingerprint{}) != 0 {
		return nil, false
	}
	kept := keptRevisions{}
	for fingerprint := range slices.Chunk(data, len(revisionFingerprint{})) {
		kept[revisionFingerprint(fingerprint)]++
	}
	return kept, true
}

// removeOthers removes the revisions of a document that k does not list.
func (k keptRevisions) removeOthers(tx *storage.WriteTx, store *bundle.Store, id string) error {
	stored := map[revision.Ref]bool{}
	for ref, err := range store.Revisions().Refs(tx, id, math.MaxInt64) {
		if err != nil {
			return err
		}
		stored[ref] = true
	}
	return store.Revisions().Keep(tx, id, func(ref revision.Ref) bool {
		count := k[computeFingerprint(ref.ChangeVector)]
		isPaired := stored[revision.Ref{ChangeVector: ref.ChangeVector, IsDelete: !ref.IsDelete}]
		if count != 1 || !isPaired {
			return count > 0
		}
		// With a list from an earlier release, the put revision remains. That is the usual case,
		// because retention purges the delete revision first.
		isDeleteListed := k[computeFingerprint(ref.ChangeVector+deleteSuffix)] > 0
		return ref.IsDelete == isDeleteListed
	})
}
