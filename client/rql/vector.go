package rql

import "github.com/rookerydb/rookery/client"

// Nearest limits the results of a vector search. A zero field means the server's default.
type Nearest struct {
	Count             int     // the number of documents to find; 16 by default
	MinimumSimilarity float64 // from 0 to 1; the similarity is (cosine + 1) / 2
}

// Embedding refers to the vectors that an embeddings task generates for a path of a collection.
// task is the identifier of the task. In a query on an index, use [Field] instead.
func Embedding(path, task string) Expression {
	return Expression{functionCall("embedding.text", quotedName(path), functionCall("ai.task", parameter(task)))}
}

// NearVector returns a condition that matches the documents whose vectors in e are nearest to v.
// The other operands of an [And] apply before they are chosen. In an [Or] with a full-text search,
// the results are ranked by both searches.
func (e Expression) NearVector(v client.Vector, limits Nearest) Condition {
	return e.vectorSearch(parameter(v), limits)
}

// NearText is like [Expression.NearVector] for the embedding of a text. The vectors in e must come
// from an embeddings task.
func (e Expression) NearText(text string, limits Nearest) Condition {
	return e.vectorSearch(functionCall("embedding.text", parameter(text)), limits)
}

// NearDocument is like [Expression.NearVector] for the indexed vectors of a document, which is
// itself among the results.
func (e Expression) NearDocument(id string, limits Nearest) Condition {
	return e.vectorSearch(functionCall("embedding.forDoc", parameter(id)), limits)
}

func (e Expression) vectorSearch(value fragment, limits Nearest) Condition {
	similarity, count := literal("null"), literal("null")
	if limits.MinimumSimilarity != 0 {
		similarity = parameter(limits.MinimumSimilarity)
	}
	if limits.Count != 0 {
		count = parameter(limits.Count)
	}
	return Condition{predicate: functionCall("vector.search", e.fragment, value, similarity, count)}
}
