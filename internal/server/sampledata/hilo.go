package sampledata

import "iter"

// rangeSize is the smallest HiLo range that clients reserve. The Max of every HiLo document is a
// multiple of it.
const rangeSize = 32

// hiloDocument is the document from which clients reserve ID ranges for one collection.
type hiloDocument struct {
	Max      int      // the highest number reserved so far
	Metadata metadata `json:"@metadata"`
}

// hiloDocuments yields one HiLo document for each collection. Its Max covers every number that the
// collection uses.
func hiloDocuments() iter.Seq2[string, any] {
	counts := []struct {
		prefix string
		used   int
	}{
		{"categories", categoryCount},
		{"companies", companyCount},
		{"employees", employeeCount},
		{"orders", orderCount},
		{"products", productCount},
		{"regions", regionCount},
		{"shippers", shipperCount},
		{"suppliers", supplierCount},
	}
	return func(yield func(string, any) bool) {
		for _, c := range counts {
			ranges := (c.used + rangeSize - 1) / rangeSize
			if !yield("Raven/Hilo/"+c.prefix, hiloDocument{Max: ranges * rangeSize, Metadata: metadata{"@hilo"}}) {
				return
			}
		}
	}
}
