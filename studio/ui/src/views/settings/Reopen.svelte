<!--
  Offers to reload the database now, because its settings take effect only when it is next loaded.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { post } from "../../lib/api";
  import { done } from "../../lib/notices.svelte";
  import { place } from "../../lib/router.svelte";

  let { close }: { close: () => void } = $props();

  async function reopen() {
    const body = { DatabaseNames: [place.database] };
    await post("admin/databases/disable", { body });
    await post("admin/databases/enable", { body });
    done(`${place.database} reloaded with the new settings.`);
  }
</script>

<Confirm title="Saved. Reload the database?" act="Reload now" no="Later" yes={reopen} {close}>
  <p>
    The change takes effect when the database reloads. Requests fail for a moment while it does. Otherwise, the change applies after the
    next server restart.
  </p>
</Confirm>
