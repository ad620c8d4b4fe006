<!--
  Selects one of the three access views by the URL: the credentials, the audit log or the
  certificate authority. On a node without TLS and authentication, these features are usually
  missing. AccessLayout then shows instructions in place of the view, so that the view sends no
  requests.
-->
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

  // isAudited reports whether the node has an audit log. An unsecured node has one only if a folder
  // is configured for it. If the check fails, the markup below assumes that there is a log.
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
