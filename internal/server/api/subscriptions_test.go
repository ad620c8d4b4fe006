package api_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

const managed = "/databases/db1/subscriptions"

func (n *node) subscriptionState(name string) answer {
	n.t.Helper()
	return n.want(http.StatusOK, "GET", managed+"/state?name="+url.QueryEscape(name), "")
}

func TestSubscriptions_AreCreatedListedAndDeleted(t *testing.T) {
	n := startNode(t)
	refused := func(body, class, part string) {
		t.Helper()
		n.want(http.StatusBadRequest, "PUT", managed, body).wantError(t, class, part)
	}
	refused(`{"Name":"a"}`, "BadRequestException", "Query: is empty")
	refused(`{"Query":"from Orders order by Total"}`, "SubscriptionException", "order by")
	refused(`{"Query":"from Orders","ChangeVector":"yesterday"}`, "SubscriptionException", "yesterday")
	refused(`{"Query":"from Orders","MentorNode":"Z"}`, "BadRequestException", `no replica on node "Z"`)
	refused(`{"Query":"from Orders","PinToMentorNode":true}`, "BadRequestException", "needs a MentorNode")
	refused(`{"Query":"from Orders","VisibilityTimeout":30}`, "BadRequestException", "a time span such as")
	refused(`{"Query":"from Orders","RetryAfter":"-00:00:01"}`, "BadRequestException", "a time span such as")
	refused(`{"Query":"from Orders","Retries":1001}`, "BadRequestException", "between 0 and 1000")
	refused(`{"Query":"from Orders","Webhook":{"Address":"http://127.0.0.1:1"}}`, "BadRequestException", "Webhook.Url: is empty")
	refused(`{"Query":"from Orders","Webhook":{"Url":"ftp://127.0.0.1"}}`, "BadRequestException", "not an http or https URL")
	if got := n.server.Cluster().State().ClusterVersion(); got != state.FirstVersion {
		t.Errorf("mistakes have raised the cluster version to %d", got)
	}

	const name = "Big / 100% <b>🐦"
	body := fmt.Sprintf(`{"Name":%q,"Query":"from  Orders\r\nwhere Total > 1","Retries":3,"VisibilityTimeout":"00:00:00.1","RetryAfterMax":"1.02:03:04"}`, name)
	id := n.want(http.StatusCreated, "PUT", managed, body).get(t, "SubscriptionId")
	n.want(http.StatusOK, "PUT", managed, body).wantMember(t, id, "SubscriptionId")
	refused(fmt.Sprintf(`{"Name":%q,"Query":"from Users"}`, strings.ToUpper(name)), "SubscriptionException", "already exists")
	got := n.subscriptionState(strings.ToLower(name))
	for member, want := range map[string]any{
		"SubscriptionName": name, "SubscriptionId": id, "Query": "from  Orders\r\nwhere Total > 1", "ChangeVectorForNextBatchStartingPoint": nil, "NodeTag": "A", "Disabled": false,
		"LastBatchAckTime": nil, "Retries": 3.0, "VisibilityTimeout": "00:00:00.1000000", "RetryAfter": nil, "RetryAfterMax": "1.02:03:04", "Webhook": nil,
	} {
		got.wantMember(t, want, member)
	}
	unnamed := n.want(http.StatusCreated, "PUT", managed, `{"Name":null,"Query":"from Users"}`)
	unnamed.wantMember(t, fmt.Sprint(unnamed.get(t, "SubscriptionId")), "Name")

	n.want(http.StatusCreated, "PUT", "/admin/databases?name=db1", `{}`, "ETag", n.want(http.StatusOK, "GET", "/admin/databases?name=db1", "").etag(t))
	n.want(http.StatusOK, "GET", managed+"?start=1&pageSize=1", "").wantMember(t, name, "Results", 0, "SubscriptionName")
	for _, none := range []string{"start=3", "pageSize=0", "name=other", "running=true"} {
		if a := n.want(http.StatusOK, "GET", managed+"?"+none, ""); a.body != `{"Results":[]}` {
			t.Errorf("%s: %s", none, a.body)
		}
	}
	for range 2 {
		n.want(http.StatusNoContent, "DELETE", managed+"?taskName="+url.QueryEscape(name), "")
	}
	n.want(http.StatusBadRequest, "GET", managed+"/state?name="+url.QueryEscape(name), "").wantError(t, "SubscriptionDoesNotExistException", "does not exist")
	n.want(http.StatusBadRequest, "POST", managed+"/drop?name=other", "").wantError(t, "SubscriptionDoesNotExistException", "does not exist")
}

