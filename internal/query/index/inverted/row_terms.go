package inverted

// FieldTerms holds the terms of one field of a row. For a full-text field, these are its words in
// order.
type FieldTerms struct {
	Field string
	Texts []string // NullText for null
}

// RowTerms returns the terms of a row, sorted by field name. Apart from null, it omits the terms
// that have no text, such as spatial terms.
func (r *Reader) RowTerms(row uint64) ([]FieldTerms, error) {
	fields, err := r.Fields()
	if err != nil {
		return nil, err
	}
	stored, err := r.record(uint32(row))
	if err != nil {
		return nil, err
	}
	var result []FieldTerms
	for _, f := range fields {
		data, ok, err := stored.field(f.number)
		if err != nil {
			return nil, err
		}
		if !ok {
			continue
		}
		fieldTerms := FieldTerms{Field: f.Name}
		for rest := data.terms; len(rest) > 0; {
			var term []byte
			if term, rest, err = cutTerm(rest); err != nil {
				return nil, err
			}
			var buf [64]byte
			if text, ok := termText(buf[:0], term); ok {
				fieldTerms.Texts = append(fieldTerms.Texts, string(text))
			} else if term[0] == markNull {
				fieldTerms.Texts = append(fieldTerms.Texts, NullText)
			}
		}
		result = append(result, fieldTerms)
	}
	return result, nil
}
