package taskapi_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func getSubscriptionState(n *apitest.Node, name string) apitest.Response {
	n.T.Helper()
	return n.Want(http.StatusOK, "GET", apitest.SubscriptionsPath+"/state?name="+url.QueryEscape(name), "")
}

// Besides the basic requests, the test checks that creating the same subscription again succeeds
// without a change, that a subscription without a name is named after its ID, and that
// subscriptions survive when a client replaces the database record with an empty one.
func TestSubscriptions_AreCreatedListedAndDeleted(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantRejected := func(body, class, substring string) {
		t.Helper()
		n.Want(http.StatusBadRequest, "PUT", apitest.SubscriptionsPath, body).WantError(t, class, substring)
	}
	wantRejected(`{"Name":"a"}`, "BadRequestException", "Query: is empty")
	wantRejected(`{"Query":"from Orders order by Total"}`, "SubscriptionException", "order by")
	wantRejected(`{"Query":"from Orders","ChangeVector":"yesterday"}`, "SubscriptionException", "yesterday")
	wantRejected(`{"Query":"from Orders","MentorNode":"Z"}`, "BadRequestException", `no replica on node "Z"`)
	wantRejected(`{"Query":"from Orders","PinToMentorNode":true}`, "BadRequestException", "needs a MentorNode")
	wantRejected(`{"Query":"from Orders","VisibilityTimeout":30}`, "BadRequestException", "a time span such as")
	wantRejected(`{"Query":"from Orders","RetryAfter":"-00:00:01"}`, "BadRequestException", "a time span such as")
	wantRejected(`{"Query":"from Orders","Retries":1001}`, "BadRequestException", "between 0 and 1000")
	wantRejected(`{"Query":"from Orders","Webhook":{"Address":"http://127.0.0.1:1"}}`, "BadRequestException", "Webhook.Url: is empty")
	wantRejected(`{"Query":"from Orders","Webhook":{"Url":"ftp://127.0.0.1"}}`, "BadRequestException", "not an http or https URL")
	if got := n.Server.Cluster().State().ClusterVersion(); got != state.FirstVersion {
		t.Errorf("cluster version after rejected requests = %d, want it unchanged at state.FirstVersion", got)
	}

	const name = "Big / 100% <b>🐦"
	body := fmt.Sprintf(`{"Name":%q,"Query":"from  Orders\r\nwhere Total > 1","Retries":3,"VisibilityTimeout":"00:00:00.1","RetryAfterMax":"1.02:03:04"}`, name)
	id := n.Want(http.StatusCreated, "PUT", apitest.SubscriptionsPath, body).Get(t, "SubscriptionId")
	n.Want(http.StatusOK, "PUT", apitest.SubscriptionsPath, body).WantField(t, id, "SubscriptionId")
	wantRejected(fmt.Sprintf(`{"Name":%q,"Query":"from Users"}`, strings.ToUpper(name)), "SubscriptionException", "already exists")
	got := getSubscriptionState(n, strings.ToLower(name))
	for property, want := range map[string]any{
		"SubscriptionName": name, "SubscriptionId": id, "Query": "from  Orders\r\nwhere Total > 1",
		"ChangeVectorForNextBatchStartingPoint": nil, "NodeTag": "A", "Disabled": false,
		"LastBatchAckTime": nil, "Retries": 3.0, "VisibilityTimeout": "00:00:00.1000000", "RetryAfter": nil, "RetryAfterMax": "1.02:03:04", "Webhook": nil,
	} {
		got.WantField(t, want, property)
	}
	unnamed := n.Want(http.StatusCreated, "PUT", apitest.SubscriptionsPath, `{"Name":null,"Query":"from Users"}`)
	unnamed.WantField(t, fmt.Sprint(unnamed.Get(t, "SubscriptionId")), "Name")

	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db1", `{}`, "ETag", n.Want(http.StatusOK, "GET", "/admin/databases?name=db1", "").DatabaseRecordETag(t))
	n.Want(http.StatusOK, "GET", apitest.SubscriptionsPath+"?start=1&pageSize=1", "").WantField(t, name, "Results", 0, "SubscriptionName")
	for _, query := range []string{"start=3", "pageSize=0", "name=other", "running=true"} {
		if resp := n.Want(http.StatusOK, "GET", apitest.SubscriptionsPath+"?"+query, ""); resp.Body != `{"Results":[]}` {
			t.Errorf("subscriptions?%s = %s, want no results", query, resp.Body)
		}
	}
	for range 2 {
		n.Want(http.StatusNoContent, "DELETE", apitest.SubscriptionsPath+"?taskName="+url.QueryEscape(name), "")
	}
	n.Want(http.StatusBadRequest, "GET", apitest.SubscriptionsPath+"/state?name="+url.QueryEscape(name), "").WantError(t, "SubscriptionDoesNotExistException", "does not exist")
	n.Want(http.StatusBadRequest, "POST", apitest.SubscriptionsPath+"/drop?name=other", "").WantError(t, "SubscriptionDoesNotExistException", "does not exist")
}

