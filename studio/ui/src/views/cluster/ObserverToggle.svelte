<!--
  The button that suspends or resumes the cluster observer, which promotes and replaces replicas
  automatically.
-->
<script lang="ts">
  import { post } from "../../lib/api";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { may } from "../../lib/session.svelte";

  let { suspended }: { suspended: boolean } = $props();

  async function setSuspended(value: boolean) {
    try {
      await post("admin/cluster/observer/suspend", { query: { value } });
      notifySuccess(value ? "Observer suspended." : "Observer resumed.");
    } catch (e) {
      notifyError(e, `Couldn't ${value ? "suspend" : "resume"} the observer`);
    }
  }
</script>

{#if may("cluster admin")}
  <button class="button" onclick={() => setSuspended(!suspended)}>{suspended ? "Resume" : "Suspend"} observer</button>
{/if}
