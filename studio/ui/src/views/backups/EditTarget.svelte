<!-- One backup target in the schedule editor, with a connection test. -->
<script lang="ts">
  import { messageOf, post } from "../../lib/api";
  import TargetFields from "./TargetFields.svelte";
  import { cleaned, memberOf, TARGETS, type Kind, type Settings } from "./targets";

  let {
    kind,
    settings = $bindable(),
    route,
    taskId,
  }: {
    kind: Kind;
    settings: Settings;
    route: string; // the API path of the connection test
    taskId: number; // the task whose stored secrets the test uses
  } = $props();

  let tested = $state.raw({ of: "", location: "", error: "" });
  let busy = $state(false);

  const body = $derived(JSON.stringify({ TaskId: taskId, [memberOf(kind)]: { ...cleaned(kind, settings), Disabled: false } }));

  async function test() {
    if (busy) return;
    const of = body;
    busy = true;
    try {
      const [{ Location, Error }] = (await post(route, { body: JSON.parse(of) })).Targets;
      tested = { of, location: Location, error: Error ?? "" };
    } catch (e) {
      tested = { of, location: "", error: messageOf(e) };
    }
    busy = false;
  }
</script>

<fieldset>
  <legend>{TARGETS[kind].title}</legend>
  <TargetFields {kind} bind:settings />
  {#if kind === "Local"}<p class="soft small">
      Use a disk that doesn't hold the database. In a cluster, every node needs to see the same folder.
    </p>{/if}
  <div class="test">
    <button type="button" class="button" onclick={test}>{busy ? "Testing…" : "Test connection"}</button>
    <!--
      An error stays visible while the user corrects the settings, because it may contain the
      fingerprint that they need.
    -->
    <p role="status" class={tested.error ? "bad" : "good"}>
      {#if !busy}{tested.error || (tested.of === body ? `${tested.location} works.` : "")}{/if}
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
    border: 1px solid var(--line);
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
