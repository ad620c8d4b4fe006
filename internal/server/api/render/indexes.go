package render

import (
	"time"

	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// IndexState appends the fields that both index statistics and database statistics have for an
// index.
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

// IndexList appends the field Indexes of the database statistics, and returns the latest indexing
// time.
func IndexList(r *web.Response, list []index.Listed) (last time.Time, err error) {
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
