package docapi

import (
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getNextHiLo reserves a HiLo range: a range of numbers from which the client generates document
// IDs without further requests. In an ID such as "users/17-A", the prefix "users" is the parameter
// "tag", and the suffix "A" is the response's ServerTag.
func (h *handler) getNextHiLo(r *web.Request) error {
	tag := r.Params.Get("tag")
	if tag == "" {
		return &web.InvalidError{What: "parameter tag", Want: "the ID prefix of a collection, such as users"}
	}
	lastSize, err := r.Int64Param("lastBatchSize")
	if err != nil {
		return err
	}
	lastMax, err := r.Int64Param("lastMax")
	if err != nil {
		return err
	}
	separator := r.Params.Get("identityPartsSeparator")
	if separator == "" {
		separator = "/"
	}
	lastRangeAt, _ := timestamp.Parse(r.Params.Get("lastRangeAt")) // zero if absent or invalid
	// HiLoTag must be called before the range is reserved. The HiLo documents of other replicas may
	// record ranges that this replica does not know of, and whose IDs must not be repeated. HiLoTag
	// therefore waits briefly for this replica to catch up. If it does not catch up, HiLoTag adds
	// random letters to the node's tag, which makes the IDs unique.
	serverTag, err := h.server.HiLoTag(r.HTTP.Context(), r.DB.Name())
	if err != nil {
		return err
	}
	cmd := database.NextHiLo{In: docstore.HiLoRequest{
		Tag: tag, LastSize: lastSize, LastMax: lastMax, LastRangeAt: lastRangeAt,
	}}
	if err := r.DB.Do(r.HTTP.Context(), &cmd); err != nil {
		return err
	}
	r.Str(`{"Prefix":`)
	r.Quote(tag + separator)
	r.IntField(`,"Low":`, cmd.Out.Low)
	r.IntField(`,"High":`, cmd.Out.High)
	r.IntField(`,"LastSize":`, cmd.Out.Size)
	r.Str(`,"ServerTag":`)
	r.Quote(serverTag)
	r.Str(`,"LastRangeAt":"`)
	r.Buf = timestamp.Append(r.Buf, cmd.Out.At)
	r.Str(`"}`)
	return nil
}

// putReturnHiLo releases the unused end of a HiLo range. The parameter "end" is the highest number
// of the range, and "last" is the highest number that the client has used.
func (h *handler) putReturnHiLo(r *web.Request) error {
	for _, name := range [...]string{"end", "last"} {
		if r.Params.Get(name) == "" {
			return &web.InvalidError{What: "parameter " + name, Want: "a number of the range"}
		}
	}
	end, err := r.Int64Param("end")
	if err != nil {
		return err
	}
	last, err := r.Int64Param("last")
	if err != nil {
		return err
	}
	tag := r.Params.Get("tag")
	if tag == "" {
		return &web.InvalidError{What: "parameter tag", Want: "the ID prefix of a collection, such as users"}
	}
	if len(h.server.Cluster().State().Nodes) > 1 {
		// In a cluster, ignore the request: the range may have been issued by another node, even by
		// a node whose replica has since been removed.
		r.NoContent()
		return nil
	}
	cmd := database.ReturnHiLo{Tag: tag, Last: last, End: end}
	if err := r.DB.Do(r.HTTP.Context(), &cmd); err != nil {
		return err
	}
	r.NoContent()
	return nil
}
