<!-- One backup target in the schedule editor, with a connection test. -->
<script lang="ts">
  import { errorMessage, post } from "../../lib/api";
  import TargetFields from "./TargetFields.svelte";
  import { normalizeSettings, settingsKey, TARGETS, type TargetKind, type TargetSettings } from "./targets";

  let {
    kind,
    settings = $bindable(),
    testPath,
    taskId,
  }: {
    kind: TargetKind;
    settings: TargetSettings;
    testPath: string; // the API path of the connection test
    taskId: number; // the task whose stored secrets the test uses
  } = $props();

  // lastTest.request is the body that was tested. A success is shown only while the settings still
  // produce the same body, which is kept as JSON text for that comparison.
  let lastTest = $state.raw({ request: "", location: "", error: "" });
  let busy = $state(false);

  const body = $derived(JSON.stringify({ TaskId: taskId, [settingsKey(kind)]: { ...normalizeSettings(kind, settings), Disabled: false } }));

  async function test() {
    if (busy) return;
    const request = body;
    busy = true;
    try {
      const [{ Location, Error }] = (await post(testPath, { body: JSON.parse(request) })).Targets;
      lastTest = { request, location: Location, error: Error ?? "" };
    } catch (e) {
      lastTest = { request, location: "", error: errorMessage(e) };
    }
    busy = false;
  }
</script>

<fieldset>
  <legend>{TARGETS[kind].title}</legend>
  <TargetFields {kind} bind:settings />
  {#if kind === "Local"}<p class="muted small">
      Use a disk that doesn't hold the database. In a cluster, every node needs to see the same folder.
    </p>{/if}
  <div class="test">
    <button type="button" class="button" onclick={test}>{busy ? "Testing…" : "Test connection"}</button>
    <!--
      An error stays visible while the user corrects the settings, because it may contain the host
      key fingerprint of an SFTP server, which the user has to copy into the form.
    -->
    <p role="status" class={lastTest.error ? "error" : "success"}>
      {#if !busy}{lastTest.error || (lastTest.request === body ? `${lastTest.location} works.` : "")}{/if}
    </p>
  </div>
</fieldset>

<style>
  fieldset {
    display: grid;
    gap: 8px;
    min-width: 0;
    margin: 0;
    padding: 6px 12px 12px;
    border: 1px solid var(--border);
    border-radius: var(--radius);
  }
  legend {
    padding: 0 4px;
    font-weight: 600;
  }
  .test {
    display: flex;
    align-items: baseline;
    gap: 10px;
    overflow-wrap: anywhere;
  }
</style>
