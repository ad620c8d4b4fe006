package plan

// Files returns all names of Remove in order.
func (r Retention) Files() []string {
	var all []string
	for _, removal := range r.Remove {
		all = append(all, removal.Files...)
	}
	return all
}
