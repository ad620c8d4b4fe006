package monitorapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/notification"
)

// getClusterHealth responds with 200 whatever the health is. A load balancer that removed nodes
// because of an alert about the cluster would remove all of them.
func (h *handler) getClusterHealth(r *web.Request) error {
	return r.JSON(alert.HealthOf(h.server.Alerts().List().Results))
}

func (h *handler) getAlerts(r *web.Request) error {
	return r.JSON(h.server.Alerts().ListDatabase(alertScope(r)))
}

func (h *handler) getLiveAlerts(r *web.Request) error {
	database := alertScope(r)
	var sent []byte
	feed := web.Feed{Poll: func(send web.SendFunc) error {
		message, err := json.Marshal(h.server.Alerts().ListDatabase(database))
		if err != nil || bytes.Equal(message, sent) {
			return err
		}
		sent = message
		return send(message)
	}}
	if r.DB != nil {
		feed.Done = r.DB.Closing()
		feed.CloseReason = web.DatabaseClosing
	}
	return h.env.ServeFeed(r, &feed)
}

func (h *handler) dismissAlert(r *web.Request) error {
	target, err := alertTarget(r)
	if err != nil {
		return err
	}
	forever, err := r.BoolParam("forever")
	if err != nil {
		return err
	}
	if err := h.server.Alerts().Dismiss(r.HTTP.Context(), target, forever); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

func (h *handler) postponeAlert(r *web.Request) error {
	const secondsMax = int(notification.PostponeMax / time.Second)
	target, err := alertTarget(r)
	if err != nil {
		return err
	}
	text := r.Params.Get("seconds")
	seconds, err := strconv.Atoi(text)
	if err != nil || seconds < 0 || seconds > secondsMax {
		return &web.InvalidError{What: "parameter seconds", Value: text, Want: fmt.Sprintf("an integer from 0 to %d", secondsMax)}
	}
	if err := h.server.Alerts().Postpone(r.HTTP.Context(), target, time.Duration(seconds)*time.Second); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

func alertTarget(r *web.Request) (notification.Target, error) {
	id := r.Params.Get("id")
	if id == "" {
		return notification.Target{}, &web.InvalidError{What: "parameter id", Want: "the Id of an alert"}
	}
	return notification.Target{AlertID: id, Database: alertScope(r), RequestID: r.RaftRequestID()}, nil
}

// alertScope returns the database in the path of r, or "" for a route of the cluster.
func alertScope(r *web.Request) string {
	if r.DB == nil {
		return ""
	}
	return r.DB.Name()
}

func (h *handler) deleteQuarantine(r *web.Request) error {
	if err := h.server.Quarantine().Release(func(quarantine.Entry) bool { return true }); err != nil {
		return err
	}
	r.NoContent()
	return nil
}
