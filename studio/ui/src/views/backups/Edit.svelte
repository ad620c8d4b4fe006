<!--
  Loads the schedule named in the URL into the editor, either a database's schedule or a server-wide
  one. Without an ID, it starts a new schedule.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import Problem from "../../components/Problem.svelte";
  import { get, of } from "../../lib/api";
  import { link, place } from "../../lib/router.svelte";
  import type { Status } from "./backups";
  import { recommended, SERVER_WIDE, type Definition } from "./definition";
  import Editing from "./Editing.svelte";
  import { KINDS } from "./targets";

  const database = place.database;
  const id = $derived(Number(place.query.id ?? 0));

  async function all(): Promise<Definition[]> {
    if (!database) return (await get(`${SERVER_WIDE}/tasks`, { query: { type: "Backup" } })).Results;
    const { Tasks } = await get<Status>(of(database, "admin/backups"));
    return Tasks.filter((s) => !s.ServerWide).map((s) => ({ ...s.Definition, TaskId: s.TaskId, Name: s.Name, Disabled: s.Disabled }));
  }

  async function load(): Promise<Definition | undefined> {
    const target = KINDS.find((kind) => kind === place.query.target) ?? "Local";
    const list = await all();
    if (id) return list.find((d) => d.TaskId === id);
    let Name = "Main";
    for (let i = 2; list.some((d) => d.Name.toLowerCase() === Name.toLowerCase()); i++) Name = `Schedule ${i}`;
    taken = list.map((d) => d.Name);
    return { ...recommended(target), Name };
  }

  let taken = $state.raw<string[]>([]);
</script>

{#key id}
  <!-- The load is untracked, because loading again would discard the user's input. -->
  {#await untrack(load) then before}
    {#if before}<Editing {database} {before} {taken} />
    {:else}<p>This schedule doesn't exist. <a href={link("backups")}>Go to backups</a></p>{/if}
  {:catch e}<Problem error={e} />{/await}
{/key}

<style>
  p {
    padding: 24px 16px;
  }
</style>
