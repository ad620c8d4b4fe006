package version

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
)

// parseVector parses a change vector that is known to be valid.
func parseVector[S string | []byte](text S) changevector.Vector {
	v, _ := changevector.Parse(string(text))
	return v
}

// mergeStates merges the change vectors of two versions of a document. A changevector.HolderTag
// entry marks a group that holds one exact version, so it is kept only if it is for the merged one.
func mergeStates(a, b changevector.Vector) changevector.Vector {
	merged := changevector.Merge(a, b)
	if !merged.HasExternalTag() {
		return merged
	}
	fingerprint := changevector.Fingerprint(merged.Version())
	return slices.DeleteFunc(merged, func(e changevector.Entry) bool { return e.Tag == changevector.HolderTag && e.Etag != fingerprint })
}

// mergeVectorTexts merges two change vectors that are known to be valid.
func mergeVectorTexts(a, b string) string {
	x, _ := changevector.Parse(a)
	y, _ := changevector.Parse(b)
	return changevector.Merge(x, y).String()
}