func TestSubscriptions_AreUpdated(t *testing.T) {
	n := startNode(t)
	update := func(status int, body string, args ...any) answer {
		t.Helper()
		return n.want(status, "POST", managed+"/update", fmt.Sprintf(body, args...))
	}
	wantLag := func(name string, want float64) {
		t.Helper()
		n.want(http.StatusOK, "GET", managed+"/status?name="+name, "").wantMember(t, want, "Results", 0, "Lag", "Documents")
	}
	n.want(http.StatusCreated, "PUT", docs+"?id=orders/1", `{"@metadata":{"@collection":"Orders"}}`)
	update(http.StatusBadRequest, `{"Name":"a","Query":"from Orders"}`).wantError(t, "SubscriptionDoesNotExistException", `"a"`)
	id := update(http.StatusOK, `{"Name":"a","Query":"from Orders","ChangeVector":"LastDocument","Deletes":true,"CreateNew":true}`).get(t, "SubscriptionId")
	update(http.StatusBadRequest, `{"Id":999,"Name":"a"}`).wantError(t, "SubscriptionDoesNotExistException", "999")
	update(http.StatusNotModified, `{"Name":"A","Query":"from Orders","ChangeVector":"DoNotChange","Disabled":false,"Webhook":{},"CreateNew":true}`)
	n.want(http.StatusCreated, "PUT", docs+"?id=orders/2", `{"@metadata":{"@collection":"Orders"}}`)
	wantLag("a", 1)

	update(http.StatusOK, `{"Id":%v,"Name":"b","Retries":2,"MentorNode":"a","PinToMentorNode":true}`, id).wantMember(t, "b", "Name")
	got := n.subscriptionState("b")
	for member, want := range map[string]any{"SubscriptionId": id, "Query": "from Orders", "Deletes": true, "Retries": 2.0, "MentorNode": "A", "PinToMentorNode": true} {
		got.wantMember(t, want, member)
	}
	wantLag("b", 1)
	update(http.StatusOK, `{"Name":"b","ChangeVector":"","MentorNode":""}`)
	n.subscriptionState("b").wantMember(t, false, "PinToMentorNode")
	wantLag("b", 2)
	n.want(http.StatusOK, "POST", "/databases/db1/admin/tasks/restart?name=Subscription/b&from=now", "").wantMember(t, 0.0, "Task", "Lag", "Items")
	n.want(http.StatusBadRequest, "POST", "/databases/db1/admin/tasks/restart?name=b&from=soon", "")

	n.want(http.StatusNoContent, "DELETE", managed+"?taskName=b", "")
	update(http.StatusOK, `{"Name":"b","Query":"from Orders","CreateNew":true}`)
	wantLag("b", 2)
	for _, status := range []int{http.StatusOK, http.StatusNotModified} {
		update(status, `{"Id":1000,"Query":"from Users","CreateNew":true}`)
	}
	n.subscriptionState("1000")
}

// Updates of different options at the same time all take effect.
func TestSubscriptions_LoseNoUpdate(t *testing.T) {
	n := startNode(t)
	var updates sync.WaitGroup
	want := map[string]any{"Deletes": true, "Delayed": true, "Retries": 4.0, "OrderBy": "Key"}
	for member, value := range want {
		updates.Go(func() {
			body := fmt.Sprintf(`{"Name":"a","Query":"from Orders","CreateNew":true,%q:%#v}`, member, value)
			if a := n.ask("POST", managed+"/update", body); a.status != http.StatusOK {
				t.Errorf("%s: status %d: %s", body, a.status, a.body)
			}
		})
	}
	updates.Wait()
	for member, value := range want {
		n.subscriptionState("a").wantMember(t, value, member)
	}
}

