<!-- A dialog that creates or edits a connection string, and can test the unsaved values. -->
<script lang="ts">
  import { untrack } from "svelte";

  import FieldsForm from "../../components/FieldsForm.svelte";
  import FormDialog from "../../components/FormDialog.svelte";
  import { post, put } from "../../lib/api";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { apiPath } from "../tasks/draft.svelte";
  import { TestRun } from "../tasks/test-run.svelte";
  import { toConnection, toForm, findSystem, listSystems, type Connection, type TestReport } from "./connections";
  import TestReports from "./TestReports.svelte";

  let {
    original,
    type,
    existing,
    onSaved,
    close,
  }: { original?: Connection; type?: string; existing: Connection[]; onSaved: (name: string) => unknown; close: () => void } = $props();

  const stored = untrack(() => original);
  const systems = listSystems(untrack(() => stored?.Type ?? type));
  const testRun = new TestRun<TestReport[]>();

  let name = $state(stored?.Name ?? "");
  let systemIndex = $state(stored ? systems.indexOf(findSystem(stored)) : 0);
  let forms = $state(systems.map((s) => toForm(s, stored && findSystem(stored) === s ? stored : undefined)));

  const system = $derived(systems[systemIndex]!);
  const body = $derived(toConnection(system, name.trim(), $state.snapshot(forms[systemIndex]!), stored));
  // The server treats saving under an existing name as an update.
  const isTaken = $derived(!stored && existing.some((c) => c.Type === body.Type && c.Name.toLowerCase() === body.Name.toLowerCase()));

  const test = () =>
    testRun.run(JSON.stringify(body), async (signal) => [
      await post(apiPath("admin/connection-strings/test"), { body: { ...body, Name: body.Name || "new" }, signal }),
    ]);

  async function save() {
    await put(apiPath("admin/connection-strings"), { body });
    notifySuccess(`${body.Name} saved.`);
    await onSaved(body.Name);
    close();
  }
</script>

<FormDialog
  title={stored ? `Connection string ${stored.Name}` : "New connection string"}
  submitLabel="Save"
  ready={body.Name !== "" && !isTaken}
  onSubmit={save}
  {close}
>
  {#if !stored}
    <label class="field"><span>Name</span><input class="input" required autocomplete="off" bind:value={name} /></label>
    {#if isTaken}<p class="bad" role="alert">A connection string of this type has that name.</p>{/if}
  {/if}
  {#if systems.length > 1}
    <label class="field">
      <span>System</span>
      <select class="input" bind:value={systemIndex}>
        {#each systems as { title }, i (title)}<option value={i}>{title}</option>{/each}
      </select>
    </label>
  {/if}
  {#key systemIndex}<FieldsForm fields={system.fields} bind:settings={forms[systemIndex]!} />{/key}
  {#if system.help && (stored || system.defaults.Type === "Olap")}<p class="soft small">{system.help}</p>{/if}
  <div class="test">
    <button type="button" class="button" onclick={test}>Test connection</button>
    <!-- An error stays visible while the user corrects the settings. -->
    {#if testRun.busy || testRun.inputKey === JSON.stringify(body) || !testRun.result?.[0]?.Reachable}<TestReports {testRun} />{/if}
  </div>
</FormDialog>

<style>
  .test {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 10px;
  }
</style>