// The test observes a subscription's position through its lag, the number of documents that it has
// yet to deliver. The property ChangeVector sets the position: "LastDocument" skips the existing
// documents, "DoNotChange" keeps the position, and "" restarts from the beginning.
//
// At the end, CreateNew with an unknown ID and no name creates a subscription that has this ID,
// 1000, as its name.
func TestSubscriptions_AreUpdated(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	update := func(status int, body string, args ...any) apitest.Response {
		t.Helper()
		return n.Want(status, "POST", apitest.SubscriptionsPath+"/update", fmt.Sprintf(body, args...))
	}
	wantLag := func(name string, want float64) {
		t.Helper()
		n.Want(http.StatusOK, "GET", apitest.SubscriptionsPath+"/status?name="+name, "").WantField(t, want, "Results", 0, "Lag", "Documents")
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=orders/1", `{"@metadata":{"@collection":"Orders"}}`)
	update(http.StatusBadRequest, `{"Name":"a","Query":"from Orders"}`).WantError(t, "SubscriptionDoesNotExistException", `"a"`)
	id := update(http.StatusOK, `{"Name":"a","Query":"from Orders","ChangeVector":"LastDocument","Deletes":true,"CreateNew":true}`).Get(t, "SubscriptionId")
	update(http.StatusBadRequest, `{"Id":999,"Name":"a"}`).WantError(t, "SubscriptionDoesNotExistException", "999")
	update(http.StatusNotModified, `{"Name":"A","Query":"from Orders","ChangeVector":"DoNotChange","Disabled":false,"Webhook":{},"CreateNew":true}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=orders/2", `{"@metadata":{"@collection":"Orders"}}`)
	wantLag("a", 1)

	update(http.StatusOK, `{"Id":%v,"Name":"b","Retries":2,"MentorNode":"a","PinToMentorNode":true}`, id).WantField(t, "b", "Name")
	got := getSubscriptionState(n, "b")
	for property, want := range map[string]any{
		"SubscriptionId": id, "Query": "from Orders", "Deletes": true, "Retries": 2.0, "MentorNode": "A", "PinToMentorNode": true,
	} {
		got.WantField(t, want, property)
	}
	wantLag("b", 1)
	update(http.StatusOK, `{"Name":"b","ChangeVector":"","MentorNode":""}`)
	getSubscriptionState(n, "b").WantField(t, false, "PinToMentorNode")
	wantLag("b", 2)
	n.Want(http.StatusOK, "POST", "/databases/db1/admin/tasks/restart?name=Subscription/b&from=now", "").WantField(t, 0.0, "Task", "Lag", "Items")
	n.Want(http.StatusBadRequest, "POST", "/databases/db1/admin/tasks/restart?name=b&from=soon", "")

	n.Want(http.StatusNoContent, "DELETE", apitest.SubscriptionsPath+"?taskName=b", "")
	update(http.StatusOK, `{"Name":"b","Query":"from Orders","CreateNew":true}`)
	wantLag("b", 2)
	for _, status := range []int{http.StatusOK, http.StatusNotModified} {
		update(status, `{"Id":1000,"Query":"from Users","CreateNew":true}`)
	}
	getSubscriptionState(n, "1000")
}

// Concurrent updates of different options all take effect.
func TestSubscriptions_ConcurrentUpdatesAreNotLost(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	var updates sync.WaitGroup
	want := map[string]any{"Deletes": true, "Delayed": true, "Retries": 4.0, "OrderBy": "Key"}
	for property, value := range want {
		updates.Go(func() {
			body := fmt.Sprintf(`{"Name":"a","Query":"from Orders","CreateNew":true,%q:%#v}`, property, value)
			if resp := n.Do("POST", apitest.SubscriptionsPath+"/update", body); resp.Status != http.StatusOK {
				t.Errorf("%s: status %d, want 200: %s", body, resp.Status, resp.Body)
			}
		})
	}
	updates.Wait()
	for property, value := range want {
		getSubscriptionState(n, "a").WantField(t, value, property)
	}
}

