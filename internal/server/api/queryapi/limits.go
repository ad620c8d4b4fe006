package queryapi

// Limits of requests and responses.
const (
	// analyzedBytesMax bounds the text on which an analyzer is tested, and analyzedTermsMax the terms that are told: people read them.
	analyzedBytesMax = 64 << 10
	analyzedTermsMax = 1000
)

// trialDocuments is with how many documents a definition is tested when nobody says.
const trialDocuments = 100

// mapReduceResults bounds the results that one answer lists, and mapReduceBytesMax each row that is shown: people look at them.
const (
	mapReduceResults  = 100
	mapReduceBytesMax = 4 << 10
)

// termsMax bounds the terms of a field that one answer lists.
const termsMax = 65_536
