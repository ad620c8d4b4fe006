package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeTasks() []openapi.Route {
	name := openapi.Param{"name!", "string", "the name of a task, such as Expiration"}
	changed := []string{"200 {RaftCommandIndex: int, Task: Task}", "404 Failure"}
	return []openapi.Route{
		{At: "GET /admin/cluster/tasks", Does: "Lists the tasks of all databases with their owners.", Gives: []string{"200 TaskList"}},
		{At: "GET /databases/{db}/tasks/status", Does: "Lists the tasks of a database with their owners, progress and lag.", Gives: []string{"200 TaskList"}},
		{At: "POST /databases/{db}/admin/tasks/pause", Does: "Pauses a task.", Query: []openapi.Param{name, requestID}, Gives: changed},
		{At: "POST /databases/{db}/admin/tasks/resume", Does: "Resumes a paused task.", Query: []openapi.Param{name, requestID}, Gives: changed},
		{
			At: "POST /databases/{db}/admin/tasks/restart", Does: "Restarts a task from the beginning or from a position.",
			Query: []openapi.Param{name, {"from", "string", "beginning (the default), or a position if the task is Seekable"}, requestID}, Gives: changed,
		},
		{
			At: "POST /databases/{db}/admin/tasks/assign", Does: "Sets or removes the preferred node of a task.",
			Query: []openapi.Param{name, {"node", "string", "tag of the preferred node; without it, any member"}, {"pin", "bool", "never run the task on another node"}, requestID}, Gives: changed,
		},
		{
			At: "GET /databases/{db}/admin/tasks/history", Does: "Lists the last definitions of an ETL, queue sink or replication task, newest first.",
			Query: []openapi.Param{{"name!", "string", "the name of the task"}}, Gives: []string{"200 {Results: {Etag: int, At: time, Definition: object}[]}", "404 Failure"},
		},
	}
}
