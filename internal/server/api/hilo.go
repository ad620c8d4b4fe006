package api

import (
	"strconv"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// getNextHiLo gives a client a range of numbers to make ids from.
func (h *handler) getNextHiLo(r *request) error {
	tag := r.params.get("tag")
	if tag == "" {
		return &invalidError{what: "parameter tag", want: "the ID prefix of a collection, such as users"}
	}
	lastSize, err := r.int64Param("lastBatchSize")
	if err != nil {
		return err
	}
	lastMax, err := r.int64Param("lastMax")
	if err != nil {
		return err
	}
	separator := r.params.get("identityPartsSeparator")
	if separator == "" {
		separator = "/"
	}
	lastRangeAt, _ := instant.Parse(r.params.get("lastRangeAt")) // the zero time when it is none
	// The tag comes first: it may wait for the HiLo documents of other replicas.
	serverTag, err := h.server.HiLoTag(r.http.Context(), r.db.Name())
	if err != nil {
		return err
	}
	cmd := database.NextHiLo{In: docstore.HiLoRequest{
		Tag: tag, LastSize: lastSize, LastMax: lastMax, LastRangeAt: lastRangeAt,
	}}
	if err := r.db.Do(r.http.Context(), &cmd); err != nil {
		return err
	}
	r.str(`{"Prefix":`)
	r.quote(tag + separator)
	r.member(`,"Low":`, cmd.Out.Low)
	r.member(`,"High":`, cmd.Out.High)
	r.member(`,"LastSize":`, cmd.Out.Size)
	r.str(`,"ServerTag":`)
	r.quote(serverTag)
	r.str(`,"LastRangeAt":"`)
	r.body = instant.Append(r.body, cmd.Out.At)
	r.str(`"}`)
	return nil
}

// putReturnHiLo takes back the unused end of a range.
func (h *handler) putReturnHiLo(r *request) error {
	for _, name := range [...]string{"end", "last"} {
		if r.params.get(name) == "" {
			return &invalidError{what: "parameter " + name, want: "a number of the range"}
		}
	}
	end, err := r.int64Param("end")
	if err != nil {
		return err
	}
	last, err := r.int64Param("last")
	if err != nil {
		return err
	}
	tag := r.params.get("tag")
	if tag == "" {
		return &invalidError{what: "parameter tag", want: "the ID prefix of a collection, such as users"}
	}
	if len(h.server.Cluster().State().Nodes) > 1 {
		// Another node may have issued the range, even one whose replica is gone by now.
		r.noContent()
		return nil
	}
	cmd := database.ReturnHiLo{Tag: tag, Last: last, End: end}
	if err := r.db.Do(r.http.Context(), &cmd); err != nil {
		return err
	}
	r.noContent()
	return nil
}

// int64Param reads a whole number; absent and empty give 0.
func (r *request) int64Param(name string) (int64, error) {
	text := r.params.get(name)
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, &invalidError{what: "parameter " + name, value: text, want: "an integer"}
	}
	return n, nil
}
