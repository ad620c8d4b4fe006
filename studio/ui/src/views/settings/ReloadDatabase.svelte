<!--
  Offers to reload the database now, because its settings take effect only when it is next loaded.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { post } from "../../lib/api";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { currentRoute } from "../../lib/router.svelte";

  let { close }: { close: () => void } = $props();

  async function reload() {
    const body = { DatabaseNames: [currentRoute.database] };
    await post("admin/databases/disable", { body });
    await post("admin/databases/enable", { body });
    notifySuccess(`${currentRoute.database} reloaded with the new settings.`);
  }
</script>

<Confirm title="Saved. Reload the database?" confirmLabel="Reload now" cancelLabel="Later" onConfirm={reload} {close}>
  <p>
    The change takes effect when the database reloads. Requests fail for a moment while it does. Otherwise, the change applies after the
    next server restart.
  </p>
</Confirm>
