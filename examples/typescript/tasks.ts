// A list of tasks on the command line. The compiler checks its requests against /openapi.json.

import { connect } from "./client.ts";

const { ROOKERY_URL = "https://localhost:8080", ROOKERY_API_KEY = "" } = process.env;
const client = connect(ROOKERY_URL, "tasks", ROOKERY_API_KEY);
const path = { db: "Tasks" };

async function add(Title: string) {
  const { data } = await client.PUT("/databases/{db}/docs", {
    params: { path, query: { id: "tasks|" } },
    body: { Title, Done: false, "@metadata": { "@collection": "Tasks" } },
  });
  console.log(data?.Id);
}

async function finish(id: string) {
  await client.PATCH("/databases/{db}/docs", {
    params: { path, query: { id } },
    headers: { "Content-Type": "application/merge-patch+json" },
    body: { Done: true },
  });
}

async function list() {
  const { data } = await client.POST("/databases/{db}/queries", {
    params: { path },
    body: {
      Query: "from Tasks where Done = $done order by Title select id() as Id, Title",
      QueryParameters: { done: false },
      WaitForNonStaleResults: true,
    },
  });
  for (const task of data?.Results as { Id: string; Title: string }[]) console.log(task.Id, task.Title);
}

const [command, argument] = process.argv.slice(2);
if (command === "add" && argument) await add(argument);
else if (command === "finish" && argument) await finish(argument);
else if (command === "list") await list();
else throw new Error("usage: add TITLE | finish ID | list");
