package queryapi

import (
	"encoding/json"
	"strconv"

	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getRunningQueries lists the running queries of the database in the path, or of all databases if
// the path has none.
func (h *handler) getRunningQueries(r *web.Request) error {
	return r.JSON(struct{ Results []render.DatabaseQueries }{render.ListRunningQueries(h.env, r.OperationScope())})
}

// getLiveRunningQueries streams the list of running queries over a WebSocket. While no query is
// running, it sends the empty list only once.
func (h *handler) getLiveRunningQueries(r *web.Request) error {
	feed := web.Feed{Done: h.server.Closing(), CloseReason: web.ServerClosing}
	scope := r.OperationScope()
	if r.DB != nil {
		feed.Done, feed.CloseReason = r.DB.Closing(), web.DatabaseClosing
	}
	sentEmpty := false
	feed.Poll = func(send web.SendFunc) error {
		list := render.ListRunningQueries(h.env, scope)
		if len(list) == 0 && sentEmpty {
			return nil
		}
		sentEmpty = len(list) == 0
		text, err := json.Marshal(struct{ Results []render.DatabaseQueries }{list})
		if err != nil {
			return err
		}
		return send(text)
	}
	return h.env.ServeFeed(r, &feed)
}

// killQuery kills the running query whose QueryId is in the parameter "id". If the parameter
// "indexName" is set, killQuery fails unless the query uses that index.
func (h *handler) killQuery(r *web.Request) error {
	text := r.Params.Get("id")
	id, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return &web.InvalidError{What: "parameter id", Value: text, Want: "the QueryId of a running query"}
	}
	if err := h.executor.Running().Kill(r.DB.Name(), r.Params.Get("indexName"), id); err != nil {
		return err
	}
	r.NoContent()
	return nil
}
