package render

import (
	"time"

	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// IndexState appends, to an open JSON object, the properties of an index that appear in both the
// index statistics and the database statistics. Each property is preceded by a comma.
func IndexState(r *web.Response, s *index.Stats) {
	r.Str(`,"IsStale":`)
	r.Bool(s.Stale)
	for _, field := range [...][2]string{
		{`,"State":`, string(s.State)},
		{`,"LockMode":`, string(s.Definition.LockMode)},
		{`,"Priority":`, string(s.Definition.Priority)},
		{`,"Type":`, string(s.Type)},
		{`,"SourceType":`, string(s.Definition.SourceType)},
	} {
		r.Str(field[0])
		r.Quote(field[1])
	}
	r.TimeField(`,"LastIndexingTime":`, s.IndexedAt)
}

// IndexList appends a comma and the property Indexes of the database statistics. It returns the
// latest time at which any of the indexes has indexed.
func IndexList(r *web.Response, list []index.ListedIndex) (last time.Time, err error) {
	r.Str(`,"Indexes":[`)
	for i, idx := range list {
		if i > 0 {
			r.Str(`,`)
		}
		s, err := idx.Stats()
		if err != nil {
			return last, err
		}
		if s.IndexedAt.After(last) {
			last = s.IndexedAt
		}
		r.Str(`{"Name":`)
		r.Quote(s.Name)
		IndexState(r, &s)
		r.Str(`}`)
	}
	r.Str(`]`)
	return last, nil
}
