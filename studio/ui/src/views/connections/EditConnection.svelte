<!-- A dialog that creates or edits a connection string, and can test the unsaved values. -->
<script lang="ts">
  import { untrack } from "svelte";

  import Fields from "../../components/Fields.svelte";
  import Form from "../../components/Form.svelte";
  import { post, put } from "../../lib/api";
  import { done } from "../../lib/notices.svelte";
  import { route } from "../tasks/draft.svelte";
  import { Trial } from "../tasks/trial.svelte";
  import { connectionOf, formOf, systemOf, systemsOf, type Connection, type Report } from "./connections";
  import Reports from "./Reports.svelte";

  let {
    before,
    type,
    all,
    saved,
    close,
  }: { before?: Connection; type?: string; all: Connection[]; saved: (name: string) => unknown; close: () => void } = $props();

  const stored = untrack(() => before);
  const systems = systemsOf(untrack(() => stored?.Type ?? type));
  const trial = new Trial<Report[]>();

  let name = $state(stored?.Name ?? "");
  let chosen = $state(stored ? systems.indexOf(systemOf(stored)) : 0);
  let forms = $state(systems.map((s) => formOf(s, stored && systemOf(stored) === s ? stored : undefined)));

  const system = $derived(systems[chosen]!);
  const body = $derived(connectionOf(system, name.trim(), $state.snapshot(forms[chosen]!), stored));
  // The server treats saving under an existing name as an update.
  const isTaken = $derived(!stored && all.some((c) => c.Type === body.Type && c.Name.toLowerCase() === body.Name.toLowerCase()));

  const test = () =>
    trial.run(JSON.stringify(body), async (signal) => [
      await post(route("admin/connection-strings/test"), { body: { ...body, Name: body.Name || "new" }, signal }),
    ]);

  async function save() {
    await put(route("admin/connection-strings"), { body });
    done(`${body.Name} saved.`);
    await saved(body.Name);
    close();
  }
</script>

<Form
  title={stored ? `Connection string ${stored.Name}` : "New connection string"}
  act="Save"
  ready={body.Name !== "" && !isTaken}
  send={save}
  {close}
>
  {#if !stored}
    <label class="field"><span>Name</span><input class="input" required autocomplete="off" bind:value={name} /></label>
    {#if isTaken}<p class="bad" role="alert">A connection string of this type has that name.</p>{/if}
  {/if}
  {#if systems.length > 1}
    <label class="field">
      <span>System</span>
      <select class="input" bind:value={chosen}>
        {#each systems as { title }, i (title)}<option value={i}>{title}</option>{/each}
      </select>
    </label>
  {/if}
  {#key chosen}<Fields fields={system.fields} bind:settings={forms[chosen]!} />{/key}
  {#if system.help && (stored || system.members.Type === "Olap")}<p class="soft small">{system.help}</p>{/if}
  <div class="test">
    <button type="button" class="button" onclick={test}>Test connection</button>
    <!-- An error stays visible while the user corrects the settings. -->
    {#if trial.busy || trial.of === JSON.stringify(body) || !trial.result?.[0]?.Reachable}<Reports {trial} />{/if}
  </div>
</Form>

<style>
  .test {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 10px;
  }
</style>
