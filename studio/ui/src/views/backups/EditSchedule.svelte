<!--
  Loads the schedule named in the URL into the editor, either a database's schedule or a server-wide
  one. Without an ID, it starts a new schedule.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { get, databasePath } from "../../lib/api";
  import { link, currentRoute } from "../../lib/router.svelte";
  import type { BackupStatus } from "./backups";
  import { recommendedDefinition, SERVER_WIDE_PATH, type Definition } from "./definition";
  import ScheduleEditor from "./ScheduleEditor.svelte";
  import { TARGET_KINDS } from "./targets";

  const database = currentRoute.database;
  const id = $derived(Number(currentRoute.query.id ?? 0));

  // loadSchedules returns the schedules that can be edited here: the database's own, or the
  // server-wide ones if no database is open.
  async function loadSchedules(): Promise<Definition[]> {
    if (!database) return (await get(`${SERVER_WIDE_PATH}/tasks`, { query: { type: "Backup" } })).Results;
    const { Tasks } = await get<BackupStatus>(databasePath(database, "admin/backups"));
    return Tasks.filter((s) => !s.ServerWide).map((s) => ({ ...s.Definition, TaskId: s.TaskId, Name: s.Name, Disabled: s.Disabled }));
  }

  // load returns the schedule with the ID in the URL, or undefined if there is none. If the URL has
  // no ID, load returns a new schedule with the recommended settings, an unused name, and the kind
  // of target that the URL parameter "target" names.
  async function load(): Promise<Definition | undefined> {
    const target = TARGET_KINDS.find((kind) => kind === currentRoute.query.target) ?? "Local";
    const schedules = await loadSchedules();
    if (id) return schedules.find((d) => d.TaskId === id);
    let Name = "Main";
    for (let i = 2; schedules.some((d) => d.Name.toLowerCase() === Name.toLowerCase()); i++) Name = `Schedule ${i}`;
    usedNames = schedules.map((d) => d.Name);
    return { ...recommendedDefinition(target), Name };
  }

  // usedNames holds the names that a new schedule must not take. It stays empty for an existing
  // schedule.
  let usedNames = $state.raw<string[]>([]);
</script>

{#key id}
  <!-- The load is untracked, because loading again would discard the user's input. -->
  {#await untrack(load) then original}
    {#if original}<ScheduleEditor {database} {original} {usedNames} />
    {:else}<p>This schedule doesn't exist. <a href={link("backups")}>Go to backups</a></p>{/if}
  {:catch e}<ErrorMessage error={e} />{/await}
{/key}

<style>
  p {
    padding: 24px 16px;
  }
</style>
