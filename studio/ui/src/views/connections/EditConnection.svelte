<!--
  A dialog that creates or edits a connection string, and can test the unsaved values. The help text
  of most systems is about stored secrets, so a new connection string shows help only for Parquet
  (type "Olap").
-->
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

  // original is the connection string to edit, and is missing for a new one. type, if set, limits a
  // new connection string to the systems of that type.
  let {
    original,
    type,
    existing,
    onSaved,
    close,
  }: { original?: Connection; type?: string; existing: Connection[]; onSaved: (name: string) => unknown; close: () => void } = $props();

  const stored = untrack(() => original); // the value of original when the dialog opened
  const systems = listSystems(untrack(() => stored?.Type ?? type));
  const testRun = new TestRun<TestReport[]>();

  let name = $state(stored?.Name ?? "");
  let systemIndex = $state(stored ? systems.indexOf(findSystem(stored)) : 0);
  // The field values of each system in systems, so that switching the system loses no input.
  let forms = $state(systems.map((s) => toForm(s, stored && findSystem(stored) === s ? stored : undefined)));

  const system = $derived(systems[systemIndex]!);
  const body = $derived(toConnection(system, name.trim(), $state.snapshot(forms[systemIndex]!), stored));
  // A new connection string must not have the name of an existing one of its type, because the
  // server would treat saving it as an update of the existing one.
  const isTaken = $derived(!stored && existing.some((c) => c.Type === body.Type && c.Name.toLowerCase() === body.Name.toLowerCase()));

  // The test sends the unsaved values, with a placeholder name if the user has not entered one.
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
    {#if isTaken}<p class="error" role="alert">A connection string of this type has that name.</p>{/if}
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
  {#if system.help && (stored || system.defaults.Type === "Olap")}<p class="muted small">{system.help}</p>{/if}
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
