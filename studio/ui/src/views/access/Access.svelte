<!-- The access views. An unsecured node is not queried for features that it lacks. -->
<script lang="ts">
  import { untrack } from "svelte";

  import { get } from "../../lib/api";
  import { currentRoute } from "../../lib/router.svelte";
  import { session } from "../../lib/session.svelte";
  import type { Setting } from "../settings/settings";
  import Audit from "./Audit.svelte";
  import Authority from "./Authority.svelte";
  import AccessLayout from "./AccessLayout.svelte";
  import Credentials from "./Credentials.svelte";

  // An unsecured node has an audit log only if a folder is configured for it.
  async function isAudited() {
    if (session.me?.Secured) return true;
    const { Settings } = await get<{ Settings: Setting[] }>("admin/configuration/settings");
    return Settings.some((s) => s.Key === "Security.AuditLog.FolderPath" && s.Value !== "");
  }
</script>

{#if currentRoute.view === "audit"}
  {#await untrack(isAudited).catch(() => true) then audited}<AccessLayout missingFeature={audited ? "" : "audit log"}>
      <Audit />
    </AccessLayout>{/await}
{:else if currentRoute.view === "authority"}
  <AccessLayout missingFeature="certificate authority"><Authority /></AccessLayout>
{:else}
  <AccessLayout missingFeature="certificates, API keys or join tokens"><Credentials /></AccessLayout>
{/if}
