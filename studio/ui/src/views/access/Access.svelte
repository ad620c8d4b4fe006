<!-- The access views. An unsecured node is not queried for features that it lacks. -->
<script lang="ts">
  import { untrack } from "svelte";

  import { get } from "../../lib/api";
  import { place } from "../../lib/router.svelte";
  import { session } from "../../lib/session.svelte";
  import type { Setting } from "../settings/settings";
  import Audit from "./Audit.svelte";
  import Authority from "./Authority.svelte";
  import Page from "./Page.svelte";
  import People from "./People.svelte";

  // An unsecured node has an audit log only if a folder is configured for it.
  async function isAudited() {
    if (session.me?.Secured) return true;
    const { Settings } = await get<{ Settings: Setting[] }>("admin/configuration/settings");
    return Settings.some((s) => s.Key === "Security.AuditLog.FolderPath" && s.Value !== "");
  }
</script>

{#if place.view === "audit"}
  {#await untrack(isAudited).catch(() => true) then audited}<Page missing={audited ? "" : "audit log"}><Audit /></Page>{/await}
{:else if place.view === "authority"}
  <Page missing="certificate authority"><Authority /></Page>
{:else}
  <Page missing="certificates, API keys or join tokens"><People /></Page>
{/if}