func TestSubscriptions_AreOngoingTasks(t *testing.T) {
	n := startNode(t)
	const db = "/databases/db1"
	id := n.want(http.StatusCreated, "PUT", managed, `{"Name":"a","Query":"from Orders"}`).get(t, "SubscriptionId")
	n.want(http.StatusNotFound, "GET", db+"/task?type=Subscription&taskName=b", "")
	n.want(http.StatusBadRequest, "GET", db+"/task?type=Subscription&key=undefined", "")
	n.want(http.StatusBadRequest, "POST", db+"/admin/tasks/state?type=Subscription&taskName=a", "").wantError(t, "BadRequestException", "parameter disable")
	for range 2 {
		n.want(http.StatusOK, "POST", db+"/admin/tasks/state?key=undefined&type=Subscription&disable=true&taskName=a", "").wantMember(t, id, "TaskId")
	}
	task := n.want(http.StatusOK, "GET", fmt.Sprint(db, "/task?type=Subscription&key=", id), "")
	task.wantMember(t, "Disabled", "TaskState")
	task.wantMember(t, "A", "ResponsibleNode", "NodeTag")
	n.want(http.StatusOK, "GET", managed+"/status", "").wantMember(t, "Disabled", "Results", 0, "State")
	n.want(http.StatusOK, "GET", db+"/tasks/status", "").wantMember(t, "Paused", "Tasks", 0, "State")
	n.want(http.StatusOK, "POST", fmt.Sprint(db, "/admin/tasks/state?type=Subscription&disable=false&taskName=other&key=", id), "")
	n.want(http.StatusOK, "GET", db+"/tasks", "").wantMember(t, "a", "OngoingTasks", 0, "TaskName")
	n.want(http.StatusOK, "DELETE", fmt.Sprint(db, "/admin/tasks?type=Subscription&id=", id), "").wantMember(t, id, "TaskId")
	n.want(http.StatusBadRequest, "DELETE", fmt.Sprint(db, "/admin/tasks?type=Subscription&id=", id), "")
}

func TestSubscriptions_AreExportedAndImported(t *testing.T) {
	n := startNode(t)
	n.want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{}`)
	n.want(http.StatusCreated, "PUT", docs+"?id=orders/1", `{"@metadata":{"@collection":"Orders"}}`)
	n.want(http.StatusCreated, "PUT", managed, `{"Name":"a","Query":"from Orders","ChangeVector":"LastDocument","RetryAfter":"00:01:00"}`)
	n.want(http.StatusCreated, "PUT", managed, `{"Name":"hook","Query":"from Nothing","Webhook":{"Url":"`+n.url+`/hook"}}`)
	position := n.subscriptionState("a").get(t, "ChangeVectorForNextBatchStartingPoint")
	file := n.want(http.StatusOK, "GET", "/databases/db1/smuggler/export?compression=none", "").body

	report := n.want(http.StatusOK, "POST", "/databases/db2/smuggler/import", file)
	report.wantMember(t, 2.0, "Items", "Subscriptions", "WrittenCount")
	if !strings.Contains(report.body, "starts from the beginning") || !strings.Contains(report.body, "was disabled") {
		t.Error(report.body)
	}
	got := n.want(http.StatusOK, "GET", "/databases/db2/subscriptions/status", "")
	got.wantMember(t, "00:01:00", "Results", 0, "RetryAfter")
	got.wantMember(t, 1.0, "Results", 0, "Lag", "Documents")
	got.wantMember(t, true, "Results", 1, "Disabled")
	got.wantMember(t, n.url+"/hook", "Results", 1, "Webhook", "Url")

	n.want(http.StatusNoContent, "DELETE", managed+"?taskName=a", "")
	n.want(http.StatusOK, "POST", "/databases/db1/smuggler/import?operateOnTypes=Subscriptions", file)
	n.subscriptionState("a").wantMember(t, position, "ChangeVectorForNextBatchStartingPoint")
	n.want(http.StatusOK, "POST", "/databases/db1/smuggler/import", `{"BuildVersion":1,"Subscriptions":[{"SubscriptionName":"x","Query":"from"}]}`).
		wantMember(t, 1.0, "Items", "Subscriptions", "SkippedCount")
}
