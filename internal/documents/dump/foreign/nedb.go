package foreign

import "github.com/rookerydb/rookery/internal/base/jsondoc"

// SkipNeDBRecord reports whether v is one of the index records that NeDB writes between the
// documents of its data file, and logs it. The record of a deletion is an error, because the file
// is a log, in which the deleted document came earlier.
func SkipNeDBRecord(log *Log, v jsondoc.Value) (bool, error) {
	switch {
	case v.Len() == 1 && hasKind(v, "$$indexCreated", jsondoc.Object):
		index, _ := v.Field("$$indexCreated")
		log.Omit(Finding{What: "NeDB indexes skipped", Remedy: skippedIndexRemedy}, stringField(index, "fieldName"))
		return true, nil
	case v.Len() == 1 && hasKind(v, "$$indexRemoved", jsondoc.String):
		log.Count(Finding{What: "records of removed NeDB indexes skipped"})
		return true, nil
	case v.Len() == 2 && hasField(v, "$$deleted") && hasField(v, "_id"):
		return false, invalidf("NeDB has deleted the earlier document %s (load the file with NeDB once, which removes deleted documents)",
			Quote(stringField(v, "_id")))
	}
	return false, nil
}