// Clients that select a task by name may also send key=undefined, which must be ignored. If a
// request has both a valid ID and another name ("other"), the ID selects the subscription, which
// keeps its name.
func TestSubscriptions_AreManagedThroughOngoingTaskRoutes(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const db = "/databases/db1"
	id := n.Want(http.StatusCreated, "PUT", apitest.SubscriptionsPath, `{"Name":"a","Query":"from Orders"}`).Get(t, "SubscriptionId")
	n.Want(http.StatusNotFound, "GET", db+"/task?type=Subscription&taskName=b", "")
	n.Want(http.StatusBadRequest, "GET", db+"/task?type=Subscription&key=undefined", "")
	n.Want(http.StatusBadRequest, "POST", db+"/admin/tasks/state?type=Subscription&taskName=a", "").WantError(t, "BadRequestException", "parameter disable")
	for range 2 {
		n.Want(http.StatusOK, "POST", db+"/admin/tasks/state?key=undefined&type=Subscription&disable=true&taskName=a", "").WantField(t, id, "TaskId")
	}
	task := n.Want(http.StatusOK, "GET", fmt.Sprint(db, "/task?type=Subscription&key=", id), "")
	task.WantField(t, "Disabled", "TaskState")
	task.WantField(t, "A", "ResponsibleNode", "NodeTag")
	n.Want(http.StatusOK, "GET", apitest.SubscriptionsPath+"/status", "").WantField(t, "Disabled", "Results", 0, "State")
	n.Want(http.StatusOK, "GET", db+"/tasks/status", "").WantField(t, "Paused", "Tasks", 0, "State")
	n.Want(http.StatusOK, "POST", fmt.Sprint(db, "/admin/tasks/state?type=Subscription&disable=false&taskName=other&key=", id), "")
	n.Want(http.StatusOK, "GET", db+"/tasks", "").WantField(t, "a", "OngoingTasks", 0, "TaskName")
	n.Want(http.StatusOK, "DELETE", fmt.Sprint(db, "/admin/tasks?type=Subscription&id=", id), "").WantField(t, id, "TaskId")
	n.Want(http.StatusBadRequest, "DELETE", fmt.Sprint(db, "/admin/tasks?type=Subscription&id=", id), "")
}

// The report of the import into db2 must note that "a" starts from the beginning, because its
// position belongs to db1, and that "hook" was disabled, because it has a webhook. When "a" is
// deleted from db1 and imported there again, it starts at its exported position. A subscription
// with an invalid query is skipped.
func TestSubscriptions_AreExportedAndImported(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=orders/1", `{"@metadata":{"@collection":"Orders"}}`)
	n.Want(http.StatusCreated, "PUT", apitest.SubscriptionsPath, `{"Name":"a","Query":"from Orders","ChangeVector":"LastDocument","RetryAfter":"00:01:00"}`)
	n.Want(http.StatusCreated, "PUT", apitest.SubscriptionsPath, `{"Name":"hook","Query":"from Nothing","Webhook":{"Url":"`+n.URL+`/hook"}}`)
	position := getSubscriptionState(n, "a").Get(t, "ChangeVectorForNextBatchStartingPoint")
	file := n.Want(http.StatusOK, "GET", "/databases/db1/smuggler/export?compression=none", "").Body

	report := n.Want(http.StatusOK, "POST", "/databases/db2/smuggler/import", file)
	report.WantField(t, 2.0, "Items", "Subscriptions", "WrittenCount")
	if !strings.Contains(report.Body, "starts from the beginning") || !strings.Contains(report.Body, "was disabled") {
		t.Errorf("import report = %s, want notes about the reset position and the disabled webhook", report.Body)
	}
	got := n.Want(http.StatusOK, "GET", "/databases/db2/subscriptions/status", "")
	got.WantField(t, "00:01:00", "Results", 0, "RetryAfter")
	got.WantField(t, 1.0, "Results", 0, "Lag", "Documents")
	got.WantField(t, true, "Results", 1, "Disabled")
	got.WantField(t, n.URL+"/hook", "Results", 1, "Webhook", "Url")

	n.Want(http.StatusNoContent, "DELETE", apitest.SubscriptionsPath+"?taskName=a", "")
	n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/import?operateOnTypes=Subscriptions", file)
	getSubscriptionState(n, "a").WantField(t, position, "ChangeVectorForNextBatchStartingPoint")
	n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/import", `{"BuildVersion":1,"Subscriptions":[{"SubscriptionName":"x","Query":"from"}]}`).
		WantField(t, 1.0, "Items", "Subscriptions", "SkippedCount")
}

func TestSubscriptions_OfficialClientsChooseIDs(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	upsert := func(id float64, name string) apitest.Response {
		t.Helper()
		body := fmt.Sprintf(`{"Id":%v,"Name":%q,"Query":"from Users","CreateNew":true}`, id, name)
		resp := n.Want(http.StatusOK, "POST", apitest.SubscriptionsPath+"/update", body, "Raven-Client-Version", "5.4.0")
		resp.WantField(t, id, "SubscriptionId")
		getSubscriptionState(n, name).WantField(t, id, "SubscriptionId")
		return resp
	}
	upsert(1000, "a")
	upsert(1000, "renamed")
	n.Want(http.StatusOK, "GET", "/databases/db1/task?type=Subscription&key=1000", "").WantField(t, 1000.0, "TaskId")
	n.Want(http.StatusOK, "POST", "/databases/db1/admin/tasks/state?type=Subscription&key=1000&disable=true", "").
		WantField(t, "A", "ResponsibleNode")
	n.Want(http.StatusNoContent, "DELETE", apitest.SubscriptionsPath+"?id=1000", "")
	upsert(1000, "reused")
}
